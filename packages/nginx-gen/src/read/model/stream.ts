// Describes the TCP and UDP traffic that nginx's `stream` module proxies: the ports of the `tcp-services` and
// `udp-services` ConfigMaps, and the backends of TLSRoutes, TCPRoutes and UDPRoutes.

import type { ObjectRef } from '@kubewire/kube-model'
import type { BackendEndpoint } from './backend.ts'
import type { ConfigFile } from './tls.ts'

/**
 * One port that the `tcp-services` or `udp-services` ConfigMap exposes. nginx listens on `port`, and forwards to
 * `servicePort` of `service`. `Model.stream` lists these ports, sorted by protocol and then by port.
 */
export interface StreamService {
  readonly protocol: 'TCP' | 'UDP'
  readonly port: number
  readonly service: ObjectRef
  readonly servicePort: string
  readonly acceptsProxyProtocol: boolean
  readonly sendsProxyProtocol: boolean
  readonly endpoints: readonly BackendEndpoint[]
}

/** A weighted share of a route's connections. If there is no `backend`, those connections are closed. */
export interface StreamTarget {
  readonly weight: number
  readonly backend?: StreamBackend
  /** The BackendTLSPolicy, which applies only to terminated connections. Without `caFile`, the system's CAs are used. */
  readonly tls?: { readonly hostname: string; readonly caFile: ConfigFile | undefined }
}

/** A Service port that receives TCP or UDP traffic. */
export interface StreamBackend {
  readonly service: ObjectRef
  readonly protocol: 'TCP' | 'UDP'
  readonly port: number
  /**
   * Applies only to TLS passthrough on an HTTPS port. If true, the Service is headless, and connections are balanced
   * over its endpoints. Otherwise such connections go to one address, normally the cluster IP.
   */
  readonly isHeadless?: boolean
  /** The distinct ports of the endpoints, sorted. Empty for TLS passthrough on an HTTPS port. */
  readonly targetPorts: readonly number[]
  readonly endpoints: readonly BackendEndpoint[]
}
