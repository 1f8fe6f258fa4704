// Renders the `server` blocks of Gateways, for base-config.ts. In each, a Lua router looks up the route of a request
// and jumps to its settings class: a named location that all routes with equal directives share.
//
// A Gateway with its own Service listens on its own local ports. Ports with the same client validation and proxy
// settings share one server. Any other Gateway is on the "shared address": the HTTP and HTTPS ports of Ingresses. It
// normally uses the Ingresses' Lua router, and needs servers here only if each Ingress host has its own server block.
//
// A server's `head` is the directives before its locations, and its `router` is those that call the Lua router.
// `routerParts(render).head` is the head of the Ingresses' default server, from which all servers here are derived.

import { deepEqual, groupBy } from '@kubewire/kube-model'
import { anyHostname, servedHostnames } from '@kubewire/kube-model/gateway'
import { quoteRegex } from '../../language/encoding/quote-regex.ts'
import { block, type ConfigNode, directive, interpolated, literal, lua, regex } from '../../language/syntax/node.ts'
import { renderGlobalErrorPages } from '../../read/annotations/error-pages.ts'
import { luaRoutingHook } from '../../read/annotations/lua-directives.ts'
import { renderModsecurityOptOut } from '../../read/annotations/modsecurity.ts'
import { hasHttp2Directive } from '../../read/flags/nginx-version.ts'
import { behindPassthroughAddress, type GatewayModel, type GatewayPort } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { catchAllHost } from '../../read/model/server.ts'
import { backlogParameter, listenAddresses, listenArgument } from '../nginx-conf/listeners.ts'
import {
  type ClientAddressSource,
  gatewayAddressSource,
  ingressAddressSource,
  renderServerRealIp,
} from '../nginx-conf/real-ip.ts'
import type { RenderModel } from '../nginx-conf/render-model.ts'
import { emptyCatchAllServer } from '../nginx-conf/render-model.ts'
import { withLocationRealIp } from '../nginx-conf/second-try.ts'
import { renderForwardedOrigin, renderSharedForwardedMaps } from './forwarded-origin.ts'
import { headerRelaxationsOf, renderHeaderRelaxations, renderSharedRouter } from './gateway-headers.ts'
import { hasClientAddress, managedHeaderVariable } from './header-variables.ts'
import { sharedAddressListeners } from './listed-names.ts'
import { placeholderServerName, renderRouterParts, renderRouterServer } from './router-server.ts'
import type { SettingsClass } from './settings-class.ts'

/**
 * Renders the variables that Gateway API needs in the `http` block, and the servers of Gateways that have their own
 * Service.
 */
export function renderGatewayHttp(
  { ports }: GatewayModel,
  classes: readonly SettingsClass[],
  render: RenderModel,
): readonly ConfigNode[] {
  // Only Gateways with their own Service have a `localPort`. The others are on the shared address.
  const dedicatedPorts = ports.filter(({ localPort }) => localPort !== undefined)
  // The default server's directives, without its listeners and certificate hooks, because each Gateway has its own.
  const commonHead = renderRouterParts(render).head.filter((node) => !isListenerDirective(node))
  const groups = [...groupBy(dedicatedPorts, serverKeyOf).values()]
  const servers = groups.flatMap((group) => renderDedicatedServer(group, commonHead, classes, render))
  return [...renderGatewayVariables(render), ...renderSharedForwardedMaps(render.model), ...servers]
}

function isListenerDirective(node: ConfigNode): boolean {
  return 'name' in node && /^(listen|ssl_reject_handshake|ssl_\w+_by_lua_block)$/.test(node.name)
}

/** Ports with the same key can share one server. */
function serverKeyOf({ clientValidation, parameters = {}, isBehindPassthrough, isAssumedShared }: GatewayPort): string {
  const { trustedProxies, usesProxyProtocol, usesForwardedProto } = parameters
  return JSON.stringify([
    clientValidation,
    trustedProxies,
    usesProxyProtocol,
    usesForwardedProto,
    isBehindPassthrough,
    isAssumedShared,
  ])
}

/** Renders the server for a group of ports with the same `serverKeyOf`, preceded by the maps that it needs. */
function renderDedicatedServer(
  group: readonly GatewayPort[],
  commonHead: readonly ConfigNode[],
  classes: readonly SettingsClass[],
  render: RenderModel,
): readonly ConfigNode[] {
  const { model } = render
  const firstPort = group[0] as GatewayPort
  const clientSource = gatewayAddressSource(firstPort, model)
  // The scheme and port that the client used at a proxy in front of nginx.
  const origin = renderForwardedOrigin(firstPort, clientSource, model)
  const router = [...origin.router, luaRoutingHook('route_gateway')]
  const head = [
    ...group.flatMap((port) => renderListen(port, model)),
    ...commonHead,
    ...renderHeaderRelaxations(headerRelaxationsOf(model)),
    // nginx's realip module tries twice to find the client's address: with the server's directives (`renderServerRealIp`),
    // and then with each location's (`withLocationRealIp`). The server does not repeat directives that it inherits from
    // `http`, because a server-snippet may set them too.
    ...(inheritsRealIp(clientSource, model) ? [] : renderServerRealIp(clientSource)),
    lua('ssl_certificate_by_lua_block', `kubewire.gateway_certificate(${model.settings['ssl-reject-handshake']})`),
    ...renderClientCertValidation(firstPort.clientValidation, commonHead, router, render),
  ]
  return [...origin.http, ...withLocationRealIp([renderGatewayServer(head, classes, router, render)], clientSource)]
}

/** Reports whether the realip directives of the `http` block already suit this port. */
function inheritsRealIp(clientSource: ClientAddressSource, model: Model): boolean {
  // The `http` block's directives are those for Ingresses. `isBehindPassthrough` says that connections arrive through the
  // stream server of SSL passthrough.
  return deepEqual(clientSource, { ...ingressAddressSource(model), isBehindPassthrough: false })
}

function renderListen(
  { localPort = 0, scheme, parameters: gatewayParameters, isBehindPassthrough }: GatewayPort,
  model: Model,
): readonly ConfigNode[] {
  const { settings, options } = model
  const http2 = settings['use-http2'] && !hasHttp2Directive(options) ? ['http2'] : []
  const tls = scheme === 'https' ? ['ssl', ...http2] : []
  const usesProxyProtocol = gatewayParameters?.usesProxyProtocol ?? settings['use-proxy-protocol']
  const parameters = [
    ...(usesProxyProtocol ? ['proxy_protocol'] : []),
    ...(settings['reuse-port'] ? ['reuseport'] : []),
    ...backlogParameter(options),
    ...tls,
  ]
  return [
    ...listenAddresses(model).map((address) => directive('listen', listenArgument(address, localPort), ...parameters)),
    // If TLSRoutes share the port, a stream server accepts the connections first, and forwards the HTTPS ones here.
    ...(isBehindPassthrough
      ? [directive('listen', `${behindPassthroughAddress}:${localPort}`, 'proxy_protocol', ...tls)]
      : []),
  ]
}

/** Renders client certificate validation. If it is optional, a request with an invalid certificate is still routed. */
function renderClientCertValidation(
  validation: GatewayPort['clientValidation'],
  commonHead: readonly ConfigNode[],
  router: readonly ConfigNode[],
  { filePath, model }: RenderModel,
): readonly ConfigNode[] {
  if (validation === undefined) return []
  // A named location skips the server's rewrite phase, so the fallback repeats the server's snippets and `if` checks.
  const fallback = [
    ...commonHead.filter((node) => node.kind === 'raw' || (node.kind === 'block' && node.name === 'if')),
    ...router,
  ]
  return [
    directive('ssl_client_certificate', literal(filePath(validation.caFile))),
    directive('ssl_verify_client', validation.isOptional ? 'optional_no_ca' : 'on'),
    directive('ssl_verify_depth', 5),
    // With session resumption, nginx would accept a session from another Gateway whose CA has the same name.
    directive('ssl_session_cache', 'off'),
    directive('ssl_session_tickets', 'off'),
    // 495 and 496 are nginx's codes for an invalid and a missing certificate, which it would answer with 400. Even with
    // `optional_no_ca`, a certificate that has expired or has a wrong signature is invalid.
    directive('error_page', 495, 496, '=', '@unverified'),
    // A server with its own `error_page` inherits none from `http`, so the global ones are repeated.
    ...renderGlobalErrorPages(model.settings),
    // 444 closes the connection without a response.
    block('location', ['@unverified'], validation.isOptional ? fallback : [directive('return', 444)]),
  ]
}

function renderGatewayVariables(render: RenderModel): readonly ConfigNode[] {
  // Lua keeps per-request state in `$gateway_NAME` variables. A `map` with only an empty default declares each one.
  const namesWithDummyReader = ['action', 'prefix', 'port', 'auth_answer', 'forwarded_scheme']
  const otherNames = ['target', 'mirror_target', 'auth_target', 'auth_host', 'forwarded_port']
  const declarations = [...namesWithDummyReader, ...otherNames].map((name) =>
    block('map', [literal(''), `$gateway_${name}`], [directive('default', literal(''))]),
  )
  // Lua can set a variable only if some directive uses it. `dummyReader` is a map that exists only to use these.
  const dummyInputs = [...namesWithDummyReader.map((name) => `$gateway_${name}`), '$pass_access_scheme', '$pass_port']
  const dummyReader = block('map', [interpolated(dummyInputs.join('')), '$gateway_state'], [])
  // A header that contains the client's address gets its variable from a `map`, because `set` would read the address
  // before the realip module has replaced it.
  const clientAddressMaps = render.requestHeaders
    .filter(hasClientAddress)
    .map(({ name, value }) =>
      block('map', [literal(''), `$${managedHeaderVariable(name)}`], [directive('default', value)]),
    )
  return [...declarations, ...clientAddressMaps, dummyReader]
}

/** Reports whether an Ingress without a host uses the default server. */
export function hasCatchAllIngress({ servers }: Model): boolean {
  const { locations, snippet, clientAuth } = servers.find(({ host }) => host === catchAllHost) ?? emptyCatchAllServer
  if (snippet !== undefined || clientAuth !== undefined) return true
  return locations.some(({ route }) => route.ingress !== undefined)
}

/**
 * Renders the HTTP and HTTPS servers for Gateways on the shared address. Their names are regexes and they follow the
 * servers of Ingresses, so they never take an Ingress's host.
 */
export function renderSharedServers(
  { ports }: GatewayModel,
  classes: readonly SettingsClass[],
  render: RenderModel,
): readonly ConfigNode[] {
  // The empty server name gives `listen` directives without `default_server`. The name is replaced below.
  const { head } = renderRouterParts(render, '')
  const sharedPorts = ports.filter(({ localPort }) => localPort === undefined)
  const schemes = new Set(sharedPorts.map(({ scheme }) => scheme))
  return [...schemes].flatMap((scheme) => {
    const names = sharedServerNamePatterns(scheme, render.model)
    if (names.length === 0) return []
    const { head: headerDirectives, router } = renderSharedRouter(render.model)
    return renderGatewayServer(
      [directive('server_name', ...names.map(regex)), ...headForScheme(head, scheme), ...headerDirectives],
      classes,
      [router],
      render,
    )
  })
}

/** Removes the `server_name` from a server's head, and the `listen` directives of the other scheme. */
function headForScheme(head: readonly ConfigNode[], scheme: GatewayPort['scheme']): readonly ConfigNode[] {
  return head.filter((node) => {
    if (node.kind !== 'directive') return true
    if (node.name !== 'listen') return node.name !== 'server_name'
    const isTls = node.args.some((arg) => arg.kind === 'word' && arg.text === 'ssl')
    return isTls === (scheme === 'https')
  })
}

/**
 * Renders a server whose `server_name` lists hostnames that must reach the Lua router, such as route hostnames that a
 * wildcard or regex `server-alias` would otherwise match.
 */
export function renderListedNamesServer(
  names: readonly ConfigNode[],
  classes: readonly SettingsClass[],
  render: RenderModel,
): ConfigNode {
  const { head: headerDirectives, router } = renderSharedRouter(render.model)
  return renderGatewayServer(
    [...renderRouterParts(render, placeholderServerName).head, ...names, ...headerDirectives],
    classes,
    [router],
    render,
  )
}

/**
 * Returns the `server_name` regexes of a shared server. Normally one regex matches every name, so that a new hostname
 * needs no reload. The hostnames are listed only if unknown names must reach the default server, because it has an
 * Ingress without a host or must reject their TLS handshakes.
 */
function sharedServerNamePatterns(scheme: GatewayPort['scheme'], model: Model): readonly string[] {
  const routeHostnames = sharedAddressListeners(model.gateway)
    .filter(({ socket }) => socket === scheme)
    .flatMap(({ hostname, routes }) => routes.flatMap((route) => servedHostnames(route.hostnames, hostname)))
  const rejectsUnknown = scheme === 'https' && model.settings['ssl-reject-handshake']
  const acceptsEveryName = !rejectsUnknown || routeHostnames.includes(anyHostname)
  if (acceptsEveryName && !hasCatchAllIngress(model)) return ['~.']
  return [...new Set(routeHostnames)]
    .filter((name) => name !== anyHostname)
    .sort()
    .map((name) => `~^${name.split('*').map(quoteRegex).join('.+')}$`)
}

/** Renders a server from the directives before its locations (`head`), and those that run the Lua `router`. */
function renderGatewayServer(
  head: readonly ConfigNode[],
  classes: readonly SettingsClass[],
  router: readonly ConfigNode[],
  { model: { settings, options } }: RenderModel,
): ConfigNode {
  // The ConfigMap's `server-snippet` runs before the router, and reads `$route_host` in place of `$server_name`.
  const setRouteHost = settings['server-snippet'] === '' ? [] : [directive('set', '$route_host', '$host')]
  // ModSecurity is off in the router's location, so that it inspects a request only once, in the route's own named
  // location.
  const routerBody = [...renderModsecurityOptOut(settings, options), ...router]
  return renderRouterServer([...setRouteHost, ...head], classes, routerBody).server
}
