// The k8s_gateway plugin answers DNS queries for the hostnames that Ingresses, Services, Gateway API routes,
// DNSEndpoints and Nodes declare. This file has one *source* for each of these kinds: a function that returns the
// addresses, load balancer hostnames or TXT values that a hostname resolves to.
//
// `cluster.index(kind, keysOfObject)` indexes the watched objects of a kind, and returns a function that finds them by
// key.

import {
  type EndpointSlice,
  type Ingress,
  type KubeObject,
  keyOf,
  matchesSelector,
  type Node,
  objectKey,
  type Service,
  serviceNameLabel,
} from '@kubewire/kube-model'
import { type GatewayRoute, type Gateway as GatewayWithoutStatus, gatewayGroup } from '@kubewire/kube-model/gateway'
import type { PluginCluster } from '../../extension/plugin-cluster.ts'
import { type GatewayDirectiveConfig, routeKinds } from './gateway-config.ts'
import { ignoreLabel, resolvesToEndpoints, serviceHostnames } from './gateway-objects.ts'

/** What a hostname resolves to: an IP address, a load balancer's hostname or a TXT value. */
export interface HostnameTarget {
  readonly kind: 'address' | 'hostname' | 'text'
  readonly value: string
  /** For a hostname: the address in the same status entry, used if the name does not resolve. */
  readonly fallbackIp?: string | undefined
}

/** Returns the targets of a hostname, which must be in lower case and have no final dot. */
export type HostnameSource = (hostname: string) => readonly HostnameTarget[]

type SourceFactory = (cluster: PluginCluster, config: GatewayDirectiveConfig, kind: string) => HostnameSource

interface Gateway extends GatewayWithoutStatus {
  readonly status?: { readonly addresses?: readonly { readonly type?: string; readonly value?: string }[] }
}

/** The DNSEndpoint custom resource of external-dns, which lists DNS records directly. */
interface DnsEndpoint extends KubeObject {
  readonly spec?: {
    readonly endpoints?: readonly {
      readonly dnsName?: string
      readonly recordType?: string
      readonly targets?: readonly string[]
    }[]
  }
}

/** The constructor of each kind's source, by the kind's name in the plugin's `resources` setting. */
export const sourceFactoriesByKind: ReadonlyMap<string, SourceFactory> = new Map([
  ['Ingress', createIngressSource],
  ['Service', createServiceSource],
  ...routeKinds.map((kind): [string, SourceFactory] => [kind, createRouteSource]),
  ['DNSEndpoint', createDnsEndpointSource],
  ['Node', createNodeSource],
])

function createIngressSource(cluster: PluginCluster, config: GatewayDirectiveConfig, kind: string): HostnameSource {
  const findIngresses = indexHostnames<Ingress>(cluster, kind, ({ spec }) =>
    matchesClass(config.ingressClasses, spec?.ingressClassName) ? (spec?.rules ?? []).map(({ host }) => host) : [],
  )
  const controllerIps = createControllerIpLookup(cluster, config, kind)
  // If the `controllerService` setting names a Service, its cluster IPs replace the addresses in the Ingress's status.
  return (hostname) =>
    findIngresses(hostname).flatMap((ingress) => controllerIps() ?? loadBalancerTargets(ingress, config))
}

/** Resolves a route's hostnames to the addresses of its parent Gateways, or to those of the `controllerService`. */
function createRouteSource(cluster: PluginCluster, config: GatewayDirectiveConfig, kind: string): HostnameSource {
  const findRoutes = indexHostnames<GatewayRoute>(cluster, kind, ({ spec }) => spec?.hostnames ?? [])
  const findGateways = cluster.index<Gateway>('Gateway', (gateway) =>
    matchesClass(config.gatewayClasses, gateway.spec?.gatewayClassName) ? [keyOf(gateway)] : [],
  )
  const parentsOf = ({ metadata, spec }: GatewayRoute): readonly Gateway[] =>
    (spec?.parentRefs ?? [])
      .filter(
        ({ group = gatewayGroup, kind: parentKind = 'Gateway' }) => group === gatewayGroup && parentKind === 'Gateway',
      )
      .flatMap(({ namespace = metadata?.namespace, name }) => findGateways(objectKey(namespace, name)))
  const controllerIps = createControllerIpLookup(cluster, config, kind)
  return (hostname) => {
    const gateways = findRoutes(hostname).flatMap(parentsOf)
    return gateways.flatMap((gateway) => controllerIps() ?? gatewayTargets(gateway))
  }
}

function gatewayTargets({ status }: Gateway): readonly HostnameTarget[] {
  return (status?.addresses ?? []).flatMap(({ type = 'IPAddress', value }) => {
    if (type === 'Hostname') return toTargets('hostname', [value])
    return type === 'IPAddress' ? toTargets('address', [value]) : []
  })
}

function createServiceSource(cluster: PluginCluster, config: GatewayDirectiveConfig, kind: string): HostnameSource {
  const { serviceSelectors } = config
  const isSelected = ({ metadata }: Service): boolean =>
    serviceSelectors.length === 0 || serviceSelectors.some((item) => matchesSelector(item, metadata?.labels))
  const findServices = indexHostnames<Service>(cluster, kind, (service) =>
    isSelected(service) ? serviceHostnames(service) : [],
  )
  const findSlices = cluster.index<EndpointSlice>('EndpointSlice', ({ metadata }) => [
    objectKey(metadata?.namespace, metadata?.labels?.[serviceNameLabel] ?? ''),
  ])
  const targetsOf = (service: Service): readonly HostnameTarget[] => {
    // The annotation `k8s-gateway.dns/resolve-endpoints: "true"` makes a Service resolve to its ready endpoints.
    if (resolvesToEndpoints(service)) {
      const endpoints = findSlices(keyOf(service)).flatMap((slice) => slice.endpoints ?? [])
      const readyEndpoints = endpoints.filter(({ conditions }) => conditions?.ready !== false)
      return readyEndpoints.flatMap(({ addresses = [] }) => toTargets('address', addresses))
    }
    const { externalIPs = [] } = service.spec ?? {}
    return externalIPs.length > 0 ? toTargets('address', externalIPs) : loadBalancerTargets(service, config)
  }
  return (hostname) => findServices(hostname).flatMap(targetsOf)
}

function createDnsEndpointSource(
  cluster: PluginCluster,
  _config: GatewayDirectiveConfig,
  kind: string,
): HostnameSource {
  const findDnsEndpoints = indexHostnames<DnsEndpoint>(cluster, kind, ({ spec }) =>
    (spec?.endpoints ?? []).map((item) => item.dnsName),
  )
  return (hostname) => {
    // An object that has this hostname may list records of other names too.
    const endpoints = findDnsEndpoints(hostname).flatMap(({ spec }) => spec?.endpoints ?? [])
    return endpoints.flatMap(({ dnsName = '', recordType, targets }) => {
      if (normalizeHostname(dnsName) !== hostname) return []
      if (recordType === 'A' || recordType === 'AAAA') return toTargets('address', targets ?? [])
      return recordType === 'TXT' ? toTargets('text', targets ?? []) : []
    })
  }
}

function createNodeSource(
  cluster: PluginCluster,
  { nodeAddressType }: GatewayDirectiveConfig,
  kind: string,
): HostnameSource {
  const addressesOf = ({ status }: Node, addressType: string): readonly (string | undefined)[] =>
    (status?.addresses ?? []).filter(({ type }) => type === addressType).map(({ address }) => address)
  const findNodes = indexHostnames<Node>(cluster, kind, (node) => addressesOf(node, 'Hostname'))
  return (hostname) => findNodes(hostname).flatMap((node) => toTargets('address', addressesOf(node, nodeAddressType)))
}

/**
 * Returns a getter for the cluster IPs of the Service that the `controllerService` setting names. It yields `undefined`
 * if the setting does not apply to the kind, or the Service is missing or headless.
 */
function createControllerIpLookup(
  cluster: PluginCluster,
  { controllerService }: GatewayDirectiveConfig,
  kind: string,
): () => readonly HostnameTarget[] | undefined {
  if (controllerService === undefined || !controllerService.kinds.includes(kind)) return () => undefined
  const findServices = cluster.index<Service>('Service', (service) =>
    keyOf(service) === controllerService.key ? [controllerService.key] : [],
  )
  return () => {
    const { clusterIP, clusterIPs = [clusterIP] } = findServices(controllerService.key)[0]?.spec ?? {}
    const clusterIpTargets = toTargets('address', clusterIPs).filter(({ value }) => value !== 'None')
    return clusterIpTargets.length > 0 ? clusterIpTargets : undefined
  }
}

/** Indexes a kind's objects by hostname, except those with the label `k8s-gateway.dns/ignore: "true"`. */
function indexHostnames<T extends KubeObject>(
  cluster: PluginCluster,
  kind: string,
  hostnamesOf: (object: T) => readonly (string | undefined)[],
): (hostname: string) => readonly T[] {
  return cluster.index<T>(kind, (object) =>
    object.metadata?.labels?.[ignoreLabel] === 'true'
      ? []
      : hostnamesOf(object).flatMap((hostname) => (hostname ? [normalizeHostname(hostname)] : [])),
  )
}

function normalizeHostname(hostname: string): string {
  return hostname.toLowerCase().replace(/\.$/, '')
}

function loadBalancerTargets(
  { status }: Ingress | Service,
  { prefersLoadBalancerIp }: GatewayDirectiveConfig,
): readonly HostnameTarget[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ hostname, ip }): readonly HostnameTarget[] => {
    if (prefersLoadBalancerIp && ip) return toTargets('address', [ip])
    return hostname ? [{ kind: 'hostname', value: hostname, fallbackIp: ip }] : toTargets('address', [ip])
  })
}

function toTargets(kind: HostnameTarget['kind'], values: readonly (string | undefined)[]): readonly HostnameTarget[] {
  return values.flatMap((value) => (value ? [{ kind, value }] : []))
}

/** Reports whether an IngressClass or GatewayClass is among the configured `classes`. An empty list allows all. */
function matchesClass(classes: readonly string[], name = ''): boolean {
  return classes.length === 0 || classes.includes(name)
}
