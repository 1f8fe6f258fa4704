// Names and recognizes the Services that the controller creates to give a Gateway its own address.

import type { ConfigMap, EndpointSlice, Service, ServicePort } from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { perGatewaySocket } from '@kubewire/kube-model/internal/gateway'
import type { GatewayOptions } from '../../read/flags/gateway-options.ts'
import { gatewayServiceName } from '../../read/model/gateway-keys.ts'

/** A write to the API server. `apply` is server-side apply. */
export interface InfrastructureWrite {
  readonly verb: 'create' | 'update' | 'apply' | 'delete'
  readonly object: ConfigMap | Service | EndpointSlice
  /** The part of a Service to apply, as a second field manager, if the API server rejects `object`. */
  readonly ifRejected?: Service
  /** What that field manager applies after `object` has been accepted, to give up its fields. */
  readonly ifAccepted?: Service
}

/** The annotation that names the controller which created a Service. */
export const controllerAnnotation = 'kubewire/gateway-controller'

/** Reports whether this controller created the Service for a Gateway that still exists. */
export function isGatewayService(
  { metadata }: Service,
  { controllerName }: GatewayOptions,
  { gateways }: GatewaySnapshot,
): boolean {
  const owner = metadata?.ownerReferences?.[0]
  if (owner?.kind !== 'Gateway' || metadata?.annotations?.[controllerAnnotation] !== controllerName) return false
  const { name = '' } = owner
  const gateway = gateways?.get(name, metadata.namespace)
  if (gateway === undefined) return false
  return owner.uid === (gateway.metadata?.uid ?? '') && metadata.name === gatewayServiceName(name)
}

/**
 * Returns the *socket* of a port of a Gateway's Service: the Gateway and port, written `shop/web:443`, with `/UDP`
 * appended for UDP. The Gateway is the Service's owner.
 */
export function socketOf({ metadata }: Service, { port, protocol = 'TCP' }: ServicePort): string {
  return perGatewaySocket(
    { metadata: { ...metadata, name: metadata?.ownerReferences?.[0]?.name ?? '' } },
    { port, protocol },
  )
}
