// Renders the stream servers for the TLS, TCP and UDP listeners of Gateways. Called by stream.ts; the SSL passthrough
// code reuses the source ranges and the connect timeout.
//
// A "target" is a weighted backendRef of a route. `port` is the port in the Gateway's listener, and `localPort` is the
// one on which nginx listens for it.

import { block, type ConfigNode, directive, interpolated, literal } from '../../language/syntax/node.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { renderSessionLimits } from './connections.ts'
import { listenAddresses, listenArgument, renderProxyProtocolTimeout } from './listeners.ts'
import { renderNjsProxyPass } from './stream-script.ts'
import { renderVariableProxyPass, renderWeightedTargets, type StreamMode } from './stream-target.ts'
import { escapeMapKey } from './variables.ts'

/**
 * The connect timeout of stream servers. It ignores `proxy-connect-timeout`, because changing an HTTP setting must not
 * reload the TCP/UDP nginx (the second nginx process, which serves the TCP and UDP ports).
 */
export const streamConnectTimeout: ConfigNode = directive('proxy_connect_timeout', '5s')

/**
 * Returns the hostnames of a port with their targets. The list is empty while all Gateway traffic is denied because the
 * ConfigMap's access settings cannot be applied.
 */
export function servedStreamHosts({ hosts }: GatewayStream, { gateway }: Model): GatewayStream['hosts'] {
  return gateway?.denied === undefined ? hosts : []
}

/** Renders the server of one port, preceded by the upstreams and maps that it needs in the `stream` block. */
export function renderGatewayStream(stream: GatewayStream, model: Model, mode: StreamMode): readonly ConfigNode[] {
  const { settings, options } = model
  const { protocol, localPort, parameters } = stream
  // With `usesNjsScript`, an njs (nginx JavaScript) script picks the targets and checks the source ranges, so neither
  // is written into nginx.conf.
  const { nodes, pass } = mode.usesNjsScript
    ? { nodes: [], pass: renderNjsProxyPass(options) }
    : renderTargets(stream, model)
  const usesProxyProtocol = protocol !== 'UDP' && (parameters.usesProxyProtocol ?? settings['use-proxy-protocol'])
  // Without `reuseport`, the datagrams of one UDP session would reach different workers.
  const listenFlags = protocol === 'UDP' ? ['udp', 'reuseport'] : []
  if (usesProxyProtocol) listenFlags.push('proxy_protocol')
  const trusted = usesProxyProtocol ? (parameters.trustedProxies ?? settings['proxy-real-ip-cidr']) : []
  const server = [
    ...listenAddresses(model).map((address) => directive('listen', listenArgument(address, localPort), ...listenFlags)),
    ...renderProxyProtocolTimeout(usesProxyProtocol, settings),
    ...trusted.map((range) => directive('set_real_ip_from', literal(range))),
    ...(mode.usesNjsScript ? [directive('js_access', 'streams.access')] : renderSourceRanges(stream, model)),
    ...(protocol === 'TLS' ? [directive('ssl_preread', 'on')] : []),
    ...renderSessionLimits(protocol === 'UDP', model, mode.isStreamOnly),
    ...(protocol === 'UDP' ? [] : [directive('proxy_half_close', 'on')]),
    ...renderTimeouts(stream, model),
    ...pass,
  ]
  return [...nodes, block('server', [], server)]
}

/**
 * Renders the targets directly into the configuration, for an nginx without the njs script. `pass` belongs in the
 * server, and `nodes` in the `stream` block.
 */
function renderTargets(
  stream: GatewayStream,
  model: Model,
): { readonly nodes: readonly ConfigNode[]; readonly pass: readonly ConfigNode[] } {
  const { options } = model
  const hosts = servedStreamHosts(stream, model)
  // `*` stands for all other server names. If no route serves it, add it without targets, which closes the connection.
  const fallback = hosts.some(({ hostname }) => hostname === '*') ? [] : [{ hostname: '*', targets: [] }]
  const choices = [...hosts, ...fallback].map(({ hostname, targets }) => ({
    hostname,
    ...renderWeightedTargets(targets, options),
  }))
  const nodes = choices.flatMap((choice) => choice.nodes)
  // Only TLS has a server name to route by. TCP and UDP ports have the single entry `*`.
  if (stream.protocol !== 'TLS')
    return { nodes, pass: renderVariableProxyPass(choices[0]?.value ?? literal(''), options) }
  const variable = `$gateway_${stream.localPort}`
  const byName = block(
    'map',
    ['$ssl_preread_server_name', variable],
    [
      directive('hostnames'),
      ...choices.map(({ hostname, value }) => directive(hostname === '*' ? 'default' : escapeMapKey(hostname), value)),
    ],
  )
  return { nodes: [...nodes, byName], pass: renderVariableProxyPass(interpolated(variable), options) }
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
