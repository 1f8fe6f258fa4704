// The model's types for TCP and UDP traffic: the ports of the `tcp-services` and `udp-services` ConfigMaps, and the
// backends of TLS, TCP and UDP routes.

import type { ObjectRef } from '@kubewire/kube-model'
import type { BackendEndpoint } from './backend.ts'

/**
 * One port that the `tcp-services` or `udp-services` ConfigMap exposes. `Model.stream` is sorted by protocol, then
 * port.
 */
export interface StreamService {
  readonly protocol: 'TCP' | 'UDP'
  readonly port: number
  readonly service: ObjectRef
  readonly servicePort: string
  readonly acceptsProxyProtocol: boolean
  readonly sendsProxyProtocol: boolean
  readonly endpoints: readonly BackendEndpoint[]
  /**
   * Set if the controller answers nginx's DNS queries (the option `host.hasResolver`) and the Service is not an
   * ExternalName.
   *
   * @deprecated Since 0.2.0. Use `service`, `servicePort` and `endpoints`.
   */
  readonly backend?: StreamBackend
}

/** A weighted share of a route's connections. If there is no `backend`, those connections are closed. */
export interface StreamTarget {
  readonly weight: number
  readonly backend?: StreamBackend
}

/** A Service port that receives TCP or UDP traffic. */
export interface StreamBackend {
  readonly service: ObjectRef
  readonly protocol: 'TCP' | 'UDP'
  readonly port: number
  /**
   * Set if the backend is a headless Service that receives TLS passthrough from an HTTPS port. Those connections are
   * balanced over its endpoints. For other Services they go to one address, normally the cluster IP.
   */
  readonly isHeadless?: boolean
  /** The distinct ports of the endpoints, sorted. Empty for a Gateway's passthrough on an HTTPS port. */
  readonly targetPorts: readonly number[]
  readonly endpoints: readonly BackendEndpoint[]
}
