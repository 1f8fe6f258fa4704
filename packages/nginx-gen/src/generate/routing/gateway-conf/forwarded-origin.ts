// Renders the variables for the scheme and port that the client used at a proxy in front of nginx, for the `server`
// blocks of Gateways. A Gateway API route accepts the forwarded values only from trusted proxies, whereas an Ingress
// accepts them from any peer.
//
// A Gateway either shares the controller's HTTP and HTTPS ports with the Ingresses, or has a Service and ports of its
// own. In both cases, Lua code (the *router*) matches each request to a route.

import { block, type ConfigNode, directive, interpolated, literal } from '../../../language/syntax/node.ts'
import type { GatewayPort } from '../../../read/model/gateway.ts'
import type { Model } from '../../../read/model/model.ts'
import { renderPeerTrust, renderSenderTrust } from '../../nginx-conf/proxy-trust.ts'
import { type ClientAddressSource, ingressAddressSource } from '../../nginx-conf/real-ip.ts'

/**
 * Renders the `map` blocks for the ports that Gateways share with Ingresses. The router reads their variables only
 * after it has matched a Gateway API route, so they do not affect Ingresses.
 */
export function renderSharedForwardedMaps(model: Model): readonly ConfigNode[] {
  const source = ingressAddressSource(model)
  return model.settings['use-forwarded-headers']
    ? renderSchemeAndPortMaps('shared', source, source.usesProxyProtocol)
    : []
}

/**
 * Renders the configuration for one of a Gateway's own ports: `map` blocks for the `http` block, and `set` directives
 * that run before the router.
 *
 * @param source - the proxies that the port trusts, and whether it uses the PROXY protocol
 */
export function renderForwardedOrigin(
  { parameters, localPort, isAssumedShared }: GatewayPort,
  source: ClientAddressSource,
  { settings }: Model,
): Record<'http' | 'router', readonly ConfigNode[]> {
  const usesForwardedProto = parameters?.usesForwardedProto === true
  if (!usesForwardedProto && !settings['use-forwarded-headers']) return { http: [], router: [] }
  const id = String(localPort)
  // The ConfigMap's `use-proxy-protocol` makes the destination port in the PROXY header a fallback. A Gateway with the
  // parameter `use-forwarded-proto` goes by the X-Forwarded-* headers alone.
  const usesGlobalProxyProtocol = settings['use-proxy-protocol'] && source.usesProxyProtocol
  const readsProxyPort = usesGlobalProxyProtocol && !usesForwardedProto
  const redirectVariables = [
    directive('set', '$gateway_forwarded_scheme', `$gateway_scheme_${id}`),
    directive('set', '$gateway_forwarded_port', `$gateway_port_${id}`),
  ]
  return {
    http: renderSchemeAndPortMaps(id, source, readsProxyPort),
    // `$pass_access_scheme` is sent to backends as X-Forwarded-Proto. Redirects use the forwarded values only with
    // `use-forwarded-proto` or `isAssumedShared`. Tools that run without a cluster set the latter: they give every
    // Gateway its own ports, even one that would really use the shared ports, and must then behave as those do.
    router: [
      directive('set', '$pass_access_scheme', `$gateway_scheme_${id}`),
      ...(usesForwardedProto || isAssumedShared ? redirectVariables : []),
    ],
  }
}

/** A regex that matches the numbers 1 to 65535. */
const portNumberPattern = '6553[0-5]|655[0-2][0-9]|65[0-4][0-9]{2}|6[0-4][0-9]{3}|[1-5][0-9]{4}|[1-9][0-9]{0,3}'

/**
 * Defines `$gateway_scheme_ID` and `$gateway_port_ID`. The port is empty if the listener's port applies.
 *
 * @param readsProxyPort - whether the destination port of a PROXY header is the fallback for missing forwarded headers;
 * port 443 then means HTTPS
 */
function renderSchemeAndPortMaps(
  id: string,
  source: ClientAddressSource,
  readsProxyPort: boolean,
): readonly ConfigNode[] {
  // The peer opens the connection and sends any PROXY header. The sender wrote the HTTP headers. They differ behind a
  // load balancer that uses the PROXY protocol, because it only relays those headers.
  const senderTrust = `$gateway_trusts_${id}`
  const peerTrust = `$gateway_trusts_peer_${id}`
  const proxyPort = `$gateway_proxy_port_${id}`
  // Each map's key joins several variables with colons, so that one regex can test them together. In a key, `1` means
  // that the sender or peer is trusted.
  const map = (key: string, variable: string, ...entries: readonly ConfigNode[]): ConfigNode =>
    block('map', [interpolated(key), variable], entries)
  // The key `1:443` (a trusted peer, and port 443 in its PROXY header) gives `443`. An untrusted peer gives no port.
  const proxyPortMap = map(
    `${peerTrust}:$proxy_protocol_server_port`,
    proxyPort,
    directive('default', literal('')),
    directive('~^1:', '$proxy_protocol_server_port'),
  )
  return [
    ...(source.usesProxyProtocol ? [renderPeerTrust(source, peerTrust)] : []),
    renderSenderTrust(source, senderTrust, peerTrust),
    ...(readsProxyPort ? [proxyPortMap] : []),
    // The key is `PROXY_PORT:TRUST:X-Forwarded-Proto`. `:1:https` gives `https`, as does any key with port 443.
    map(
      `${readsProxyPort ? proxyPort : ''}:${senderTrust}:$http_x_forwarded_proto`,
      `$gateway_scheme_${id}`,
      directive('default', '$scheme'),
      directive('~^443:', 'https'),
      directive('~*^[0-9]*:1:http$', 'http'),
      directive('~*^[0-9]*:1:https$', 'https'),
    ),
    // The key is `TRUST:X-Forwarded-Port:X-Forwarded-Proto`. `1:8443:https` gives 8443, and `1::https` gives 443.
    map(
      `${senderTrust}:$http_x_forwarded_port:$http_x_forwarded_proto`,
      `$gateway_port_${id}`,
      directive('default', readsProxyPort ? proxyPort : literal('')),
      directive(`~^1:(?<forwarded_port>${portNumberPattern}):`, '$forwarded_port'),
      directive('~*^1:[^:]*:http$', 80),
      directive('~*^1:[^:]*:https$', 443),
    ),
  ]
}
