// Defines the keys of the controller's ConfigMap that concern request and response headers and how the client's address
// is determined. registry.ts merges them with the other keys.

import { directive, literal } from '../../language/syntax/node.ts'
import { cidr, flag, nginxTime } from '../../language/values/values.ts'
import {
  accessNeutral,
  allowListSetting,
  defineSetting,
  flagDirectiveSetting,
  lenientListSetting,
  notSimulatedByDiff,
  protective,
  type SettingTable,
} from './define.ts'
import { headerName, namespacedName } from './values.ts'

export interface HeaderSettings {
  readonly 'add-headers': string
  readonly 'proxy-set-headers': string
  readonly 'hide-headers': readonly string[]
  readonly 'allow-backend-server-header': boolean
  readonly 'server-tokens': boolean
  readonly 'use-forwarded-headers': boolean
  readonly 'compute-full-forwarded-for': boolean
  readonly 'forwarded-for-header': string
  readonly 'forwarded-for-proxy-protocol-header': string
  readonly 'forwarded-host-header': string
  readonly 'enable-real-ip': boolean
  readonly 'proxy-real-ip-cidr': readonly string[]
  readonly 'use-proxy-protocol': boolean
  readonly 'proxy-protocol-header-timeout': string
  readonly 'generate-request-id': boolean
  readonly 'proxy-add-original-uri-header': boolean
  readonly 'enable-underscores-in-headers': boolean
  readonly 'ignore-invalid-headers': boolean
}

/**
 * Most keys are written as `defineSetting(parser, default, description)`. In a definition that is written out, `value`
 * is the parser, `fallback` the default, and `place` the nginx context for the result of `render`.
 *
 * `accessNeutral` marks a key that cannot affect which requests are allowed, and `notSimulatedByDiff` one that can, in
 * a way that the command `kubewire diff` cannot show. `protective` marks a key that restricts access, so that an
 * invalid value does not simply fall back to the default.
 */
export const headerSettings: SettingTable<HeaderSettings> = {
  'add-headers': notSimulatedByDiff(defineSetting(namespacedName, '', 'ConfigMap of headers for every response')),
  'proxy-set-headers': notSimulatedByDiff(defineSetting(namespacedName, '', 'ConfigMap of headers for every backend')),
  'hide-headers': {
    access: 'not-simulated',
    ...lenientListSetting(headerName, [], 'headers of backends that clients do not see'),
    place: 'http',
    render: (names) => names.map((name) => directive('proxy_hide_header', literal(name))),
  },
  'allow-backend-server-header': {
    access: 'harmless',
    value: flag,
    fallback: false,
    summary: 'passes the Server header of backends on',
    place: 'http',
    render: (on) => (on ? [directive('proxy_pass_header', 'Server')] : []),
  },
  'server-tokens': {
    access: 'harmless',
    value: flag,
    fallback: false,
    summary: 'sends the Server header with the nginx version',
    place: 'http',
    render: (on) =>
      on
        ? [directive('server_tokens', 'on')]
        : [directive('server_tokens', 'off'), directive('more_clear_headers', 'Server')],
  },
  'use-forwarded-headers': notSimulatedByDiff(defineSetting(flag, false, 'trusts X-Forwarded-* of clients')),
  'compute-full-forwarded-for': notSimulatedByDiff(
    defineSetting(flag, false, 'appends to X-Forwarded-For instead of replacing it'),
  ),
  'forwarded-for-header': notSimulatedByDiff(
    protective(defineSetting(headerName, 'X-Forwarded-For', 'header that holds the client address')),
  ),
  'forwarded-for-proxy-protocol-header': notSimulatedByDiff(
    defineSetting(
      headerName,
      'X-Forwarded-For-Proxy-Protocol',
      'internal header when PROXY protocol and forwarded headers are both on',
    ),
  ),
  'forwarded-host-header': notSimulatedByDiff(
    defineSetting(headerName, 'X-Forwarded-Host', 'header that holds the original host'),
  ),
  'enable-real-ip': notSimulatedByDiff(
    defineSetting(flag, false, 'takes the client address from a header without trusting the rest'),
  ),
  'proxy-real-ip-cidr': notSimulatedByDiff(
    // If every item is invalid, the list becomes `0.0.0.0/32`, which trusts no proxy.
    allowListSetting(
      cidr,
      ['0.0.0.0/0'],
      '0.0.0.0/32',
      'CIDRs of proxies that are trusted to report the client address',
    ),
  ),
  'use-proxy-protocol': notSimulatedByDiff(
    defineSetting(flag, false, 'expects PROXY protocol on the http and https ports'),
  ),
  'proxy-protocol-header-timeout': accessNeutral(
    defineSetting(nginxTime, '5s', 'how long TCP, TLS and passthrough ports wait for a PROXY header'),
  ),
  'generate-request-id': accessNeutral(defineSetting(flag, true, 'makes an X-Request-ID where the client sent none')),
  'proxy-add-original-uri-header': accessNeutral(defineSetting(flag, false, 'sends X-Original-URI to backends')),
  'enable-underscores-in-headers': notSimulatedByDiff(
    flagDirectiveSetting('underscores_in_headers', false, 'accepts header names with underscores'),
  ),
  'ignore-invalid-headers': notSimulatedByDiff(
    flagDirectiveSetting('ignore_invalid_headers', true, 'drops headers with invalid names'),
  ),
}
