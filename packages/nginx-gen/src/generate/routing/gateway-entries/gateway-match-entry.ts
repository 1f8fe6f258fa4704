// Converts one match of an HTTPRoute or GRPCRoute rule into JSON for the routing table, which Lua reads from shared
// memory to route a request.
//
// For example, a match for GET requests under `/cart` gives `{"prefix":"/cart","method":"GET","targets":"S1f…"}`.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedMatch, ValueMatch } from '@kubewire/kube-model/gateway'
import { anchorRegex } from '../../../read/model/gateway-values.ts'
import { undefinedIfEmpty } from './gateway-action.ts'
import type { MatchEntry, ValueEntry } from './gateway-entry.ts'
import type { StoredMatch } from './gateway-entry-json.ts'
import { partForPath } from './gateway-keys.ts'
import { type CompetingMatch, grpcContentType } from './grpc-ties.ts'

/** A match as JSON (`text`), with the fields by which it is indexed and ranked. */
export interface RenderedMatch extends StoredMatch, CompetingMatch {
  /** For a GRPCRoute, a copy of the match that accepts only gRPC calls. See grpc-ties.ts. */
  readonly grpcOnlyCopy?: RenderedMatch | undefined
}

/**
 * Serializes one match of a rule.
 *
 * @param routeHasAccessRules - whether any rule of the route has authentication or source ranges
 * @param targetsKey - the table key under which the rule's backendRefs are stored
 */
export function renderMatch(
  match: ResolvedMatch,
  route: ObjectRef,
  routeHasAccessRules: boolean,
  targetsKey: string,
): RenderedMatch {
  const conditions = conditionsOf(match)
  const { exact, prefix, pattern, headers = [] } = conditions
  // The value of `$location_path`. It is omitted for a non-empty prefix match, where it equals the prefix.
  const path = prefix ? undefined : match.path || '/'
  const entry = { ...conditions, path, targets: targetsKey }
  // A hostname with many routes is split into parts by path. Regexes stay in the main entry, part 0.
  const part = pattern === undefined ? partForPath(match.path) : 0
  const render = (fields: object, grpcOnlyCopy?: RenderedMatch): RenderedMatch => {
    const text = JSON.stringify(fields)
    // For speed, every field is listed rather than spread, so that V8 gives all matches the same hidden class.
    return { match, route, hasAccessRules: routeHasAccessRules, text, exact, prefix, pattern, part, grpcOnlyCopy }
  }
  if (route.kind !== 'GRPCRoute') return render(entry)
  // A gRPC match gets a copy that accepts only gRPC calls, which can be ranked before a tied HTTPRoute match.
  const grpcOnlyCopy = render({ ...entry, method: 'POST', headers: [...headers, grpcContentType] })
  return render(entry, grpcOnlyCopy)
}

function conditionsOf({
  pathType,
  path,
  pathSuffix,
  method,
  headers,
  queryParams,
}: ResolvedMatch): Omit<MatchEntry, 'source' | 'targets'> {
  const entryOf = ({ type, name, value }: ValueMatch): ValueEntry =>
    type === 'RegularExpression' ? { name, pattern: anchorRegex(value) } : { name, value }
  return {
    ...pathCondition(pathType, path),
    suffix: pathSuffix,
    method,
    headers: undefinedIfEmpty(headers.map(entryOf)),
    query: undefinedIfEmpty(queryParams.map(entryOf)),
  }
}

function pathCondition(
  pathType: ResolvedMatch['pathType'],
  path: string,
): Pick<MatchEntry, 'exact' | 'prefix' | 'pattern'> {
  if (pathType === 'Exact') return { exact: path }
  if (pathType === 'PathPrefix') return { prefix: path }
  return { pattern: anchorRegex(path) }
}
