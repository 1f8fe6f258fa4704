// Adds a status condition to each GRPCRoute that loses a tie with an HTTPRoute.
//
// Two matches (elements of a rule's `matches`) tie if they have the same precedence. The HTTPRoute then keeps the gRPC
// calls if it is in another namespace, or has access rules (authentication or source ranges) that the calls would
// bypass. `features` are the settings that ExtensionRef filters supply, which may include such rules.

import { printRef } from '@kubewire/kube-model'
import {
  type Condition,
  type GatewayResolution,
  hostnamesIntersect,
  parentKey,
  type ResolvedListener,
  type ResolvedRoute,
} from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { shadowedByHttpRouteType } from '@kubewire/kube-model/internal/gateway'
import type { GatewayModel, GatewayPort } from '../../../read/model/gateway.ts'
import {
  type CompetingMatch,
  hasAccessRules,
  httpMatchesByPath,
  keepsGrpcCalls,
  tiedHttpMatches,
} from '../gateway-entries/grpc-ties.ts'

/** A listener that a GRPCRoute is attached to. */
export interface GrpcRouteListener extends Pick<ResolvedListener, 'ref' | 'hostname'> {
  /** Returns the matches of the listener's routes that list this hostname, in the order of the routes. */
  readonly competingMatches: (hostname: string) => readonly CompetingMatch[]
}

/** Returns every match of a route as a `CompetingMatch`. */
export function competingMatchesOf(
  route: ResolvedRoute,
  features: GatewayModel['features'],
): readonly CompetingMatch[] {
  const common = { route: route.ref, hasAccessRules: hasAccessRules(route, features) }
  return route.rules.flatMap(({ matches }) => matches.map((match) => ({ match, ...common })))
}

/**
 * Reports lost ties in the status of a GRPCRoute. Each parent (Gateway or ListenerSet) on which the route loses a tie
 * gets one condition with the reason `MatchConflict`, which describes the first such tie.
 */
export function withLostTies(route: ResolvedRoute, listeners: readonly GrpcRouteListener[]): ResolvedRoute {
  const parents = route.parents.map((parent) => {
    const [lostTie] = listeners
      .filter(({ ref }) => printRef(ref) === parentKey(route.ref, parent.parentRef))
      .flatMap((listener) => lostTieConditions(route, listener))
    return lostTie === undefined ? parent : { ...parent, conditions: [...parent.conditions, lostTie] }
  })
  return parents.every((parent, index) => parent === route.parents[index]) ? route : { ...route, parents }
}

/** Applies `withLostTies` to every GRPCRoute in `resolution`, using the listeners of `ports` that it is attached to. */
export function withAllLostTies(
  resolution: GatewayResolution,
  ports: readonly GatewayPort[],
  features: GatewayModel['features'],
): GatewayResolution {
  const cachedMatchesOf = memoizeByIdentity((route: ResolvedRoute) => competingMatchesOf(route, features))
  const listenersByRoute = new Map<string, GrpcRouteListener[]>()
  for (const listener of ports.flatMap(({ listeners }) => listeners)) {
    const grpcRoutes = listener.routes.filter(({ ref }) => ref.kind === 'GRPCRoute')
    if (grpcRoutes.length === 0) continue
    const indexedListener = indexListenerMatches(listener, cachedMatchesOf)
    for (const { ref } of grpcRoutes) {
      const listeners = listenersByRoute.get(printRef(ref)) ?? []
      listeners.push(indexedListener)
      listenersByRoute.set(printRef(ref), listeners)
    }
  }
  return {
    ...resolution,
    routes: resolution.routes.map((route) => withLostTies(route, listenersByRoute.get(printRef(route.ref)) ?? [])),
  }
}

/** Indexes the routes of a listener by their hostnames. */
function indexListenerMatches(
  { ref, hostname, routes }: ResolvedListener,
  matchesOfRoute: (route: ResolvedRoute) => readonly CompetingMatch[],
): GrpcRouteListener {
  const routesByHostname = new Map<string, ResolvedRoute[]>()
  for (const route of routes) {
    for (const name of route.hostnames) {
      if (!routesByHostname.has(name)) routesByHostname.set(name, [])
      routesByHostname.get(name)?.push(route)
    }
  }
  const competingMatches = (name: string): readonly CompetingMatch[] =>
    (routesByHostname.get(name) ?? []).flatMap((route) => matchesOfRoute(route))
  return { ref, hostname, competingMatches }
}

/** Returns a condition for each hostname and rule of a GRPCRoute that loses a tie on this listener. */
function lostTieConditions(
  { ref, hostnames, rules }: ResolvedRoute,
  listener: GrpcRouteListener,
): readonly Condition[] {
  const conditions: Condition[] = []
  for (const name of hostnames) {
    if (!hostnamesIntersect(name, listener.hostname)) continue
    const byPath = httpMatchesByPath(listener.competingMatches(name))
    for (const { index, matches } of rules) {
      const tied = matches.flatMap((match) => tiedHttpMatches(match, byPath))
      const httpRoute = tied.find((httpMatch) => keepsGrpcCalls(httpMatch, ref))?.route
      if (httpRoute === undefined) continue
      const explanation = httpRoute.namespace === ref.namespace ? 'has access rules' : 'is in another namespace'
      conditions.push({
        type: shadowedByHttpRouteType,
        status: 'True',
        reason: 'MatchConflict',
        path: `spec.rules[${index}]`,
        message: `${printRef(httpRoute)} gets the calls for ${name}: it has a match of the same precedence, and ${explanation}`,
      })
    }
  }
  return conditions
}
