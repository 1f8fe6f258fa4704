// The table that the router reads: an entry for each name of a routed host, as JSON.

import type { Server } from '../../read/model/server.ts'
import type { RouteLookup } from './match.ts'
import type { IndexedRoute, PathIndex } from './path-index.ts'
import type { HostEntry, HostMoved, HostRoutes } from './route.ts'

/** Host name → JSON of its `HostEntry`. */
export interface RouteTable {
  readonly [host: string]: string
}

/** The table of these hosts and of those that only redirect. Where two claim a name, the first in the file has it. */
export function routeTable(
  hosts: readonly { readonly server: Server; readonly entry: HostRoutes }[],
  moved: readonly (readonly [host: string, entry: HostMoved])[],
  others?: ReadonlyMap<string, string>,
): RouteTable {
  const table = new Map<string, string>(others)
  const put = (name: string, text: string): void => {
    if (!table.has(name)) table.set(name, text)
  }
  for (const [name, entry] of moved) put(name.toLowerCase(), JSON.stringify(entry))
  for (const { server, entry } of hosts) put(server.host.toLowerCase(), textOf(entry))
  for (const { server } of hosts) {
    const alias: HostEntry = { kind: 'alias', of: server.host.toLowerCase() }
    for (const name of server.aliases) put(name.toLowerCase(), JSON.stringify(alias))
  }
  return Object.fromEntries(table)
}

/** Reads a table as the router does. */
export function lookupIn(table: RouteTable): RouteLookup {
  return (host) => {
    const text = Object.hasOwn(table, host) ? table[host] : undefined
    if (text === undefined) return undefined
    const entry = JSON.parse(text) as HostEntry
    return entry.kind === 'host' ? { ...emptyParts, ...entry } : entry
  }
}

// Most hosts have a path or two and nothing else: what is empty is not written, and both readers put it back (the router
// one table for all, lua/kubewire/routes.lua).
export const emptyParts: Pick<HostRoutes, 'redirects' | 'exact' | 'prefix' | 'odd' | 'patterns'> = {
  redirects: [],
  exact: {},
  prefix: {},
  odd: [],
  patterns: [],
}

function textOf(entry: HostRoutes): string {
  return JSON.stringify({
    ...withoutEmptyPaths(entry),
    redirects: entry.redirects.length > 0 ? entry.redirects : undefined,
  })
}

/** An entry as it is written. */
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
