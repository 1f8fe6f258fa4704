// Collects the directives that apply in one nginx context, and normalizes them so that `ingress compare` can compare
// ingress-nginx with Kubewire. Every directive is compared unless this file excludes it, including those from snippets
// and custom templates.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { SourceNode } from '@kubewire/nginx-gen'
import { effectiveDirectives } from '@kubewire/nginx-gen/internal'

/** The contents of nested blocks, outermost first: for example `http`, `server`, `location`. */
export type BlockLevels = readonly (readonly SourceNode[])[]

/**
 * Directive values by name. Directives that set a header include it in the name: `client_max_body_size`,
 * `proxy_set_header host`.
 */
export type DirectiveValues = ReadonlyMap<string, string>

/** The names of the directives that are not compared. */
const ignoredDirectives = [
  // Routing and access. `ingress compare` also simulates requests on both configurations, which shows their effect.
  /^(?:server|server_name|location|if|set|set_(?!real_ip)\w+|rewrite|return|allow|deny|satisfy|\w+_pass|mirror)$/,
  // Authentication. `certificate_name` is not an nginx directive: it is the simulator's mark for a check of a
  // certificate's subject.
  /^(?:auth_request|auth_digest\w*|certificate_name)$/,
  // Definitions, Lua code, and files that the two controllers name differently.
  /^(?:map|geo\w*|upstream|include|fastcgi_param)$|lua|_(?:zone|path|user_file|certificate|certificate_key|crl)$/,
  // Logs, tracing and tuning.
  /^(?:aio|tcp_no|resolver|reset_timedout|uninitialized|opentelemetry|log_)|_log$|_hash_/,
]

/**
 * Directives that are treated as absent, mostly because they restate a default. The Server header is compared through
 * `server_tokens` instead. Kubewire's HSTS header is skipped because ingress-nginx sets it in Lua.
 */
const directivesTreatedAsAbsent = [
  /^(?:ssl_early_data|ssl_reject_handshake|server_name_in_redirect|proxy_intercept_errors|modsecurity|http2) off$/,
  /^(?:grpc_\w+_timeout 60s|http2_max_concurrent_streams 128|proxy_ssl_session_reuse on|default_type text\/html)$/,
  /^more_clear_headers Server$|^more_set_headers (?:Access-Control-Allow-Origin: (?:\*|\$http_origin)|.*\$hsts)$/,
  // If `global-auth-response-headers` is empty, ingress-nginx still writes the directives that copy one header from the
  // auth response, with an empty header name.
  /^\w+ \$authHeader0(?: \$upstream_http_)?$/,
  // The error page for `auth-signin`, whose location has a generated name. Its URL is compared with the request's
  // outcome.
  /^error_page 401 = @(?:signin-)?[\da-f]+$/,
]

// Returns the directives of one block that are compared. From its `if` blocks, only the `more_*` directives of the
// headers-more module are kept, which set the CORS headers. The result is cached for each block, because the
// `http` block grows with the number of hosts.
const comparedDirectivesIn = memoizeByIdentity((level: readonly SourceNode[]) =>
  level
    .flatMap((node) => (node.name === 'if' ? node.children.filter(({ name }) => name.startsWith('more_')) : node))
    .filter(({ name }) => !ignoredDirectives.some((pattern) => pattern.test(name))),
)

const isTreatedAsAbsent = memoizeByIdentity((node: SourceNode) =>
  directivesTreatedAsAbsent.some((pattern) => pattern.test(printNode(node))),
)

/**
 * Returns the normalized directives that apply in the innermost block. An inner block overrides outer directives of the
 * same name, except that headers-more directives and ModSecurity rules accumulate.
 */
export function normalizedDirectivesAt(levels: BlockLevels): DirectiveValues {
  const comparedLevels = levels.map(comparedDirectivesIn)
  const entries = [...Map.groupBy(comparedLevels.flat(), ({ name }) => name)]
    .flatMap(([name, all]) =>
      /^(?:more_|modsecurity_rules)/.test(name) ? all : effectiveDirectives(comparedLevels, name),
    )
    .filter((node) => !isTreatedAsAbsent(node))
    .flatMap((node) => normalizeDirective(node, levels))
  // Join the values of a repeated directive. Some of Kubewire's variables have the prefix `kubewire_`, which is removed
  // so that the names are comparable.
  const directives = new Map<string, string>()
  for (const [name, repetitions] of Map.groupBy(entries, ([name]) => name)) {
    const values = new Set(repetitions.map(([, value]) => value.replaceAll('$kubewire_', '$')))
    directives.set(name, [...values].sort().join('; '))
  }
  return directives
}

/** One entry of `DirectiveValues`. */
type DirectiveEntry = readonly [name: string, value: string]

/** Converts a directive to name and value pairs that are comparable between the controllers. */
function normalizeDirective(node: SourceNode, levels: BlockLevels): readonly DirectiveEntry[] {
  const { name, args } = node
  const [first = '', ...rest] = args
  if (/^(?:\w+_set_header|add_header|error_page)$/.test(name))
    return [[`${name} ${first.toLowerCase()}`, rest.join(' ')]]
  if (name.startsWith('more_set_')) return [[`${name} ${first.split(':')[0]?.toLowerCase()}`, args.join(' ')]]
  if (name === 'limit_req' || name === 'limit_conn') {
    const http = levels.slice(0, 1)
    return [[name, [...rest, ...describeLimitZone(node, http)].join(' ')]]
  }
  // The file names differ, so compare only whether the directive is present.
  if (name === 'ssl_dhparam' || name === 'ssl_session_ticket_key') return [[name, 'a file']]
  // Without `ssl_dhparam`, nginx offers no DHE cipher.
  if (name === 'ssl_ciphers' && effectiveDirectives(levels, 'ssl_dhparam').length === 0)
    return [[name, first.replaceAll(/:DHE-[\w-]+/g, '')]]
  if (name === 'listen') return listenEntries(node)
  return [[name, printNode(node).slice(`${name} `.length)]]
}

function listenEntries({ name, args: [address = '', ...flags] }: SourceNode): readonly DirectiveEntry[] {
  const socket = [address, ...['ssl', 'udp', 'quic', 'proxy_protocol'].filter((flag) => flags.includes(flag))].join(' ')
  // Older versions enable HTTP/2 with a `listen` flag, and newer ones with `http2 on`.
  return [[name, socket], ...(flags.includes('http2') ? [['http2', 'on'] as const] : [])]
}

/**
 * Returns the rate, key and exempt clients of a `limit_req` or `limit_conn`. They replace the zone's generated name,
 * which differs between the controllers.
 */
function describeLimitZone({ name, args: [zone = ''] }: SourceNode, http: BlockLevels): readonly string[] {
  // `limit_req zone=NAME …` refers to `limit_req_zone KEY zone=NAME:SIZE rate=…`. `limit_conn` has the bare name.
  const prefix = `zone=${zone.replace('zone=', '')}:`
  const [key = '', _zoneAndSize, ...rate] =
    effectiveDirectives(http, `${name}_zone`).find(({ args }) => args[1]?.startsWith(prefix))?.args ?? []
  // If some clients are exempt, the zone's key is a variable such as `$limit`, whose entry for 0 is the real key:
  //   geo $remote_addr $exempt { default 0; 10.0.0.0/8 1; }
  //   map $exempt $limit { 0 $binary_remote_addr; 1 ""; }
  const map = effectiveDirectives(http, 'map').find(({ args }) => args[1] === key)
  const geo = map && effectiveDirectives(http, 'geo').find(({ args }) => args[1] === map.args[0])
  const exemptRanges = (geo?.children ?? []).filter(({ args }) => args[0] === '1').map((range) => range.name)
  const realKey = effectiveDirectives([map?.children ?? []], '0')[0]?.args[0] ?? key
  return [...rate, `by ${realKey}`, ...exemptRanges.sort().map((range) => `except ${range}`)]
}

/** Prints a directive or block on one line. */
export function printNode({ name, args, children }: SourceNode): string {
  const block = children.length === 0 ? [] : [`{ ${children.map(printNode).join('; ')} }`]
  return [name, ...args, ...block].join(' ').replaceAll(/\s+/g, ' ').trim()
}
