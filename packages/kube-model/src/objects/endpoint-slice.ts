import type { KubeObject, ObjectRef } from './meta.ts'

/** The label that names the Service to which an EndpointSlice belongs. */
export const serviceNameLabel = 'kubernetes.io/service-name'

/** A discovery.k8s.io/v1 EndpointSlice, with the fields that this project reads. */
export interface EndpointSlice extends KubeObject {
  /** `IPv4`, `IPv6` or `FQDN`. */
  readonly addressType?: string
  readonly endpoints?: readonly Endpoint[]
  readonly ports?: readonly EndpointPort[]
}

/** One backend in an EndpointSlice. Its addresses are interchangeable. */
export interface Endpoint {
  readonly addresses?: readonly string[]
  readonly conditions?: EndpointConditions
  readonly hostname?: string
  readonly nodeName?: string
  readonly zone?: string
  readonly hints?: EndpointHints
  readonly targetRef?: Partial<ObjectRef> & { readonly uid?: string }
  readonly deprecatedTopology?: { readonly [key: string]: string }
}

/**
 * The conditions of an endpoint. No defaults are applied, because consumers interpret an absent condition differently.
 */
export interface EndpointConditions {
  readonly ready?: boolean
  readonly serving?: boolean
  readonly terminating?: boolean
}

/** Topology hints (KEP-2433 for zones, KEP-3015 for nodes). */
export interface EndpointHints {
  readonly forZones?: readonly { readonly name: string }[]
  readonly forNodes?: readonly { readonly name: string }[]
}

/** A port of an EndpointSlice. An absent `name` means the empty name, and an absent `port` means all ports. */
export interface EndpointPort {
  readonly name?: string
  readonly port?: number
  readonly protocol?: string
  readonly appProtocol?: string
}
