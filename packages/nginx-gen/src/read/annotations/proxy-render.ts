// Renders the nginx directives for the annotations `proxy-*` and `client-body-buffer-size`.

import { type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import type { Settings } from '../config-map/registry.ts'
import type { RenderContext } from '../model/annotation.ts'
import { type UpstreamSettings, upstreamModuleOf } from './backend-protocol.ts'
import { type ProxyAnnotations, responseBufferRows, settingRows } from './protocol-table.ts'

/** Renders the request body directives. The location for auth subrequests uses them too. */
export function renderRequestBodySizes(value: ProxyAnnotations): ConfigNode[] {
  return [
    directive('client_max_body_size', literal(value.bodySize)),
    directive('client_body_buffer_size', literal(value.clientBodyBufferSize)),
  ]
}

/** Renders the `template` cells. Those of HTTP are in every location, because a snippet may use `proxy_pass`. */
export function renderTemplateSettings(value: ProxyAnnotations, context: RenderContext): ConfigNode[] {
  const modules = new Set(['proxy', upstreamModuleOf(context)] as const)
  return [...modules].flatMap((module) =>
    settingRows.flatMap((row) => row[module].template?.(value, context.settings) ?? []),
  )
}

/** Renders the response buffer directives of an auth subrequest. */
export function renderResponseBuffers(value: ProxyAnnotations, settings: Settings): ConfigNode[] {
  return responseBufferRows.flatMap(({ proxy }) => proxy.template?.(value, settings) ?? [])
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
