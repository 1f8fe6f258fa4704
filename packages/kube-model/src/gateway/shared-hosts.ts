// Handles Gateways from different namespaces that share an address and port. A request goes to the listener with the
// most specific hostname, so one Gateway could take over another's hosts. If a route that names such a host is older
// than that listener, the listener is rejected. Otherwise the route loses the host, and gets a condition that says so.
// Called by resolve.ts.

import { creationTimeMs, printRef } from '../objects/meta.ts'
import { conditionIfPresent, lostHostCondition } from './conditions.ts'
import { anyHostname, hostnamesIntersect, servedHostnames } from './hostnames.ts'
import type { ParentListener, ShadowingListener } from './parent-listeners.ts'
import { parentKey, type TakenListener } from './references.ts'
import type { ResolvedRoute } from './resolution.ts'
import type { AttachedRoute } from './route.ts'

/** Returns the newer listeners that must be rejected because they would take a host from this route. */
export function takenListeners({ route, listeners }: AttachedRoute): readonly TakenListener[] {
  const createdMs = (): number => creationTimeMs(route.object) ?? Number.MAX_VALUE
  return listeners.flatMap((listener) =>
    overlaps(route, listener)
      // A route without a hostname is not protected, or it would block every other namespace on the address.
      .filter(({ hostname }) => hostname !== anyHostname)
      // Both the route and its Gateway must be older than the shadowing listener, the one that would take the host.
      .filter(({ shadowing }) => shadowing.isNewer && createdMs() <= shadowing.createdMs)
      .map(({ hostname, shadowing }) => ({
        id: shadowing.id,
        message: `the older ${printRef(listener.gateway)} serves ${hostname} on the same address and port`,
      })),
  )
}

/**
 * Adds the `kubewire/ShadowedByGateway` condition for each parent on which a Gateway in another namespace receives
 * requests for the route's hosts.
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
