// Defines the keys of the main ConfigMap for redirects, error pages, proxying, load balancing and rate limits. Most are
// the defaults of the annotations of the same name. registry.ts merges them with the other keys.

import { directive } from '../../language/syntax/node.ts'
import type { ValueParser } from '../../language/values/value-parser.ts'
import {
  argumentPair,
  bodySize,
  flag,
  integer,
  integerFrom,
  memorySize,
  nginxTime,
  oneOf,
  textMatching,
  url,
} from '../../language/values/values.ts'
import {
  accessNeutral,
  defineSetting,
  lenientListSetting,
  notSimulatedByDiff,
  numberDirectiveSetting,
  type SettingTable,
  simulatedByDiff,
  textDirectiveSetting,
} from './define.ts'
import { anyText, commaSeparatedList, redirectCode, statusCode } from './values.ts'

export interface ProxySettings {
  readonly 'http-redirect-code': number
  readonly 'ssl-redirect': boolean
  readonly 'force-ssl-redirect': boolean
  readonly 'preserve-trailing-slash': boolean
  readonly 'use-port-in-redirects': boolean
  readonly 'relative-redirects': boolean
  readonly 'no-tls-redirect-locations': readonly string[]
  readonly 'no-auth-locations': readonly string[]
  readonly 'custom-http-errors': readonly number[]
  readonly 'disable-proxy-intercept-errors': boolean
  readonly 'app-root': string
  readonly 'default-type': string
  readonly 'proxy-body-size': string
  readonly 'proxy-connect-timeout': number
  readonly 'proxy-send-timeout': number
  readonly 'proxy-read-timeout': number
  readonly 'proxy-buffers-number': number
  readonly 'proxy-buffer-size': string
  readonly 'proxy-busy-buffers-size': string
  readonly 'proxy-buffering': 'on' | 'off'
  readonly 'proxy-request-buffering': 'on' | 'off'
  readonly 'proxy-http-version': '1.0' | '1.1'
  readonly 'proxy-max-temp-file-size': string
  readonly 'proxy-cookie-domain': string
  readonly 'proxy-cookie-path': string
  readonly 'proxy-redirect-from': string
  readonly 'proxy-redirect-to': string
  readonly 'proxy-next-upstream': string
  readonly 'proxy-next-upstream-timeout': number
  readonly 'proxy-next-upstream-tries': number
  readonly 'retry-non-idempotent': boolean
  readonly 'proxy-ssl-location-only': boolean
  readonly 'service-upstream': boolean
  readonly 'grpc-buffer-size-kb': number
  readonly 'load-balance': string
  readonly 'upstream-hash-by': string
  readonly 'upstream-hash-by-subset': boolean
  readonly 'upstream-hash-by-subset-size': number
  readonly 'upstream-keepalive-connections': number
  readonly 'upstream-keepalive-time': string
  readonly 'upstream-keepalive-timeout': number
  readonly 'upstream-keepalive-requests': number
  readonly 'limit-rate': number
  readonly 'limit-rate-after': number
  readonly 'limit-req-status-code': number
  readonly 'limit-conn-status-code': number
  readonly 'limit-conn-zone-variable': string
}

/**
 * Parses a status code for `custom-http-errors`. 499 (client closed the connection) is excluded, because nginx rejects
 * an `error_page` for it.
 */
const errorPageStatusCode: ValueParser<number> = {
  expected: 'a status code from 300 to 599 but 499',
  parse: (text) => (text === '499' ? undefined : statusCode(300, 599).parse(text)),
}

/**
 * Parses `on` or `off` in any letter case. COMPAT: ingress-nginx passes the value to nginx unchanged, and nginx ignores
 * its case.
 */
const onOffIgnoringCase = oneOf(['on', 'off'], { ignoreCase: true })

/**
 * Most keys are written as `defineSetting(parser, default, description)`. `numberDirectiveSetting(directive, default,
 * unit, description)` also renders the value as that nginx directive; the unit `''` means a bare number. Some keys then
 * override its parser (`value`) or its `render`.
 *
 * The outer wrapper says whether changing the key can affect which requests are allowed: `accessNeutral` if not, and
 * otherwise `simulatedByDiff` or `notSimulatedByDiff`, depending on whether the command `kubewire diff` can show the
 * effect.
 */
export const proxySettings: SettingTable<ProxySettings> = {
  'http-redirect-code': accessNeutral(
    defineSetting(redirectCode, 308, 'status of redirects to https and to or from www'),
  ),
  'ssl-redirect': simulatedByDiff(
    defineSetting(flag, true, 'redirects to https where the host has TLS; the annotation overrides it'),
  ),
  'force-ssl-redirect': simulatedByDiff(
    defineSetting(flag, false, 'redirects to https always; the annotation overrides it'),
  ),
  'preserve-trailing-slash': accessNeutral(
    defineSetting(flag, false, 'keeps a trailing slash in the redirect to HTTPS; the annotation overrides it'),
  ),
  'use-port-in-redirects': accessNeutral(
    defineSetting(flag, false, 'writes the port in redirects; the annotation overrides it'),
  ),
  'relative-redirects': accessNeutral(
    defineSetting(flag, false, 'writes redirects of nginx without scheme and host; the annotation overrides it'),
  ),
  'no-tls-redirect-locations': simulatedByDiff(
    defineSetting(
      commaSeparatedList,
      ['/.well-known/acme-challenge'],
      'path prefixes that are never redirected to https',
    ),
  ),
  'no-auth-locations': simulatedByDiff(
    defineSetting(commaSeparatedList, ['/.well-known/acme-challenge'], 'path prefixes without authentication'),
  ),
  'custom-http-errors': notSimulatedByDiff(
    lenientListSetting(errorPageStatusCode, [], 'status codes that the default backend answers'),
  ),
  'disable-proxy-intercept-errors': accessNeutral(
    defineSetting(flag, false, 'passes backend error responses through despite custom-http-errors'),
  ),
  'app-root': simulatedByDiff(defineSetting(anyText, '', 'accepted and ignored')),
  'default-type': accessNeutral(
    textDirectiveSetting('default_type', anyText, 'text/html', 'content type of files without a known one'),
  ),
  'proxy-body-size': accessNeutral(
    defineSetting(bodySize, '1m', 'largest request body; 0 is no limit; the annotation overrides it'),
  ),
  'proxy-connect-timeout': accessNeutral(
    defineSetting(integer, 5, 'seconds to connect to the backend; the annotation overrides it'),
  ),
  'proxy-send-timeout': accessNeutral(
    defineSetting(integer, 60, 'seconds between two writes to the backend; the annotation overrides it'),
  ),
  'proxy-read-timeout': accessNeutral(
    defineSetting(integer, 60, 'seconds between two reads from the backend; the annotation overrides it'),
  ),
  'proxy-buffers-number': accessNeutral(
    defineSetting(integerFrom(2), 4, 'number of buffers for a response; the annotation overrides it'),
  ),
  'proxy-buffer-size': accessNeutral(
    defineSetting(
      memorySize,
      '4k',
      'size of one response buffer, which must hold the response headers; the annotation overrides it',
    ),
  ),
  'proxy-busy-buffers-size': accessNeutral(
    defineSetting(memorySize, '', 'part of the buffers that may be busy; the annotation overrides it'),
  ),
  'proxy-buffering': accessNeutral(
    defineSetting(onOffIgnoringCase, 'off', 'buffers backend responses; the annotation overrides it'),
  ),
  'proxy-request-buffering': accessNeutral(
    defineSetting(onOffIgnoringCase, 'on', 'reads a request body before sending it; the annotation overrides it'),
  ),
  'proxy-http-version': accessNeutral(
    defineSetting(oneOf(['1.0', '1.1']), '1.1', 'HTTP version to the backend; the annotation overrides it'),
  ),
  'proxy-max-temp-file-size': accessNeutral(
    defineSetting(memorySize, '1024m', 'largest temporary file of a response; the annotation overrides it'),
  ),
  'proxy-cookie-domain': accessNeutral(
    defineSetting(argumentPair, 'off', 'rewrites Domain of cookies: off, or from and to; the annotation overrides it'),
  ),
  'proxy-cookie-path': accessNeutral(
    defineSetting(argumentPair, 'off', 'rewrites Path of cookies: off, or from and to; the annotation overrides it'),
  ),
  'proxy-redirect-from': accessNeutral(
    defineSetting(
      url,
      'off',
      'text to replace in Location and Refresh headers of the backend; the annotation overrides it',
    ),
  ),
  'proxy-redirect-to': accessNeutral(
    defineSetting(url, 'off', 'replacement for proxy-redirect-from; the annotation overrides it'),
  ),
  'proxy-next-upstream': accessNeutral(
    defineSetting(
      textMatching(
        /^(?:(?:error|timeout|invalid_header|http_500|http_502|http_503|http_504|http_403|http_404|http_429|non_idempotent|off) ?)+$/,
        'conditions of proxy_next_upstream',
      ),
      'error timeout',
      'when another endpoint is tried; the annotation overrides it',
    ),
  ),
  'proxy-next-upstream-timeout': accessNeutral(
    defineSetting(integer, 0, 'time limit for trying further endpoints, in seconds; the annotation overrides it'),
  ),
  'proxy-next-upstream-tries': accessNeutral(
    defineSetting(integer, 3, 'maximum number of endpoints to try; the annotation overrides it'),
  ),
  'retry-non-idempotent': accessNeutral(defineSetting(flag, false, 'retries POST and the like too')),
  'proxy-ssl-location-only': notSimulatedByDiff(defineSetting(flag, false, 'writes proxy-ssl-* in locations only')),
  'service-upstream': accessNeutral(
    defineSetting(
      flag,
      false,
      'sends requests to the cluster IP instead of the endpoints; the annotation overrides it',
    ),
  ),
  'grpc-buffer-size-kb': {
    access: 'harmless',
    ...numberDirectiveSetting('grpc_buffer_size', 0, '', 'buffer for gRPC responses, KiB'),
    render: (kilobytes) => (kilobytes > 0 ? [directive('grpc_buffer_size', `${kilobytes}k`)] : []),
  },
  'load-balance': accessNeutral(defineSetting(anyText, '', 'round_robin or ewma; the annotation overrides it')),
  'upstream-hash-by': accessNeutral(defineSetting(anyText, '', 'accepted and ignored; use the annotation')),
  'upstream-hash-by-subset': accessNeutral(defineSetting(flag, false, 'accepted and ignored; use the annotation')),
  'upstream-hash-by-subset-size': accessNeutral(defineSetting(integer, 0, 'accepted and ignored; use the annotation')),
  'upstream-keepalive-connections': accessNeutral(
    defineSetting(integerFrom(0, 65_535), 320, 'idle connections to backends, per worker'),
  ),
  'upstream-keepalive-time': accessNeutral(
    defineSetting(nginxTime, '1h', 'how long a connection to a backend may serve'),
  ),
  'upstream-keepalive-timeout': accessNeutral(
    defineSetting(integerFrom(0), 60, 'how long a connection to a backend may idle, seconds'),
  ),
  'upstream-keepalive-requests': accessNeutral(
    defineSetting(integerFrom(0), 10000, 'requests over one connection to a backend'),
  ),
  'limit-rate': accessNeutral(
    defineSetting(
      integer,
      0,
      'response rate limit in KiB per second; needs proxy-buffering; the annotation overrides it',
    ),
  ),
  'limit-rate-after': accessNeutral(
    defineSetting(integer, 0, 'first part of a response that is not slowed down, KiB; the annotation overrides it'),
  ),
  'limit-req-status-code': {
    access: 'harmless',
    ...numberDirectiveSetting('limit_req_status', 503, '', 'status code when limit-rps or limit-rpm is exceeded'),
    value: statusCode(400, 599),
  },
  'limit-conn-status-code': {
    access: 'harmless',
    ...numberDirectiveSetting('limit_conn_status', 503, '', 'status code when limit-connections is exceeded'),
    value: statusCode(400, 599),
  },
  'limit-conn-zone-variable': notSimulatedByDiff(
    defineSetting(
      textMatching(/^(?:\$[A-Za-z]\w*[-:]?)+$/, 'nginx variables'),
      '$binary_remote_addr',
      'variable that limits count by',
    ),
  ),
}
