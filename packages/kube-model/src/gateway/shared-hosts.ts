// Handles Gateways from different namespaces that share an address and port. A request goes to the listener with the
// most specific hostname, so one Gateway could take over another's hosts. An older route keeps the hosts that it names,
// and the newer listener is rejected. Otherwise the route gets a condition that reports the loss. Called by resolve.ts.

import { creationTimeMs, printRef } from '../objects/meta.ts'
import { lostHostCondition, notice } from './conditions.ts'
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
      .filter(({ hostname, rival }) => hostname !== anyHostname && rival.isNewer && createdMs() <= rival.createdMs)
      .map(({ hostname, rival }) => ({
        id: rival.id,
        message: `the older ${printRef(listener.gateway)} serves ${hostname} on the same address and port`,
      })),
  )
}

/**
 * Adds the `kubewire/ShadowedByGateway` condition for each parent on which a Gateway in another namespace receives
 * requests for the route's hosts.
 */
export function withLostHosts(route: ResolvedRoute, listeners: readonly ParentListener[]): ResolvedRoute {
  if (listeners.every(({ shadowedBy: rivals }) => rivals.length === 0)) return route
  const parents = route.parents.map((parent) => {
    const [lost] = listeners
      .filter(({ ref }) => printRef(ref) === parentKey(route.ref, parent.parentRef))
      .flatMap((listener) => overlaps(route, listener))
    const fault = lost && {
      reason: 'HostnameConflict',
      path: 'spec.hostnames',
      message: `${printRef(lost.rival.gateway)} has a more specific listener for ${lost.rival.hostname} on the same address and port`,
    }
    return { ...parent, conditions: [...parent.conditions, ...notice(lostHostCondition, fault)] }
  })
  return { ...route, parents }
}

/**
 * Returns each hostname that the route serves on the listener, paired with each `rival` that overlaps it. A rival is a
 * more specific listener on the same address and port, from a Gateway in another namespace.
 */
function overlaps(
  { hostnames }: ResolvedRoute,
  listener: ParentListener,
): readonly { readonly hostname: string; readonly rival: ShadowingListener }[] {
  return listener.shadowedBy.flatMap((rival) =>
    servedHostnames(hostnames, listener.hostname)
      .filter((hostname) => hostnamesIntersect(hostname, rival.hostname))
      .map((hostname) => ({ hostname, rival })),
  )
}
