// Renders the stream servers for the TLS, TCP and UDP listeners of Gateways.
//
// A "target" is a weighted backendRef of a route. `port` is the port in the Gateway's listener, and `localPort` is the
// one on which nginx listens for it.
//
// A server either terminates TLS or does not. So on a port with both TLS modes, a first hop reads the server name, and
// forwards the connection with a PROXY header to one of two inner servers on Unix sockets. The first hop checks the
// source ranges, and counts and records the session. The inner server writes the access log.

import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import type { StreamTarget } from '../../read/model/stream.ts'
import { renderSessionLimits } from './connections.ts'
import { listenAddresses, listenArgument, renderProxyProtocolTimeout } from './listeners.ts'
import type { ConfigPaths } from './paths.ts'
import { encryptingHopName, encryptingHopsOf, renderBackendTls } from './stream-backend-tls.ts'
import { backendTableName, renderNjsProxyPass } from './stream-script.ts'
import {
  type PassTarget,
  renderServerNameMap,
  renderVariableProxyPass,
  renderWeightedTargets,
  type StreamMode,
  type StreamServerPart,
} from './stream-target.ts'
import { renderStreamTls } from './stream-tls.ts'

/**
 * The connect timeout of stream servers. It ignores `proxy-connect-timeout`, because changing an HTTP setting must not
 * reload the TCP/UDP nginx (the second nginx process, which serves the TCP and UDP ports).
 */
export const streamConnectTimeout: ConfigNode = directive('proxy_connect_timeout', '5s')

/** Whether a server terminates TLS (`tls`), or forwards the client's bytes as they are (`raw`). */
export type StreamServerKind = 'tls' | 'raw'

/**
 * Returns the hostnames of a port with their targets for one kind of server. Those of the other kind have no targets,
 * so they do not fall through to a wildcard. The list is empty while all Gateway traffic is denied because the
 * ConfigMap's access settings cannot be applied.
 */
export function servedStreamHosts(
  { hosts }: GatewayStream,
  { gateway }: Model,
  kind: StreamServerKind,
): GatewayStream['hosts'] {
  if (gateway?.denied !== undefined) return []
  return hosts.map((host) => (serverKindOf(host) === kind ? host : { hostname: host.hostname, targets: [] }))
}

const serverKindOf = ({ isTerminated }: GatewayStream['hosts'][number]): StreamServerKind =>
  isTerminated ? 'tls' : 'raw'

interface PortContext {
  readonly stream: GatewayStream
  readonly model: Model
  readonly paths: ConfigPaths
  readonly mode: StreamMode
}

/** Renders the server of one port, preceded by what it needs in the `stream` block. */
export function renderGatewayStream(
  stream: GatewayStream,
  model: Model,
  paths: ConfigPaths,
  mode: StreamMode,
): readonly ConfigNode[] {
  const { settings } = model
  const { protocol, localPort, parameters, termination } = stream
  const context = { stream, model, paths, mode }
  const kind = termination?.isMixed === false ? 'tls' : 'raw'
  const forwarding = termination?.isMixed ? renderFirstHop(context) : renderForwarding(context, kind)
  const usesProxyProtocol = protocol !== 'UDP' && (parameters.usesProxyProtocol ?? settings['use-proxy-protocol'])
  // Without `reuseport`, the datagrams of one UDP session would reach different workers.
  const listenFlags = protocol === 'UDP' ? ['udp', 'reuseport'] : []
  if (kind === 'tls') listenFlags.push('ssl')
  if (usesProxyProtocol) listenFlags.push('proxy_protocol')
  const trusted = usesProxyProtocol ? (parameters.trustedProxies ?? settings['proxy-real-ip-cidr']) : []
  const server = [
    ...listenAddresses(model).map((address) => directive('listen', listenArgument(address, localPort), ...listenFlags)),
    ...renderProxyProtocolTimeout(usesProxyProtocol, settings),
    ...trusted.map((range) => directive('set_real_ip_from', literal(range))),
    ...(mode.usesNjsScript ? [directive('js_access', 'streams.access')] : renderSourceRanges(stream, model)),
    ...(protocol === 'TLS' && kind === 'raw' ? [directive('ssl_preread', 'on')] : []),
    ...renderSessionLimits(protocol === 'UDP', model, mode.isStreamOnly),
    ...(protocol === 'UDP' ? [] : [directive('proxy_half_close', 'on')]),
    ...renderTimeouts(stream, model),
    ...forwarding.server,
  ]
  return [...forwarding.nodes, block('server', [], server)]
}

/** The njs script's `innerServer` returns the same names. */
const innerUpstreamName = ({ localPort }: GatewayStream, kind: StreamServerKind): string => `${kind}-${localPort}`

function renderFirstHop(context: PortContext): StreamServerPart {
  const { stream, mode } = context
  const variable = mode.usesNjsScript ? '$stream_inner_server' : `$inner_server_${stream.localPort}`
  const upstreams = new Map([['*', literal(innerUpstreamName(stream, 'raw'))]])
  for (const host of stream.hosts) upstreams.set(host.hostname, literal(innerUpstreamName(stream, serverKindOf(host))))
  const choice = mode.usesNjsScript
    ? directive('js_set', variable, 'streams.innerServer')
    : renderServerNameMap('$ssl_preread_server_name', variable, upstreams)
  return {
    nodes: [choice, ...renderInnerServer(context, 'tls'), ...renderInnerServer(context, 'raw')],
    server: [directive('access_log', 'off'), directive('proxy_protocol', 'on'), directive('proxy_pass', variable)],
  }
}

function renderInnerServer(context: PortContext, kind: StreamServerKind): readonly ConfigNode[] {
  const { nodes, server } = renderForwarding(context, kind)
  const listenFlags = kind === 'tls' ? ['ssl', 'proxy_protocol'] : ['proxy_protocol']
  return [
    ...nodes,
    ...renderUnixServer(context, innerUpstreamName(context.stream, kind), listenFlags, [
      directive('set_real_ip_from', 'unix:'),
      ...(kind === 'raw' ? [directive('ssl_preread', 'on')] : []),
      ...server,
    ]),
  ]
}

function renderEncryptingHop(
  context: PortContext,
  name: string,
  target: Required<StreamTarget>,
): readonly ConfigNode[] {
  const { stream, model, paths, mode } = context
  const tls = renderBackendTls(stream, target.tls, paths.filesDir, mode)
  const endpoints = mode.usesNjsScript ? undefined : renderWeightedTargets([target], model.options)
  const pass = endpoints
    ? renderVariableProxyPass(endpoints.value, model.options)
    : [directive('set', '$stream_backend', backendTableName(target.backend)), ...renderNjsProxyPass(model.options)]
  return [
    ...tls.nodes,
    ...(endpoints?.nodes ?? []),
    ...renderUnixServer(context, name, [], [directive('access_log', 'off'), ...tls.server, ...pass]),
  ]
}

/** Renders a later hop of a port, and the upstream `name` that leads to it. */
function renderUnixServer(
  { stream, model, paths, mode }: PortContext,
  name: string,
  listenFlags: readonly string[],
  directives: readonly ConfigNode[],
): readonly ConfigNode[] {
  const socket = literal(`unix:${paths.streamDir}/${name}`)
  const server = [
    // Unlike with TCP, a connect fails at once if the backlog is full. The kernel caps the value at `somaxconn`.
    directive('listen', socket, ...listenFlags, 'backlog=65535'),
    // The first hop has applied the access rules, including those of a snippet.
    directive('allow', 'all'),
    ...(mode.usesNjsScript ? [directive('set', '$stream_outer_port', stream.localPort)] : []),
    directive('proxy_half_close', 'on'),
    ...renderTimeouts(stream, model),
    ...directives,
  ]
  return [
    ...(mode.usesNjsScript ? [directive('js_var', '$stream_outer_port')] : []),
    block('upstream', [name], [directive('server', socket)]),
    block('server', [], server),
  ]
}

/** Renders the part of a server that terminates TLS, if it does, and connects to the backend. */
function renderForwarding(context: PortContext, kind: StreamServerKind): StreamServerPart {
  const { stream, model, paths, mode } = context
  const targets = mode.usesNjsScript
    ? { nodes: [], server: renderNjsProxyPass(model.options) }
    : renderTargets(stream, model, kind)
  if (kind === 'raw') return targets
  const tls = renderStreamTls(stream, model, paths.filesDir, mode)
  const hops = [...encryptingHopsOf(stream)].flatMap(([name, target]) => renderEncryptingHop(context, name, target))
  return { nodes: [...tls.nodes, ...targets.nodes, ...hops], server: [...tls.server, ...targets.server] }
}

/** Renders the targets directly into the configuration, for an nginx without the njs script. */
function renderTargets(stream: GatewayStream, model: Model, kind: StreamServerKind): StreamServerPart {
  const { options } = model
  const hosts = servedStreamHosts(stream, model, kind)
  // `*` stands for all other server names. If no route serves it, add it without targets, which closes the connection.
  const fallback = hosts.some(({ hostname }) => hostname === '*') ? [] : [{ hostname: '*', targets: [] }]
  const hopOf = (target: StreamTarget): PassTarget | undefined => {
    const address = kind === 'tls' ? encryptingHopName(stream, target) : undefined
    return address === undefined ? undefined : { address }
  }
  const choices = [...hosts, ...fallback].map(({ hostname, targets }) => ({
    hostname,
    ...renderWeightedTargets(targets, options, hopOf),
  }))
  const nodes = choices.flatMap((choice) => choice.nodes)
  // Only TLS has a server name to route by. TCP and UDP ports have the single entry `*`.
  if (stream.protocol !== 'TLS')
    return { nodes, server: renderVariableProxyPass(choices[0]?.value ?? literal(''), options) }
  const variable = `$gateway_${stream.localPort}${kind === 'tls' ? '_tls' : ''}`
  const byName = renderServerNameMap(
    kind === 'tls' ? '$ssl_server_name' : '$ssl_preread_server_name',
    variable,
    new Map(choices.map(({ hostname, value }) => [hostname, value])),
  )
  return { nodes: [...nodes, byName], server: renderVariableProxyPass(interpolated(variable), options) }
}

/**
 * Returns the allowed and denied source ranges of a port: the Gateway's own, or else those of the ConfigMap.
 * `block-cidrs` is always denied. An empty `allowed` list allows every client that is not denied.
 */
export function effectiveSourceRanges(
  { sourceRanges }: Pick<GatewayStream, 'sourceRanges'>,
  { settings }: Model,
): Readonly<Record<'allowed' | 'denied', readonly string[]>> {
  const { allowed = settings['whitelist-source-range'], denied = settings['denylist-source-range'] } =
    sourceRanges ?? {}
  return { allowed, denied: [...settings['block-cidrs'], ...denied] }
}

/** Renders the result of `effectiveSourceRanges` as `deny` and `allow` directives. */
export function renderSourceRanges(stream: Pick<GatewayStream, 'sourceRanges'>, model: Model): readonly ConfigNode[] {
  const { allowed, denied } = effectiveSourceRanges(stream, model)
  return [
    ...denied.map((range) => directive('deny', literal(range))),
    ...allowed.map((range) => directive('allow', literal(range))),
    ...(allowed.length > 0 ? [directive('deny', 'all')] : []),
  ]
}

const dnsPort = 53
const ntpPort = 123

/**
 * Renders the timeouts and retry limit of a stream server. An idle UDP session is kept for two minutes (RFC 4787,
 * REQ-5), and counts against the session limit for that time. If the listener or any of its backends uses the DNS or
 * NTP port, a session therefore ends as soon as each datagram has had one response.
 */
function renderTimeouts({ protocol, port, hosts }: GatewayStream, { settings }: Model): readonly ConfigNode[] {
  const ports = [port, ...hosts.flatMap(({ targets }) => targets).map(({ backend }) => backend?.port)]
  if (protocol === 'UDP')
    return [
      directive('proxy_timeout', '120s'),
      ...(ports.includes(dnsPort) || ports.includes(ntpPort) ? [directive('proxy_responses', 1)] : []),
    ]
  return [
    streamConnectTimeout,
    directive('proxy_timeout', literal(settings['proxy-stream-timeout'])),
    directive('proxy_next_upstream_tries', settings['proxy-stream-next-upstream-tries']),
  ]
}
