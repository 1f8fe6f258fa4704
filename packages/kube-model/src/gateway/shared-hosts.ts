// Handles Gateways from different namespaces that share an address and port. A request goes to the listener with the
// most specific hostname, so a listener for `shop.example.org` takes that host from the routes of another Gateway's
// listener for `*.example.org`. The more specific listener is said to "shadow" the other.
//
// The shadowing listener is rejected if the route has a hostname and came first (`findListenerRejections`). Otherwise
// the route loses the host, and gets a condition that says so (`withShadowedByGateway`).

import { creationTimeMs, printRef } from '../objects/meta.ts'
import { conditionIfError, shadowedByGatewayType } from './conditions.ts'
import { anyHostname, hostnamesIntersect, servedHostnames } from './hostnames.ts'
import type { AttachableListener, ShadowingListener } from './parent-listeners.ts'
import { type ListenerRejection, parentKey } from './references.ts'
import type { ResolvedRoute } from './resolution.ts'
import type { AttachedRoute } from './route.ts'

/** Returns the newer listeners that must be rejected because they would take a host from this route. */
export function findListenerRejections({ route, listeners }: AttachedRoute): readonly ListenerRejection[] {
  // A route without a creation time, as in a manifest, counts as the newest.
  const createdMs = (): number => creationTimeMs(route.object) ?? Number.MAX_VALUE
  return listeners.flatMap((listener) =>
    findShadowedHostnames(route, listener)
      // A route without a hostname is not protected, or it would block every other namespace on the address.
      .filter(({ hostname }) => hostname !== anyHostname)
      // The route came first if the shadowing listener's Gateway is newer than the route's, and the route
      // was created no later than the Gateway or ListenerSet that defines that listener.
      .filter(({ shadowing }) => shadowing.hasNewerGateway && createdMs() <= shadowing.parentCreatedMs)
      .map(({ hostname, shadowing }) => ({
        listenerId: shadowing.id,
        message: `the older ${printRef(listener.gateway)} serves ${hostname} on the same address and port`,
      })),
  )
}

/**
 * Adds the `kubewire/ShadowedByGateway` condition to the route's status for each parentRef whose listeners lose one of
 * the route's hosts. The condition names only the first such loss. `listeners` are those that the route is attached to.
 */
export function withShadowedByGateway(route: ResolvedRoute, listeners: readonly AttachableListener[]): ResolvedRoute {
  if (listeners.every(({ shadowedBy }) => shadowedBy.length === 0)) return route
  const parents = route.parents.map((parent) => {
    const [firstShadowedHost] = listeners
      .filter(({ ref }) => printRef(ref) === parentKey(route.ref, parent.parentRef))
      .flatMap((listener) => findShadowedHostnames(route, listener))
    const conflict = firstShadowedHost && {
      reason: 'HostnameConflict',
      path: 'spec.hostnames',
      message: `${printRef(firstShadowedHost.shadowing.gateway)} has a more specific listener for ${firstShadowedHost.shadowing.hostname} on the same address and port`,
    }
    return { ...parent, conditions: [...parent.conditions, ...conditionIfError(shadowedByGatewayType, conflict)] }
  })
  return { ...route, parents }
}

/**
 * Returns each hostname that the route serves on the listener, paired with each shadowing listener that overlaps it:
 * a more specific one on the same address and port, from a Gateway in another namespace.
 */
function findShadowedHostnames(
  { hostnames }: ResolvedRoute,
  listener: AttachableListener,
): readonly { readonly hostname: string; readonly shadowing: ShadowingListener }[] {
  return listener.shadowedBy.flatMap((shadowing) =>
    servedHostnames(hostnames, listener.hostname)
      .filter((hostname) => hostnamesIntersect(hostname, shadowing.hostname))
      .map((hostname) => ({ hostname, shadowing })),
  )
}
