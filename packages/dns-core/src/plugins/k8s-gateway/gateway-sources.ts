// The k8s_gateway plugin answers DNS queries for the hostnames that Ingresses, Services, Gateway API routes,
// DNSEndpoints and Nodes declare. This file has one *source* for each of these kinds: a function that returns the
// addresses, load balancer hostnames or TXT values that a hostname resolves to.
//
// `cluster.index(kind, keysOf)` indexes the watched objects of a kind, and returns a function that finds them by key.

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
import { type Gateway, type GatewayRoute, gatewayGroup } from '@kubewire/kube-model/gateway'
import type { PluginCluster } from '../../extension/plugin-cluster.ts'
import { type GatewayConfig, routeKinds } from './gateway-config.ts'
import { ignoreLabel, serviceHostnames, usesEndpoints } from './gateway-objects.ts'

/** What a hostname resolves to: an IP address, a load balancer's hostname or a TXT value. */
export interface HostnameTarget {
  readonly kind: 'address' | 'hostname' | 'text'
  readonly value: string
  /** For a hostname: the address in the same status entry, used if the name does not resolve. */
  readonly ip?: string | undefined
}

/** Returns the targets of a hostname, which must be in lower case and have no final dot. */
export type HostnameSource = (hostname: string) => readonly HostnameTarget[]

type CreateSource = (cluster: PluginCluster, config: GatewayConfig, kind: string) => HostnameSource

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
export const sourceKinds: ReadonlyMap<string, CreateSource> = new Map([
  ['Ingress', ingressSource],
  ['Service', serviceSource],
  ...routeKinds.map((kind): [string, CreateSource] => [kind, routeSource]),
  ['DNSEndpoint', dnsEndpointSource],
  ['Node', nodeSource],
])

function ingressSource(cluster: PluginCluster, config: GatewayConfig, kind: string): HostnameSource {
  const find = indexHostnames<Ingress>(cluster, kind, ({ spec }) =>
    matchesClass(config.ingressClasses, spec?.ingressClassName) ? (spec?.rules ?? []).map(({ host }) => host) : [],
  )
  const controllerIps = createControllerIpLookup(cluster, config, kind)
  // If the `controllerService` setting names a Service, its cluster IPs replace the addresses in the Ingress's status.
  return (hostname) => find(hostname).flatMap((ingress) => controllerIps() ?? loadBalancerTargets(ingress, config))
}

/** Resolves a route's hostnames to the addresses of its parent Gateways, or to those of the `controllerService`. */
function routeSource(cluster: PluginCluster, config: GatewayConfig, kind: string): HostnameSource {
  const find = indexHostnames<GatewayRoute>(cluster, kind, ({ spec }) => spec?.hostnames ?? [])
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
    const gateways = find(hostname).flatMap(parentsOf)
    return gateways.flatMap((gateway) => controllerIps() ?? gatewayTargets(gateway))
  }
}

function gatewayTargets({ status }: Gateway): readonly HostnameTarget[] {
  return (status?.addresses ?? []).flatMap(({ type = 'IPAddress', value }) => {
    if (type === 'Hostname') return toTargets('hostname', [value])
    return type === 'IPAddress' ? toTargets('address', [value]) : []
  })
}

function serviceSource(cluster: PluginCluster, config: GatewayConfig, kind: string): HostnameSource {
  const { serviceSelectors } = config
  const isSelected = ({ metadata }: Service): boolean =>
    serviceSelectors.length === 0 || serviceSelectors.some((item) => matchesSelector(item, metadata?.labels))
  const find = indexHostnames<Service>(cluster, kind, (service) =>
    isSelected(service) ? serviceHostnames(service) : [],
  )
  const findSlices = cluster.index<EndpointSlice>('EndpointSlice', ({ metadata }) => [
    objectKey(metadata?.namespace, metadata?.labels?.[serviceNameLabel] ?? ''),
  ])
  const targetsOf = (service: Service): readonly HostnameTarget[] => {
    // The annotation `k8s-gateway.dns/resolve-endpoints: "true"` makes a Service resolve to its ready endpoints.
    if (usesEndpoints(service)) {
      const endpoints = findSlices(keyOf(service)).flatMap((slice) => slice.endpoints ?? [])
      const readyEndpoints = endpoints.filter(({ conditions }) => conditions?.ready !== false)
      return readyEndpoints.flatMap(({ addresses = [] }) => toTargets('address', addresses))
    }
    const { externalIPs = [] } = service.spec ?? {}
    return externalIPs.length > 0 ? toTargets('address', externalIPs) : loadBalancerTargets(service, config)
  }
  return (hostname) => find(hostname).flatMap(targetsOf)
}

function dnsEndpointSource(cluster: PluginCluster, _config: GatewayConfig, kind: string): HostnameSource {
  const find = indexHostnames<DnsEndpoint>(cluster, kind, ({ spec }) =>
    (spec?.endpoints ?? []).map((item) => item.dnsName),
  )
  return (hostname) => {
    // An object that has this hostname may list records of other names too.
    const endpoints = find(hostname).flatMap(({ spec }) => spec?.endpoints ?? [])
    return endpoints.flatMap(({ dnsName = '', recordType, targets }) => {
      if (hostKey(dnsName) !== hostname) return []
      if (recordType === 'A' || recordType === 'AAAA') return toTargets('address', targets ?? [])
      return recordType === 'TXT' ? toTargets('text', targets ?? []) : []
    })
  }
}

function nodeSource(cluster: PluginCluster, { nodeAddressType }: GatewayConfig, kind: string): HostnameSource {
  const addressesOf = ({ status }: Node, wanted: string): readonly (string | undefined)[] =>
    (status?.addresses ?? []).filter(({ type }) => type === wanted).map(({ address }) => address)
  const find = indexHostnames<Node>(cluster, kind, (node) => addressesOf(node, 'Hostname'))
  return (hostname) => find(hostname).flatMap((node) => toTargets('address', addressesOf(node, nodeAddressType)))
}

/**
 * Returns a getter for the cluster IPs of the Service that the `controllerService` setting names. It yields `undefined`
 * if the setting does not apply to the kind, or the Service is missing or headless.
 */
function createControllerIpLookup(
  cluster: PluginCluster,
  { controller }: GatewayConfig,
  kind: string,
): () => readonly HostnameTarget[] | undefined {
  if (controller === undefined || !controller.kinds.includes(kind)) return () => undefined
  const find = cluster.index<Service>('Service', (service) =>
    keyOf(service) === controller.key ? [controller.key] : [],
  )
  return () => {
    const { clusterIP, clusterIPs = [clusterIP] } = find(controller.key)[0]?.spec ?? {}
    const found = toTargets('address', clusterIPs).filter(({ value }) => value !== 'None')
    return found.length > 0 ? found : undefined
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
      : hostnamesOf(object).flatMap((hostname) => (hostname ? [hostKey(hostname)] : [])),
  )
}

function hostKey(hostname: string): string {
  return hostname.toLowerCase().replace(/\.$/, '')
}

function loadBalancerTargets({ status }: Ingress | Service, { prefersIp }: GatewayConfig): readonly HostnameTarget[] {
  return (status?.loadBalancer?.ingress ?? []).flatMap(({ hostname, ip }): readonly HostnameTarget[] => {
    if (prefersIp && ip) return toTargets('address', [ip])
    return hostname ? [{ kind: 'hostname', value: hostname, ip }] : toTargets('address', [ip])
  })
}

function toTargets(kind: HostnameTarget['kind'], values: readonly (string | undefined)[]): readonly HostnameTarget[] {
  return values.flatMap((value) => (value ? [{ kind, value }] : []))
}

/** Reports whether an IngressClass or GatewayClass is among the configured `classes`. An empty list allows all. */
function matchesClass(classes: readonly string[], name = ''): boolean {
  return classes.length === 0 || classes.includes(name)
}
