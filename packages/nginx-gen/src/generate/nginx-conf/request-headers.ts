// Builds the headers that nginx sends to backends. The common list is written once in `http`. A location that changes
// one header repeats the whole list, because nginx inherits `proxy_set_header` directives all together or not at all.
// Source: the `location` part of the nginx.conf template of ingress-nginx 1.15.

import { type Argument, type Directive, directive, interpolated, literal, word } from '../../language/syntax/node.ts'
import type { UpstreamModule } from '../../read/annotations/backend-protocol.ts'
import { headerRows } from '../../read/annotations/protocol-table.ts'
import type { Model } from '../../read/model/model.ts'

export interface RequestHeader {
  readonly name: string
  readonly value: Argument
  /** Set if the header neither carries an identity nor was configured. */
  readonly isDefault?: boolean
}

/** Returns the headers that every backend receives, including those of the `proxy-set-headers` ConfigMap. */
export function commonRequestHeaders({ settings, global }: Model): readonly RequestHeader[] {
  const appendsForwardedFor = settings['use-forwarded-headers'] && settings['compute-full-forwarded-for']
  // `$best_http_host`, `$connection_upgrade`, `$req_id`, `$full_x_forwarded_for` and `$pass_*` are not built into
  // nginx. The generated configuration defines them, under the names that ingress-nginx uses.
  const common: (readonly [string, string])[] = [
    ['Host', '$best_http_host'],
    ['Upgrade', '$http_upgrade'],
    ['Connection', '$connection_upgrade'],
    ['X-Request-ID', '$req_id'],
    ['X-Real-IP', '$remote_addr'],
    ['X-Forwarded-For', appendsForwardedFor ? '$full_x_forwarded_for' : '$remote_addr'],
    ['X-Forwarded-Host', '$best_http_host'],
    ['X-Forwarded-Port', '$pass_port'],
    ['X-Forwarded-Proto', '$pass_access_scheme'],
    ['X-Forwarded-Scheme', '$pass_access_scheme'],
    ...(settings['proxy-add-original-uri-header'] ? [['X-Original-URI', '$request_uri'] as const] : []),
    ['X-Scheme', '$pass_access_scheme'],
    ['X-Original-Forwarded-For', headerVariable(settings['forwarded-for-header'])],
    ['X-Original-Forwarded-Host', headerVariable(settings['forwarded-host-header'])],
    // Clears the header because of httpoxy (CVE-2016-5385): CGI programs would take it as their proxy setting.
    ['Proxy', ''],
  ]
  // `literal('')` is an empty value, which makes nginx omit the header. nginx expands the variables in `word` and
  // `interpolated` arguments; only the latter is safe for user input.
  const builtIn = common.map(([name, value]) => ({
    name,
    value: value === '' ? literal('') : word(value),
    isDefault: true,
  }))
  return withHeaders(
    builtIn,
    global.requestHeaders.map(([name, value]) => ({ name, value: interpolated(value) })),
  )
}

/** Returns `base` with the headers of `changes` replaced or appended. Names are compared case-insensitively. */
export function withHeaders(
  base: readonly RequestHeader[],
  changes: readonly RequestHeader[],
): readonly RequestHeader[] {
  const changed = new Map(changes.map((header) => [header.name.toLowerCase(), header]))
  const kept = base.map((header) => changed.get(header.name.toLowerCase()) ?? header)
  const names = new Set(base.map(({ name }) => name.toLowerCase()))
  const added = [...changed].filter(([name]) => !names.has(name)).map(([, header]) => header)
  return [...kept, ...added]
}

/** Returns the headers that nginx sets for a protocol. `own` are those of one location. */
export function headersFor(
  module: UpstreamModule,
  common: readonly RequestHeader[],
  own: readonly RequestHeader[] = [],
): readonly RequestHeader[] {
  const applyRow = (header: RequestHeader): RequestHeader | [] => {
    const row = headerRows.find(({ defaults, configured }) =>
      (header.isDefault ? defaults : configured)?.test(header.name),
    )
    const action = row?.[module].action
    if (action === 'pass') return []
    return action === 'remove' ? { ...header, value: literal('') } : header
  }
  // Of the client's connection headers, nginx's gRPC module forwards only this one.
  const removed = module === 'grpc' ? [{ name: 'Proxy-Connection', value: literal('') }] : []
  return withHeaders(common.flatMap(applyRow), [...own.flatMap(applyRow), ...removed])
}

/** Renders one `proxy_set_header` or `grpc_set_header` directive for each header. */
export function renderHeaders(
  headers: readonly RequestHeader[],
  name: 'proxy_set_header' | 'grpc_set_header',
): readonly Directive[] {
  return headers.map((header) => directive(name, literal(header.name), header.value))
}

/** Returns the nginx variable for a request header: `X-Real-IP` gives `$http_x_real_ip`. */
export function headerVariable(header: string): string {
  return `$http_${header.toLowerCase().replaceAll('-', '_')}`
}
