// Resolves ties between a GRPCRoute and an HTTPRoute whose matches have the same precedence. Used to order the routing
// table and to set route conditions.
//
// The HTTPRoute wins by default. The GRPCRoute gets the gRPC calls only if the HTTPRoute is in the same namespace and
// has no access rules (authentication or source ranges) that the calls would bypass. A "match" is one element of a
// rule's `matches`.

import { groupBy, type ObjectRef, printRef } from '@kubewire/kube-model'
import {
  type Condition,
  compareMatches,
  type GatewayResolution,
  hostnamesIntersect,
  parentKey,
  type ResolvedListener,
  type ResolvedMatch,
  type ResolvedRoute,
  type ResolvedRule,
} from '@kubewire/kube-model/gateway'
import { filterMayRestrictAccess, shadowedByHttpRouteType } from '@kubewire/kube-model/internal/gateway'
import { extensionRefKey, type GatewayModel, type GatewayPort, isSetExplicitly } from '../../read/model/gateway.ts'
import { memoizeByIdentity } from '../../read/model/once-per-object.ts'
import { gatewayAccessAnnotations } from '../../read/translate/gateway-extensions.ts'

/** A match, with the properties of its route that decide a tie. */
export interface CompetingMatch {
  readonly match: ResolvedMatch
  readonly route: ObjectRef
  /** Whether any rule of the route has authentication or source ranges. */
  readonly hasAccessRules: boolean
}

/** The header condition that identifies a gRPC call. gRPC-Web (`application/grpc-web`) does not satisfy it. */
export const grpcContentType = { name: 'content-type', pattern: '(?i)^application/grpc(?:[+; ].*)?$' } as const

/**
 * Reports whether any rule of a route has authentication or source ranges. A rule that answers with an error instead of
 * proxying (`failure`) counts if it has an ExternalAuth, ExtensionRef or unknown filter, as that may restrict access.
 *
 * @param features - the settings that ExtensionRef filters supply, which are those of the Ingress annotations
 */
export function hasAccessRules({ ref, object, rules }: ResolvedRoute, features: GatewayModel['features']): boolean {
  for (const rule of rules) {
    for (const { filters, failure } of rule.targets) {
      if (filters.externalAuth !== undefined) return true
      if (failure !== undefined && hasProtectingFilter(object, rule)) return true
      const extensionSettings = features[extensionRefKey(ref.namespace, filters.extensions)] ?? {}
      if (isSetExplicitly(extensionSettings, ...gatewayAccessAnnotations)) return true
    }
  }
  return false
}

/** Reports whether the route's spec has a filter that may restrict access, on this rule or one of its backendRefs. */
function hasProtectingFilter({ spec }: ResolvedRoute['object'], { index }: ResolvedRule): boolean {
  const ruleSpec = spec?.rules?.[index] ?? {}
  if (ruleSpec.filters?.some(filterMayRestrictAccess)) return true
  return (ruleSpec.backendRefs ?? []).some((backendRef) => backendRef.filters?.some(filterMayRestrictAccess))
}

/**
 * Lets the GRPCRoute matches that win their ties receive the gRPC calls. `sorted` lists the matches of one hostname in
 * order of precedence. Each GRPCRoute match has a `grpcOnlyCopy`, which accepts only gRPC calls. That copy is inserted
 * before the tied HTTPRoute matches, which still get all other requests: `[http, grpc]` becomes `[copy, http, grpc]`.
 */
export function withGrpcCallsFirst<T extends CompetingMatch & { readonly grpcOnlyCopy?: T | undefined }>(
  sorted: readonly T[],
): readonly T[] {
  if (sorted.every(({ grpcOnlyCopy }) => grpcOnlyCopy === undefined)) return sorted
  const byPath = httpMatchesByPath(sorted)
  // For an HTTPRoute match, the copies to insert before it.
  const copiesBefore = new Map<T, T[]>()
  for (const { match, route, grpcOnlyCopy } of sorted) {
    if (grpcOnlyCopy === undefined) continue
    const tied = tiedHttpMatches(match, byPath)
    const [firstTied] = tied
    if (firstTied === undefined) continue
    if (tied.some((httpMatch) => keepsGrpcCalls(httpMatch, route))) continue
    const copies = copiesBefore.get(firstTied) ?? []
    copies.push(grpcOnlyCopy)
    copiesBefore.set(firstTied, copies)
  }
  return sorted.flatMap((competingMatch) => [...(copiesBefore.get(competingMatch) ?? []), competingMatch])
}

/** Returns every match of a route as a `CompetingMatch`. */
export function competingMatchesOf(
  route: ResolvedRoute,
  features: GatewayModel['features'],
): readonly CompetingMatch[] {
  const common = { route: route.ref, hasAccessRules: hasAccessRules(route, features) }
  return route.rules.flatMap(({ matches }) => matches.map((match) => ({ match, ...common })))
}

/** A listener that a GRPCRoute is attached to. */
export interface GrpcRouteListener extends Pick<ResolvedListener, 'ref' | 'hostname'> {
  /** Returns the matches of the listener's routes that list this hostname, in the order of the routes. */
  readonly competingMatches: (hostname: string) => readonly CompetingMatch[]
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

/** Reports whether an HTTPRoute match keeps the gRPC calls when it ties with a match of `grpcRoute`. */
function keepsGrpcCalls(httpMatch: CompetingMatch, grpcRoute: ObjectRef): boolean {
  return httpMatch.route.namespace !== grpcRoute.namespace || httpMatch.hasAccessRules
}

function httpMatchesByPath<T extends CompetingMatch>(all: readonly T[]): ReadonlyMap<string, readonly T[]> {
  const httpMatches = all.filter(({ route }) => route.kind === 'HTTPRoute')
  return groupBy(httpMatches, ({ match }) => match.path)
}

/**
 * Returns the HTTPRoute matches that have the same precedence as `grpc` and that a gRPC call could satisfy. Of
 * those with identical header conditions, only the first is returned, because the others get no gRPC calls.
 */
function tiedHttpMatches<T extends CompetingMatch>(
  grpc: ResolvedMatch,
  byPath: ReadonlyMap<string, readonly T[]>,
): readonly T[] {
  const tied = (byPath.get(grpc.path) ?? []).filter(({ match }) => {
    // Every gRPC call is a POST, and a match without a method accepts all methods.
    const acceptsPost = (match.method ?? 'POST') === 'POST'
    const acceptsCall = acceptsPost && !haveConflictingHeaders(match, grpc)
    return acceptsCall && compareMatches(match, grpc) === 0
  })
  const byHeaders = groupBy(tied, ({ match }) => JSON.stringify(match.headers))
  return [...byHeaders.values()].flatMap(([first]) => first ?? [])
}

/** Reports whether two matches require different exact values for the same header. */
function haveConflictingHeaders(a: ResolvedMatch, b: ResolvedMatch): boolean {
  const exactOf = ({ headers }: ResolvedMatch): ResolvedMatch['headers'] =>
    headers.filter(({ type }) => type !== 'RegularExpression')
  return exactOf(a).some((header) =>
    exactOf(b).some(({ name, value }) => name === header.name && value !== header.value),
  )
}
