// Values for the annotations and ConfigMap keys of the registries. Every URL and address names a mock of the test.

import { annotations } from '@kubewire/nginx-gen'
import { settings } from '@kubewire/nginx-gen/internal'
import type { Seeded } from '../../differential/seeded.ts'
import { loginUrl, mirrorUrl } from './mocks.ts'
import { httpSnippets, locationSnippets, privilegedSnippets, serverSnippets } from './snippets.ts'

export type Settings = Record<string, string>

/** Names that are not sampled, and why. */
const unsampled: readonly (readonly [RegExp, string])[] = [
  [/^(?:backend-protocol|fastcgi-.*|proxy-ssl-.*|ssl-passthrough)$/, 'the mocks speak only plain HTTP'],
  [/modsecurity|owasp|brotli|geoip2/, 'the set-up does not install the module'],
  [/opentelemetry|^otel-|^otlp-|syslog|^enable-ocsp$/, 'nginx would contact a server that has no mock'],
  [/^limit-(?:connections|rate|rp[ms])$/, 'the result depends on time'],
  [/^(?:use-proxy-protocol|bind-address)$/, 'the client could not connect'],
  [/log-path$|^(?:main-snippet|worker-(?:processes|cpu-affinity)|max-worker-.*)$/, 'it concerns the machine'],
  [/^(?:ssl-dh-param|ssl-session-ticket-key)$/, 'no assertion sees key material'],
  [/^stream-snippet$/, 'no HTTP request passes through it'],
  [/^canary$/, 'every seed with a canary sets it'],
]

const ranges = ['198.51.100.0/25', '198.51.100.128/25', '198.51.100.7/32,198.51.100.200/32']
const elsewhere = ['http://elsewhere.test/', 'https://elsewhere.test/a?b=c']

/** Values by name, without the prefix `global-`. A name that is not here takes those of `plainValues` that it accepts. */
const chosenValues: Record<string, readonly string[]> = {
  'access-log-params': ['buffer=16k'],
  'add-headers': ['victim/headers'],
  affinity: ['cookie'],
  'affinity-canary-behavior': ['legacy'],
  'affinity-mode': ['persistent'],
  'allowed-response-headers': ['X-Frame-Options'],
  'allowlist-source-range': ranges,
  'annotation-value-word-blocklist': ['return'],
  'annotations-risk-level': ['Low', 'Medium', 'High'],
  'app-root': ['/app'],
  'auth-cache-duration': ['200 1s'],
  'auth-cache-key': ['$http_cookie'],
  'auth-method': ['POST'],
  'auth-proxy-set-headers': ['victim/headers'],
  'auth-realm': ['staff'],
  'auth-request-redirect': elsewhere,
  'auth-response-headers': ['X-User'],
  'auth-secret': ['users', 'absent'],
  'auth-secret-type': ['auth-file'],
  'auth-signin': elsewhere,
  'auth-signin-redirect-param': ['next'],
  'auth-snippet': [
    'if ($pid) { return 200; }',
    'proxy_set_header X-Asked yes;',
    'return 403;',
    'if ($request_uri ~ ^/api) { return 200; }',
  ],
  'auth-tls-error-page': elsewhere,
  'auth-tls-match-cn': ['CN=client'],
  'auth-tls-secret': ['victim/ca'],
  'auth-tls-verify-client': ['on', 'off', 'optional'],
  'auth-type': ['basic'],
  'auth-url': [loginUrl],
  'block-cidrs': ranges,
  'block-referers': ['~elsewhere'],
  'block-user-agents': ['~*crawler'],
  'canary-by-cookie': ['beta'],
  'canary-by-header': ['X-Beta'],
  'canary-by-header-pattern': ['^al'],
  'canary-by-header-value': ['always', 'other'],
  'canary-weight': ['0', '100'],
  'canary-weight-total': ['100'],
  'configuration-snippet': locationSnippets,
  'connection-proxy-header': ['close'],
  'cors-allow-headers': ['X-Beta'],
  'cors-allow-methods': ['GET'],
  'cors-allow-origin': ['https://elsewhere.test', 'https://*.other.test'],
  'cors-expose-headers': ['X-Beta'],
  'custom-headers': ['victim/headers'],
  'custom-http-errors': ['403', '404,503', '401,403,404,503'],
  'debug-connections': ['192.0.2.77'],
  'default-backend': ['errors', 'empty'],
  'default-type': ['text/plain'],
  'denylist-source-range': ranges,
  'error-log-level': ['warn'],
  'forwarded-for-header': ['X-Real-IP'],
  'forwarded-for-proxy-protocol-header': ['X-Proxied-For'],
  'forwarded-host-header': ['X-Original-Host'],
  'gzip-disable': ['crawler'],
  'gzip-level': ['5'],
  'gzip-types': ['text/plain'],
  'hide-headers': ['X-Frame-Options'],
  'http-redirect-code': ['301'],
  'http-snippet': httpSnippets,
  'large-client-header-buffers': ['4 16k'],
  'limit-allowlist': ranges,
  'limit-conn-status-code': ['429'],
  'limit-conn-zone-variable': ['$remote_addr'],
  'limit-req-status-code': ['429'],
  'load-balance': ['ewma'],
  'location-snippet': [...locationSnippets, ...privilegedSnippets],
  'log-format-stream': ['$status'],
  'log-format-upstream': ['$status'],
  'lua-shared-dicts': ['extra: 1'],
  'mirror-host': ['mirror.test'],
  'mirror-target': [mirrorUrl],
  'nginx-status-ipv4-whitelist': ['127.0.0.1'],
  'nginx-status-ipv6-whitelist': ['::1'],
  'no-auth-locations': ['/api'],
  'no-tls-redirect-locations': ['/api'],
  'permanent-redirect': elsewhere,
  'permanent-redirect-code': ['308'],
  'proxy-buffer-size': ['8k'],
  'proxy-busy-buffers-size': ['8k'],
  'proxy-cookie-domain': ['a.test b.test'],
  'proxy-cookie-path': ['/a /b'],
  'proxy-http-version': ['1.0'],
  'proxy-next-upstream': ['error'],
  'proxy-real-ip-cidr': ranges,
  'proxy-redirect-from': elsewhere,
  'proxy-redirect-to': elsewhere,
  'proxy-set-headers': ['victim/headers'],
  'rewrite-target': ['/', '/v2/$1'],
  satisfy: ['any', 'all'],
  'server-alias': ['alias.test'],
  'server-snippet': serverSnippets,
  'session-cookie-domain': ['site.test'],
  'session-cookie-name': ['route'],
  'session-cookie-path': ['/'],
  'session-cookie-samesite': ['Lax'],
  'skip-access-log-urls': ['/api'],
  'ssl-ciphers': ['HIGH'],
  'ssl-ecdh-curve': ['X25519:prime256v1'],
  'ssl-protocols': ['TLSv1.3'],
  'temporal-redirect': elsewhere,
  'temporal-redirect-code': ['307'],
  'upstream-hash-by': ['$request_uri'],
  'upstream-vhost': ['inner.test'],
  'whitelist-source-range': ranges,
  'x-forwarded-prefix': ['/prefix'],
}
const plainValues = [['true', 'false'], ['on', 'off'], ['64k'], ['512']]

/** A setting that does nothing without another one. */
const companions: readonly (readonly [RegExp, Settings])[] = [
  [/^auth-tls-/, { 'auth-tls-secret': 'victim/ca' }],
  [/^auth-(?:realm|secret|type)/, { 'auth-type': 'basic', 'auth-secret': 'users' }],
  [/^auth-/, { 'auth-url': loginUrl }],
  [/^global-auth-/, { 'global-auth-url': loginUrl }],
  [/^satisfy$/, { 'auth-type': 'basic', 'auth-secret': 'users', 'allowlist-source-range': ranges[0] }],
  [/^cors-/, { 'enable-cors': 'true' }],
  [/^session-cookie-/, { affinity: 'cookie' }],
  [/^canary-by-header-/, { 'canary-by-header': 'X-Beta' }],
  [/^proxy-redirect-/, { 'proxy-redirect-from': elsewhere[0], 'proxy-redirect-to': elsewhere[1] }],
  [/^(?:proxy-real-ip-cidr|forwarded-)/, { 'use-forwarded-headers': 'true' }],
]

function valuesByName(parsers): ReadonlyMap<string, readonly string[]> {
  const sampled = parsers.filter(([name]) => !unsampled.some(([pattern]) => pattern.test(name)))
  return new Map(
    sampled.map(([name, parser]) => {
      const accepts = (text) => parser.parse(text) !== undefined
      const plain = accepts('word') ? undefined : plainValues.find((values) => values.every(accepts))
      return [name, chosenValues[name.replace(/^global-/, '')] ?? plain ?? []]
    }),
  )
}

export const annotationValues = valuesByName(annotations.map(({ names, value }) => [names[0], value]))
export const configMapValues = valuesByName(Object.entries(settings).map(([name, { value }]) => [name, value]))

/** Half of the draws are among these, which most often decide a request. */
const decisive =
  /n-snippet|(?:http|server)-snippet|source-range|custom-http-errors|^default-backend|-headers$|^auth-(?:type|url)$/

export function sampleSettings(
  random: Seeded,
  values: ReadonlyMap<string, readonly string[]>,
  count: number,
  among = /./,
): Settings {
  const names = [...values.keys()].filter((name) => among.test(name))
  const preferred = names.filter((name) => decisive.test(name))
  const result: Settings = {}
  for (let at = 0; at < count; at++) {
    const name = random.pick(preferred.length > 0 && random.chance(0.5) ? preferred : names)
    Object.assign(result, companions.find(([pattern]) => pattern.test(name))?.[1])
    result[name] = random.pick(values.get(name))
  }
  return result
}
