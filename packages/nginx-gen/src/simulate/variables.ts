// Evaluates nginx variables for the simulator, which predicts how an nginx.conf handles a request without running
// nginx. It covers built-in variables, those from `set` and regex captures, and those defined by `map` and `geo`.
// Their values come from a `RequestState`, which every phase of the simulation reads and updates.
// Source: nginx ngx_http_variables.c, ngx_http_map_module, ngx_http_geo_module.

import { contains, parseIp } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { captureGroupNames } from '../language/syntax/snippet.ts'
import { capturesOf, compilePattern } from '../language/values/pattern.ts'
import { parseAddressRange } from './address.ts'
import { invalidReferer } from './referer.ts'
import { type FullRequest, normalizeHostHeader } from './request.ts'
import { effectiveDirectives, nodesNamed, type SourceNode } from './source-tree.ts'
import type { UndecidedPart } from './trace.ts'

/** The mutable state of one simulated request. */
export interface RequestState {
  request: FullRequest
  /** The parsed directives of the `http` block, which has the `map` and `geo` definitions. */
  readonly http: readonly SourceNode[]
  serverName: string
  /** The current `$uri`: the normalized path, after any rewrites. */
  uri: string
  /**
   * Whether a rewrite has set the URI, even to the same value. The backend then gets the normalized URI instead of the
   * original target.
   */
  wasRewritten: boolean
  /** The current `$args`: the query string, without `?`. */
  args: string
  /** The capture groups of the last regex that matched. */
  captures: ReadonlyMap<string, string>
  /** The variables assigned by `set` and by named capture groups. */
  readonly values: Map<string, string>
  /** The variables that were read but that the simulator does not know. They are treated as empty. */
  readonly unknown: Set<string>
  /**
   * The `allow` and `deny` rules of the matched path that Lua enforces from shared memory, so that they can change
   * without a reload. They are checked after those in nginx.conf.
   */
  routeRules?: readonly SourceNode[]
  /** For the simulator's own use: the directives of each block that the request is in, outermost first. */
  readonly levels?: () => readonly (readonly SourceNode[])[]
  /** For the simulator's own use. */
  readonly uncertainty?: {
    readonly parts: UndecidedPart[]
    /** The variables whose simulated value is a guess, each with the snippet directive that makes it one. */
    readonly variables: Map<string, SourceNode>
    /** The name of such a variable, or of an unknown one, for each time that it was read. */
    readonly reads: string[]
  }
}

/**
 * Evaluates part of `node`. If that reads a value that only a running nginx knows, `uncertainBy` is the snippet
 * directive responsible: the one that set the variable, or else `node`.
 */
export function withCertainty<T>(
  node: SourceNode,
  state: RequestState,
  evaluate: () => T,
): { readonly value: T; readonly uncertainBy?: SourceNode | undefined } {
  const { reads = [], variables } = state.uncertainty ?? {}
  const start = reads.length
  const value = evaluate()
  for (const name of reads.slice(start)) {
    if (variables?.has(name)) return { value, uncertainBy: variables.get(name) }
    // A variable that only an unexecuted directive assigns is certainly empty.
    if (node.isSnippet && !assignedVariables(state.http).has(name)) return { value, uncertainBy: node }
  }
  return { value }
}

const assignedVariables = memoizeByIdentity((http: readonly SourceNode[]) => new Set(http.flatMap(assignedIn)))

function assignedIn({ name, args, children }: SourceNode): readonly string[] {
  if (name === 'set') return [(args[0] ?? '').slice(1)]
  const captures = ['if', 'location', 'rewrite'].includes(name) ? args.flatMap(captureGroupNames) : []
  return [...captures, ...children.flatMap(assignedIn)]
}

/**
 * Replaces each `$name` and `${name}` in a text by the variable's value. A capture has one digit, so `$10` is `$1`
 * followed by `0`. Source: nginx ngx_http_script_compile.
 */
export function expandVariables(text: string, state: RequestState): string {
  if (!text.includes('$')) return text
  return text.replaceAll(/\$(?:\{(\w+)\}|([1-9]|\w+))/g, (_, braced?: string, bare?: string) =>
    variableValue(braced ?? bare ?? '', state),
  )
}

/** Returns the value of a variable. An unknown variable is empty, and is added to `state.unknown`. */
export function variableValue(name: string, state: RequestState): string {
  if (/^\d+$/.test(name)) return state.captures.get(name) ?? ''
  const value = state.values.get(name) ?? mapOrGeoValue(name, state) ?? builtInValue(name.toLowerCase(), state)
  if (value === undefined || isPlaceholder(name, state) || state.uncertainty?.variables.has(name))
    state.uncertainty?.reads.push(name)
  if (value !== undefined) return value
  state.unknown.add(name)
  return ''
}

function builtInValue(name: string, state: RequestState): string | undefined {
  const { request } = state
  const simple = Object.hasOwn(fixedNameVariables, name) ? fixedNameVariables[name] : undefined
  if (simple !== undefined) return simple(state)
  if (name.startsWith('ssl_') && request.scheme === 'http') return ''
  if (name.startsWith('http_')) return request.headers.get(name.slice('http_'.length).replaceAll('_', '-')) ?? ''
  if (name.startsWith('arg_')) return queryParameter(name.slice('arg_'.length), state.args)
  if (name.startsWith('cookie_')) return cookieValue(name.slice('cookie_'.length), request.headers.get('cookie') ?? '')
  return undefined
}

/** Reports whether one of the variables below may have another value in a running nginx. */
function isPlaceholder(name: string, { request }: RequestState): boolean {
  return name === 'hostname' || name === 'remote_port' || (request.scheme === 'https' && name.startsWith('ssl_client_'))
}

/** The built-in variables with a fixed name. Those that the simulator has no input for get a placeholder. */
const fixedNameVariables: { readonly [name: string]: (state: RequestState) => string | undefined } = {
  args: (state) => state.args,
  binary_remote_addr: (state) => state.request.clientAddress,
  content_length: (state) => state.request.headers.get('content-length') ?? '',
  content_type: (state) => state.request.headers.get('content-type') ?? '',
  document_root: documentRoot,
  document_uri: (state) => state.uri,
  host: (state) => normalizeHostHeader(state.request.host) || state.serverName,
  http2: (state) => (state.request.scheme === 'http' ? '' : undefined),
  hostname: () => 'nginx',
  https: (state) => (state.request.scheme === 'https' ? 'on' : ''),
  invalid_referer: ({ levels, request }) => levels && invalidReferer(levels(), request),
  is_args: (state) => (state.args === '' ? '' : '?'),
  proxy_host: () => '',
  proxy_add_x_forwarded_for: (state) =>
    [state.request.headers.get('x-forwarded-for'), state.request.clientAddress].filter(Boolean).join(', '),
  proxy_protocol_addr: (state) => state.request.proxyAddress ?? '',
  proxy_protocol_port: () => '',
  proxy_protocol_server_addr: () => '',
  proxy_protocol_server_port: () => '',
  query_string: (state) => state.args,
  realip_remote_addr: (state) => state.request.proxyAddress ?? state.request.clientAddress,
  remote_addr: (state) => state.request.clientAddress,
  remote_port: () => '40000',
  remote_user: (state) => (state.request.headers.has('authorization') ? undefined : ''),
  request: (state) => `${state.request.method} ${state.request.target} HTTP/1.1`,
  request_filename: (state) => documentRoot(state)?.concat(state.uri),
  request_method: (state) => state.request.method,
  request_uri: (state) => state.request.target,
  scheme: (state) => state.request.scheme,
  server_name: (state) => state.serverName,
  server_port: (state) => String(state.request.port),
  server_protocol: () => 'HTTP/1.1',
  ssl_client_verify: (state) => (state.request.scheme === 'https' ? 'NONE' : ''),
  ssl_client_s_dn: () => '',
  ssl_client_i_dn: () => '',
  ssl_client_escaped_cert: () => '',
  ssl_server_name: (state) => (state.request.scheme === 'https' ? normalizeHostHeader(state.request.host) : ''),
  uri: (state) => state.uri,
}

/** Returns the effective `root`, by default that of ingress-nginx's image. `alias` is not simulated. */
function documentRoot(state: RequestState): string | undefined {
  const levels = state.levels?.()
  if (levels === undefined || effectiveDirectives(levels, 'alias').length > 0) return undefined
  const root = effectiveDirectives(levels, 'root')[0]?.args[0] ?? '/usr/local/nginx/html'
  return root.startsWith('/') && !root.includes('$') ? root.replace(/\/$/, '') : undefined
}

function queryParameter(name: string, args: string): string {
  for (const pair of args.split('&')) {
    const [key = '', ...value] = pair.split('=')
    if (key.toLowerCase() === name.toLowerCase()) return value.join('=')
  }
  return ''
}

function cookieValue(name: string, header: string): string {
  for (const pair of header.split(/[;,]\s*/)) {
    const [key = '', ...value] = pair.split('=')
    if (key.trim().toLowerCase() === name.toLowerCase()) return value.join('=')
  }
  return ''
}

function mapOrGeoValue(name: string, state: RequestState): string | undefined {
  const defines = ({ args }: SourceNode): boolean => args.at(-1) === `$${name}`
  const block = nodesNamed(state.http, 'map').find(defines) ?? nodesNamed(state.http, 'geo').find(defines)
  if (block === undefined) return undefined
  const unread = block.isSnippet ? block.children.find((entry) => isUnreadEntry(block, entry)) : undefined
  if (unread !== undefined) state.uncertainty?.variables.set(name, unread)
  return block.name === 'map' ? mapValue(block, state) : geoValue(block, state)
}

function isUnreadEntry(block: SourceNode, { name }: SourceNode): boolean {
  if (block.name === 'geo') return name !== 'default' && parseAddressRange(name) === undefined
  return name === 'include' || (name.startsWith('~') && compilePattern(name.replace(/^~\*?/, ''), false) === undefined)
}

// Evaluates a `map`. It tries exact keys (case-insensitively), then wildcards if the map has `hostnames`, then regexes
// in order, and finally the default.
function mapValue(map: SourceNode, state: RequestState): string {
  const hasHostnames = map.children.some((entry) => entry.name === 'hostnames')
  const source = expandVariables(map.args[0] ?? '', state)
  const key = hasHostnames ? source.replace(/\.$/, '') : source
  const lowerKey = key.toLowerCase()
  // Each line of the map is parsed as a directive: its `name` is the key, and its first argument is the value.
  const entries = map.children.filter((entry) => !mapKeywords.has(entry.name))
  const exact = entries.find(
    (entry) => !entry.name.startsWith('~') && unescapeMapKey(entry.name).toLowerCase() === lowerKey,
  )
  if (exact !== undefined && exact.name !== 'default') return expandVariables(exact.args[0] ?? '', state)
  const wildcard = hasHostnames ? wildcardEntry(entries, lowerKey) : undefined
  if (wildcard !== undefined) return expandVariables(wildcard.args[0] ?? '', state)
  for (const entry of entries) {
    if (!entry.name.startsWith('~')) continue
    const ignoresCase = entry.name.startsWith('~*')
    const match = compilePattern(entry.name.slice(ignoresCase ? 2 : 1), ignoresCase)?.exec(key)
    if (match) return expandWithCaptures(entry.args[0] ?? '', capturesOf(match), state)
  }
  const fallback = entries.find((entry) => entry.name === 'default')
  return fallback === undefined ? '' : expandVariables(fallback.args[0] ?? '', state)
}

/**
 * Expands the value of a map entry whose regex has matched. Its named groups become variables, while its numbered
 * groups are visible only in this value.
 */
function expandWithCaptures(text: string, captures: ReadonlyMap<string, string>, state: RequestState): string {
  for (const [group, captured] of captures) if (!/^\d/.test(group)) state.values.set(group, captured)
  const savedCaptures = state.captures
  state.captures = captures
  const value = expandVariables(text, state)
  state.captures = savedCaptures
  return value
}

const mapKeywords: ReadonlySet<string> = new Set(['hostnames', 'include', 'volatile'])

/**
 * Returns the longest matching key that starts with a wildcard, or else the longest that ends with one. Unlike
 * `*.example.com`, the key `.example.com` also matches `example.com`.
 */
function wildcardEntry(entries: readonly SourceNode[], host: string): SourceNode | undefined {
  const longest = (matches: (key: string) => boolean): SourceNode | undefined =>
    entries.filter(({ name }) => matches(name.toLowerCase())).sort((a, b) => b.name.length - a.name.length)[0]
  return (
    longest((key) => key === `.${host}` || (/^\*?\./.test(key) && host.endsWith(key.replace(/^\*/, '')))) ??
    longest((key) => key.endsWith('.*') && host.startsWith(key.slice(0, -1)))
  )
}

// Removes the backslash that stops a key from being read as a keyword or a regex.
function unescapeMapKey(name: string): string {
  return name.startsWith('\\') ? name.slice(1) : name
}

/** Evaluates a `geo` block: the smallest range that contains the address wins. */
function geoValue(geo: SourceNode, state: RequestState): string {
  // `geo $address $result` tests `$address`, and `geo $result` tests the client's address.
  const source = geo.args.length > 1 ? expandVariables(geo.args[0] ?? '', state) : state.request.clientAddress
  const address = parseIp(source)
  let best: { readonly size: bigint; readonly value: string } | undefined
  for (const entry of geo.children) {
    const range = parseAddressRange(entry.name)
    if (address === undefined || range === undefined) continue
    if (!contains(range, address)) continue
    const size = range.last - range.first
    if (best === undefined || size < best.size) best = { size, value: entry.args[0] ?? '' }
  }
  return best?.value ?? geo.children.find((entry) => entry.name === 'default')?.args[0] ?? ''
}
