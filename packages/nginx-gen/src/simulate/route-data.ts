// Applies a route's data from the routing table, such as its source ranges and CORS origins, to a simulated request.
// This is a TypeScript copy of lua/kubewire/route_data.lua.

import type { RouteLookup } from '../generate/routing/match.ts'
import { directive, literal } from '../language/syntax/node.ts'
import { compilePattern } from '../language/values/pattern.ts'
import type { RouteData } from '../read/model/route-data.ts'
import { sourceTree } from './source-tree.ts'
import type { RequestState } from './variables.ts'

/**
 * Applies the table entry with this key to `state`, and returns false if the entry is missing. Source ranges are
 * converted to the equivalent `allow` and `deny` directives.
 */
export function applyRouteData(key: string | undefined, lookup: RouteLookup, state: RequestState): boolean {
  const data = key === undefined ? {} : (lookup(key) as RouteData | undefined)
  if (data === undefined) return false
  const { denied = [], allowed = [] } = data.ranges ?? {}
  state.routeRules = sourceTree([
    ...denied.map((range) => directive('deny', literal(range))),
    ...allowed.map((range) => directive('allow', literal(range))),
    ...(allowed.length > 0 ? [directive('deny', 'all')] : []),
  ])
  const origin = state.request.headers.get('origin') ?? ''
  // `origins` is a regex of the allowed CORS origins. `$route_cors` is `1` if the request's Origin matches it.
  if (data.origins !== undefined)
    state.values.set('route_cors', compilePattern(data.origins, true)?.test(origin) ? '1' : '')
  return true
}
