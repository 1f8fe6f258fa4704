// Renders the `error_page` directives and internal locations for `custom-http-errors`. Each location fetches an error
// page from a backend, whose body and status replace those of the error.
// Source: ingress-nginx 1.15 template CUSTOM_ERRORS.

import {
  type Block,
  block,
  type ConfigNode,
  type Directive,
  directive,
  literal,
  regex,
  type TextArgument,
  word,
} from '../../language/syntax/node.ts'
import type { Settings } from '../config-map/registry.ts'
import { hasLua } from '../flags/form.ts'
import type { RenderContext } from '../model/annotation.ts'
import { defaultBackendName } from '../model/backend.ts'
import type { Server } from '../model/server.ts'
import { hashWithoutRouteValues } from './as-data.ts'
import { luaLoopProtectionHook } from './lua-directives.ts'
import { renderModsecurityOptOut } from './modsecurity.ts'

/** What an Ingress adds to its error locations. Each combination has locations of its own. */
export interface ErrorPageVariant {
  readonly cors?: readonly ConfigNode[]
  /** The headers that carry the identity from an authentication service. */
  readonly authHeaders?: readonly string[]
}

type ErrorPageContext = Pick<RenderContext, 'settings' | 'options'> & { readonly server?: Server }

const clientCertificateHeaders = [
  'ssl-client-cert',
  'ssl-client-verify',
  'ssl-client-subject-dn',
  'ssl-client-issuer-dn',
]

/** Removes the client's own copies of the identity headers. Those that the error location sets need no removal. */
function renderRemovedHeaders({ server }: ErrorPageContext, authHeaders: readonly string[]): readonly Directive[] {
  const names = [...(server?.clientAuth?.kind === 'verify' ? clientCertificateHeaders : []), ...authHeaders]
  const ownNames = ['X-Code', ...errorPageRequestHeaders.map(([name]) => name)].map((name) => name.toLowerCase())
  return [...new Set(names.map((name) => name.toLowerCase()))]
    .filter((name) => !ownNames.includes(name))
    .map((name) => directive('proxy_set_header', literal(name), literal('')))
}

/** Returns the name of the error location for one backend and status code. `suffix` is that of a variant. */
export function errorLocationName(backend: string, code: number, suffix = ''): TextArgument {
  return literal(`@custom_${backend}_${code}${suffix}`)
}

export function errorLocationSuffix(
  context: ErrorPageContext,
  { cors = [], authHeaders = [] }: ErrorPageVariant,
): string {
  const corsPart = cors.length === 0 ? '' : `_cors_${hashWithoutRouteValues(cors)}`
  if (authHeaders.length === 0) return corsPart
  return `${corsPart}_auth_${hashWithoutRouteValues(renderRemovedHeaders(context, authHeaders))}`
}

/** Renders the error location for one backend and status code. Every server that refers to it must contain it. */
export function renderErrorLocation(
  backend: string,
  code: number,
  context: ErrorPageContext,
  variant: ErrorPageVariant = {},
): Block {
  const { settings, options } = context
  const { cors = [], authHeaders = [] } = variant
  return block(
    'location',
    [errorLocationName(backend, code, errorLocationSuffix(context, variant))],
    [
      directive('internal'),
      // Keeps ModSecurity from inspecting the request a second time.
      ...renderModsecurityOptOut(settings, options),
      // The backend may lead back to this nginx. Such loops are detected by a hop count, which must include this hop.
      ...luaLoopProtectionHook('count_hop', options),
      directive('proxy_intercept_errors', 'off'),
      ...errorPageRequestHeaders.map(([name, value]) => directive('proxy_set_header', name, word(value))),
      directive('proxy_set_header', 'X-Code', code),
      ...renderRemovedHeaders(context, authHeaders),
      // nginx has discarded the oversized body, so a backend that received its Content-Length would wait forever.
      ...(code === 413
        ? [directive('proxy_pass_request_body', 'off'), directive('proxy_set_header', 'Content-Length', literal(''))]
        : []),
      directive('set', '$proxy_upstream_name', literal(backend)),
      ...cors,
      directive('rewrite', regex('(.*)'), '/', 'break'),
      // The Lua balancer finds the backend in `$proxy_upstream_name`. Without Lua, an `upstream` block has that name.
      directive('proxy_pass', hasLua(options) ? 'http://upstream_balancer' : 'http://$proxy_upstream_name'),
    ],
  )
}

/**
 * Renders the `error_page` directives for the ConfigMap's `custom-http-errors`. A block with an `error_page` of its own
 * inherits none, so it must repeat these.
 */
export function renderGlobalErrorPages(settings: Settings): readonly Directive[] {
  return settings['custom-http-errors'].map((code) =>
    directive('error_page', code, '=', errorLocationName(defaultBackendName, code)),
  )
}

/**
 * Stops a server that has no error locations from inheriting the global `error_page` directives, which would make it
 * return 500. Any `error_page` of its own has that effect, so it gets one for 306, a status that nginx never generates.
 */
export function renderErrorPageOptOut(settings: Settings): readonly Directive[] {
  return settings['custom-http-errors'].length === 0 ? [] : [directive('error_page', 306, '/')]
}

const errorPageRequestHeaders: readonly (readonly [string, string])[] = [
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
