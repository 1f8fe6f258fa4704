// Resolves ties between a GRPCRoute and an HTTPRoute whose matches have the same precedence. Used to order the routing
// table. grpc-tie-status.ts reports the ties that a GRPCRoute loses.
//
// The HTTPRoute wins by default. The GRPCRoute gets the gRPC calls only if the HTTPRoute is in the same namespace and
// has no access rules (authentication or source ranges) that the calls would bypass. A "match" is one element of a
// rule's `matches`.

import type { ObjectRef } from '@kubewire/kube-model'
import { compareMatches, type ResolvedMatch, type ResolvedRoute, type ResolvedRule } from '@kubewire/kube-model/gateway'
import { filterMayRestrictAccess } from '@kubewire/kube-model/internal/gateway'
import type { GatewayModel } from '../../../read/model/gateway.ts'
import { extensionRefKey, isSetExplicitly } from '../../../read/model/gateway-keys.ts'
import { gatewayAccessAnnotations } from '../../../read/translate/gateway-extensions.ts'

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

/** Reports whether an HTTPRoute match keeps the gRPC calls when it ties with a match of `grpcRoute`. */
export function keepsGrpcCalls(httpMatch: CompetingMatch, grpcRoute: ObjectRef): boolean {
  return httpMatch.route.namespace !== grpcRoute.namespace || httpMatch.hasAccessRules
}

/** Groups the matches of HTTPRoutes by their path, and skips those of GRPCRoutes. */
export function httpMatchesByPath<T extends CompetingMatch>(all: readonly T[]): ReadonlyMap<string, readonly T[]> {
  const httpMatches = all.filter(({ route }) => route.kind === 'HTTPRoute')
  return Map.groupBy(httpMatches, ({ match }) => match.path)
}

/**
 * Returns the HTTPRoute matches that have the same precedence as `grpc` and that a gRPC call could satisfy. Of
 * those with identical header conditions, only the first is returned, because the others get no gRPC calls.
 */
export function tiedHttpMatches<T extends CompetingMatch>(
  grpc: ResolvedMatch,
  byPath: ReadonlyMap<string, readonly T[]>,
): readonly T[] {
  const tied = (byPath.get(grpc.path) ?? []).filter(({ match }) => {
    // Every gRPC call is a POST, and a match without a method accepts all methods.
    const acceptsPost = (match.method ?? 'POST') === 'POST'
    const acceptsCall = acceptsPost && !haveConflictingHeaders(match, grpc)
    return acceptsCall && compareMatches(match, grpc) === 0
  })
  const byHeaders = Map.groupBy(tied, ({ match }) => JSON.stringify(match.headers))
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
