// TCP and UDP services of the two stream ConfigMaps, and the backends of stream routes.

import type { ObjectRef } from '@kubewire/kube-model'
import type { BackendEndpoint } from './backend.ts'

/** One exposed port; sorted by protocol, then port. */
export interface StreamService {
  readonly protocol: 'TCP' | 'UDP'
  readonly port: number
  readonly service: ObjectRef
  readonly servicePort: string
  readonly acceptsProxyProtocol: boolean
  readonly sendsProxyProtocol: boolean
  readonly endpoints: readonly BackendEndpoint[]
  /**
   * Set with `host.hasResolver`, unless the Service is an ExternalName.
   *
   * @deprecated Since 0.2.0. Use `service`, `servicePort` and `endpoints`.
   */
  readonly backend?: StreamBackend
}

/** A share of a route's connections. Without a backend they are closed. */
export interface StreamTarget {
  readonly weight: number
  readonly backend?: StreamBackend
}

/** A Service port that streams are sent to. */
export interface StreamBackend {
  readonly service: ObjectRef
  readonly protocol: 'TCP' | 'UDP'
  readonly port: number
  /** Set for passthrough on an HTTPS port, where other Services have one fixed address. */
  readonly isHeadless?: boolean
  /** The ports of its endpoints, sorted. */
  readonly targetPorts: readonly number[]
  readonly endpoints: readonly BackendEndpoint[]
}
