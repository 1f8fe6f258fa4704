// Prints and parses the JSON in which the routing table stores the Gateway API rules of one hostname. The controller
// prints it, and gateway-match.ts parses it.
//
// A rule for the path prefix `/cart` is stored like this, with some fields omitted:
//
//     {"name":"shop.example.org","prefix":{"/cart/":0},"routes":[{"prefix":"/cart","targets":"S1f…"}]}
//
// `routes` lists the matches of all rules, and `prefix` maps a path to an index in that list. A rule's *targets* (its
// backendRefs) and each target's *action* (its filters) have table entries of their own, under a *content key*: `S` and
// a hash of their JSON. A hostname with many routes is split by path into a main entry and further *parts*.

import { type IndexedPath, indexPaths } from '../table/path-index.ts'
import { entryDefaults, type RouteTable, withoutEmptyPaths } from '../table/table.ts'
import type { ActionEntry, MatchEntry, RulesEntry, TargetEntry } from './gateway-entry.ts'
import { partKey } from './gateway-keys.ts'

/** A match in its serialized form, with the fields needed to index it. */
export interface StoredMatch extends Readonly<Record<'exact' | 'prefix' | 'pattern', string | undefined>> {
  /**
   * The JSON of the match. Its `targets` field is a content key. Its `path` field is the value for nginx's
   * `$location_path`, and is omitted if that equals the prefix.
   */
  readonly text: string
  readonly part: number
}

/**
 * The targets of a rule as stored in the table. Each has the content key of its action instead of the action, and does
 * not set `$location_path`.
 */
export interface StoredTargets extends Pick<MatchEntry, 'source'> {
  readonly targets: readonly (Omit<TargetEntry, 'action'> & { readonly action: string | undefined })[]
}

/** An entry as it is stored. `parts` is the number of further parts, and `targets` is a content key. */
interface StoredRulesEntry extends Omit<RulesEntry, 'routes'> {
  readonly parts?: number
  readonly routes: readonly (Omit<MatchEntry, 'targets'> & { readonly path?: string; readonly targets: string })[]
}

/**
 * Serializes a `RulesEntry`. Matches with the same path form a chain: `next` is the index of the match to try if a
 * request fails this one's other conditions, such as its method.
 *
 * @param name - the route hostname
 * @param matches - in order of precedence
 * @param classes - the names of the settings classes (shared named locations) that the entry uses
 * @param parts - the number of further parts, if this is the main entry of a split hostname
 */
export function printRulesEntry(
  name: string,
  matches: readonly StoredMatch[],
  classes: readonly string[],
  parts: number | undefined,
): string {
  const routes: string[] = []
  const paths: IndexedPath[] = []
  // Each regex match is its own group key, and so gets its own chain, because a different regex may have a precedence
  // between two equal ones.
  const chains = Map.groupBy(matches, (match) => {
    if (match.pattern !== undefined) return match
    return match.exact ?? `prefix ${match.prefix}`
  })
  for (const chain of chains.values()) {
    const firstIndex = routes.length
    const lastIndex = firstIndex + chain.length - 1
    paths.push(indexedPathOf(chain[0] as StoredMatch, firstIndex))
    for (const { text } of chain) {
      const isLast = routes.length === lastIndex
      routes.push(isLast ? text : withJsonField(text, 'next', String(routes.length + 1)))
    }
  }
  const index = { ...indexPaths(paths), routes: [], isBySegment: true, isCaseSensitive: true }
  // The controller finds the settings classes that an entry needs by searching its text for `"class"` fields. The
  // targets, which name the classes, are stored under other keys, so `needs` repeats the names here.
  const needs = classes.map((className) => ({ class: className }))
  // The matches are already JSON, so `routes` is left out here and appended as text.
  const jsonWithoutRoutes = JSON.stringify({ name, needs, parts, ...withoutEmptyPaths(index), routes: undefined })
  return withJsonField(jsonWithoutRoutes, 'routes', `[${routes.join()}]`)
}

/** Returns the path of a match for the path index. `route` is the position of the first match with that path. */
function indexedPathOf({ exact, prefix, pattern }: StoredMatch, route: number): IndexedPath {
  // `start` is text that a URI must begin with for the regex to be tried. Empty means that it is always tried.
  if (pattern !== undefined) return { start: '', pattern, route }
  if (exact !== undefined) return { match: 'exact', path: exact, route }
  // The index stores the prefix `/a` as `/a/`. With `isBySegment`, that matches `/a` and `/a/b`, but not `/ab`.
  return { match: 'prefix', path: `${prefix}/`, route }
}

/** Appends a field to the JSON text of a non-empty object, without parsing it. */
function withJsonField(objectJson: string, name: string, valueJson: string): string {
  return `${objectJson.slice(0, -1)},"${name}":${valueJson}}`
}

/**
 * Parses an entry written by `printRulesEntry`. Merges its parts, and replaces the keys of targets and actions with
 * their values.
 */
export function parseRulesEntry(entryKey: string, table: RouteTable): RulesEntry {
  const parsed = new Map<string, unknown>()
  const readJson = <T>(key: string): T => {
    if (!parsed.has(key)) parsed.set(key, JSON.parse(table[key] ?? ''))
    return parsed.get(key) as T
  }
  // A target's `set` lists the nginx variables to set, as `[name, value, name, value, …]`. Stored targets are shared
  // between paths and so lack `$location_path`, which is added here from the match.
  const withTargets = ({ path, targets: key, ...match }: StoredRulesEntry['routes'][number]): MatchEntry => {
    const { source, targets } = readJson<StoredTargets>(key)
    const withPath = targets.map(({ action, ...target }) => ({
      ...target,
      set: [...target.set, 'location_path', path ?? match.prefix ?? ''],
      ...(action === undefined ? {} : { action: readJson<ActionEntry>(action) }),
    }))
    return { ...match, source, targets: withPath }
  }
  const { parts = 0, ...mainEntry } = { ...entryDefaults, ...readJson<StoredRulesEntry>(entryKey) }
  const exact = { ...mainEntry.exact }
  const prefix = { ...mainEntry.prefix }
  const routes = mainEntry.routes.map(withTargets)
  for (let part = 1; part <= parts; part++) {
    const partEntry = { ...entryDefaults, ...readJson<StoredRulesEntry>(partKey(entryKey, part)) }
    // Each part counts its routes from 0, so its indexes are shifted when the parts are merged.
    const offset = routes.length
    for (const [path, routeIndex] of Object.entries(partEntry.exact)) exact[path] = offset + routeIndex
    for (const [path, routeIndex] of Object.entries(partEntry.prefix)) prefix[path] = offset + routeIndex
    for (const match of partEntry.routes)
      routes.push(withTargets(match.next === undefined ? match : { ...match, next: offset + match.next }))
  }
  return { ...mainEntry, exact, prefix, routes }
}
