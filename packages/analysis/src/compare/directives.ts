// The directives in force at one place of an nginx configuration, in a form that both controllers write alike.
// Every directive counts unless it is listed here, so those of snippets and custom templates do too.

import { groupBy } from '@kubewire/kube-model'
import type { SourceNode } from '@kubewire/nginx-gen'
import { inForce } from '@kubewire/nginx-gen/internal'
import { oncePer } from '../input/knows.ts'

/** The blocks around a place, the outermost first. */
export type Levels = readonly (readonly SourceNode[])[]

/** Values by name, such as `client_max_body_size` or `proxy_set_header host`. */
export type Directives = ReadonlyMap<string, string>

const leftOut = [
  // The simulated requests show their effect.
  /^(?:server|server_name|location|if|set|set_(?!real_ip)\w+|rewrite|return|allow|deny|satisfy|\w+_pass|mirror)$/,
  /^(?:auth_request|auth_digest\w*|certificate_name)$/,
  // Definitions, and files that each controller names in its own way.
  /^(?:map|geo\w*|upstream|include|fastcgi_param)$|lua|_(?:zone|path|user_file|certificate|certificate_key|crl)$/,
  // Logs, tracing and tuning.
  /^(?:aio|tcp_no|resolver|reset_timedout|uninitialized|opentelemetry|log_)|_log$|_hash_/,
]

/** Values that mean the same as no directive. `server_tokens` stands for the Server header, and our HSTS for upstream's Lua. */
const implied = [
  /^(?:ssl_early_data|ssl_reject_handshake|server_name_in_redirect|proxy_intercept_errors|modsecurity|http2) off$/,
  /^(?:grpc_\w+_timeout 60s|http2_max_concurrent_streams 128|proxy_ssl_session_reuse on|default_type text\/html)$/,
  /^more_clear_headers Server$|^more_set_headers (?:Access-Control-Allow-Origin: (?:\*|\$http_origin)|.*\$hsts)$/,
  // ingress-nginx copies a header without a name if global-auth-response-headers is empty.
  /^\w+ \$authHeader0(?: \$upstream_http_)?$/,
  /^error_page 401 = @(?:signin-)?[\da-f]+$/,
]

// The `http` level is as long as there are hosts. CORS headers stand in `if` blocks.
const comparedIn = oncePer((level: readonly SourceNode[]) =>
  level
    .flatMap((node) => (node.name === 'if' ? node.children.filter(({ name }) => name.startsWith('more_')) : node))
    .filter(({ name }) => !leftOut.some((pattern) => pattern.test(name))),
)

const isImplied = oncePer((node: SourceNode) => implied.some((pattern) => pattern.test(printNode(node))))

/** An inner block replaces the directives of one name, except those of headers-more and ModSecurity's rules. */
export function directivesAt(levels: Levels): Directives {
  const own = levels.map(comparedIn)
  const entries = [...groupBy(own.flat(), ({ name }) => name)]
    .flatMap(([name, all]) => (/^(?:more_|modsecurity_rules)/.test(name) ? all : inForce(own, name)))
    .filter((node) => !isImplied(node))
    .flatMap((node) => entriesOf(node, levels))
  const joined = [...groupBy(entries, ([name]) => name)].map(
    ([name, same]) =>
      [name, [...new Set(same.map(([, value]) => value.replaceAll('$kubewire_', '$')))].sort().join('; ')] as const,
  )
  return new Map(joined)
}

function entriesOf(node: SourceNode, levels: Levels): readonly (readonly [name: string, value: string])[] {
  const { name, args } = node
  const [first = '', ...rest] = args
  if (/^(?:\w+_set_header|add_header|error_page)$/.test(name))
    return [[`${name} ${first.toLowerCase()}`, rest.join(' ')]]
  if (name.startsWith('more_set_')) return [[`${name} ${first.split(':')[0]?.toLowerCase()}`, args.join(' ')]]
  if (name === 'limit_req' || name === 'limit_conn')
    return [[name, [...rest, ...zoneOf(node, levels.slice(0, 1))].join(' ')]]
  if (name === 'ssl_dhparam' || name === 'ssl_session_ticket_key') return [[name, 'a file']]
  // Without parameters, nginx offers no DHE cipher.
  if (name === 'ssl_ciphers' && inForce(levels, 'ssl_dhparam').length === 0)
    return [[name, first.replaceAll(/:DHE-[\w-]+/g, '')]]
  if (name !== 'listen') return [[name, printNode(node).slice(name.length + 1)]]
  const socket = [first, ...['ssl', 'udp', 'quic', 'proxy_protocol'].filter((word) => rest.includes(word))].join(' ')
  return [[name, socket], ...(rest.includes('http2') ? [['http2', 'on'] as const] : [])]
}

/** The rate, key and exempt clients of a limit, in place of the generated name of its zone. */
function zoneOf({ name, args: [zone = ''] }: SourceNode, http: Levels): readonly string[] {
  const prefix = `zone=${zone.replace('zone=', '')}:`
  const [key = '', , ...rate] =
    inForce(http, `${name}_zone`).find(({ args }) => args[1]?.startsWith(prefix))?.args ?? []
  const map = inForce(http, 'map').find(({ args }) => args[1] === key)
  const exempt = map && inForce(http, 'geo').find(({ args }) => args[1] === map.args[0])
  const ranges = exempt?.children.flatMap((range) => (range.args[0] === '1' ? `except ${range.name}` : [])) ?? []
  return [...rate, `by ${inForce([map?.children ?? []], '0')[0]?.args[0] ?? key}`, ...ranges.sort()]
}

/** A directive or block on one line. */
export function printNode({ name, args, children }: SourceNode): string {
  const block = children.length === 0 ? [] : [`{ ${children.map(printNode).join('; ')} }`]
  return [name, ...args, ...block].join(' ').replaceAll(/\s+/g, ' ').trim()
}

/** A name with both values. */
export interface DirectiveDifference {
  readonly name: string
  readonly running: string
  readonly kubewire: string
}

/** Stands for a directive that one side lacks. */
export const notSet = 'not set'

/** The names whose values differ. What is sent to a backend may hold a token, and so may a map, so those are not printed. */
export function differingDirectives(running: Directives, ours: Directives): readonly DirectiveDifference[] {
  return [...new Set([...running.keys(), ...ours.keys()])].flatMap((name) => {
    if (running.get(name) === ours.get(name)) return []
    const isPrivate =
      /(?:_set_header|_input_headers) (?!host$|connection$|x-forwarded-)|^map \$(?!block_)|^secure_link|_set_body/.test(
        name,
      )
    const print = (value: string | undefined): string =>
      value === undefined
        ? notSet
        : isPrivate && !/^(?:\$\w+)*$/.test(value)
          ? 'a value that is not shown'
          : value || '""'
    return { name, running: print(running.get(name)), kubewire: print(ours.get(name)) }
  })
}
