// Classifies the directives of snippets. Each is simulated, has no effect on what a test can assert, or leaves part of
// the result undecided. A directive that is not listed here leaves the whole outcome undecided.

import { compilePattern } from '../language/values/pattern.ts'
import { parseHeadersMore } from './headers-more.ts'
import { realIpHeaderOf } from './real-ip.ts'
import type { FullRequest } from './request.ts'
import { headersChangedByLua } from './snippet-lua.ts'
import { effectiveDirectives, type SourceNode } from './source-tree.ts'
import { type ResultPart, requestHeaderPart, responseHeaderPart, responseStatus, wholeOutcome } from './undecided.ts'
import { isStandardInclude } from './unread-includes.ts'

/**
 * When a directive takes effect: as the request enters its block, after the rewrite directives, after the access
 * checks, when a content handler runs, or on any response.
 */
export type SnippetStage = 'entry' | 'rewrite' | 'access' | 'content' | 'response'

export interface UnsimulatedDirective {
  readonly stage: SnippetStage
  /** `levels` has the directives of each block that the request is in, outermost first. */
  partsOf(node: SourceNode, request: FullRequest, levels: readonly (readonly SourceNode[])[]): readonly ResultPart[]
}

/** Builds a pattern from directive names that are separated by white space. `*` matches any text. */
function names(list: string): RegExp {
  return new RegExp(`^(?:${list.replaceAll('*', '\\w*').split(/\s+/).join('|')})$`)
}

const simulated =
  names(`absolute_redirect add_header alias allow auth_basic auth_basic_user_file auth_request break deny
  error_page fastcgi_pass geo grpc_pass grpc_set_header if internal listen map merge_slashes more_clear_headers
  more_set_headers port_in_redirect proxy_method proxy_pass proxy_set_header recursive_error_pages return rewrite root
  satisfy server server_name server_name_in_redirect set ssl_reject_handshake stub_status valid_referers`)

/** These set variables, which leave undecided whatever reads them. */
const variableSources = names(`auth_request_set geoip* js_set js_var perl_set secure_link* split_clients
  ancient_browser* modern_browser*`)

const withoutEffect = [
  // Logging, tracing and mirroring.
  names('*_log log_* open_log_file_cache uninitialized_variable_warn opentelemetry* opentracing* otel_* mirror*'),
  names('datadog* instana_* jaeger_* zipkin_*'),
  // Rate limits and ModSecurity are assumed to admit the request.
  names('limit_conn* limit_rate* limit_req* modsecurity*'),
  // Connections, buffers and timeouts.
  names(`*_hash_* *_pool_size *_timeout aio* auth_delay client_body_* client_header_* directio* http2* http3* keepalive*
    large_client_header_buffers lingering_* max_headers output_buffers postpone_* quic_* read_ahead
    reset_timedout_connection resolver send_lowat sendfile* ssl_* subrequest_output_buffer_size tcp_*`),
  // Caching, and how nginx talks to a backend and edits the backend's own headers.
  names('fastcgi_* grpc_* memcached_* proxy_* scgi_* upstream uwsgi_*'),
  // The response body.
  names(`add_after_body add_before_body add_trailer addition_types body_filter_by_lua* brotli_* charset_*
    chunked_transfer_encoding gunzip* gzip_* max_ranges msie_* override_charset slice source_charset ssi* sub_filter*`),
  // Static files, whose response is undecided in any case.
  names('autoindex* disable_symlinks etag if_modified_since index open_file_cache* random_index types'),
  // Settings of other directives.
  names('*_no_postpone exit_worker_by_lua* init_*by_lua* js_import js_path lua_* userid_*'),
]

const always = (stage: SnippetStage, ...parts: readonly ResultPart[]): UnsimulatedDirective => ({
  stage,
  partsOf: () => parts,
})

const outcomeIf = (
  stage: SnippetStage,
  applies: (...args: Parameters<UnsimulatedDirective['partsOf']>) => boolean,
): UnsimulatedDirective => ({
  stage,
  partsOf: (...args) => (applies(...args) ? [wholeOutcome] : []),
})

const setsUnlessOff = (...headers: readonly string[]): UnsimulatedDirective => ({
  stage: 'response',
  partsOf: ({ args }) => (args[0] === 'off' ? [] : headers.map(responseHeaderPart)),
})

/** `otherwise` is what the hook can change if its code is in a file, or does more than change headers. */
const luaHook = (stage: SnippetStage, ...otherwise: readonly ResultPart[]): UnsimulatedDirective => ({
  stage,
  partsOf: ({ name, code, args }) =>
    (name.endsWith('_file') ? undefined : headersChangedByLua(code ?? args[0] ?? '')) ?? otherwise,
})

/** These take precedence over the lists above. */
const unsimulated: readonly (readonly [RegExp, UnsimulatedDirective])[] = [
  [names('include'), outcomeIf('entry', (node) => !isStandardInclude(node))],
  // Datadog's module also has a web application firewall.
  [names('datadog_appsec_enabled'), outcomeIf('access', ({ args }) => args[0] === 'on')],
  [names('location'), outcomeIf('entry', hasUnsupportedRegex)],
  [names('limit_except'), outcomeIf('entry', limitsMethod)],
  [names('ssl_verify_client'), outcomeIf('entry', ({ args }, { scheme }) => scheme === 'https' && args[0] === 'on')],
  [names('ssl_c*_by_lua*'), outcomeIf('entry', (_, { scheme }) => scheme === 'https')],
  [names('client_max_body_size'), outcomeIf('rewrite', (_, { headers }) => Number(headers.get('content-length')) > 0)],
  [names('real_ip_* set_real_ip_from'), outcomeIf('rewrite', changesAddressInLocation)],
  [names('ignore_invalid_headers underscores_in_headers'), { stage: 'entry', partsOf: unusualRequestHeaders }],
  [
    names('set_by_lua*'),
    outcomeIf('entry', ({ code, args }) => /\bngx\.var\b[^\s=]*\s*=(?!=)/.test(code ?? args[1] ?? '')),
  ],
  [names('server_rewrite_by_lua*'), luaHook('entry', wholeOutcome)],
  [names('rewrite_by_lua rewrite_by_lua_block rewrite_by_lua_file'), luaHook('rewrite', wholeOutcome)],
  [names('access_by_lua access_by_lua_block access_by_lua_file'), luaHook('access', wholeOutcome)],
  [names('header_filter_by_lua*'), luaHook('response', responseStatus, responseHeaderPart('*'))],
  [names('more_*_input_headers'), { stage: 'rewrite', partsOf: changedRequestHeaders }],
  [names('content_by_lua* memcached_pass scgi_pass try_files uwsgi_pass'), always('content', wholeOutcome)],
  [
    names('*_pass_request_headers'),
    { stage: 'content', partsOf: ({ args }) => (args[0] === 'off' ? [requestHeaderPart('*')] : []) },
  ],
  [names('*_pass_request_body proxy_set_body'), always('content', requestHeaderPart('content-length'))],
  [names('*_pass_header'), { stage: 'response', partsOf: ({ args }) => args.map(responseHeaderPart) }],
  [names('add_header_inherit'), always('response', responseHeaderPart('*'))],
  [names('brotli gzip gzip_vary'), setsUnlessOff('content-encoding', 'vary')],
  [names('charset default_type'), setsUnlessOff('content-type')],
  [names('expires'), setsUnlessOff('cache-control', 'expires')],
  [names('server_tokens'), setsUnlessOff('server')],
  [names('userid'), setsUnlessOff('set-cookie')],
]

/** Returns what a directive leaves undecided, or `undefined` if it is simulated or has no effect. */
export function findUnsimulatedDirective(name: string): UnsimulatedDirective | undefined {
  const listed = unsimulated.find(([pattern]) => pattern.test(name))
  if (listed !== undefined) return listed[1]
  const isDecided = [simulated, variableSources, ...withoutEffect].some((pattern) => pattern.test(name))
  return isDecided ? undefined : always('entry', wholeOutcome)
}

function hasUnsupportedRegex({ args: [modifier = '', pattern = ''] }: SourceNode): boolean {
  return modifier.startsWith('~') && compilePattern(pattern, false) === undefined
}

function limitsMethod({ args }: SourceNode, { method }: FullRequest): boolean {
  const exempt = args.map((one) => one.toUpperCase())
  return !exempt.includes(method) && !(method === 'HEAD' && exempt.includes('GET'))
}

/** The realip module is simulated only for `http` and the server. */
function changesAddressInLocation(
  node: SourceNode,
  { headers }: FullRequest,
  levels: readonly (readonly SourceNode[])[],
): boolean {
  return levels.slice(2).some((level) => level.includes(node)) && headers.has(realIpHeaderOf(levels))
}

function unusualRequestHeaders(_: SourceNode, { headers }: FullRequest): readonly ResultPart[] {
  return [...headers.keys()].filter((name) => /[^a-z0-9-]/.test(name)).map(requestHeaderPart)
}

function changedRequestHeaders(
  node: SourceNode,
  _: FullRequest,
  levels: readonly (readonly SourceNode[])[],
): readonly ResultPart[] {
  const changed = parseHeadersMore(node).headers.map(([name]) => name)
  // The change precedes the access checks.
  const isChecked = changed.includes('authorization') && effectiveDirectives(levels, 'auth_basic').length > 0
  return isChecked ? [wholeOutcome] : changed.map(requestHeaderPart)
}
