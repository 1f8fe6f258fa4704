// Indexes the routes of one host by path, for the routing table in which nginx's Lua code looks up each request.
// Ingresses and Gateway API routes use the same index. `candidateRoutes` is a TypeScript copy of the lookup in
// lua/kubewire/match.lua, for simulating requests without nginx.
//
// The index refers to a route by its position in `routes`. For a host with the exact path `/login` and the prefix
// `/api/`, it has `exact: { '/login': 0 }`, `prefix: { '/api/': 1 }` and `routes: [loginRoute, apiRoute]`.

import { memoizeByIdentityAndInput } from '@kubewire/kube-model/internal'
import { byteLength } from '../../../language/syntax/byte-length.ts'
import { compilePattern } from '../../../language/values/pattern.ts'
import type { Route } from '../../../read/model/location.ts'
import type { HostRoutes, PathPattern } from './route.ts'

/** The fields of a route that the lookup reads. */
export interface IndexedRoute {
  /** The redirect target for a URI that lacks only the trailing slash. Absent if the route does not redirect. */
  readonly slash?: string
  /** The position of the next route to try if the request fails this route's other conditions, such as its method. */
  readonly next?: number | undefined
}

/**
 * The lookup tables, which lead from a path to the position of its first route.
 *
 * - `exact`: the exact paths.
 * - `prefix`: the prefixes that end in a slash. `longest` is the byte length of the longest, and bounds Lua's search.
 * - `odd`: the prefixes that do not end in a slash, such as `/healthz`, as `[path, position]` pairs, longest first.
 * - `patterns`: the regexes, in the order in which they are tried.
 */
type PathLookupTables = Pick<HostRoutes, 'exact' | 'prefix' | 'longest' | 'odd' | 'patterns'>

/** A list of routes, with lookup tables from paths to positions in that list. */
export interface PathIndex<R extends IndexedRoute> extends PathLookupTables {
  readonly routes: readonly R[]
  /** Whether prefixes match by path segment, so that the prefix `/a/` also matches `/a`. */
  readonly isBySegment?: boolean
  /** Whether regexes are case-sensitive. Exact and prefix paths always are. */
  readonly isCaseSensitive?: boolean
}

/** A path, with the position of its first route (`route`). */
export type IndexedPath =
  { readonly match: Exclude<Route['match'], 'regex'>; readonly path: string; readonly route: number } | PathPattern

/**
 * Builds the lookup tables for a list of distinct paths. Prefixes must end in a slash, and regexes keep their order.
 * `odd` stays empty here: host-routes.ts fills it with the paths that nginx answers itself, such as the health check.
 */
export function indexPaths(paths: readonly IndexedPath[]): PathLookupTables {
  const byMatch = { exact: new Map<string, number>(), prefix: new Map<string, number>() }
  const patterns: PathPattern[] = []
  let longest = 0
  for (const indexed of paths) {
    if ('pattern' in indexed) patterns.push(indexed)
    else {
      byMatch[indexed.match].set(indexed.path, indexed.route)
      if (indexed.match === 'prefix') longest = Math.max(longest, byteLength(indexed.path))
    }
  }
  return {
    exact: Object.fromEntries(byMatch.exact),
    prefix: Object.fromEntries(byMatch.prefix),
    longest,
    odd: [],
    patterns,
  }
}

/** A route whose path matches the request. */
export interface RouteCandidate<R> {
  readonly route: R
  /** Whether the URI matches only after a trailing slash is added, in which case nginx redirects. */
  readonly lacksSlash: boolean
}

/**
 * Yields the routes whose path matches a URI, in order of precedence: exact paths, then the redirect from `/a` to
 * `/a/`, then regexes, then prefixes from longest to shortest.
 */
export function* candidateRoutes<R extends IndexedRoute>(
  index: PathIndex<R>,
  uri: string,
): Generator<RouteCandidate<R>> {
  const { routes, exact, prefix, odd: slashlessPrefixes } = index
  const routeAt = (position: number | undefined): R | undefined =>
    position === undefined ? undefined : routes[position]
  // Yields the route at a position, and then the routes that are chained to it by `next`.
  function* chainFrom(first: number | undefined): Generator<RouteCandidate<R>> {
    for (let route = routeAt(first); route !== undefined; route = routeAt(route.next))
      yield { route, lacksSlash: false }
  }
  yield* chainFrom(lookUp(exact, uri))

  // The longest matching prefix that does not end in a slash, such as `/healthz`. Most URIs have none.
  const [slashlessPrefix, slashlessPosition] = slashlessPrefixes.find(([path]) => uri.startsWith(path)) ?? []

  // As in nginx, `/a` is redirected to a location `/a/` before regexes are tried, unless `/a` is a prefix itself.
  const redirectTarget = routeAt(lookUp(prefix, `${uri}/`) ?? lookUp(exact, `${uri}/`))
  const isPrefixItself = uri === slashlessPrefix
  if (redirectTarget?.slash !== undefined && !isPrefixItself) yield { route: redirectTarget, lacksSlash: true }

  for (const { regex, position } of compilePatterns(index.patterns, !index.isCaseSensitive))
    if (regex?.test(uri)) yield* chainFrom(position)

  // Try the prefixes that end in a slash, longest first: `/a/b/`, `/a/` and `/` for the URI `/a/b/c`. Those that are
  // shorter than `slashlessPrefix` lose to it, and are skipped.
  const path = index.isBySegment ? `${uri}/` : uri
  const minPrefixLength = slashlessPrefix?.length ?? 1
  for (let end = path.length; end >= minPrefixLength; end--)
    if (path[end - 1] === '/') yield* chainFrom(lookUp(prefix, path.slice(0, end)))
  yield* chainFrom(slashlessPosition)
}

const compilePatterns = memoizeByIdentityAndInput((patterns: readonly PathPattern[], ignoresCase: boolean) =>
  patterns.map(({ pattern, route }) => ({ regex: compilePattern(pattern, ignoresCase), position: route })),
)

function lookUp(entries: { readonly [path: string]: number }, path: string): number | undefined {
  return Object.hasOwn(entries, path) ? entries[path] : undefined
}
