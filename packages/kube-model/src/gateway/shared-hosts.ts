// Handles Gateways from different namespaces that share an address and port. A request goes to the listener with the
// most specific hostname, so a listener for `shop.example.org` takes that host from the routes of another Gateway's
// listener for `*.example.org`. The more specific listener is said to "shadow" the other.
//
// The shadowing listener is rejected if the route has a hostname and came first (`takenListeners`). Otherwise the route
// loses the host, and gets a condition that says so (`withLostHosts`). Called by resolve.ts.

import { creationTimeMs, printRef } from '../objects/meta.ts'
import { conditionIfPresent, lostHostCondition } from './conditions.ts'
import { anyHostname, hostnamesIntersect, servedHostnames } from './hostnames.ts'
import type { ParentListener, ShadowingListener } from './parent-listeners.ts'
import { parentKey, type TakenListener } from './references.ts'
import type { ResolvedRoute } from './resolution.ts'
import type { AttachedRoute } from './route.ts'

/** Returns the newer listeners that must be rejected because they would take a host from this route. */
export function takenListeners({ route, listeners }: AttachedRoute): readonly TakenListener[] {
  // A route without a creation time, as in a manifest, counts as the newest.
  const createdMs = (): number => creationTimeMs(route.object) ?? Number.MAX_VALUE
  return listeners.flatMap((listener) =>
    overlaps(route, listener)
      // A route without a hostname is not protected, or it would block every other namespace on the address.
      .filter(({ hostname }) => hostname !== anyHostname)
      // The route came first if the shadowing listener's Gateway is newer than the route's (`isNewer`), and the route
      // was created no later than the Gateway or ListenerSet that defines that listener.
      .filter(({ shadowing }) => shadowing.isNewer && createdMs() <= shadowing.createdMs)
      .map(({ hostname, shadowing }) => ({
        id: shadowing.id,
        message: `the older ${printRef(listener.gateway)} serves ${hostname} on the same address and port`,
      })),
  )
}

/**
 * Adds the `kubewire/ShadowedByGateway` condition to the route's status for each parentRef whose listeners lose one of
 * the route's hosts. The condition names only the first such loss. `listeners` are those that the route is attached to.
 */
export function withLostHosts(route: ResolvedRoute, listeners: readonly ParentListener[]): ResolvedRoute {
  if (listeners.every(({ shadowedBy }) => shadowedBy.length === 0)) return route
  const parents = route.parents.map((parent) => {
    const [lost] = listeners
      .filter(({ ref }) => printRef(ref) === parentKey(route.ref, parent.parentRef))
      .flatMap((listener) => overlaps(route, listener))
    const conflict = lost && {
      reason: 'HostnameConflict',
      path: 'spec.hostnames',
      message: `${printRef(lost.shadowing.gateway)} has a more specific listener for ${lost.shadowing.hostname} on the same address and port`,
    }
    return { ...parent, conditions: [...parent.conditions, ...conditionIfPresent(lostHostCondition, conflict)] }
  })
  return { ...route, parents }
}

/**
 * Returns each hostname that the route serves on the listener, paired with each shadowing listener that overlaps it:
 * a more specific one on the same address and port, from a Gateway in another namespace.
 */
function overlaps(
  { hostnames }: ResolvedRoute,
  listener: ParentListener,
): readonly { readonly hostname: string; readonly shadowing: ShadowingListener }[] {
  return listener.shadowedBy.flatMap((shadowing) =>
    servedHostnames(hostnames, listener.hostname)
      .filter((hostname) => hostnamesIntersect(hostname, shadowing.hostname))
      .map((hostname) => ({ hostname, shadowing })),
  )
}
