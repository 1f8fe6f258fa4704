// Gateways of different namespaces on one socket. A request goes to the listener with the most specific hostname, so one
// Gateway could take the hosts of another. An older route keeps the hosts that it names; any other loser is told.

import { creationTimeMs, printRef } from '../objects/meta.ts'
import { lostHostCondition, notice } from './conditions.ts'
import { anyHostname, hostnamesIntersect, servedHostnames } from './hostnames.ts'
import type { ParentListener, Rival } from './parent-listeners.ts'
import { parentKey, type TakenListener } from './references.ts'
import type { ResolvedRoute } from './resolution.ts'
import type { AttachedRoute } from './route.ts'

/** The newer listeners that conflict, because they would take a host of this route. */
export function takenListeners({ route, listeners }: AttachedRoute): readonly TakenListener[] {
  const createdMs = (): number => creationTimeMs(route.object) ?? Number.MAX_VALUE
  return listeners.flatMap((listener) =>
    overlaps(route, listener)
      // A route without any hostname would keep every other namespace off the address.
      .filter(({ hostname, rival }) => hostname !== anyHostname && rival.isNewer && createdMs() <= rival.createdMs)
      .map(({ hostname, rival }) => ({
        id: rival.id,
        message: `the older ${printRef(listener.gateway)} serves ${hostname} on the same address and port`,
      })),
  )
}

/** Adds a condition for each parent on which a Gateway of another namespace gets requests of the route. */
export function withLostHosts(route: ResolvedRoute, listeners: readonly ParentListener[]): ResolvedRoute {
  if (listeners.every(({ rivals }) => rivals.length === 0)) return route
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

function overlaps(
  { hostnames }: ResolvedRoute,
  listener: ParentListener,
): readonly { readonly hostname: string; readonly rival: Rival }[] {
  return listener.rivals.flatMap((rival) =>
    servedHostnames(hostnames, listener.hostname)
      .filter((hostname) => hostnamesIntersect(hostname, rival.hostname))
      .map((hostname) => ({ hostname, rival })),
  )
}
