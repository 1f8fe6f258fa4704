// Parses a query name in a cluster zone into its namespace, Service, endpoint and port, for lookup.ts and the plugin's
// metadata (Kubernetes DNS specification 1.1.0; CoreDNS plugin/kubernetes/parse.go). Before the zone, a name has
// one of these forms:
//
//   NAMESPACE.svc or NAMESPACE.pod
//   POD.NAMESPACE.pod
//   SERVICE.NAMESPACE.svc
//   ENDPOINT.SERVICE.NAMESPACE.svc
//   _PORT._PROTOCOL.SERVICE.NAMESPACE.svc
//   ENDPOINT.CLUSTER.SERVICE.NAMESPACE.svc                 (only in a multicluster zone)
//   TOPOLOGY_ZONE.pin|prefer._zone.SERVICE.NAMESPACE.svc   (a "zonal name", see `ZonalRequest`)

import { labelsOf } from '../message/name.ts'

/** A parsed query name. `apex` is the zone itself, `svc.ZONE` or `pod.ZONE`. An `invalid` name gets NXDOMAIN. */
export type NameRequest =
  | { readonly kind: 'apex' }
  | { readonly kind: 'invalid' }
  /** `tree` is the label before the zone, which selects Services or Pods. */
  | { readonly kind: 'namespace'; readonly tree: 'svc' | 'pod'; readonly namespace: string }
  | { readonly kind: 'pod'; readonly namespace: string; readonly pod: string }
  | ServiceRequest

/** The name of a Service, of one of its endpoints, or of one of its ports. */
export interface ServiceRequest {
  readonly kind: 'service'
  readonly namespace: string
  readonly service: string
  /** `endpoint`, `cluster`, `port` and `protocol` are empty if the name lacks that part, and then match everything. */
  readonly endpoint: string
  readonly cluster: string
  readonly port: string
  readonly protocol: string
  readonly zonal?: ZonalRequest
}

/**
 * The prefix `TOPOLOGY_ZONE.pin._zone` or `TOPOLOGY_ZONE.prefer._zone` of a Service name, which selects endpoints by
 * topology zone. If that zone has no endpoints, `pin` selects none, and `prefer` selects those of all zones.
 */
export interface ZonalRequest {
  readonly directive: 'pin' | 'prefer'
  readonly topologyZone: string
}

/** The settings that determine how the labels before a Service name are parsed. */
export interface RequestOptions {
  readonly isMulticluster: boolean
  readonly hasZonalNames: boolean
}

const apex: NameRequest = { kind: 'apex' }
const invalid: NameRequest = { kind: 'invalid' }

/** Parses a name that is in the DNS zone `zone`, from right to left. Both must be in lower case and end with a dot. */
export function parseRequestName(name: string, zone: string, options: RequestOptions): NameRequest {
  const relativeName = zone === '.' ? name : name.slice(0, name.length - zone.length)
  if (relativeName === '' || relativeName === 'svc.' || relativeName === 'pod.') return apex
  const labels = labelsOf(relativeName)
  const tree = labels.pop()
  if (tree !== 'svc' && tree !== 'pod') return invalid
  const namespace = labels.pop() ?? ''
  const objectLabel = labels.pop()
  if (objectLabel === undefined) return { kind: 'namespace', tree, namespace }
  const service: ServiceRequest = {
    kind: 'service',
    namespace,
    service: objectLabel,
    endpoint: '',
    cluster: '',
    port: '',
    protocol: '',
  }
  const allowsZonalNames = options.hasZonalNames && !options.isMulticluster
  const zonal = tree === 'svc' && allowsZonalNames ? zonalOf(labels) : undefined
  if (zonal !== undefined) return { ...service, zonal }
  if (labels.length > 2) return invalid
  // COMPAT: up to two labels before a Pod name are accepted and ignored.
  if (tree === 'pod') return { kind: 'pod', namespace, pod: objectLabel }
  const [first = '', second] = labels
  if (second === undefined) return { ...service, endpoint: first }
  const isPortName = first.startsWith('_') || second.startsWith('_')
  if (options.isMulticluster && !isPortName) return { ...service, endpoint: first, cluster: second }
  return { ...service, port: withoutUnderscore(first), protocol: withoutUnderscore(second) }
}

/** Parses the labels before a Service name as `TOPOLOGY_ZONE.pin|prefer._zone`. The topology zone may contain dots. */
function zonalOf(labels: readonly string[]): ZonalRequest | undefined {
  const directive = labels[labels.length - 2]
  if (labels.length < 3 || labels[labels.length - 1] !== '_zone') return undefined
  if (directive !== 'pin' && directive !== 'prefer') return undefined
  return { directive, topologyZone: labels.slice(0, -2).join('.') }
}

function withoutUnderscore(label: string): string {
  return label.startsWith('_') ? label.slice(1) : label
}
