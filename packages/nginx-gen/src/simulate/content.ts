// Simulates nginx's content phase for run.ts: which handler serves the request in the selected location, and which URI
// and headers the backend gets.
// Source: nginx ngx_http_proxy_module, ngx_http_grpc_module, ngx_http_fastcgi_module.

import { escapePath } from '../language/encoding/escape-path.ts'
import { effectiveDirectives, type SourceNode } from './source-tree.ts'
import type { RequestOutcome } from './trace.ts'
import { expandFor, markUndecided, requestHeaderPart, wholeOutcome } from './undecided.ts'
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

function proxyOutcome(
  passDirective: SourceNode,
  levels: readonly (readonly SourceNode[])[],
  locationText: string | undefined,
  state: RequestState,
): RequestOutcome {
  const rawTarget = passDirective.args[0] ?? ''
  const target = expandFor(wholeOutcome, passDirective, rawTarget, state)
  // Splits `scheme://host/uri`, where the scheme and the URI are optional.
  const [, host = target, uri] = /^(?:[a-z]+:\/\/)?([^/]*)(\/.*)?$/s.exec(target) ?? []
  // If Lua balances the requests, `host` is a placeholder upstream, and $proxy_upstream_name names the real backend.
  const bypassesBalancer = passDirective.isSnippet && host !== 'upstream_balancer'
  const upstreamName = bypassesBalancer ? undefined : state.values.get('proxy_upstream_name')
  const { method, headers } = requestSettingsOf(passDirective, levels)
  return {
    kind: 'proxy',
    by: passDirective.name,
    target,
    upstream: upstreamName || host,
    method: expandVariables(method ?? state.request.method, state),
    path: backendPath(uri, rawTarget, locationText, state),
    headers: buildRequestHeaders(headers, state),
  }
}

/** A header's name, and the directive whose second argument is its value. */
type HeaderDirective = readonly [name: string, node: SourceNode]

/** Returns the method and headers that the configuration sets. Each module ignores the directives of the others. */
function requestSettingsOf(
  passDirective: SourceNode,
  levels: readonly (readonly SourceNode[])[],
): { readonly method?: string | undefined; readonly headers: readonly HeaderDirective[] } {
  const named = (directive: string): readonly HeaderDirective[] =>
    effectiveDirectives(levels, directive).map((node) => [node.args[0] ?? '', node])
  if (passDirective.name === 'proxy_pass')
    return { method: effectiveDirectives(levels, 'proxy_method')[0]?.args[0], headers: named('proxy_set_header') }
  if (passDirective.name === 'grpc_pass') return { headers: named('grpc_set_header') }
  const parameters = named('fastcgi_param')
  return {
    method: parameters.findLast(([name]) => name === 'REQUEST_METHOD')?.[1].args[1],
    headers: parameters
      .filter(([name]) => name.startsWith('HTTP_'))
      .map(([name, node]) => [name.slice('HTTP_'.length).replaceAll('_', '-'), node]),
  }
}

function buildRequestHeaders(
  directives: readonly HeaderDirective[],
  state: RequestState,
): { readonly [name: string]: string } {
  const headers = new Map<string, string>()
  for (const [spelling, node] of directives) {
    const name = spelling.toLowerCase()
    const value = expandFor(requestHeaderPart(name), node, node.args[1] ?? '', state)
    const earlier = headers.get(name) ?? ''
    // A repeated directive does not replace the earlier one. nginx sends both, and backends differ in which they use.
    if (earlier !== '' && value !== '' && value !== earlier) markUndecided(state, node, [requestHeaderPart(name)])
    headers.set(name, value || earlier)
  }
  return Object.fromEntries(headers)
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
