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
import { lostTieCondition, mayProtect } from '@kubewire/kube-model/internal/gateway'
import { extensionKey, type GatewayModel, type GatewayPort, isSetExplicitly } from '../../read/model/gateway.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import { accessAnnotations } from '../../read/translate/gateway-extensions.ts'

/** A match, with the properties of its route that decide a tie. */
export interface Contender {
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
  const hasProtectingFilter = ({ index }: ResolvedRule): boolean => {
    const ruleSpec = object.spec?.rules?.[index] ?? {}
    return [ruleSpec, ...(ruleSpec.backendRefs ?? [])].some(({ filters }) => filters?.some(mayProtect))
  }
  return rules.some((rule) =>
    rule.targets.some(({ filters, failure }) => {
      if (filters.externalAuth !== undefined) return true
      if (failure !== undefined && hasProtectingFilter(rule)) return true
      return isSetExplicitly(features[extensionKey(ref.namespace, filters.extensions)] ?? {}, ...accessAnnotations)
    }),
  )
}

/**
 * Lets the GRPCRoutes that win their ties receive the gRPC calls. `sorted` lists the matches of one hostname in order
 * of precedence. The caller supplies `grpcOnlyCopy`, a copy of a GRPCRoute match that accepts only gRPC calls. The copy
 * of each winner is inserted before the tied HTTPRoute matches, which still get all other requests.
 */
export function withGrpcCallsFirst<T extends Contender & { readonly grpcOnlyCopy?: T | undefined }>(
  sorted: readonly T[],
): readonly T[] {
  if (sorted.every(({ grpcOnlyCopy }) => grpcOnlyCopy === undefined)) return sorted
  const byPath = httpMatchesByPath(sorted)
  // Group the winning gRPC matches by the first HTTPRoute match that they tie with. All other matches are grouped under
  // `undefined`, which is never looked up.
  const winnersByTiedMatch = groupBy(sorted, (contender) => {
    const tiedMatches = contender.grpcOnlyCopy === undefined ? [] : tiedHttpMatches(contender.match, byPath)
    return tiedMatches.every((httpMatch) => yieldsTo(httpMatch, contender.route)) ? tiedMatches[0] : undefined
  })
  return sorted.flatMap((contender) => [
    ...(winnersByTiedMatch.get(contender) ?? []).flatMap(({ grpcOnlyCopy }) => grpcOnlyCopy ?? []),
    contender,
  ])
}

/** Returns every match of a route as a `Contender`. */
export function contendersOf(route: ResolvedRoute, features: GatewayModel['features']): readonly Contender[] {
  const common = { route: route.ref, hasAccessRules: hasAccessRules(route, features) }
  return route.rules.flatMap(({ matches }) => matches.map((match) => ({ match, ...common })))
}

/** A listener that a GRPCRoute is attached to. */
export interface ContestedListener extends Pick<ResolvedListener, 'ref' | 'hostname'> {
  /** Returns the matches of the listener's routes that list this hostname, in the order of the routes. */
  readonly contenders: (hostname: string) => readonly Contender[]
}

/**
 * Reports lost ties in the status of a GRPCRoute. Each parent (Gateway or ListenerSet) on which the route loses a tie
 * gets one condition with the reason `MatchConflict`, which describes the first such tie.
 */
export function withLostTies(route: ResolvedRoute, listeners: readonly ContestedListener[]): ResolvedRoute {
  const parents = route.parents.map((parent) => {
    const [lost] = listeners
      .filter(({ ref }) => printRef(ref) === parentKey(route.ref, parent.parentRef))
      .flatMap((listener) => lostTies(route, listener))
    return lost === undefined ? parent : { ...parent, conditions: [...parent.conditions, lost] }
  })
  return parents.every((parent, index) => parent === route.parents[index]) ? route : { ...route, parents }
}

/** Applies `withLostTies` to every GRPCRoute in `resolution`, using the listeners of `ports` that it is attached to. */
export function withAllLostTies(
  resolution: GatewayResolution,
  ports: readonly GatewayPort[],
  features: GatewayModel['features'],
): GatewayResolution {
  const matchesOf = oncePerObject((route: ResolvedRoute) => contendersOf(route, features))
  // One element for each GRPCRoute on each listener.
  const attachments = ports
    .flatMap(({ listeners }) => listeners)
    .flatMap(({ ref, hostname, routes }) => {
      const grpcRoutes = routes.filter((route) => route.ref.kind === 'GRPCRoute')
      if (grpcRoutes.length === 0) return []
      const named = routes.flatMap((route) => route.hostnames.map((name) => ({ name, route })))
      const byName = groupBy(named, ({ name }) => name)
      const contenders = (name: string): readonly Contender[] =>
        (byName.get(name) ?? []).flatMap(({ route }) => matchesOf(route))
      return grpcRoutes.map((route) => ({ key: printRef(route.ref), ref, hostname, contenders }))
    })
  const byRoute = groupBy(attachments, ({ key }) => key)
  return {
    ...resolution,
    routes: resolution.routes.map((route) => withLostTies(route, byRoute.get(printRef(route.ref)) ?? [])),
  }
}

/** Returns a condition for each hostname and rule of a GRPCRoute that loses a tie on this listener. */
function lostTies({ ref, hostnames, rules }: ResolvedRoute, listener: ContestedListener): readonly Condition[] {
  return hostnames
    .filter((name) => hostnamesIntersect(name, listener.hostname))
    .flatMap((name) => {
      const byPath = httpMatchesByPath(listener.contenders(name))
      return rules.flatMap(({ index, matches }) => {
        const winner = matches
          .flatMap((match) => tiedHttpMatches(match, byPath))
          .find((httpMatch) => !yieldsTo(httpMatch, ref))
        if (winner === undefined) return []
        const explanation = winner.route.namespace === ref.namespace ? 'has access rules' : 'is in another namespace'
        return {
          type: lostTieCondition,
          status: 'True',
          reason: 'MatchConflict',
          path: `spec.rules[${index}]`,
          message: `${printRef(winner.route)} gets the calls for ${name}: it has a match of the same precedence, and ${explanation}`,
        } as const
      })
    })
}

/** Reports whether an HTTPRoute match lets a tied GRPCRoute in `namespace` have the gRPC calls. */
function yieldsTo(httpMatch: Contender, { namespace }: ObjectRef): boolean {
  return httpMatch.route.namespace === namespace && !httpMatch.hasAccessRules
}

function httpMatchesByPath<T extends Contender>(all: readonly T[]): ReadonlyMap<string, readonly T[]> {
  const httpMatches = all.filter(({ route }) => route.kind === 'HTTPRoute')
  return groupBy(httpMatches, ({ match }) => match.path)
}

/**
 * Returns the HTTPRoute matches that have the same precedence as `grpc` and that a gRPC call could satisfy. Of
 * those with identical header conditions, only the first is returned, because the others get no gRPC calls.
 */
function tiedHttpMatches<T extends Contender>(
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
