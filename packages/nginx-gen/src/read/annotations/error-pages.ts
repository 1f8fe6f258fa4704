// Locations that fetch an error page from a backend: the answer's body and status replace those of the error.
// Source: ingress-nginx 1.15 template CUSTOM_ERRORS.

import {
  type Block,
  block,
  type Directive,
  directive,
  literal,
  regex,
  type TextArgument,
  word,
} from '../../language/syntax/node.ts'
import type { Settings } from '../config-map/registry.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { hasLua } from '../flags/form.ts'
import { defaultBackendName } from '../model/backend.ts'
import { luaEndLoop } from './lua-directives.ts'
import { withoutModsecurity } from './modsecurity.ts'

/** Name of the location for one backend and status code. */
export function errorLocationName(backend: string, code: number): TextArgument {
  return literal(`@custom_${backend}_${code}`)
}

/** The location itself; stands in every server whose locations name it. */
export function errorLocation(
  backend: string,
  code: number,
  { settings, options }: { readonly settings: Settings; readonly options: ControllerOptions },
): Block {
  return block(
    'location',
    [errorLocationName(backend, code)],
    [
      directive('internal'),
      ...withoutModsecurity(settings, options),
      ...luaEndLoop('count_hop', options),
      directive('proxy_intercept_errors', 'off'),
      ...headers.map(([name, value]) => directive('proxy_set_header', name, word(value))),
      directive('proxy_set_header', 'X-Code', code),
      // The body was discarded: a backend that is told its length would wait for it.
      ...(code === 413
        ? [directive('proxy_pass_request_body', 'off'), directive('proxy_set_header', 'Content-Length', literal(''))]
        : []),
      directive('set', '$proxy_upstream_name', literal(backend)),
      directive('rewrite', regex('(.*)'), '/', 'break'),
      directive('proxy_pass', hasLua(options) ? 'http://upstream_balancer' : 'http://$proxy_upstream_name'),
    ],
  )
}

/** The `error_page` directives of the ConfigMap. A block with one of its own inherits none, so it must repeat them. */
export function globalErrorDirectives(settings: Settings): readonly Directive[] {
  return settings['custom-http-errors'].map((code) =>
    directive('error_page', code, '=', errorLocationName(defaultBackendName, code)),
  )
}

/** For a server without these locations, where an inherited page would answer 500. nginx never raises this status. */
export function withoutErrorPages(settings: Settings): readonly Directive[] {
  return settings['custom-http-errors'].length === 0 ? [] : [directive('error_page', 306, '/')]
}

const headers: readonly (readonly [string, string])[] = [
  ['X-Format', '$http_accept'],
  ['X-Original-URI', '$request_uri'],
  ['X-Namespace', '$namespace'],
  ['X-Ingress-Name', '$ingress_name'],
  ['X-Service-Name', '$service_name'],
  ['X-Service-Port', '$service_port'],
  ['X-Request-ID', '$req_id'],
  ['X-Forwarded-For', '$remote_addr'],
  ['Host', '$best_http_host'],
]
