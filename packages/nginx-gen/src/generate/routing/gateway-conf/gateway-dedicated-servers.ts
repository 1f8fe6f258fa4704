// Renders the `server` blocks of Gateways that have their own Service, for gateway-http.ts. Such a Gateway listens on
// local ports of its own. Ports with the same client validation and proxy settings share one server.
//
// In each server, a Lua router looks up the route of a request and jumps to its settings class. A server's `head` is
// the directives before its locations, and its `router` is those that call the Lua router.

import { deepEqual } from '@kubewire/kube-model'
import { block, type ConfigNode, directive, literal, lua } from '../../../language/syntax/node.ts'
import { parseConfig } from '../../../language/syntax/parse.ts'
import { renderGlobalErrorPages } from '../../../read/annotations/error-pages.ts'
import { luaRoutingHook } from '../../../read/annotations/lua-directives.ts'
import { hasHttp2Directive } from '../../../read/flags/nginx-version.ts'
import { behindPassthroughAddress, type GatewayPort } from '../../../read/model/gateway.ts'
import type { Model } from '../../../read/model/model.ts'
import { backlogParameter, listenAddresses, listenArgument } from '../../nginx-conf/listeners.ts'
import {
  type ClientAddressSource,
  gatewayAddressSource,
  ingressAddressSource,
  renderServerRealIp,
} from '../../nginx-conf/real-ip.ts'
import type { RenderModel } from '../../nginx-conf/render-model.ts'
import { withLocationRealIp } from '../../nginx-conf/second-try.ts'
import type { SettingsClass } from '../classes/settings-class.ts'
import { renderRouterParts } from '../hosts/router-server.ts'
import { renderForwardedOrigin } from './forwarded-origin.ts'
import { headerRelaxationsOf, renderHeaderRelaxations } from './gateway-headers.ts'
import { renderGatewayServer } from './gateway-servers.ts'
import { renderPeerCheck, renderPeerVariable } from './peer-check.ts'

/** Renders the servers for the ports of all Gateways that have their own Service. */
export function renderDedicatedServers(
  ports: readonly GatewayPort[],
  classes: readonly SettingsClass[],
  render: RenderModel,
): readonly ConfigNode[] {
  // Only Gateways with their own Service have a `localPort`. The others use the ports of Ingresses.
  const dedicatedPorts = ports.filter(({ localPort }) => localPort !== undefined)
  // The default server's directives, without its listeners and certificate hooks, because each Gateway has its own.
  const commonHead = renderRouterParts(render).head.filter((node) => !isListenerDirective(node))
  const groups = [...Map.groupBy(dedicatedPorts, serverKeyOf).values()]
  const peerCheck = renderPeerCheck(ports.some(({ checksPeer }) => checksPeer) ? classes : [], render.model.settings)
  const servers = groups.flatMap((group) => {
    const head = group[0]?.checksPeer ? [...commonHead, ...peerCheck.server] : commonHead
    return renderDedicatedServer(group, head, classes, render)
  })
  return [...peerCheck.http, ...servers]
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
  const forwarded = renderForwardedOrigin(firstPort, clientSource, model)
  const peer = firstPort.checksPeer ? [renderPeerVariable(clientSource)] : []
  const router = [...forwarded.router, ...peer, luaRoutingHook('route_gateway')]
  const head = [
    ...group.flatMap((port) => renderListen(port, model)),
    ...commonHead,
    ...renderHeaderRelaxations(headerRelaxationsOf(model)),
    // nginx's realip module tries twice to find the client's address: with the server's directives
    // (`renderServerRealIp`), and then with each location's (`withLocationRealIp`). The server does not repeat
    // directives that it inherits from `http`, because a server-snippet may set them too.
    ...(inheritsRealIp(clientSource, model) ? [] : renderServerRealIp(clientSource)),
    lua('ssl_certificate_by_lua_block', `kubewire.gateway_certificate(${model.settings['ssl-reject-handshake']})`),
    ...renderClientCertValidation(firstPort.clientValidation, commonHead, router, render),
  ]
  return [...forwarded.http, ...withLocationRealIp([renderGatewayServer(head, classes, router, render)], clientSource)]
}

/** Reports whether the realip directives of the `http` block already suit this port. */
function inheritsRealIp(clientSource: ClientAddressSource, model: Model): boolean {
  // The `http` block's directives are those for Ingresses. `isBehindPassthrough` says that connections arrive through
  // the stream server of SSL passthrough.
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
  // A named location skips the server's rewrite phase, so the fallback repeats its directives.
  const fallback = [...commonHead.flatMap(rewriteDirectivesOf), ...router]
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

/**
 * Returns an `if` block, or those directives of a snippet that run in the rewrite phase. The others are inherited, or
 * like `location` not allowed in a named location.
 */
function rewriteDirectivesOf(node: ConfigNode): readonly ConfigNode[] {
  if (node.kind !== 'raw') return node.kind === 'block' && node.name === 'if' ? [node] : []
  const { value, problems } = parseConfig(node.text)
  // The parser drops the variable of `set_by_lua_block`.
  if (problems.length > 0 || node.text.includes('set_by_lua_block')) return [node]
  return value.filter((one) => 'name' in one && /^(?:if|set(?:_(?!real_ip)\w+)?|return|rewrite|break)$/.test(one.name))
}
