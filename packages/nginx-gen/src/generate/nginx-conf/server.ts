// Renders the `server` block of one host: its listeners, TLS settings, snippets and locations. The *catch-all server*
// is nginx's default server, which takes the requests for unknown hosts.
//
// The `render` parameter has the translated cluster (`model`), the file paths and the caches. `model.settings` are the
// keys of the controller's ConfigMap, and `model.options` are its flags.
// Source: ingress-nginx 1.15 template SERVER.

import {
  type Argument,
  block,
  type ConfigNode,
  directive,
  interpolated,
  literal,
  regex,
  word,
} from '../../language/syntax/node.ts'
import { renderUserSnippet } from '../../language/syntax/set-misc.ts'
import {
  renderErrorLocation,
  renderErrorPageOptOut,
  renderGlobalErrorPages,
} from '../../read/annotations/error-pages.ts'
import { renderServerProxyTls } from '../../read/annotations/proxy-tls.ts'
import { defaultBackendName } from '../../read/model/backend.ts'
import type { Location } from '../../read/model/location.ts'
import {
  type ClientAuth,
  catchAllHost,
  type Server,
  type WwwRedirect,
  wwwRedirectTarget,
} from '../../read/model/server.ts'
import { renderHealthException } from '../../read/translate/apply-closed-version.ts'
import { renderChallengeBreaks, withoutInheritedChecks } from './challenge-exemptions.ts'
import { renderListeners } from './listeners.ts'
import { renderLocation } from './location.ts'
import { type RenderedServer, type RenderModel, renderDefaultBodyLimit, uniqueNodes } from './render-model.ts'
import { renderTlsContext, renderWwwRedirectTlsContext } from './tls-context.ts'
import { wildcardHostRegex } from './variables.ts'

/**
 * Returns the `server` block of one host, and the directives that its locations need in the `http` block. The result is
 * cached in `render` until the options or settings change.
 */
export function renderServer(server: Server, render: RenderModel): RenderedServer {
  const cached = render.serverBlockCache.get(server)
  if (cached !== undefined) return cached
  const rendered = renderServerUncached(server, render)
  render.serverBlockCache.set(server, rendered)
  return rendered
}

function renderServerUncached(server: Server, render: RenderModel): RenderedServer {
  const { model } = render
  // If the CA Secret for client certificates is unusable, the server fails closed and returns 403 to every request.
  const isDenied = server.clientAuth?.kind === 'denied'
  const locations = isDenied ? [] : server.locations.map((location) => renderLocation(location, server, render))
  const children = [
    directive('server_name', ...serverNames(server)),
    ...renderListeners(model, server.host),
    ...renderCertificates(server, render),
    ...renderBlockedClients(render),
    ...(isDenied
      ? [...renderHealthException(server.host, model.options), directive('return', 403)]
      : [...renderChallengeBreaks(server), ...renderClientAuth(server.clientAuth, render)]),
    ...(server.proxyTls === undefined || isDenied ? [] : renderServerProxyTls(server.proxyTls, render.filePath)),
    ...(server.snippet === undefined ? [] : [renderUserSnippet(server.snippet)]),
    // What the locations need at server level, such as error page locations. Several may need the same node.
    ...uniqueNodes([
      ...locations.flatMap((rendered) => rendered.server),
      ...renderGlobalErrorLocations(server, render),
    ]),
    ...locations.map((rendered, at) =>
      withoutInheritedChecks(rendered.location, server.locations[at] as Location, server, model.settings),
    ),
    ...(server.host === catchAllHost ? renderBuiltInLocations(render) : []),
    // COMPAT: the ConfigMap's snippet comes last, so nginx tries the regex locations of Ingresses before the snippet's.
    ...(model.settings['server-snippet'] === '' ? [] : [renderUserSnippet(model.settings['server-snippet'])]),
  ]
  return { server: block('server', [], children), http: locations.flatMap((rendered) => rendered.http) }
}

/**
 * Renders the server for `from-to-www-redirect`, which redirects between a name with and without `www.`. The target URL
 * always has a port, and drops the request's trailing slash.
 */
export function renderWwwRedirect({ from, to }: WwwRedirect, render: RenderModel): ConfigNode {
  const { model } = render
  const target = interpolated(wwwRedirectTarget(to))
  return block(
    'server',
    [],
    [
      directive('server_name', literal(from)),
      ...renderListeners(model, from),
      // The certificate directives, unless this server can use the TLS setup of the catch-all server.
      ...renderWwwRedirectTlsContext(from, render),
      // This server has no error page locations, so it must not inherit the global `error_page` directives.
      ...renderErrorPageOptOut(model.settings),
      ...renderBlockedClients(render),
      directive('return', model.settings['http-redirect-code'], target),
    ],
  )
}

function serverNames({ host, aliases }: Server): Argument[] {
  // An Ingress wildcard matches exactly one label, while nginx's `*.` matches several, so it becomes a regex.
  const name = host.startsWith('*.') ? wildcardHostRegex(host) : literal(host)
  return [name, ...aliases.map((alias) => (alias.startsWith('~') ? regex(alias) : literal(alias)))]
}

function renderCertificates(server: Server, render: RenderModel): ConfigNode[] {
  const nodes: ConfigNode[] = []
  if (server.host === catchAllHost && render.model.settings['ssl-reject-handshake']) {
    nodes.push(directive('ssl_reject_handshake', 'on'))
  }
  nodes.push(...renderTlsContext(server, render))
  if (server.ciphers !== undefined) nodes.push(directive('ssl_ciphers', literal(server.ciphers)))
  if (server.prefersServerCiphers !== undefined) {
    nodes.push(directive('ssl_prefer_server_ciphers', server.prefersServerCiphers ? 'on' : 'off'))
  }
  return nodes
}

function renderClientAuth(auth: ClientAuth | undefined, { filePath, model }: RenderModel): ConfigNode[] {
  if (auth?.kind !== 'verify') return []
  const nodes: ConfigNode[] = [
    directive('ssl_client_certificate', literal(filePath(auth.caFile))),
    directive('ssl_verify_client', auth.verifyClient),
    directive('ssl_verify_depth', auth.depth),
  ]
  if (auth.crlFile !== undefined) nodes.push(directive('ssl_crl', literal(filePath(auth.crlFile))))
  if (auth.errorPage !== undefined) {
    // 495 and 496 are nginx's codes for an invalid and a missing client certificate. A server with its own `error_page`
    // inherits none, so the global ones are repeated.
    nodes.push(directive('error_page', 495, 496, '=', interpolated(auth.errorPage)))
    nodes.push(...renderGlobalErrorPages(model.settings))
  }
  if (auth.matchCn !== undefined) {
    const unauthorized = directive('return', 403, literal('client certificate unauthorized'))
    nodes.push(block('if', ['$ssl_client_s_dn', '!~', regex(auth.matchCn)], [unauthorized]))
  }
  return nodes
}

/** Renders the 403 responses for `block-user-agents` and `block-referers`, which apply to every server. */
function renderBlockedClients({ model }: RenderModel): ConfigNode[] {
  const { settings } = model
  return [
    ...(settings['block-user-agents'].length > 0 ? [block('if', ['$block_ua'], [directive('return', 403)])] : []),
    ...(settings['block-referers'].length > 0 ? [block('if', ['$block_ref'], [directive('return', 403)])] : []),
  ]
}

function renderGlobalErrorLocations(server: Server, { model }: RenderModel): ConfigNode[] {
  const codes = model.settings['custom-http-errors']
  return codes.map((code) =>
    renderErrorLocation(defaultBackendName, code, { settings: model.settings, options: model.options, server }),
  )
}

/**
 * Renders the health check and `/nginx_status` locations of the catch-all server, for clients that request them on the
 * HTTP port.
 */
function renderBuiltInLocations(render: RenderModel): ConfigNode[] {
  const { settings, options } = render.model
  const allowed = [
    ...settings['nginx-status-ipv4-whitelist'],
    ...(options.ipv6 ? settings['nginx-status-ipv6-whitelist'] : []),
  ]
  return [
    block(
      'location',
      [literal(options.healthCheckPath)],
      // Restores nginx's default body size limit, instead of the inherited `proxy-body-size`.
      [...renderDefaultBodyLimit(render), directive('access_log', 'off'), directive('return', 200)],
    ),
    block(
      'location',
      [word('/nginx_status')],
      [
        ...allowed.map((address) => directive('allow', literal(address))),
        directive('deny', 'all'),
        directive('access_log', 'off'),
        directive('stub_status'),
      ],
    ),
  ]
}
