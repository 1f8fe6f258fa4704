// The four kinds of trace that a user can request in the web UI, and helpers that format their fields. A trace shows,
// step by step, what the cluster would do with a DNS query, a packet or a request.

import type { ObjectRef } from '@kubewire/kube-model'
import type { MapEntryPoint } from './entry-points.ts'

/** A DNS query to trace. */
export interface DnsTraceRequest {
  readonly kind: 'name'
  readonly name: string
  /** The record type, such as `A`. */
  readonly type: string
  /** An address, `pod/NAMESPACE/NAME`, or empty. */
  readonly client: string
}

/** A packet to trace through kube-proxy's rules on one node. */
export interface PacketTraceRequest {
  readonly kind: 'connection'
  /** The source, such as an IP address or `pod/NAMESPACE/NAME`. */
  readonly from: string
  /** The destination, such as `service/NAMESPACE/NAME`. */
  readonly to: string
  /** If empty, the protocol of the Service port, or else tcp. */
  readonly protocol: string
  /** If empty, the node of the source or destination, or else the first Node. */
  readonly node: string
}

/** An HTTP request to trace through the nginx configuration. */
export interface HttpTraceRequest {
  readonly kind: 'url'
  readonly method: string
  readonly url: string
  /** Each in the form `Name: value`. */
  readonly headers: readonly string[]
}

/** A connection to trace end to end, as `kubewire explain` does. */
export interface ExplainTraceRequest {
  readonly kind: 'explain'
  /** The client. If empty, a client on the internet. */
  readonly from: string
  /** `[METHOD] URL` or `HOST:PORT`. */
  readonly to: string
  /** Each in the form `Name: value`. */
  readonly headers?: readonly string[]
  /** For an entry point on the map: `NAMESPACE/NAME` of the Service that it should reach. */
  readonly service?: string
  /** For an entry point on the map: which of the Service's own it is, if `to` does not say. */
  readonly via?: 'loadBalancer' | 'nodePort'
  /** For an entry point on the map: the IDs of the only backends to follow. */
  readonly backendIds?: readonly string[]
  /** For a caller on the map: whether the trace ends at the Service's Pods, which are a controller. */
  readonly endsAtPods?: boolean
  /** For an entry point on the map: whether `to` may not match its rule. */
  readonly isGuess?: boolean
}

/** Any trace that the user can request. */
export type TraceRequest = ExplainTraceRequest | DnsTraceRequest | PacketTraceRequest | HttpTraceRequest

export type TraceKind = TraceRequest['kind']

/** Returns the trace that explains an entry point of a Service, from a client on the internet. */
export function entryPointTrace({ namespace, name }: ObjectRef, entryPoint: MapEntryPoint): ExplainTraceRequest {
  const { url, method, headers = [], via, isGuess, backendIds = [] } = entryPoint
  const to = method === undefined ? url : `${method} ${url}`
  return {
    kind: 'explain',
    from: '',
    to,
    headers,
    service: `${namespace}/${name}`,
    ...(via && { via }),
    ...(backendIds.length > 0 && { backendIds }),
    ...(isGuess && { isGuess }),
  }
}

/** Returns the trace from a caller to a port of a Service, such as `80/TCP`. Like the map, it ends at the Pods. */
export function callerTrace(
  client: ObjectRef,
  { ref, isController }: { readonly ref: ObjectRef; readonly isController: boolean },
  port: string | undefined,
): ExplainTraceRequest {
  const to = printServiceHostPort(ref, port)
  return { kind: 'explain', from: printClient(client), to, ...(isController && { endsAtPods: true }) }
}

/** Describes what a trace from the map has besides its client, destination and header. Empty if there is nothing. */
export function printEntryPoint({ service, via, endsAtPods }: ExplainTraceRequest): string {
  if (via !== undefined) return `through its ${entryPointNames[via]}`
  if (endsAtPods) return 'as far as its Pods'
  return service === undefined ? '' : `to Service ${service}`
}

export const entryPointNames = { loadBalancer: 'load balancer', nodePort: 'node port' } as const

/** Formats a Pod or workload for `ExplainTraceRequest.from`, such as `deploy/shop/web`. */
export function printClient({ kind, namespace, name }: ObjectRef): string {
  return `${kind.toLowerCase().replace(/^deployment$/, 'deploy')}/${namespace}/${name}`
}

/**
 * Formats a Service port for `ExplainTraceRequest.to`: `53/UDP` gives `NAME.NAMESPACE.svc:53/udp`, and `80/TCP` gives
 * `NAME.NAMESPACE.svc:80`. The DNS name is used so that the trace includes the lookup.
 */
function printServiceHostPort({ namespace, name }: ObjectRef, port = ''): string {
  return `${name}.${namespace}.svc:${port.replace('/TCP', '').toLowerCase()}`
}
