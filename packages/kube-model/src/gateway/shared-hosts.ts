// Gateways of different namespaces on one socket. A request goes to the listener with the most specific hostname, so one
// Gateway could take the hosts of another. An older route keeps the hosts that it names; any other loser is told.

import { groupBy } from '../group-by.ts'
import type { Listener } from '../objects/gateway.ts'
import { creationTimeMs, type KubeObject, type ObjectRef, printRef } from '../objects/meta.ts'
import { type Condition, type Fault, lostHostCondition, notice } from './conditions.ts'
import { anyHostname, coveringHostnames, hostnamesIntersect, servedHostnames } from './hostnames.ts'
import { parentKey } from './references.ts'
import type { GatewayResolution, ResolvedGateway, ResolvedListener, ResolvedRoute } from './resolution.ts'

interface Placed {
  readonly gateway: ResolvedGateway
  readonly listener: ResolvedListener
  /** The position of the Gateway by age. */
  readonly rank: number
}

/** A route on the listener `loser` has a hostname of which the more specific listener `winner` gets requests. */
interface Overlap {
  readonly route: ResolvedRoute
  readonly hostname: string
  readonly loser: Placed
  readonly winner: Placed
}

/** Names a listener of a Gateway or ListenerSet. */
export function listenerId(owner: ObjectRef, { name }: Listener): string {
  return `${printRef(owner)} ${name}`
}

/** The listeners that conflict because an older Gateway already serves one of their hosts with an older route. */
export function takenListeners(gateways: readonly ResolvedGateway[]): ReadonlyMap<string, Fault> {
  const taken = new Map<string, Fault>()
  const ageOf = (object: KubeObject): number => creationTimeMs(object) ?? Number.MAX_VALUE
  for (const { route, hostname, loser, winner } of overlaps(gateways)) {
    const { gateway, listener } = winner
    const owner = gateway.listenerSets.find(({ ref }) => ref === listener.ref) ?? gateway
    // A route without any hostname would keep every other namespace off the address.
    if (hostname === anyHostname || loser.rank > winner.rank || ageOf(route.object) > ageOf(owner.object)) continue
    taken.set(listenerId(listener.ref, listener.object), {
      reason: 'HostnameConflict',
      message: `the older ${printRef(loser.gateway.ref)} serves ${hostname} on the same address and port`,
    })
  }
  return taken
}

/** Adds a condition to each route whose requests go to a Gateway of another namespace. */
export function withLostHosts(resolution: GatewayResolution): GatewayResolution {
  const lost = new Map<ResolvedRoute, Map<string, readonly Condition[]>>()
  for (const { route, loser, winner } of overlaps(resolution.gateways)) {
    const message = `${printRef(winner.gateway.ref)} has a more specific listener for ${winner.listener.hostname} on the same address and port`
    const conditions = notice(lostHostCondition, { reason: 'HostnameConflict', path: 'spec.hostnames', message })
    lost.set(route, (lost.get(route) ?? new Map()).set(printRef(loser.listener.ref), conditions))
  }
  if (lost.size === 0) return resolution
  const marked = (route: ResolvedRoute): ResolvedRoute => ({
    ...route,
    parents: route.parents.map((parent) => ({
      ...parent,
      conditions: [...parent.conditions, ...(lost.get(route)?.get(parentKey(route.ref, parent.parentRef)) ?? [])],
    })),
  })
  return { ...resolution, routes: resolution.routes.map((route) => (lost.has(route) ? marked(route) : route)) }
}

function* overlaps(gateways: readonly ResolvedGateway[]): Generator<Overlap> {
  const serving = gateways.flatMap((gateway, rank) =>
    gateway.listeners.filter(({ fault }) => fault === undefined).map((listener) => ({ gateway, listener, rank })),
  )
  for (const placed of groupBy(serving, ({ listener }) => listener.socket).values()) {
    const byHostname = new Map(placed.map((one) => [one.listener.hostname, one]))
    const pairs = placed.flatMap((winner) =>
      [...new Set(coveringHostnames(winner.listener.hostname))].flatMap((name) => {
        const loser = byHostname.get(name)
        return loser === undefined || loser.gateway.ref.namespace === winner.gateway.ref.namespace
          ? []
          : { loser, winner }
      }),
    )
    for (const [loser, rivals] of groupBy(pairs, (pair) => pair.loser))
      for (const route of loser.listener.routes)
        for (const hostname of servedHostnames(route.hostnames, loser.listener.hostname))
          for (const { winner } of rivals)
            if (hostnamesIntersect(hostname, winner.listener.hostname)) yield { route, hostname, loser, winner }
  }
}
