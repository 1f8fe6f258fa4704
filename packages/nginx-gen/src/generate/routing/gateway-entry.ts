// Defines the keys and JSON entries with which Gateway API listeners and rules are stored in the routing table, which
// Lua reads from shared memory for each request. lua/kubewire/gateway_match.lua reads them in nginx, and
// gateway-match.ts in the simulator.
//
// A Gateway listens either on the *shared address*, which also serves Ingresses, or on local ports of its own. The
// *socket* in a key is `http` or `https` in the first case, and the port number in the second.
//
// Keys start with a capital letter. Host headers and SNI names are lower-cased before a lookup, so a client cannot
// request one of these keys. An HTTPRoute for shop.example.org on a listener for `*.example.org` gives:
//
// - `Lhttp *.example.org`: the listener.
// - `Rhttp *.example.org shop.example.org`: a `RulesEntry`. Its `routes` lists the *matches* of all rules, and its
//   `exact`, `prefix` and `patterns` map a path to an index in that list.
// - `S` and a hash: a value that entries refer to by its key, such as the *targets* (backendRefs) of a rule.
//
// `MatchEntry` and `TargetEntry` describe the data after those keys are resolved. `StoredRulesEntry` and the `Stored…`
// types describe it as it is stored.

import { groupBy } from '@kubewire/kube-model'
import type { HeaderChange, RequestRedirect } from '@kubewire/kube-model/gateway'
import { hashText } from '../../language/encoding/hash.ts'
import type { CorsHeader } from '../../read/model/cors-policy.ts'
import type { IdentityHeaders } from './client-identity.ts'
import { type IndexedPath, type IndexedRoute, indexPaths, type PathIndex } from './path-index.ts'
import type { RouteEntry } from './route.ts'
import { entryDefaults, type RouteTable, withoutEmptyPaths } from './table.ts'

/**
 * A pseudo-socket for ACME challenges on the shared address. It uses the listeners of `http`, but has its own rules:
 * only the ACME solver routes that may answer challenges for the host of an Ingress.
 */
export const challengeSocket = 'acme'

/** Returns the key of a listener's entry. */
export function listenerKey(socket: string, hostname: string): string {
  return `L${socket} ${hostname}`
}

/**
 * Returns the key that marks a hostname whose Gateway is rejected, so that its requests do not fall through to
 * catch-all rules.
 */
export function rejectedHostKey(socket: string, hostname: string): string {
  return `X${socket} ${hostname}`
}

/**
 * Returns the key that marks `hostname` as owned by a namespace other than `namespace`. On the shared address, it stops
 * the routes of `namespace` that have no hostnames from serving that host.
 */
export function foreignHostKey(namespace: string, hostname: string): string {
  return `O${namespace} ${hostname}`
}

/** Returns the key of the rules that a listener has for one route hostname. */
export function rulesKey(socket: string, listenerHostname: string, routeHostname: string): string {
  return `R${socket} ${listenerHostname} ${routeHostname}`
}

/**
 * The rules of a hostname with many routes are split by path into this many further entries, called parts. Regex paths
 * stay in the main entry.
 */
export const partCount = 32

/** Returns the key of one part of an entry. Part 0 is the main entry. */
export function partKey(key: string, part: number): string {
  return part === 0 ? key : `P${part} ${key}`
}

/**
 * Returns the part, from 1 to `partCount`, that stores the matches for a path. Readers search all parts, so correctness
 * does not depend on this hash.
 */
export function partForPath(path: string): number {
  let sum = 0
  // A simple string hash. 65,521 is the largest prime below 2¹⁶.
  for (let i = 0; i < path.length; i++) sum = (sum * 31 + path.charCodeAt(i)) % 65_521
  return 1 + (sum % partCount)
}

/** The rules for the route hostname `name`, indexed by path. */
export interface RulesEntry extends PathIndex<MatchEntry> {
  readonly name: string
}

/** One match of a rule, with its targets. Exactly one of `exact`, `prefix` and `pattern` is set. */
export interface MatchEntry extends IndexedRoute {
  readonly exact?: string
  readonly prefix?: string
  readonly pattern?: string
  /** The required end of the path: `/Method`, for a match on a gRPC method of any service. */
  readonly suffix?: string | undefined
  readonly method?: string | undefined
  readonly headers?: readonly ValueEntry[] | undefined
  readonly query?: readonly ValueEntry[] | undefined
  /** The kind, namespace and name of the route, and the index of the rule. */
  readonly source: readonly [string, string, string, number]
  readonly targets: readonly TargetEntry[]
}

/** A condition on a header or query parameter: either an exact `value` or a regex `pattern`. */
export interface ValueEntry {
  readonly name: string
  readonly value?: string
  readonly pattern?: string
}

/**
 * A backendRef of a rule, which gets a weighted share of the requests. Without an `action` (filters, timeouts or
 * retries), it is served exactly like an Ingress path.
 */
export interface TargetEntry extends RouteEntry {
  readonly weight: number
  readonly backend?: string | undefined
  /** Whether an affinity cookie keeps a client on this target. */
  readonly isSticky?: boolean
  readonly action?: ActionEntry | undefined
  /**
   * The `contentKey` of the names of the request headers that nginx sets. Lua drops a client's header that spells one of
   * these names with underscores, such as `X_Real_IP` for `X-Real-IP`.
   */
  readonly reserved?: string
  /**
   * Maps each `ssl-client-*` request header to the nginx variable with its value, or to `''` to remove the header. It
   * is set for all listeners of a route if the route has client certificate validation.
   */
  readonly identity?: IdentityHeaders
  /**
   * Alternative settings for WebSocket and gRPC requests to an h2c (cleartext HTTP/2) backend. `websocket` uses
   * HTTP/1.1, because nginx can upgrade only that. `grpc` has no mirrors, because a mirror would wait for the end of a
   * gRPC stream.
   */
  readonly websocket?: RouteEntry
  readonly grpc?: RouteEntry
}

/**
 * The filters, timeouts and retries that lua/kubewire/gateway_action.lua applies to a request. A target that needs none
 * has no action.
 */
export interface ActionEntry {
  /** If set, the request fails with this status. */
  readonly status?: number | undefined
  readonly redirect?: Omit<RequestRedirect, 'path'> | undefined
  /** Whether the redirect waits until the source ranges or an ExternalAuth filter have been checked. */
  readonly redirectsLate?: boolean | undefined
  /** The new path for the redirect or the backend. `value` is percent-encoded. */
  readonly path?: { readonly value: string; readonly isPrefix: boolean } | undefined
  /** Changes to request headers. For a header that nginx sets itself, `variable` names the variable to change. */
  readonly request?: readonly (HeaderChange & { readonly variable: string | undefined })[] | undefined
  readonly response?: readonly HeaderChange[] | undefined
  readonly cors?: CorsEntry | undefined
  readonly mirrors?: readonly { readonly backend: string; readonly fraction: number }[] | undefined
  /** Both timeouts are in seconds. */
  readonly requestTimeout?: number | undefined
  readonly backendTimeout?: number | undefined
  readonly retries?: number | undefined
  /** Whether an attempt that times out after connecting is final, rather than retried. */
  readonly endsOnTimeout?: boolean | undefined
  /** Whether the backend uses HTTP/2. `grpc_pass` takes no URI, so Lua then applies `path` to the request's own URI. */
  readonly isHttp2?: boolean | undefined
  readonly auth?: AuthEntry | undefined
  /**
   * Whether the route rule solves ACME challenges and is therefore exempt from an access restriction. It then accepts
   * only plain GET and HEAD requests, as an ACME server sends them.
   */
  readonly isChallenge?: boolean | undefined
}

/** An ExternalAuth filter, as lua/kubewire/gateway_auth.lua reads it. Header names are in lower case. */
export interface AuthEntry {
  readonly backend: string
  readonly pathPrefix: string
  /**
   * The headers that the backend gets from the auth service's response, and never from the client. If absent, all
   * headers of that response are copied.
   */
  readonly copied?: readonly string[] | undefined
  /**
   * Common request headers, such as `cookie`, are passed to the auth service through nginx variables. Each pair is the
   * variable to fill and the variable to copy from.
   */
  readonly sent?: readonly (readonly [target: string, source: string])[]
  /** How many of the request header changes come before this filter in the rule. */
  readonly changesBefore?: number
  /** `path` and `host` come from a URLRewrite filter that precedes this filter. */
  readonly path?: ActionEntry['path']
  readonly host?: string | undefined
  /** Maps each header that nginx sets itself to the variable with its value. */
  readonly variables: { readonly [header: string]: string }
}

/** A CORS filter, with its precomputed response headers. */
export interface CorsEntry {
  /** A regex that matches the allowed origins. */
  readonly origins: string
  readonly response: readonly CorsHeader[]
}

/**
 * Returns a content-based key for a shared value, such as an action or the targets of a rule. Entries refer to the
 * value by this key, so the table stores it only once.
 */
export function contentKey(text: string): string {
  return `S${hashText(text)}`
}

/** A match in its serialized form, with the fields needed to index it. */
export interface StoredMatch extends Readonly<Record<'exact' | 'prefix' | 'pattern', string | undefined>> {
  /**
   * The JSON of the match. Its `targets` field is a `contentKey`. Its `path` field is the value for nginx's
   * `$location_path`, and is omitted if that equals the prefix.
   */
  readonly text: string
  readonly part: number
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
  const chains = groupBy(matches, (match) => {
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
 * The targets of a rule as stored in the table. Each has the `contentKey` of its action instead of the action, and does
 * not set `$location_path`.
 */
export interface StoredTargets extends Pick<MatchEntry, 'source'> {
  readonly targets: readonly (Omit<TargetEntry, 'action'> & { readonly action: string | undefined })[]
}

/** An entry as it is stored. `parts` is the number of further parts, and `targets` is a `contentKey`. */
interface StoredRulesEntry extends Omit<RulesEntry, 'routes'> {
  readonly parts?: number
  readonly routes: readonly (Omit<MatchEntry, 'targets'> & { readonly path?: string; readonly targets: string })[]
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
