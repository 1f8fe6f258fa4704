// Handles the host names for which a Gateway API route competes with other objects. gateway-route-stages.ts first
// *claims* them, which records that the route wants them. Once the pipeline has decided who owns each name, it removes
// those that the route has lost, and reports them in the route's status.
//
// `tables` and `outputs` are the tables in which the pipeline's stages pass values to each other.

import { printRef } from '@kubewire/kube-model'
import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import { type AttachedRoute, withShadowedByGateway } from '@kubewire/kube-model/internal/gateway'
import { attachmentKeys, withAcmeChallenges } from '../../generate/routing/acme/solver-routes.ts'
import { withAccessConflicts, withShadowedCondition } from '../../generate/routing/conflicts/route-conflicts.ts'
import { buildRouteClaimant } from '../../read/claims/gateway-claims.ts'
import { type RestrictedRoute, routeWithoutRejectedHosts, withForeignHosts } from '../../read/claims/without-claims.ts'
import type { GatewayModel } from '../../read/model/gateway.ts'
import type { GatewayStageContext, ServedListener } from './gateway-tables.ts'

/**
 * Records the host names that a route claims on the "shared address": the IP address at which the controller serves
 * Ingresses, and some Gateways too. There the route competes with Ingresses and with other namespaces.
 */
export function claimHostnames({ outputs, tables }: GatewayStageContext, key: string, attached: AttachedRoute): void {
  const sharedListeners = attached.listeners.flatMap((listener) => {
    const gateway = tables.sharedAddressGateways.get(printRef(listener.gateway))
    return gateway === undefined ? [] : { ...listener, ...gateway }
  })
  if (sharedListeners.length === 0) return
  const claimant = buildRouteClaimant(attached.route, sharedListeners)
  outputs.gatewayClaimants.put(key, claimant)
  // By attaching to a Gateway in another namespace, a route lets that namespace answer ACME challenges for its hosts.
  for (const attachment of attachmentKeys(claimant)) tables.crossNamespaceAttachments.put(attachment, true)
}

/** Removes the host names that other namespaces own, but keeps the ACME challenges that the route may answer there. */
export function withAllowedHosts(
  { outputs, tables }: GatewayStageContext,
  route: ResolvedRoute,
  listeners: readonly ServedListener[],
): RestrictedRoute {
  const rejected = outputs.rejectedClaims.get(printRef(route.ref)) ?? []
  // A route without hostnames matches every host, so it also gets the list of hosts that it must not receive.
  const restricted = withForeignHosts(routeWithoutRejectedHosts(route, rejected), (namespace) =>
    outputs.foreignHosts.get(namespace),
  )
  return withAcmeChallenges(restricted, {
    ingressHosts: outputs.ingressByHost,
    hasAttachment: (attachment) => tables.crossNamespaceAttachments.get(attachment) !== undefined,
    listenerHostnames: () => listeners.filter(({ socket }) => socket === 'http').map(({ hostname }) => hostname),
  })
}

/** Adds the conditions for host names that the route has lost, and for settings that conflict with its listeners. */
export function withHostAndConflictConditions(
  parts: GatewayStageContext,
  attached: AttachedRoute,
  listeners: readonly ServedListener[],
  features: GatewayModel['features'],
): ResolvedRoute {
  const { outputs, settings, tables } = parts
  const sharedTlsListeners = attached.listeners.filter(
    ({ object, gateway }) => object.protocol === 'TLS' && tables.sharedAddressGateways.get(printRef(gateway)),
  )
  const sharedListeners = [...listeners.filter(({ isOnSharedAddress }) => isOnSharedAddress), ...sharedTlsListeners]
  const allowed = withAllowedHosts(parts, withShadowedByGateway(attached.route, listeners), listeners)
  // On the shared address, a host name is "shadowed" if an Ingress serves it (`outputs.ingressByHost`).
  const route = withShadowedCondition(allowed, sharedListeners, outputs.ingressByHost)
  return withAccessConflicts(route, listeners, features, settings().baseModel.settings)
}
