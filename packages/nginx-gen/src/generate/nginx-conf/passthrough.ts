// Renders the stream servers for SSL passthrough.
//
// A connection crosses up to two stream servers, called *hops*. The first hop listens on the HTTPS port and routes by
// SNI name, either to nginx's own HTTPS server on loopback or to a second hop. It adds a PROXY protocol header, from
// which the HTTPS server learns the client's address. nginx cannot enable that header per name, so each passthrough
// backend has a second hop, a server on a Unix socket that removes the header so that the backend sees plain TLS.

import { joinHostPort, parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { type Argument, block, type ConfigNode, directive, literal, word } from '../../language/syntax/node.ts'
import type { Model } from '../../read/model/model.ts'
import type { Server } from '../../read/model/server.ts'
import { firstHopKeepalive, gatewaySecondHopSocket } from './gateway-passthrough.ts'
import { streamConnectTimeout } from './gateway-streams.ts'
import { backlogParameter, listenAddresses, listenArgument, renderProxyProtocolTimeout } from './listeners.ts'
import { renderRecordingProxyPass } from './passthrough-sessions.ts'
import type { ConfigPaths } from './paths.ts'
import { ingressAddressSource, renderPassthroughProxyBind } from './real-ip.ts'
import { renderHeadlessProxyPass } from './stream-script.ts'
import { renderDnsNameProxyPass, renderWeightedTargets } from './stream-target.ts'
import { escapeMapKey, wildcardHostRegex } from './variables.ts'

/** A host whose TLS connections are passed through to `target`, the `address:port` of its backend. */
interface PassthroughHost {
  readonly host: string
  readonly target: string
  /** The directives with which the host's second hop connects to the backend. */
  readonly passDirectives: readonly ConfigNode[]
  /** The blocks that `passDirectives` need in the `stream` block, such as an upstream. */
  readonly streamBlocks: readonly ConfigNode[]
}

/**
 * Renders the SNI map and both hops, for the `stream` block. If `recordsSessions` is set, the controller's njs (nginx
 * JavaScript) script keeps a record of each connection that is passed through.
 */
export function renderPassthrough(model: Model, paths: ConfigPaths, recordsSessions: boolean): readonly ConfigNode[] {
  const { options, servers } = model
  // The HTTPS server, which terminates TLS for all names that are not passed through.
  const httpsServer = word(`127.0.0.1:${options.passthroughProxyPort}`)
  const hosts = servers
    .map((server) => buildPassthroughHost(server, options, paths))
    .filter((host) => host !== undefined)
  // The HTTPS server may trust headers such as X-Forwarded-For only if the first hop's peer is a trusted proxy. If it
  // reads such headers, the first hop signals that trust by connecting from one of two loopback addresses.
  const hopBind = renderPassthroughProxyBind(
    ingressAddressSource(model),
    options.httpsPort,
    targetVariable,
    httpsServer.text,
  )
  // `hopBind.server` and `recordedPass.pass` go into the first hop. The two `stream` fields have the maps that they
  // need.
  const recordedPass = renderRecordingProxyPass(targetVariable, httpsServer.text, recordsSessions)
  return [
    ...hopBind.stream,
    ...recordedPass.stream,
    ...hosts.flatMap(({ streamBlocks }) => streamBlocks),
    renderSniMap(model, hosts, httpsServer, paths.streamDir),
    renderFirstHop(model, hopBind.server, recordedPass.pass),
    ...renderSecondHops(hosts, paths.streamDir),
  ]
}

/** The variable that contains the address to which the first hop forwards a connection. */
const targetVariable = '$passthrough_target'

// ingress-nginx has no idle timeout here, and nginx's default of ten minutes would close idle WebSockets.
const idleTimeout = directive('proxy_timeout', '7d')
const halfClose = directive('proxy_half_close', 'on')

/** Returns `undefined` if the server does not use passthrough. */
function buildPassthroughHost(
  { host, passthrough, passthroughBackend: headlessBackend, locations }: Server,
  options: Model['options'],
  { streamScript }: ConfigPaths,
): PassthroughHost | undefined {
  if (passthrough === undefined) return undefined
  const target = joinHostPort(passthrough.address, passthrough.port)
  // nginx must balance the endpoints of a headless Service itself: with the njs script if there is one, and otherwise
  // with an `upstream` block.
  if (headlessBackend !== undefined) {
    if (streamScript !== undefined)
      return {
        host,
        target,
        passDirectives: [streamConnectTimeout, ...renderHeadlessProxyPass(headlessBackend, options)],
        streamBlocks: [],
      }
    const { value, nodes: streamBlocks } = renderWeightedTargets([{ weight: 1, backend: headlessBackend }], options)
    return { host, target, passDirectives: [streamConnectTimeout, directive('proxy_pass', value)], streamBlocks }
  }
  if (parseIp(passthrough.address) !== undefined)
    return { host, target, passDirectives: [directive('proxy_pass', literal(target))], streamBlocks: [] }
  // The backend is a DNS name. The controller limits nginx's DNS lookups per namespace, and this one counts against the
  // namespace of the Ingress for `/`. That is the last location, because locations are sorted longest first.
  const namespace = locations.at(-1)?.route.ingress?.namespace ?? 'default'
  return { host, target, passDirectives: renderDnsNameProxyPass(passthrough, namespace, options), streamBlocks: [] }
}

/** The socket is named after its target, so that after a reload the old workers still reach the same backend. */
function secondHopSocket(target: string, streamDir: string): Argument {
  return literal(`unix:${streamDir}/${hashText(target).slice(0, 16)}.sock`)
}

function renderSniMap(
  model: Model,
  hosts: readonly PassthroughHost[],
  httpsServer: Argument,
  streamDir: string,
): ConfigNode {
  const nextHops = new Map(hosts.map(({ host, target }) => [host, secondHopSocket(target, streamDir)]))
  for (const name of namesUnderWildcards(model, [...nextHops.keys()]))
    if (!nextHops.has(name)) nextHops.set(name, httpsServer)
  // Adds the TLSRoutes of Gateways that share this first hop. `own` is set if a Gateway has a port of its own instead.
  for (const gatewayPort of model.gateway?.passthrough ?? [])
    if (gatewayPort.own === undefined)
      for (const { hostname } of gatewayPort.hosts)
        nextHops.set(hostname, gatewaySecondHopSocket(gatewayPort, streamDir))
  const entries = [...nextHops].map(([host, nextHop]) => directive(sniKey(host), nextHop))
  return block('map', ['$ssl_preread_server_name', targetVariable], [directive('default', httpsServer), ...entries])
}

/** Returns the map key for a host. A wildcard becomes a case-insensitive regex (`~*`). */
function sniKey(host: string): string {
  return host.startsWith('*.') ? wildcardHostRegex(host).text.replace('~', '~*') : escapeMapKey(host)
}

function renderFirstHop(model: Model, proxyBind: readonly ConfigNode[], proxyPass: ConfigNode): ConfigNode {
  const { options, settings } = model
  const usesProxyProtocol = settings['use-proxy-protocol']
  const listen = [...(usesProxyProtocol ? ['proxy_protocol'] : []), ...backlogParameter(options), firstHopKeepalive]
  const trusted = usesProxyProtocol ? settings['proxy-real-ip-cidr'] : []
  const children = [
    ...listenAddresses(model).map((address) =>
      directive('listen', listenArgument(address, options.httpsPort), ...listen),
    ),
    ...trusted.map((range) => directive('set_real_ip_from', literal(range))),
    ...renderProxyProtocolTimeout(usesProxyProtocol, settings),
    directive('access_log', 'off'),
    directive('ssl_preread', 'on'),
    directive('proxy_protocol', 'on'),
    ...proxyBind,
    halfClose,
    idleTimeout,
    proxyPass,
  ]
  return block('server', [], children)
}

/** Renders one server for each distinct target. */
function renderSecondHops(hosts: readonly PassthroughHost[], streamDir: string): readonly ConfigNode[] {
  const passByTarget = new Map(hosts.map(({ target, passDirectives }) => [target, passDirectives]))
  return [...passByTarget]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([target, pass]) => {
      const listen = directive('listen', secondHopSocket(target, streamDir), 'proxy_protocol')
      return block('server', [], [listen, directive('set_real_ip_from', 'unix:'), halfClose, idleTimeout, ...pass])
    })
}

/**
 * Returns the server names that match a wildcard in `hosts`, the passthrough hosts. They need their own map entries, or
 * the wildcard would pass them through instead of leaving them to their own Ingress.
 */
function namesUnderWildcards({ servers, wwwRedirects }: Model, hosts: readonly string[]): readonly string[] {
  const wildcards = new Set(hosts.filter((host) => host.startsWith('*.')))
  if (wildcards.size === 0) return []
  const names = [...servers.flatMap(({ host, aliases }) => [host, ...aliases]), ...wwwRedirects.map(({ from }) => from)]
  return names.map((name) => name.toLowerCase()).filter((name) => wildcards.has(name.replace(/^[\w-]+/, '*')))
}
