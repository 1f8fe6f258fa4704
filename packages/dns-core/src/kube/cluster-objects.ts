// Reduces Kubernetes objects to the fields that DNS needs, before zone-index.ts stores them (CoreDNS
// plugin/kubernetes/object). This keeps an index of 50,000 endpoints small. An absent text field becomes an empty
// string. `recordFamily` classifies a text as `A`, `AAAA`, or `name` if it is not an IP address.

import { type EndpointSlice, type Pod, type Service, type ServiceImport, serviceNameLabel } from '@kubewire/kube-model'
import { foldName } from '../message/name.ts'
import type { RecordFamily } from './go-ip.ts'
import { recordFamily } from './go-ip.ts'

/**
 * The port number of a placeholder port, used when an object declares none. It yields address records but no SRV
 * record.
 */
export const noPort = -1

/** A port of a Service or EndpointSlice. `name` is empty if the port has none. */
export interface ClusterPort {
  readonly name: string
  readonly port: number
  readonly protocol: string
}

/** A Service or a ServiceImport. */
export interface ClusterService {
  readonly name: string
  readonly namespace: string
  readonly kind: 'clusterIP' | 'headless' | 'externalName'
  /** The cluster IPs. A headless Service has `None` here, and an ExternalName Service normally an empty string. */
  readonly addresses: readonly string[]
  /** The external IPs, and the IP addresses or host names of the load balancer. */
  readonly externalAddresses: readonly string[]
  readonly externalName: string
  readonly ports: readonly ClusterPort[]
  /** The object's resourceVersion. */
  readonly version: string
}

/** One ready address of an EndpointSlice. */
export interface EndpointAddress {
  readonly address: string
  readonly family: RecordFamily
  readonly hostname: string
  /** The name in the endpoint's `targetRef`, usually that of a Pod. */
  readonly targetName: string
  readonly zone: string
}

/** The ready addresses of an EndpointSlice, and the ports that apply to all of them. */
export interface ClusterSlice {
  readonly name: string
  readonly namespace: string
  readonly service: string
  /** The source cluster of an imported slice. Empty for a local slice. */
  readonly cluster: string
  readonly addresses: readonly EndpointAddress[]
  readonly ports: readonly ClusterPort[]
  readonly version: string
}

/** The fields of a Pod that Pod records, `autopath` and metadata need. */
export interface ClusterPod {
  readonly name: string
  readonly namespace: string
  readonly addresses: readonly string[]
  readonly labels: { readonly [key: string]: string }
  readonly version: string
  readonly isTerminating: boolean
}

/** Label that names the Service of an imported slice (KEP-1645). */
export const importedServiceLabel = 'multicluster.kubernetes.io/service-name'
const sourceClusterLabel = 'multicluster.kubernetes.io/source-cluster'

const placeholderPorts: readonly ClusterPort[] = [{ name: '', port: noPort, protocol: '' }]

/** Extracts the DNS-relevant fields of a Service. */
export function clusterService(service: Service): ClusterService {
  const { spec = {}, status } = service
  const clusterIPs = spec.clusterIPs?.length ? spec.clusterIPs : [spec.clusterIP ?? '']
  const loadBalancerIngress = status?.loadBalancer?.ingress ?? []
  const kind = serviceKindOf(spec.type, clusterIPs)
  return {
    name: service.metadata?.name ?? '',
    namespace: service.metadata?.namespace ?? '',
    kind,
    // Drop invalid cluster IPs, which would otherwise be treated as host names and become CNAMEs.
    addresses: kind === 'clusterIP' ? clusterIPs.filter((text) => recordFamily(text) !== 'name') : clusterIPs,
    externalAddresses: [
      ...(spec.externalIPs ?? []),
      ...loadBalancerIngress.map(({ ip, hostname }) => ip || hostname || ''),
    ],
    externalName: spec.externalName ?? '',
    ports: portsOrPlaceholder(spec.ports),
    version: service.metadata?.resourceVersion ?? '',
  }
}

function serviceKindOf(type: string | undefined, clusterIPs: readonly string[]): ClusterService['kind'] {
  if (type === 'ExternalName') return 'externalName'
  return clusterIPs[0] === 'None' ? 'headless' : 'clusterIP'
}

/** Extracts the DNS-relevant fields of a ServiceImport. One without ports gets no records. */
export function importedService(object: ServiceImport): ClusterService {
  const { spec = {} } = object
  return {
    name: object.metadata?.name ?? '',
    namespace: object.metadata?.namespace ?? '',
    kind: spec.type === 'Headless' ? 'headless' : 'clusterIP',
    addresses: spec.ips ?? [],
    externalAddresses: [],
    externalName: '',
    ports: (spec.ports ?? []).length === 0 ? [] : portsOrPlaceholder(spec.ports),
    version: object.metadata?.resourceVersion ?? '',
  }
}

/** Options of `clusterSlice`. `isImported` selects the labels of the multi-cluster Services API. */
export interface SliceOptions {
  readonly isImported: boolean
  /**
   * Whether to keep the topology zones of endpoints, which only zone-specific DNS names need. COMPAT: otherwise they
   * are dropped, so a change of zone does not count as a change of the slice.
   */
  readonly keepsZones: boolean
}

/** Extracts the ready addresses and the ports of an EndpointSlice. */
export function clusterSlice(slice: EndpointSlice, { isImported, keepsZones }: SliceOptions): ClusterSlice {
  const labels = slice.metadata?.labels ?? {}
  const addresses: EndpointAddress[] = []
  const readyEndpoints = (slice.endpoints ?? []).filter((endpoint) => endpoint.conditions?.ready !== false)
  // An address that appears twice gets the zone of the last endpoint that has one.
  const zones = new Map<string, string>()
  for (const { zone, addresses: endpointAddresses = [] } of readyEndpoints) {
    if (zone === undefined) continue
    for (const address of endpointAddresses) zones.set(address, foldName(zone))
  }
  for (const endpoint of readyEndpoints) {
    const targetName = endpoint.targetRef?.name ?? ''
    for (const address of endpoint.addresses ?? []) {
      const family = recordFamily(address)
      const isInvalidIp = family === 'name' && slice.addressType !== 'FQDN'
      if (isInvalidIp) continue
      addresses.push({
        address,
        family,
        hostname: endpoint.hostname ?? '',
        // COMPAT: names that are too long for a label are dropped (CoreDNS plugin/kubernetes/object/endpoint.go).
        targetName: targetName.length < 64 ? targetName : '',
        zone: keepsZones ? (zones.get(address) ?? '') : '',
      })
    }
  }
  const ports = (slice.ports ?? []).map((p) => ({
    name: p.name ?? '',
    port: p.port ?? noPort,
    protocol: p.protocol ?? 'TCP',
  }))
  return {
    name: slice.metadata?.name ?? '',
    namespace: slice.metadata?.namespace ?? '',
    service: labels[isImported ? importedServiceLabel : serviceNameLabel] ?? '',
    cluster: isImported ? (labels[sourceClusterLabel] ?? '') : '',
    addresses,
    ports: ports.length === 0 ? placeholderPorts : ports,
    version: slice.metadata?.resourceVersion ?? '',
  }
}

/** Extracts the DNS-relevant fields of a Pod. As in CoreDNS 1.15, only `status.podIPs` is read, not `status.podIP`. */
export function clusterPod(pod: Pod): ClusterPod {
  return {
    name: pod.metadata?.name ?? '',
    namespace: pod.metadata?.namespace ?? '',
    addresses: (pod.status?.podIPs ?? []).flatMap(({ ip }) => (ip ? [ip] : [])),
    labels: pod.metadata?.labels ?? {},
    version: pod.metadata?.resourceVersion ?? '',
    isTerminating: pod.metadata?.deletionTimestamp !== undefined,
  }
}

function portsOrPlaceholder(
  ports: readonly { readonly name?: string; readonly port: number; readonly protocol?: string }[] | undefined,
): readonly ClusterPort[] {
  if (ports === undefined || ports.length === 0) return placeholderPorts
  return ports.map((p) => ({ name: p.name ?? '', port: p.port, protocol: p.protocol ?? 'TCP' }))
}
