// Reduces Kubernetes objects to the fields that DNS needs, before zone-index.ts stores them (CoreDNS
// plugin/kubernetes/object). This keeps an index of 50,000 endpoints small. An absent text field becomes an empty
// string. `COMPAT:` marks behavior that is copied from CoreDNS.

import { type EndpointSlice, type Pod, type Service, type ServiceImport, serviceNameLabel } from '@kubewire/kube-model'
import { foldName } from '../message/name.ts'
import type { RecordFamily } from './go-ip.ts'
import { recordFamily } from './go-ip.ts'

/**
 * Stands for a missing port number. A Service or EndpointSlice without ports gets one placeholder port with this
 * number, so that it still has address records. SRV lookups skip such a port.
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
  /** `A` for an IPv4 address, `AAAA` for an IPv6 address, or `name` for any other text. */
  readonly family: RecordFamily
  readonly hostname: string
  /** The name in the endpoint's `targetRef`, usually that of a Pod. */
  readonly targetName: string
  /** The topology zone (not a DNS zone), in lower case. Empty if it is unknown or `keepsZones` is off. */
  readonly zone: string
}

/** The ready addresses of an EndpointSlice, and the ports that apply to all of them. */
export interface ClusterSlice {
  readonly name: string
  readonly namespace: string
  readonly service: string
  /** For an imported slice (one that backs a multi-cluster ServiceImport), its source cluster. Otherwise empty. */
  readonly cluster: string
  readonly addresses: readonly EndpointAddress[]
  readonly ports: readonly ClusterPort[]
  readonly version: string
}

/** The fields of a Pod that Pod records and the `autopath` and `metadata` plugins need. */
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
    // Drop cluster IPs that are not valid IP addresses (family `name`). They would be served as CNAME targets.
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

/** Extracts the DNS-relevant fields of a ServiceImport. Without ports it gets no placeholder, and so no records. */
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
  // The EndpointSlice API defines an absent `ready` condition as ready.
  const readyEndpoints = (slice.endpoints ?? []).filter((endpoint) => endpoint.conditions?.ready !== false)
  const zones = zonesByAddress(keepsZones ? readyEndpoints : [])
  for (const endpoint of readyEndpoints) {
    const fullName = endpoint.targetRef?.name ?? ''
    // COMPAT: a name over 63 bytes, the DNS label limit, is dropped (CoreDNS plugin/kubernetes/object/endpoint.go).
    const targetName = fullName.length < 64 ? fullName : ''
    for (const address of endpoint.addresses ?? []) {
      const family = recordFamily(address)
      const isInvalidIp = family === 'name' && slice.addressType !== 'FQDN'
      if (isInvalidIp) continue
      addresses.push({
        address,
        family,
        hostname: endpoint.hostname ?? '',
        targetName,
        zone: zones.get(address) ?? '',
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

/** An address that appears twice gets the zone of the last endpoint that has one. */
function zonesByAddress(endpoints: NonNullable<EndpointSlice['endpoints']>): ReadonlyMap<string, string> {
  const zones = new Map<string, string>()
  for (const { zone, addresses = [] } of endpoints) {
    if (zone === undefined) continue
    for (const address of addresses) zones.set(address, foldName(zone))
  }
  return zones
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
