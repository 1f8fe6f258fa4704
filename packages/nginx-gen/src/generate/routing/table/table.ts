// Serializes and reads the routing table: the key-value map in nginx's shared memory in which the Lua router looks up
// hosts that have no `server` block. route.ts defines the entries.

import type { Server } from '../../../read/model/server.ts'
import type { RouteLookup } from './match.ts'
import type { IndexedRoute, PathIndex } from './path-index.ts'
import type { HostEntry, HostRoutes, WwwRedirectEntry } from './route.ts'

/**
 * The routing table: the data in nginx's shared memory from which Lua routes requests, and which changes without a
 * reload. It maps each host name to the JSON of its `HostEntry`. Keys that start with a capital letter are not hosts:
 * they hold Gateway API entries, and values that routes refer to by key, such as source ranges.
 */
export interface RouteTable {
  readonly [host: string]: string
}

/**
 * Builds the table from hosts, their `server-alias` names, `from-to-www-redirect` redirects, and entries that
 * are already serialized (`extraEntries`). If a name occurs twice, the order of precedence is: extra entry, redirect,
 * host, alias.
 */
export function serializeRouteTable(
  hosts: readonly { readonly server: Server; readonly entry: HostRoutes }[],
  wwwRedirects: readonly (readonly [host: string, entry: WwwRedirectEntry])[],
  extraEntries?: ReadonlyMap<string, string>,
): RouteTable {
  const table = new Map<string, string>(extraEntries)
  const setIfAbsent = (name: string, text: string): void => {
    if (!table.has(name)) table.set(name, text)
  }
  for (const [name, entry] of wwwRedirects) setIfAbsent(name.toLowerCase(), JSON.stringify(entry))
  for (const { server, entry } of hosts) setIfAbsent(server.host.toLowerCase(), printHostEntry(entry))
  for (const { server } of hosts) {
    const alias: HostEntry = { kind: 'alias', of: server.host.toLowerCase() }
    for (const name of server.aliases) setIfAbsent(name.toLowerCase(), JSON.stringify(alias))
  }
  return Object.fromEntries(table)
}

/** Returns a function that looks up and parses a host's entry, as the Lua router does. */
export function lookupIn(table: RouteTable): RouteLookup {
  return (host) => {
    const text = Object.hasOwn(table, host) ? table[host] : undefined
    if (text === undefined) return undefined
    const entry = JSON.parse(text) as HostEntry
    return entry.kind === 'host' ? { ...entryDefaults, ...entry } : entry
  }
}

// The defaults for the fields of an entry. Most hosts have only a path or two, so empty fields are not serialized.
// `lookupIn` and lua/kubewire/routes.lua restore them. The paths are indexed by type: `exact` has the exact paths,
// `prefix` the prefixes that end in a slash, `odd` the other prefixes, and `patterns` the regexes.
export const entryDefaults: Pick<HostRoutes, 'redirects' | 'exact' | 'prefix' | 'odd' | 'patterns'> = {
  redirects: [],
  exact: {},
  prefix: {},
  odd: [],
  patterns: [],
}

/** Serializes a host's entry. Empty fields are set to `undefined`, which `JSON.stringify` omits. */
function printHostEntry(entry: HostRoutes): string {
  return JSON.stringify({
    ...withoutEmptyPaths(entry),
    redirects: entry.redirects.length > 0 ? entry.redirects : undefined,
  })
}

/** Prepares an entry for serialization by dropping those of `exact`, `prefix`, `odd` and `patterns` that are empty. */
export function withoutEmptyPaths(entry: PathIndex<IndexedRoute>): object {
  const { exact, prefix, odd, patterns } = entry
  return {
    ...entry,
    exact: hasKeys(exact) ? exact : undefined,
    prefix: hasKeys(prefix) ? prefix : undefined,
    odd: odd.length > 0 ? odd : undefined,
    patterns: patterns.length > 0 ? patterns : undefined,
  }
}

function hasKeys(entries: object): boolean {
  for (const _ in entries) return true
  return false
}
