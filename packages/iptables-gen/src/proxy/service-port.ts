// Extracts from a Service everything that affects kube-proxy's rules, as one `ServicePortInfo` for each port in an IP
// family. Rules are generated from these records, not from the Service, so a change to the Service that leaves them
// equal needs no new rules.
//
// A comment marked COMPAT describes a behaviour that is kept to match upstream kube-proxy.

import {
  type Cidr,
  type Ip,
  type IpFamily,
  type ObjectRef,
  type Protocol,
  quoteFound,
  refOf,
  type Service,
  type ServicePort,
  type WithProblems,
  withProblems,
} from '@kubewire/kube-model'
import { emptyList, ServiceParser } from './service-parser.ts'

/** The validated settings of one Service port in one IP family. */
export interface ServicePortInfo {
  /** `namespace/name`, followed by `:portName` if the port has a name. Used in rule comments and chain name hashes. */
  readonly id: string
  /** `id/PROTOCOL`, which uniquely identifies the port. */
  readonly key: string
  readonly service: ObjectRef
  readonly namespace: string
  readonly serviceName: string
  readonly portName: string
  readonly protocol: Protocol
  readonly clusterIp: Ip
  readonly port: number
  readonly nodePort?: number
  /** The affinity timeout. Present only with `sessionAffinity: ClientIP`. */
  readonly affinitySeconds?: number
  readonly externalIps: readonly Ip[]
  /** The load balancer IPs whose `ipMode` is VIP, which is the default. */
  readonly vips: readonly Ip[]
  /** The `loadBalancerSourceRanges` of this family. Empty means no restriction. */
  readonly sourceRanges: readonly Cidr[]
  /** True if `externalTrafficPolicy` is Local and applies to this type of Service. */
  readonly isExternalLocal: boolean
  /** True if `internalTrafficPolicy` is Local. */
  readonly isInternalLocal: boolean
  readonly healthCheckNodePort?: number
}

/** The proxy settings that affect how a Service is read. */
export interface ServicePortOptions {
  readonly family: IpFamily
  /** The feature gate AllowServiceExternalIPs. The default is true. */
  readonly allowsExternalIps?: boolean
}

const proxyNameLabel = 'service.kubernetes.io/service-proxy-name'
const dnsLabelPattern = /^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$/
const protocols: readonly string[] = ['TCP', 'UDP', 'SCTP']

// The API server's default and maximum for the timeout of session affinity.
const defaultAffinitySeconds = 3 * 3600
const maxAffinitySeconds = 24 * 3600

/**
 * Reports whether kube-proxy handles a Service. It skips ExternalName Services, those that are headless or have no
 * cluster IP, and those labelled for another proxy.
 */
export function isProxiedService(service: Service): boolean {
  const spec = service.spec
  if (service.metadata?.labels?.[proxyNameLabel] !== undefined) return false
  return !!spec?.clusterIP && spec.clusterIP !== 'None' && spec.type !== 'ExternalName'
}

/**
 * Returns the ports of a Service in one IP family, or none if it is not proxied or has no cluster IP in that family.
 *
 * A Service with an invalid name or cluster IP has no ports. An invalid port, external IP, load balancer IP or source
 * range is skipped. All of these are reported as problems. Without a report, an invalid node port is ignored, and an
 * invalid affinity timeout is replaced by the default.
 *
 * @returns the ports in the order of `spec.ports`, and `IPT_SERVICE_NAME`, `IPT_SERVICE_ADDRESS`, `IPT_SERVICE_PORT` or
 * `IPT_SOURCE_RANGE` problems
 * @see kube-proxy pkg/proxy/serviceport.go
 */
export function readServicePorts(
  service: Service,
  options: ServicePortOptions,
): WithProblems<readonly ServicePortInfo[]> {
  const clusterIpText = isProxiedService(service) ? clusterIpOf(service, options.family) : undefined
  if (clusterIpText === undefined) return withProblems(emptyList)
  const parser = new ServiceParser(service)
  const { namespace = '', name = '' } = service.metadata ?? {}
  if (!dnsLabelPattern.test(name) || !dnsLabelPattern.test(namespace)) {
    parser.addProblem(
      'IPT_SERVICE_NAME',
      'metadata.name',
      `expected a DNS label, found ${quoteFound(`${namespace}/${name}`)}`,
      'the Service is ignored',
    )
    return withProblems([], parser.problems)
  }
  const clusterIp = parser.parseAddresses([clusterIpText], 'spec.clusterIP', options.family)[0]
  if (clusterIp === undefined) return withProblems([], parser.problems)
  const serviceSettings = readServiceSettings(service, clusterIp, parser, options)
  const ports: ServicePortInfo[] = []
  for (const [i, port] of (service.spec?.ports ?? []).entries()) {
    if (isValidServicePort(port)) ports.push(buildPortInfo(port, serviceSettings))
    else
      parser.addProblem(
        'IPT_SERVICE_PORT',
        `spec.ports[${i}]`,
        `expected a valid port, found ${quoteFound(port)}`,
        'the port is ignored',
      )
  }
  return withProblems(ports, parser.problems)
}

function isValidServicePort({ port, protocol = 'TCP', name = '' }: ServicePort): boolean {
  return isPort(port) && protocols.includes(protocol) && (name === '' || dnsLabelPattern.test(name))
}

/** The settings that all ports of a Service have in common. */
type ServiceSettings = Omit<ServicePortInfo, 'id' | 'key' | 'portName' | 'protocol' | 'port' | 'nodePort'>

function readServiceSettings(
  service: Service,
  clusterIp: Ip,
  parser: ServiceParser,
  { family, allowsExternalIps = true }: ServicePortOptions,
): ServiceSettings {
  const spec = service.spec ?? {}
  const vips = (service.status?.loadBalancer?.ingress ?? emptyList).flatMap(({ ip, ipMode }) => {
    const isVip = (ipMode ?? 'VIP') === 'VIP'
    return ip && isVip ? [ip] : []
  })
  const isExternalLocal = spec.externalTrafficPolicy === 'Local' && usesExternalPolicy(spec)
  const settings: { -readonly [field in keyof ServiceSettings]: ServiceSettings[field] } = {
    service: refOf(service, 'Service'),
    namespace: service.metadata?.namespace ?? '',
    serviceName: service.metadata?.name ?? '',
    clusterIp,
    externalIps: allowsExternalIps
      ? parser.parseAddresses(spec.externalIPs ?? emptyList, 'spec.externalIPs', family)
      : emptyList,
    vips: parser.parseAddresses(vips, 'status.loadBalancer.ingress', family),
    sourceRanges: parser.parseSourceRanges(spec.loadBalancerSourceRanges ?? emptyList, family),
    isExternalLocal,
    isInternalLocal: spec.internalTrafficPolicy === 'Local',
  }
  if (spec.sessionAffinity === 'ClientIP') settings.affinitySeconds = affinitySecondsOf(service)
  const healthPort = spec.healthCheckNodePort ?? 0
  if (spec.type === 'LoadBalancer' && isExternalLocal && isPort(healthPort)) settings.healthCheckNodePort = healthPort
  return settings
}

// Fields are copied one by one, because spreading an object with optional fields is slow, and thousands of these are
// built at startup.
function buildPortInfo(
  { name = '', protocol = 'TCP', port, nodePort }: ServicePort,
  serviceSettings: ServiceSettings,
): ServicePortInfo {
  const { namespace, serviceName, affinitySeconds, healthCheckNodePort } = serviceSettings
  const id = name === '' ? `${namespace}/${serviceName}` : `${namespace}/${serviceName}:${name}`
  const info: { -readonly [field in keyof ServicePortInfo]: ServicePortInfo[field] } = {
    id,
    key: `${id}/${protocol}`,
    service: serviceSettings.service,
    namespace,
    serviceName,
    portName: name,
    protocol: protocol as Protocol,
    clusterIp: serviceSettings.clusterIp,
    port,
    externalIps: serviceSettings.externalIps,
    vips: serviceSettings.vips,
    sourceRanges: serviceSettings.sourceRanges,
    isExternalLocal: serviceSettings.isExternalLocal,
    isInternalLocal: serviceSettings.isInternalLocal,
  }
  if (nodePort !== undefined && isPort(nodePort)) info.nodePort = nodePort
  if (affinitySeconds !== undefined) info.affinitySeconds = affinitySeconds
  if (healthCheckNodePort !== undefined) info.healthCheckNodePort = healthCheckNodePort
  return info
}

// COMPAT: `externalTrafficPolicy` applies to a ClusterIP Service only if it has external IPs.
function usesExternalPolicy(spec: NonNullable<Service['spec']>): boolean {
  const type = spec.type ?? 'ClusterIP'
  if (type === 'ClusterIP') return (spec.externalIPs ?? emptyList).length > 0
  return type === 'LoadBalancer' || type === 'NodePort'
}

function affinitySecondsOf(service: Service): number {
  const seconds = service.spec?.sessionAffinityConfig?.clientIP?.timeoutSeconds
  if (seconds === undefined || !Number.isInteger(seconds)) return defaultAffinitySeconds
  return seconds > 0 && seconds <= maxAffinitySeconds ? seconds : defaultAffinitySeconds
}

/** Returns the unparsed cluster IP of a family, or `undefined` if the Service has none in that family. */
function clusterIpOf(service: Service, family: IpFamily): string | undefined {
  const { clusterIP = '', clusterIPs = emptyList, ipFamilies = emptyList } = service.spec ?? {}
  const familyName = family === 4 ? 'IPv4' : 'IPv6'
  if (ipFamilies.length > 0) {
    const index = ipFamilies.indexOf(familyName)
    return index < 0 ? undefined : clusterIPs[index]
  }
  // Without `ipFamilies`, the Service is single-stack, and the form of its address gives the family.
  const addressFamily = clusterIP.includes(':') ? 6 : 4
  return addressFamily === family ? clusterIP : undefined
}

function isPort(value: number): boolean {
  return Number.isInteger(value) && value > 0 && value <= 65_535
}
