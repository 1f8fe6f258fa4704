// Applies a route's allowed and denied client addresses and its CORS origins to a simulated request. These settings are
// not in nginx.conf, but in a routing table in shared memory. In nginx, lua/kubewire/route_data.lua applies them.

import type { RouteLookup } from '../generate/routing/table/match.ts'
import { directive, literal } from '../language/syntax/node.ts'
import { compilePattern } from '../language/values/pattern.ts'
import type { RouteData } from '../read/model/route-data.ts'
import { sourceTree } from './source-tree.ts'
import type { RequestState } from './variables.ts'

/**
 * Applies the routing table's entry with this key to `state`, and returns false if the entry is missing. An `undefined`
 * key means that the route has no such settings. Address ranges become the equivalent `allow` and `deny` directives in
 * `state.routeRules`, which the simulator checks after those of nginx.conf.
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
  // `origins` is a regex of the allowed CORS origins. The nginx variable `$route_cors` is `1` if the request's Origin
  // matches it, ignoring case (the argument `true`).
  if (data.origins !== undefined)
    state.values.set('route_cors', compilePattern(data.origins, true)?.test(origin) ? '1' : '')
  return true
}
