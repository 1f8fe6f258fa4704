// Simulates nginx's content phase for run.ts: which handler serves the request in the selected location, which URI and
// headers the backend gets, and which response headers are added.
// Source: nginx ngx_http_proxy_module (URI and headers), headers and headers-more modules.

import { escapePath } from '../language/encoding/escape-path.ts'
import { effectiveDirectives, type SourceNode } from './source-tree.ts'
import type { RequestOutcome } from './trace.ts'
import { expandVariables, type RequestState } from './variables.ts'

/**
 * Returns the directive that serves the request, and the outcome.
 *
 * @param levels - the directives of each enclosing block, outermost first: `http`, the server, the locations, and any
 * `if` block that applies
 * @param locationText - the path, regex or name of the selected location, without its modifier
 */
export function runContentPhase(
  levels: readonly (readonly SourceNode[])[],
  locationText: string | undefined,
  state: RequestState,
): { readonly node: SourceNode | undefined; readonly outcome: RequestOutcome } {
  // Content handlers are not inherited from `http` or the server, but an `if` block inherits its location's handler.
  const [, , ...locationLevels] = levels
  const passDirective =
    effectiveDirectives(locationLevels, 'proxy_pass')[0] ??
    effectiveDirectives(locationLevels, 'grpc_pass')[0] ??
    effectiveDirectives(locationLevels, 'fastcgi_pass')[0]
  if (passDirective !== undefined)
    return { node: passDirective, outcome: proxyOutcome(passDirective, levels, locationText, state) }
  for (const name of ['content_by_lua_block', 'stub_status', 'try_files', 'alias', 'root']) {
    // `root` is a setting rather than a handler, so it is inherited from every level.
    const node = effectiveDirectives(name === 'root' ? levels : locationLevels, name)[0]
    if (node === undefined) continue
    // The last argument of `try_files` applies if none of the files exists.
    const fallback = name === 'try_files' ? node.args.at(-1) : undefined
    return { node, outcome: { kind: 'other', by: name, ...(fallback === undefined ? {} : { otherwise: fallback }) } }
  }
  return { node: undefined, outcome: { kind: 'other', by: 'static files' } }
}

/**
 * Returns the response headers that `add_header` and `more_set_headers` add. If `status` is `undefined` (unknown), the
 * directives that depend on the status all apply.
 */
export function buildResponseHeaders(
  levels: readonly (readonly SourceNode[])[],
  status: number | undefined,
  state: RequestState,
): { readonly [name: string]: string } {
  const headers: { [name: string]: string } = {}
  for (const node of effectiveDirectives(levels, 'add_header')) {
    const [name = '', value = '', always] = node.args
    if (always !== 'always' && status !== undefined && !addHeaderStatuses.has(status)) continue
    const text = expandVariables(value, state)
    if (text !== '') headers[name.toLowerCase()] = text
  }
  // Unlike `add_header`, headers-more applies the directives of every level, outermost first.
  for (const level of levels) {
    for (const node of level.filter((child) => child.name === 'more_set_headers' && appliesToStatus(child, status)))
      applyMoreSetHeaders(node, headers, state)
  }
  return headers
}

// Without `always`, `add_header` applies only to these statuses.
const addHeaderStatuses: ReadonlySet<number> = new Set([200, 201, 204, 206, 301, 302, 303, 304, 307, 308])

/** Checks the `-s` options of `more_set_headers`, each of which has a list of statuses, such as `-s '404 500'`. */
function appliesToStatus({ args }: SourceNode, status: number | undefined): boolean {
  const statuses = args.flatMap((arg, index) => (args[index - 1] === '-s' ? (arg.match(/\d+/g) ?? []) : []))
  return status === undefined || statuses.length === 0 || statuses.map(Number).includes(status)
}

/**
 * Applies each `Name: value` argument. An empty value removes the header. The option `-t` is ignored, because the
 * simulator does not know the content type of the response.
 */
function applyMoreSetHeaders(node: SourceNode, headers: { [name: string]: string }, state: RequestState): void {
  for (const arg of node.args) {
    const colon = arg.indexOf(':')
    const name = arg.slice(0, colon).trim().toLowerCase()
    const value = expandVariables(arg.slice(colon + 1), state).trim()
    if (colon <= 0) continue
    if (value === '') delete headers[name]
    else headers[name] = value
  }
}

function proxyOutcome(
  passDirective: SourceNode,
  levels: readonly (readonly SourceNode[])[],
  locationText: string | undefined,
  state: RequestState,
): RequestOutcome {
  const rawTarget = passDirective.args[0] ?? ''
  const target = expandVariables(rawTarget, state)
  // Splits `scheme://host/uri`, where the scheme and the URI are optional.
  const [, host = target, uri] = /^(?:[a-z]+:\/\/)?([^/]*)(\/.*)?$/s.exec(target) ?? []
  // If Lua balances the requests, `host` is a placeholder upstream, and $proxy_upstream_name names the real backend.
  const upstreamName = state.values.get('proxy_upstream_name')
  const headerDirectiveName = passDirective.name === 'grpc_pass' ? 'grpc_set_header' : 'proxy_set_header'
  const headers: { [name: string]: string } = {}
  for (const node of effectiveDirectives(levels, headerDirectiveName)) {
    headers[(node.args[0] ?? '').toLowerCase()] = expandVariables(node.args[1] ?? '', state)
  }
  return {
    kind: 'proxy',
    by: passDirective.name,
    target,
    upstream: upstreamName || host,
    method: expandVariables(effectiveDirectives(levels, 'proxy_method')[0]?.args[0] ?? state.request.method, state),
    path: backendPath(uri, rawTarget, locationText, state),
    headers,
  }
}

// Returns the path and query that the backend gets. `uri` is the URI part of `proxy_pass`, if it has one. It replaces
// the prefix that the location matched, or the whole path and query if `proxy_pass` contains variables. Without it, the
// client's request target is sent as received, unless it was rewritten.
function backendPath(
  uri: string | undefined,
  rawTarget: string,
  locationText: string | undefined,
  state: RequestState,
): string {
  const query = state.args === '' ? '' : `?${state.args}`
  if (uri === undefined) return state.wasRewritten ? `${escapePath(state.uri)}${query}` : state.request.target
  if (rawTarget.includes('$')) return uri
  const rest =
    locationText !== undefined && state.uri.startsWith(locationText) ? state.uri.slice(locationText.length) : ''
  return `${uri}${escapePath(rest)}${query}`
}
