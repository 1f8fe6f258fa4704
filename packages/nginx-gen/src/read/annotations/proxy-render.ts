// Renders the nginx directives for the annotations `proxy-*` and `client-body-buffer-size`. Used by proxy.ts, which
// parses the annotations, and by external-auth-render.ts.

import { type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { parseNginxArguments } from '../../language/values/values.ts'
import type { UpstreamSettings } from './backend-protocol.ts'

/**
 * The proxy settings of a location, with defaults applied. Timeouts are in seconds, and sizes in nginx syntax, such as
 * `8k`.
 */
export interface ProxyAnnotations {
  readonly connectTimeout: number
  readonly sendTimeout: number
  readonly readTimeout: number
  readonly bodySize: string
  readonly clientBodyBufferSize: string
  readonly buffering: 'on' | 'off'
  readonly buffersNumber: number
  readonly bufferSize: string
  readonly busyBuffersSize: string
  readonly maxTempFileSize: string
  readonly requestBuffering: 'on' | 'off'
  readonly httpVersion: '1.0' | '1.1'
  readonly cookieDomain: string
  readonly cookiePath: string
  readonly nextUpstream: string
  readonly nextUpstreamTimeout: number
  readonly nextUpstreamTries: number
  readonly redirectFrom: string
  readonly redirectTo: string
}

/** Renders the request body directives. The location for auth subrequests uses them too. */
export function renderRequestBodySizes(value: ProxyAnnotations): ConfigNode[] {
  return [
    directive('client_max_body_size', literal(value.bodySize)),
    directive('client_body_buffer_size', literal(value.clientBodyBufferSize)),
  ]
}

/** Renders the directives for timeouts, buffering, the HTTP version, cookie rewriting and retries. */
export function renderProxy(value: ProxyAnnotations): ConfigNode[] {
  return [
    directive('proxy_connect_timeout', `${value.connectTimeout}s`),
    directive('proxy_send_timeout', `${value.sendTimeout}s`),
    directive('proxy_read_timeout', `${value.readTimeout}s`),
    ...renderResponseBuffers(value),
    directive('proxy_max_temp_file_size', literal(value.maxTempFileSize)),
    directive('proxy_request_buffering', value.requestBuffering),
    directive('proxy_http_version', value.httpVersion),
    directive('proxy_cookie_domain', ...(parseNginxArguments(value.cookieDomain) ?? ['off']).map(interpolated)),
    directive('proxy_cookie_path', ...(parseNginxArguments(value.cookiePath) ?? ['off']).map(interpolated)),
    directive('proxy_next_upstream', ...value.nextUpstream.split(' ').map(literal)),
    directive('proxy_next_upstream_timeout', value.nextUpstreamTimeout),
    directive('proxy_next_upstream_tries', value.nextUpstreamTries),
  ]
}

/** Renders the response buffer directives. The location for auth subrequests uses them too. */
export function renderResponseBuffers(value: ProxyAnnotations): ConfigNode[] {
  return [
    directive('proxy_buffering', value.buffering),
    directive('proxy_buffer_size', literal(value.bufferSize)),
    directive('proxy_buffers', value.buffersNumber, literal(value.bufferSize)),
    ...(value.busyBuffersSize === '' ? [] : [directive('proxy_busy_buffers_size', literal(value.busyBuffersSize))]),
  ]
}

export function renderGrpcTimeouts(value: ProxyAnnotations): ConfigNode[] {
  return [
    directive('grpc_connect_timeout', `${value.connectTimeout}s`),
    directive('grpc_send_timeout', `${value.sendTimeout}s`),
    directive('grpc_read_timeout', `${value.readTimeout}s`),
  ]
}

/**
 * Renders `proxy_redirect`. nginx derives the value `default` from the preceding `proxy_pass`, and allows it only if
 * that directive has no variables. For a `proxy_pass` with a variable, the equivalent of `default` is written out.
 *
 * @param hasConstantPass - true with Lua, where the upstream has a fixed name. Without Lua, it is
 * `$proxy_upstream_name`.
 */
export function renderProxyRedirect(
  { redirectFrom: from, redirectTo: to }: ProxyAnnotations,
  { protocol }: UpstreamSettings,
  hasConstantPass: boolean,
): ConfigNode[] {
  // COMPAT: if `proxy-redirect-from` has a text but `proxy-redirect-to` is `off`, ingress-nginx writes no directive, so
  // nginx's default applies (nginx.tmpl, ProxyRedirectTo).
  const isDefault = from === 'default' || (from !== 'off' && to === 'off')
  if (isDefault && !hasConstantPass) {
    return [directive('proxy_redirect', interpolated('$scheme://$proxy_upstream_name/'), '/')]
  }
  // nginx accepts `default` only for the backend protocols HTTP and HTTPS. AUTO_HTTP has the variable `$scheme` in its
  // `proxy_pass`, and the other protocols do not use `proxy_pass`.
  if (isDefault) return [directive('proxy_redirect', /^HTTPS?$/.test(protocol) ? 'default' : 'off')]
  if (from === 'off') return [directive('proxy_redirect', 'off')]
  return [directive('proxy_redirect', interpolated(from), interpolated(to))]
}
