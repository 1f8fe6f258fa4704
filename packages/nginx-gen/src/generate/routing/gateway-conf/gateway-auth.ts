// Renders the auth subrequest of a Gateway API ExternalAuth filter, for gateway-transport.ts. The filter's Service
// and path are not in nginx.conf, so that changing them needs no reload. Lua reads them from the routing table in
// shared memory, and sets `$gateway_auth_host` and `$gateway_auth_target` (the URI) for each subrequest.
//
// `auth_request` reads no response body, so nginx reuses the connection only after a response without one. Lua's own
// subrequests do read it, but are not reliable with HTTP/2.

import { hashText } from '../../../language/encoding/hash.ts'
import { block, type ConfigNode, directive, literal, lua, word } from '../../../language/syntax/node.ts'
import { renderModsecurityOptOut } from '../../../read/annotations/modsecurity.ts'
import type { RenderedSettings, RenderModel } from '../../nginx-conf/render-model.ts'
import { type RequestHeader, renderHeaders, withHeaders } from '../../nginx-conf/request-headers.ts'
import { type RouteUpstreamTls, renderBackendTls, renderUpstreamPool } from './gateway-upstream.ts'
import { authHeaderVariable, headerValueVariable, predeclaredAuthHeaders } from './header-variables.ts'

/** The parts of an ExternalAuth filter that must be written into nginx.conf. */
export interface AuthTransport {
  /**
   * The filter's `allowedHeaders`, except the `predeclaredAuthHeaders`: common ones such as `Cookie`, which every auth
   * subrequest declares anyway.
   */
  readonly headers: readonly string[]
  readonly tls: RouteUpstreamTls | undefined
}

/**
 * Hop-by-hop headers describe the client's connection rather than its request, so they are never sent to the auth
 * service.
 */
const hopByHop = /^(?:transfer-encoding|keep-alive|te|upgrade|expect)$/i

/**
 * Renders the `auth_request` directive, its internal location and its upstream. `bufferSize` limits the size of the
 * auth response's headers. The result lists the directives by context: `body` for the route's location, `server` and
 * `http`.
 */
export function renderAuthSubrequest(
  { headers, tls }: AuthTransport,
  bufferSize: string,
  render: RenderModel,
): Omit<RenderedSettings, 'hostRedirects'> {
  const { settings, options } = render.model
  // The `upstream` block through which the auth service is reached.
  const pool = renderUpstreamPool('proxy', tls, render)
  const scheme = tls === undefined ? 'http' : 'https'
  const children = [
    directive('internal'),
    ...(settings['enable-auth-access-log'] ? [] : [directive('access_log', 'off')]),
    ...renderModsecurityOptOut(settings, options),
    // Neither an inherited error page nor an internal redirect may replace the auth service's response. Any
    // `error_page` cancels the inherited ones, and nginx never generates 306.
    directive('error_page', 306, '/'),
    directive('proxy_intercept_errors', 'off'),
    directive('proxy_ignore_headers', 'X-Accel-Redirect'),
    directive('proxy_redirect', 'off'),
    directive('proxy_cache', 'off'),
    directive('client_max_body_size', 0),
    // `ask` sets the subrequest's backend, headers and timeout. `note_answer` stores the auth service's response.
    lua('rewrite_by_lua_block', 'kubewire.gateway.ask()'),
    lua('header_filter_by_lua_block', 'kubewire.gateway.note_answer()'),
    directive('proxy_pass_request_body', 'off'),
    directive('proxy_pass_request_headers', 'off'),
    directive('proxy_method', '$request_method'),
    ...renderHeaders(buildSubrequestHeaders(headers, render.requestHeaders), 'proxy_set_header'),
    ...renderHeadersBucketSize(headers, settings['proxy-headers-hash-bucket-size']),
    directive('proxy_http_version', '1.1'),
    directive('proxy_buffer_size', literal(bufferSize)),
    directive('proxy_buffers', 4, literal(bufferSize)),
    directive('proxy_next_upstream', 'error', 'timeout'),
    ...(['connect', 'send', 'read'] as const).map((name) =>
      directive(`proxy_${name}_timeout`, `${settings[`proxy-${name}-timeout`]}s`),
    ),
    ...(tls === undefined ? [] : renderBackendTls('proxy', tls, render)),
    directive('proxy_pass', `${scheme}://${pool.name}$gateway_auth_target`),
  ]
  // Filters with the same directives get the same location path.
  const path = `/_gateway-auth-${hashText(JSON.stringify(children))}`
  return {
    body: [directive('auth_request', path)],
    server: [block('location', ['=', path], children)],
    // The empty maps declare one variable for each of the `predeclaredAuthHeaders`. Lua fills it if the filter allows
    // that header.
    http: [
      pool.node,
      ...predeclaredAuthHeaders.map((name) => block('map', [literal(''), `$${authHeaderVariable(name)}`], [])),
    ],
  }
}

/**
 * Renders a larger bucket for the hash of header names if one of them needs it. A bucket holds two pointers, and the
 * name with a 2-byte length, padded to 8 bytes (`ngx_hash_init`).
 */
function renderHeadersBucketSize(names: readonly string[], configuredBytes: number): readonly ConfigNode[] {
  const neededBytes = 16 + 8 * Math.ceil((Math.max(0, ...names.map(({ length }) => length)) + 2) / 8)
  if (neededBytes <= configuredBytes) return []
  // With room for several such names, nginx finds a table size without a warning.
  return [directive('proxy_headers_hash_bucket_size', 4 * neededBytes)]
}

/**
 * Returns the headers of the auth subrequest: the filter's `allowedHeaders`, the `predeclaredAuthHeaders`,
 * `Authorization`, and `X-Ingress-Hops`, the counter that detects proxy loops. `managedHeaders` are the headers that
 * nginx sets itself, such as X-Forwarded-For. For those, the auth service gets nginx's value rather than the client's.
 */
function buildSubrequestHeaders(
  allowedHeaders: readonly string[],
  managedHeaders: readonly RequestHeader[],
): readonly RequestHeader[] {
  const names = new Set(['authorization', 'x-ingress-hops', ...allowedHeaders.map((name) => name.toLowerCase())])
  const forwardedHeaders = [...names]
    .filter((name) => !hopByHop.test(name))
    .map((name) => ({ name, value: word(`$${headerValueVariable(name, managedHeaders)}`) }))
  const predeclaredHeaders = predeclaredAuthHeaders.map((name) => ({
    name,
    value: word(`$${authHeaderVariable(name)}`),
  }))
  return withHeaders(
    [...predeclaredHeaders, ...forwardedHeaders],
    [
      { name: 'Host', value: word('$gateway_auth_host') },
      { name: 'Content-Length', value: literal('0') },
      { name: 'Connection', value: literal('') },
    ],
  )
}
