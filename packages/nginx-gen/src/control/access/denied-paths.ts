// Builds the list of paths that must answer 503. A new access check on a path, such as basic auth, may need an nginx
// reload. While reloads are failing, the path would stay unprotected, so it is denied instead. The list is one entry of
// the routing table. sync/access-guard.ts pushes the entry, and lua/kubewire/denied_paths.lua reads it.
//
// The entry lists every path that an affected host has in the wanted configuration (the one that the reload would
// load), not only the denied paths. A request is then denied only if the path that it would match after the reload is
// denied.
//
// A `PathIndex` has the same layout as the normal routing table. Its lookup tables (`exact`, `prefix` and `patterns`)
// map a path to a position in its `routes` list, and here each element of `routes` says whether that path is denied.

import type { ResolvedMatch } from '@kubewire/kube-model/gateway'
import { toPathPattern } from '../../generate/routing/classes/split.ts'
import type { MatchEntry, RulesEntry } from '../../generate/routing/gateway-entries/gateway-entry.ts'
import {
  type IndexedPath,
  type IndexedRoute,
  indexPaths,
  type PathIndex,
} from '../../generate/routing/table/path-index.ts'
import { byteLength } from '../../language/syntax/byte-length.ts'
import { anchorRegex } from '../../read/model/gateway-values.ts'
import type { Server } from '../../read/model/server.ts'
import { type AccessChange, addsProtection } from './path-access.ts'
import type { MatchAccessChange, RouteAttachment } from './route-changes.ts'

/** The key of the entry in the routing table. It cannot collide with a `Host` header, because hosts are lower-cased. */
export const deniedPathsKey = 'Denied'

/** The paths of one host. `denies` says whether a path is denied on all schemes, only on HTTPS, or not at all. */
export type DenialIndex = PathIndex<IndexedRoute & { readonly denies: 'all' | 'https' | undefined }>

/** The content of the entry. */
export interface DeniedPaths {
  /** The paths of Ingresses, by host or alias. */
  readonly hosts: { readonly [name: string]: DenialIndex }
  /** The matches of Gateway API routes, by `rulesKey` (socket, listener hostname and route hostname). */
  readonly rules: { readonly [key: string]: DenialIndex }
}

/**
 * Builds the index of an Ingress host. `changes` says how the access checks of each location change, in the order of
 * `locations`. A path is denied only if it gains a check, not if an existing check is edited.
 */
export function buildHostDenialIndex(
  { locations }: Server,
  changes: readonly (AccessChange | undefined)[],
): DenialIndex {
  const paths = locations.map((location, at): IndexedPath => {
    const { match, path } = location.route
    return match === 'regex' ? toPathPattern(location, at) : { match, path, route: at }
  })
  const routes = changes.map((change) => ({ denies: deniedSchemes(change) }))
  return { ...indexPaths(paths), routes }
}

function deniedSchemes(change: AccessChange | undefined): 'all' | 'https' | undefined {
  if (change === 'gained-on-https') return 'https'
  return addsProtection(change) ? 'all' : undefined
}

/**
 * Builds the index of one hostname on a Gateway listener. It is a copy of `entry`, the hostname's routes in the wanted
 * configuration, in which each match has a `denies` flag instead of its targets. `newlyProtectedMatches` lists the
 * matches that gain an access check, which are the ones to deny.
 */
export function buildRouteDenialIndex(
  entry: RulesEntry,
  newlyProtectedMatches: readonly (MatchAccessChange & Pick<RouteAttachment, 'route'>)[],
): DenialIndex {
  const deniedMatchKeys = new Set(
    newlyProtectedMatches.map(({ route: { ref }, rule, match }) =>
      matchKey([ref.kind, ref.namespace, ref.name, rule.index], pathOf(match)),
    ),
  )
  const isDenied = ({ source, exact, prefix, pattern }: MatchEntry): boolean =>
    deniedMatchKeys.has(matchKey(source, exact ?? prefix ?? pattern))
  const routes = entry.routes.map((match) => {
    // Keep only the fields that decide whether a request matches. `next` links matches that have the same path.
    const { next, suffix, method, headers, query } = match
    return { next, suffix, method, headers, query, denies: isDenied(match) ? ('all' as const) : undefined }
  })
  // The index needs the byte length of the longest prefix. The routing table splits a large hostname into parts, each
  // with its own `longest`. This index is not split, so the value is computed over all prefixes.
  const longest = Object.keys(entry.prefix).reduce((max, path) => Math.max(max, byteLength(path)), 0)
  // The path lookup tables are copied unchanged. `odd` lists the prefixes that do not end in a slash.
  const { exact, prefix, odd, patterns } = entry
  // As for all Gateway API routes, prefixes match whole path segments, and regexes are case-sensitive.
  return { exact, prefix, odd, patterns, longest, routes, isBySegment: true, isCaseSensitive: true }
}

/**
 * Returns a key that identifies a match, such as `HTTPRoute,shop,web,0,/api`. `source` is the kind, namespace and name
 * of its route, and the index of its rule.
 */
function matchKey(source: readonly (string | number | undefined)[], path: string | undefined): string {
  return [...source, path].join()
}

/** Returns a match's path as the routing table stores it, where a regex is anchored to match the whole path. */
function pathOf({ pathType, path }: ResolvedMatch): string {
  return pathType === 'RegularExpression' ? anchorRegex(path) : path
}
