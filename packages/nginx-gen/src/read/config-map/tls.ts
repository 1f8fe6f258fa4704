// Defines the keys of the main ConfigMap for TLS between clients and nginx, including HSTS and OCSP. registry.ts merges
// them with the other keys.

import { directive, literal } from '../../language/syntax/node.ts'
import type { ValueParser } from '../../language/values/value-parser.ts'
import { bytesOf, flag, integer, memorySize, nginxTime, textMatching } from '../../language/values/values.ts'
import {
  accessNeutral,
  defineSetting,
  flagDirectiveSetting,
  notSimulatedByDiff,
  type SettingTable,
  simulatedByDiff,
  textDirectiveSetting,
} from './define.ts'
import { namespacedName } from './values.ts'

export interface TlsSettings {
  readonly 'ssl-protocols': string
  readonly 'ssl-ciphers': string
  readonly 'ssl-ecdh-curve': string
  readonly 'ssl-dh-param': string
  readonly 'ssl-early-data': boolean
  readonly 'ssl-session-cache': boolean
  readonly 'ssl-session-cache-size': string
  readonly 'ssl-session-timeout': string
  readonly 'ssl-session-tickets': boolean
  readonly 'ssl-session-ticket-key': string
  readonly 'ssl-buffer-size': string
  readonly 'ssl-reject-handshake': boolean
  readonly hsts: boolean
  readonly 'hsts-max-age': number
  readonly 'hsts-include-subdomains': boolean
  readonly 'hsts-preload': boolean
  readonly 'enable-ocsp': boolean
}

const defaultCiphers = [
  'ECDHE-ECDSA-AES128-GCM-SHA256',
  'ECDHE-RSA-AES128-GCM-SHA256',
  'ECDHE-ECDSA-AES256-GCM-SHA384',
  'ECDHE-RSA-AES256-GCM-SHA384',
  'ECDHE-ECDSA-CHACHA20-POLY1305',
  'ECDHE-RSA-CHACHA20-POLY1305',
  'DHE-RSA-AES256-GCM-SHA384',
  'DHE-RSA-AES128-GCM-SHA256',
].join(':')

/** nginx requires at least eight memory pages (ngx_http_ssl_module, ssl_session_cache). */
const sessionCacheSize: ValueParser<string> = {
  expected: 'a size of at least 32k',
  parse: (text) => {
    const value = memorySize.parse(text)
    return value !== undefined && bytesOf(value) >= 32 * 1024 ? value : undefined
  },
}

/**
 * Most keys are written as `defineSetting(parser, default, description)`. The `…DirectiveSetting` helpers also render
 * the value as the named nginx directive. In a definition that is written out, `value` is the parser, `fallback` the
 * default, and `place` the nginx context for the result of `render`.
 *
 * The outer wrapper says whether changing the key can affect which requests are allowed: `accessNeutral` if not, and
 * otherwise `simulatedByDiff` or `notSimulatedByDiff`, depending on whether the command `kubewire diff` can show the
 * effect.
 */
export const tlsSettings: SettingTable<TlsSettings> = {
  'ssl-protocols': {
    access: 'not-simulated',
    value: textMatching(
      /^(?:SSLv2|SSLv3|TLSv1|TLSv1\.1|TLSv1\.2|TLSv1\.3)(?: +(?:SSLv2|SSLv3|TLSv1|TLSv1\.1|TLSv1\.2|TLSv1\.3))*$/,
      'TLS versions',
    ),
    fallback: 'TLSv1.2 TLSv1.3',
    summary: 'TLS versions that clients may use',
    // The key restricts access, so an invalid value is replaced by the last valid one, or else by `invalid(text)`.
    protective: true,
    // An invalid value that mentions only TLS 1.3 must not enable TLS 1.2.
    invalid: (text) => (/1\.3/.test(text) && !/1\.2/.test(text) ? 'TLSv1.3' : 'TLSv1.2 TLSv1.3'),
    place: 'http',
    render: (text) => [directive('ssl_protocols', ...text.split(/ +/).map(literal))],
  },
  'ssl-ciphers': {
    access: 'not-simulated',
    value: textMatching(/^[A-Za-z0-9!:+\-_@=.,; ]+$/, 'an OpenSSL cipher list'),
    fallback: defaultCiphers,
    summary: 'ciphers that clients may use',
    place: 'http',
    render: (text) => [directive('ssl_ciphers', literal(text)), directive('ssl_prefer_server_ciphers', 'on')],
  },
  'ssl-ecdh-curve': notSimulatedByDiff(
    textDirectiveSetting(
      'ssl_ecdh_curve',
      textMatching(/^[A-Za-z0-9:_-]+$/, 'curve names'),
      'auto',
      'curves for key exchange',
    ),
  ),
  'ssl-dh-param': notSimulatedByDiff(defineSetting(namespacedName, '', 'Secret with dhparam.pem')),
  'ssl-early-data': notSimulatedByDiff(flagDirectiveSetting('ssl_early_data', false, 'accepts TLS 1.3 early data')),
  'ssl-session-cache': accessNeutral(defineSetting(flag, true, 'caches TLS sessions in shared memory')),
  'ssl-session-cache-size': accessNeutral(defineSetting(sessionCacheSize, '10m', 'size of the TLS session cache')),
  'ssl-session-timeout': accessNeutral(defineSetting(nginxTime, '10m', 'how long a session may be resumed')),
  'ssl-session-tickets': notSimulatedByDiff(
    flagDirectiveSetting('ssl_session_tickets', false, 'enables TLS session tickets'),
  ),
  'ssl-session-ticket-key': notSimulatedByDiff(
    defineSetting(textMatching(/^[A-Za-z0-9+/=]+$/, 'base64 text'), '', 'key of session tickets'),
  ),
  'ssl-buffer-size': accessNeutral(textDirectiveSetting('ssl_buffer_size', memorySize, '4k', 'size of a TLS record')),
  'ssl-reject-handshake': simulatedByDiff(
    defineSetting(flag, false, 'rejects TLS handshakes for unknown server names'),
  ),
  hsts: notSimulatedByDiff(defineSetting(flag, true, 'sends Strict-Transport-Security over https')),
  'hsts-max-age': notSimulatedByDiff(
    defineSetting(integer, 31536000, 'max-age of Strict-Transport-Security, in seconds'),
  ),
  'hsts-include-subdomains': notSimulatedByDiff(
    defineSetting(flag, true, 'adds includeSubDomains to Strict-Transport-Security'),
  ),
  'hsts-preload': notSimulatedByDiff(defineSetting(flag, false, 'adds preload to Strict-Transport-Security')),
  'enable-ocsp': accessNeutral(defineSetting(flag, false, 'enables OCSP stapling; needs the Lua module')),
}
