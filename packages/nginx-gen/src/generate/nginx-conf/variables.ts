// Defines the nginx variables that all locations use, for the `http` block. They are `map` blocks, so nginx computes
// each one at most once per request, when it is first read, and without Lua. Also exports two helpers that write map
// keys and wildcard hosts.
// Source: ingress-nginx 1.15 template (http part) and lua_ingress.lua (rewrite).

import {
  block,
  type ConfigNode,
  directive,
  interpolated,
  literal,
  regex,
  type TextArgument,
  word,
} from '../../language/syntax/node.ts'
import { literalDollar } from '../../language/syntax/quote.ts'
import { ingressHostPattern, toServerNameRegex } from '../../read/claims/name-pattern.ts'
import type { Model } from '../../read/model/model.ts'
import { anyPassthroughHidesClient } from './real-ip.ts'
import { headerVariable } from './request-headers.ts'

/** Renders the `map` blocks of all shared variables. */
export function renderVariables(model: Model): readonly ConfigNode[] {
  const { settings } = model
  const keepsAlive = settings['upstream-keepalive-connections'] > 0
  return [
    // A `geo` block that defines `$literal_dollar`, because nginx has no escape for `$`.
    literalDollar,
    // The Connection header for backends. Without an upgrade it is empty, which allows keepalive, or `close`.
    map('$http_upgrade', '$connection_upgrade', ['default', 'upgrade'], ['', keepsAlive ? '' : 'close']),
    map(
      '$http_x_request_id',
      '$req_id',
      ['default', '$http_x_request_id'],
      ...(settings['generate-request-id'] ? [['', '$request_id'] as const] : []),
    ),
    // The value for a request that is answered before a location sets the variable. Log parsers reject an empty one.
    map('$pid', '$proxy_upstream_name', ['default', '-']),
    ...renderSchemeHostAndPort(model),
    // The request URI without its trailing slash, for redirects.
    block(
      'map',
      ['$request_uri', '$slashless_uri'],
      [directive('default', '$request_uri'), directive('~^(?<slashless>.*)/$', '$slashless')],
    ),
    ...renderHsts(model),
    ...renderFullForwardedFor(model),
    ...renderLoggable(model),
    ...renderBlocked('$http_user_agent', '$block_ua', settings['block-user-agents']),
    ...renderBlocked('$http_referer', '$block_ref', settings['block-referers']),
  ]
}

/**
 * Defines the scheme (`$pass_access_scheme`), host (`$best_http_host`) and port (`$pass_server_port`) that the client
 * used, which may come from forwarded headers or the PROXY protocol. `$pass_port` is the port that backends are told.
 */
function renderSchemeHostAndPort({ settings, options }: Model): readonly ConfigNode[] {
  const trustsForwarded = settings['use-forwarded-headers']
  const usesProxyProtocol = settings['use-proxy-protocol']
  const port = usesProxyProtocol ? '$proxy_protocol_server_port' : '$server_port'
  const host = '$requested_host'
  return [
    map('$http_host', host, ['default', '$http_host'], ['', '$host']),
    ...renderScheme(trustsForwarded, usesProxyProtocol),
    trustsForwarded
      ? map('$http_x_forwarded_port', '$pass_server_port', ['default', '$http_x_forwarded_port'], ['', port])
      : map(port, '$pass_server_port', ['default', port]),
    // Backends are told 443 instead of the port on which the HTTPS server listens inside the Pod. With SSL passthrough,
    // that server is behind the passthrough listener, on `passthroughProxyPort`.
    map(
      '$pass_server_port',
      '$pass_port',
      ['default', '$pass_server_port'],
      [String(options.sslPassthrough ? options.passthroughProxyPort : options.httpsPort), '443'],
    ),
    trustsForwarded
      ? block(
          'map',
          ['$http_x_forwarded_host', '$best_http_host'],
          [directive('default', host), directive('~^(?<first_forwarded_host>[^,]+)', '$first_forwarded_host')],
        )
      : map(host, '$best_http_host', ['default', host]),
  ]
}

/**
 * Defines `$pass_access_scheme`.
 *
 * COMPAT: destination port 443 in a PROXY header means HTTPS, regardless of X-Forwarded-Proto (lua_ingress.lua,
 * rewrite).
 */
function renderScheme(trustsForwarded: boolean, usesProxyProtocol: boolean): readonly ConfigNode[] {
  const name = '$pass_access_scheme'
  const header = '$http_x_forwarded_proto'
  const forwarded = (target: string): ConfigNode => map(header, target, ['default', header], ['', '$scheme'])
  if (!usesProxyProtocol) return [trustsForwarded ? forwarded(name) : map('$scheme', name, ['default', '$scheme'])]
  const reportedScheme = trustsForwarded ? '$forwarded_scheme' : '$scheme'
  const byPort = map('$proxy_protocol_server_port', name, ['default', reportedScheme], ['443', 'https'])
  return trustsForwarded ? [forwarded(reportedScheme), byPort] : [byPort]
}

/**
 * Defines `$hsts`, which locations send as Strict-Transport-Security. Over HTTPS it is the configured value, and over
 * HTTP it is the backend's own header.
 */
function renderHsts({ settings }: Model): readonly ConfigNode[] {
  if (!settings.hsts) return []
  const subdomains = settings['hsts-include-subdomains'] ? '; includeSubDomains' : ''
  const preload = settings['hsts-preload'] ? '; preload' : ''
  const value = `max-age=${settings['hsts-max-age']}${subdomains}${preload}`
  return [
    block(
      'map',
      ['$scheme', '$hsts'],
      [directive('default', '$upstream_http_strict_transport_security'), directive('https', literal(value))],
    ),
  ]
}

/** Defines `$full_x_forwarded_for`: the request's X-Forwarded-For with the address of the sender appended. */
function renderFullForwardedFor(model: Model): readonly ConfigNode[] {
  const { settings } = model
  if (!settings['use-forwarded-headers'] || !settings['compute-full-forwarded-for']) return []
  // nginx's `$proxy_add_x_forwarded_for` is not usable: it appends the address that the realip module has substituted,
  // not that of the TCP peer. `anyPassthroughHidesClient` means that SSL passthrough relays connections through nginx's
  // own stream server, which hides the peer. `$kubewire_realip_remote_addr` then has the address of the real peer.
  const peer = anyPassthroughHidesClient(model) ? '$kubewire_realip_remote_addr' : '$realip_remote_addr'
  const last = settings['use-proxy-protocol'] ? '$proxy_protocol_addr' : peer
  const header = headerVariable('X-Forwarded-For')
  return [map(header, '$full_x_forwarded_for', ['default', `${header}, ${last}`], ['', last])]
}

function renderLoggable({ settings }: Model): readonly ConfigNode[] {
  const skipped = withoutDuplicateKeys(settings['skip-access-log-urls']).map((url) => directive(escapeMapKey(url), '0'))
  return [block('map', ['$request_uri', '$loggable'], [directive('default', '1'), ...skipped])]
}

/** Defines the variable `name` as 1 if `source` matches one of the patterns, and as 0 otherwise. */
function renderBlocked(source: string, name: string, patterns: readonly string[]): readonly ConfigNode[] {
  if (patterns.length === 0) return []
  return [
    block(
      'map',
      [source, name],
      [directive('default', '0'), ...withoutDuplicateKeys(patterns).map((key) => directive(escapeMapKey(key), '1'))],
    ),
  ]
}

/** Removes duplicate map keys, which nginx rejects. nginx compares keys other than regexes case-insensitively. */
function withoutDuplicateKeys(keys: readonly string[]): readonly string[] {
  const distinct = new Map<string, string>()
  for (const key of keys) distinct.set(key.startsWith('~') ? key : key.toLowerCase(), key)
  return [...distinct.values()]
}

/** Escapes a map key with a backslash if nginx would read it as a keyword, such as `default`. */
export function escapeMapKey(text: string): string {
  return /^(?:default|hostnames|include|volatile)$/.test(text) ? `\\${text}` : text
}

/** Renders `map source name { key value; ... }`. The key `''` matches an empty source, such as a missing header. */
function map(source: string, name: string, ...entries: readonly (readonly [string, string])[]): ConfigNode {
  const lines = entries.map(([key, value]) => directive(key, mapValue(value)))
  return block('map', [source, name], lines)
}

function mapValue(value: string): TextArgument {
  // A list such as `$a, $b` must be quoted, with its variables still expanded.
  if (value.includes(',')) return interpolated(value)
  return value === '' ? literal('') : word(value)
}

/**
 * Returns the regex for a wildcard host such as `*.example.org`. The wildcard matches exactly one label, and captures
 * it.
 */
export function wildcardHostRegex(host: string): TextArgument {
  return regex(toServerNameRegex(ingressHostPattern(host)))
}
