// Renders the stream servers for TLSRoutes that share a port with HTTPS listeners.
//
// A connection passes through two stream servers, called hops. The first hop reads the SNI name, and forwards the
// connection to the HTTPS server or, for the name of a TLSRoute, to the second hop. It adds a PROXY protocol header to
// preserve the client's address. The second hop removes the header, applies the Gateway's source ranges, and connects
// to the backend. Each port of a Gateway has one second hop.

import { printRef } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { type Argument, block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { behindPassthroughAddress, type GatewayPassthrough } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import type { StreamTarget } from '../../read/model/stream.ts'
import { renderSourceRanges, streamConnectTimeout } from './gateway-streams.ts'
import { backlogParameter, listenAddresses, listenArgument, renderProxyProtocolTimeout } from './listeners.ts'
import { renderRecordingProxyPass } from './passthrough-sessions.ts'
import type { ConfigPaths } from './paths.ts'
import { gatewayAddressSource, renderPassthroughProxyBind } from './real-ip.ts'
import { backendTableName, renderHeadlessProxyPass } from './stream-script.ts'
import {
  type PassTarget,
  renderServerNameMap,
  renderVariableProxyPass,
  renderWeightedTargets,
} from './stream-target.ts'

/**
 * The TCP keepalive parameter of a first hop's `listen`. A first hop keeps a half-closed connection for days, so it
 * relies on the kernel to detect clients that have disappeared.
 */
export const firstHopKeepalive = 'so_keepalive=10m:1m:5'

/** Returns the address of the Unix socket on which the second hop of this Gateway port listens. */
export function gatewaySecondHopSocket(gatewayPort: GatewayPassthrough, streamDir: string): Argument {
  return literal(`unix:${streamDir}/${idOf(gatewayPort)}.sock`)
}

function idOf({ gateway, port }: GatewayPassthrough): string {
  return hashText(`${printRef(gateway)} ${port}`).slice(0, 16)
}

/**
 * Renders the maps and servers of all passthrough ports, for the `stream` block. The result may contain duplicates. A
 * Gateway that is served on the same HTTPS port as Ingresses gets no first hop here. It uses the one that
 * passthrough.ts renders for the `ssl-passthrough` annotation.
 *
 * @param recordsSessions - whether the stream module's njs (nginx JavaScript) script records the connections that are
 * passed through
 */
export function renderGatewayPassthrough(
  model: Model,
  paths: ConfigPaths,
  recordsSessions: boolean,
): readonly ConfigNode[] {
  return (model.gateway?.passthrough ?? []).flatMap((gatewayPort) => [
    ...renderFirstHop(gatewayPort, model, paths.streamDir, recordsSessions),
    ...renderSecondHop(gatewayPort, model, paths),
  ])
}

function renderFirstHop(
  gatewayPort: GatewayPassthrough,
  model: Model,
  streamDir: string,
  recordsSessions: boolean,
): readonly ConfigNode[] {
  const { own: ownPorts, hosts, parameters } = gatewayPort
  // `ownPorts` has the Gateway's own nginx ports. It is absent if the Gateway uses the same port as Ingresses.
  if (ownPorts === undefined) return []
  const { settings, options } = model
  // Connections that are not passed through go to the Gateway's HTTPS server, which terminates TLS.
  const httpsServer = literal(`${behindPassthroughAddress}:${ownPorts.httpsPort}`)
  const variable = `$first_hop_${idOf(gatewayPort)}`
  const targets = new Map([
    ...['*', ...ownPorts.httpsHostnames].map((name): [string, Argument] => [name, httpsServer]),
    ...hosts.map(({ hostname }): [string, Argument] => [hostname, gatewaySecondHopSocket(gatewayPort, streamDir)]),
  ])
  const usesProxyProtocol = parameters.usesProxyProtocol ?? settings['use-proxy-protocol']
  const trusted = usesProxyProtocol ? (parameters.trustedProxies ?? settings['proxy-real-ip-cidr']) : []
  const listen = [...(usesProxyProtocol ? ['proxy_protocol'] : []), ...backlogParameter(options), firstHopKeepalive]
  // The HTTPS server may believe a header such as X-Forwarded-For only from a trusted proxy, but its peer is always
  // this hop. If it reads such a header, `hopBind` makes the hop connect from one loopback address for trusted proxies,
  // and from another for all other peers.
  const addressSource = gatewayAddressSource({ parameters, isBehindPassthrough: true }, model)
  const hopBind = renderPassthroughProxyBind(addressSource, ownPorts.localPort, variable, httpsServer.text)
  // The `stream` fields of `hopBind` and `recordedPass` are maps that go in the `stream` block.
  const recordedPass = renderRecordingProxyPass(variable, httpsServer.text, recordsSessions)
  const server = [
    ...listenAddresses(model).map((address) =>
      directive('listen', listenArgument(address, ownPorts.localPort), ...listen),
    ),
    ...renderProxyProtocolTimeout(usesProxyProtocol, settings),
    ...trusted.map((range) => directive('set_real_ip_from', literal(range))),
    directive('access_log', 'off'),
    directive('ssl_preread', 'on'),
    directive('proxy_protocol', 'on'),
    ...hopBind.server,
    directive('proxy_half_close', 'on'),
    // The real idle timeouts are set in the second hop and in the HTTPS server.
    directive('proxy_timeout', '7d'),
    recordedPass.pass,
  ]
  return [
    renderServerNameMap('$ssl_preread_server_name', variable, targets),
    ...hopBind.stream,
    ...recordedPass.stream,
    block('server', [], server),
  ]
}

function renderSecondHop(gatewayPort: GatewayPassthrough, model: Model, paths: ConfigPaths): readonly ConfigNode[] {
  const { settings, options, gateway } = model
  // Connections for a hostname without targets are closed, so the `*` entry rejects unknown names. While
  // `gateway.denied` is set (an access restriction in the ConfigMap cannot be applied), all names are rejected.
  const hosts = [{ hostname: '*', targets: [] }, ...(gateway?.denied === undefined ? gatewayPort.hosts : [])]
  // For each hostname, `value` is the address to connect to, and `nodes` are the upstreams and maps that it needs.
  const choices = hosts.map(({ hostname, targets }) => ({
    hostname,
    ...renderWeightedTargets(targets, options, (target) => renderHeadlessHop(target, model, paths)),
  }))
  const variable = `$second_hop_${idOf(gatewayPort)}`
  const server = [
    directive('listen', gatewaySecondHopSocket(gatewayPort, paths.streamDir), 'proxy_protocol'),
    directive('set_real_ip_from', 'unix:'),
    ...renderSourceRanges(gatewayPort, model),
    directive('ssl_preread', 'on'),
    directive('proxy_half_close', 'on'),
    streamConnectTimeout,
    directive('proxy_timeout', literal(settings['proxy-stream-timeout'])),
    ...renderVariableProxyPass(interpolated(variable), options),
  ]
  return [
    ...choices.flatMap(({ nodes }) => nodes),
    renderServerNameMap(
      '$ssl_preread_server_name',
      variable,
      new Map(choices.map(({ hostname, value }) => [hostname, value])),
    ),
    block('server', [], server),
  ]
}

/**
 * Returns a third hop for a headless Service, in which the njs script picks an endpoint. The script cannot run in the
 * second hop, because a server has only one resolver and the second hop needs its resolver for ExternalName Services.
 */
function renderHeadlessHop(
  { backend }: StreamTarget,
  { settings, options }: Model,
  paths: ConfigPaths,
): PassTarget | undefined {
  if (!backend?.isHeadless || paths.streamScript === undefined) return undefined
  const address = `unix:${paths.streamDir}/${backendTableName(backend).slice(0, 16)}.sock`
  const server = [
    directive('listen', literal(address)),
    // The second hop has already checked the source ranges and written the access log.
    directive('allow', 'all'),
    directive('access_log', 'off'),
    directive('proxy_half_close', 'on'),
    streamConnectTimeout,
    directive('proxy_timeout', literal(settings['proxy-stream-timeout'])),
    ...renderHeadlessProxyPass(backend, options),
  ]
  return { address, definingBlock: block('server', [], server) }
}
