// Combines the rendered Gateway API routes of one listener and hostname into an entry of the routing table, which Lua
// reads from shared memory. A large entry is split into several *parts*.
//
// An entry's key ends with the route hostname, as in `Rhttps *.example.org shop.example.org`. Its `classes` are
// settings classes.

import { compareMatches } from '@kubewire/kube-model/gateway'
import { printRulesEntry } from './gateway-entry-json.ts'
import { partCount, partKey } from './gateway-keys.ts'
import type { RenderedRoute } from './gateway-rules.ts'
import { withGrpcCallsFirst } from './grpc-ties.ts'

/** The fields of a rendered route that are needed to build its entries. */
export type RouteMatches = Pick<RenderedRoute, 'matches' | 'classes'>

/** The input from which one table entry is serialized. */
export interface EntrySource<R extends RouteMatches> {
  readonly key: string
  readonly routes: readonly R[]
  /**
   * The settings classes that any part of the entry uses. Every part lists them all, so that if a new settings class
   * needs a reload, all parts wait for it.
   */
  readonly classes: readonly string[]
  /** Absent if the hostname's entry is not split into parts. */
  readonly part?: number
}

const maxRoutesInEntry = 128

/**
 * Returns the entries for the routes of one listener and hostname. More than `maxRoutesInEntry` routes are split into
 * parts by path, so that a change rewrites only a few small entries.
 */
export function splitEntryIntoParts<R extends RouteMatches>(
  key: string,
  routes: readonly R[],
): readonly EntrySource<R>[] {
  const settingsClassNames = new Set<string>()
  for (const route of routes) for (const { name } of route.classes) settingsClassNames.add(name)
  const classes = [...settingsClassNames].sort()
  if (routes.length <= maxRoutesInEntry) return [{ key, routes, classes }]
  // Part 0 is the main entry, which keeps the regex paths. Other paths are hashed to the parts 1 to `partCount`.
  const parts = Array.from({ length: partCount + 1 }, (): R[] => [])
  // Adds each route once to every part in which it has a match.
  for (const route of routes)
    for (const { part } of route.matches) {
      const isAlreadyAdded = parts[part]?.at(-1) === route
      if (!isAlreadyAdded) parts[part]?.push(route)
    }
  return parts.map((routesOfPart, part) => ({ key: partKey(key, part), routes: routesOfPart, classes, part }))
}

/** Serializes one entry. Its routes must be in order of precedence. */
export function printEntry({ key, routes, classes, part }: EntrySource<RouteMatches>): string {
  const matches = routes.flatMap((route) => route.matches.filter((match) => part === undefined || match.part === part))
  matches.sort((a, b) => compareMatches(a.match, b.match))
  const routeHostname = key.slice(key.lastIndexOf(' ') + 1)
  // Part 0 is the main entry, which tells Lua how many further parts to read.
  const furtherParts = part === 0 ? partCount : undefined
  // If a GRPCRoute match wins a tie with HTTPRoute matches, a copy that matches only gRPC calls is put before them.
  return printRulesEntry(routeHostname, withGrpcCallsFirst(matches), classes, furtherParts)
}
