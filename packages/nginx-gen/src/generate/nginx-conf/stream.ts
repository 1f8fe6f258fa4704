// Renders the `stream` block: the ports of the TCP and UDP ConfigMaps, the stream listeners of Gateways, and SSL
// passthrough.
//
// The ingress controller runs two nginx processes. `renderStream` renders the block of the "HTTP nginx". The other
// exports also serve stream-nginx.ts, which configures the "TCP/UDP nginx". Both can load a script for njs, nginx's
// JavaScript module, which picks the endpoint for a connection.

import { parseIp } from '@kubewire/kube-model'
import { block, type ConfigNode, directive, literal, raw } from '../../language/syntax/node.ts'
import { settings as settingTable } from '../../read/config-map/registry.ts'
import type { Model } from '../../read/model/model.ts'
import type { StreamService } from '../../read/model/stream.ts'
import { renderSessionLimits, renderSessionZones } from './connections.ts'
import { renderGatewayPassthrough } from './gateway-passthrough.ts'
import { renderGatewayStream } from './gateway-streams.ts'
import { listenAddresses, listenArgument, renderProxyProtocolTimeout } from './listeners.ts'
import { renderErrorLog, renderStreamLogs } from './logs.ts'
import { renderPassthrough } from './passthrough.ts'
import { recordsPassthroughSessions, renderPassthroughRecording } from './passthrough-sessions.ts'
import type { ConfigPaths } from './paths.ts'
import { type RenderModel, uniqueNodes } from './render-model.ts'
import { renderResolver } from './resolver.ts'
import { renderNjsProxyPass, renderNjsScriptSetup } from './stream-script.ts'
import { renderDnsNameProxyPass, renderUpstream, type StreamMode } from './stream-target.ts'

/** Renders the `stream` block of the HTTP nginx, or nothing if no port, snippet or log setting needs it. */
export function renderStream({ model, paths }: RenderModel): readonly ConfigNode[] {
  const { options } = model
  const snippets = streamSnippetsOf(model)
  const streams = model.gateway?.streams ?? []
  const gatewayPorts = [...streams, ...(model.gateway?.passthrough ?? [])]
  const hostnameCount =
    gatewayPorts.flatMap(({ hosts }) => hosts).length + model.servers.filter(({ passthrough }) => passthrough).length
  const routesByHostname = options.sslPassthrough || gatewayPorts.some(({ protocol }) => protocol === 'TLS')
  const hasPorts = model.stream.length + gatewayPorts.length > 0 || options.sslPassthrough
  const isNeeded = hasPorts || snippets.length > 0 || changesStreamLogSetting(model)
  if (!isNeeded) return []
  // The njs script records open SSL passthrough connections, so that those that newer access rules reject can be
  // closed.
  const recordsSessions = paths.streamScript !== undefined && recordsPassthroughSessions(model)
  return [
    block(
      'stream',
      [],
      [
        ...renderStreamSettings(model, paths),
        ...renderStreamRealIp(model),
        ...(routesByHostname ? renderMapSizes(hostnameCount) : []),
        ...uniqueNodes([
          ...renderStreamServers(model, paths, { isStreamOnly: false, usesNjsScript: false }),
          // nginx fails over between endpoints only if a DNS name resolves to several, so the script runs a small DNS
          // server. Its UDP port has the same number as the TCP port of the built-in default backend.
          ...(paths.streamScript === undefined
            ? []
            : renderNjsScriptSetup(paths.streamScript, options.defaultServerPort, options)),
          ...(recordsSessions ? renderPassthroughRecording(model) : []),
          ...renderGatewayPassthrough(model, paths, recordsSessions),
          ...(options.sslPassthrough ? renderPassthrough(model, paths, recordsSessions) : []),
        ]),
        ...snippets.map((text) => raw(text)),
      ],
    ),
  ]
}

/** Returns the non-empty stream snippets of the ConfigMap and of Ingresses. */
export function streamSnippetsOf({ settings, streamSnippets }: Model): readonly string[] {
  return [settings['stream-snippet'], ...streamSnippets].filter((text) => text !== '')
}

/** Renders the logs and the resolver, which apply to all servers of a `stream` block. */
export function renderStreamSettings(model: Model, paths: ConfigPaths): readonly ConfigNode[] {
  return [...renderStreamLogs(model, paths), renderErrorLog(model, paths), ...renderResolver(model, paths)]
}

/** Renders map hash sizes that are large enough for the given number of host names. */
export function renderMapSizes(hostnameCount: number): readonly ConfigNode[] {
  return [directive('map_hash_bucket_size', 512), directive('map_hash_max_size', Math.max(2048, 4 * hostnameCount))]
}

/**
 * Renders the servers and upstreams for the ports of the TCP and UDP ConfigMaps (`model.stream`) and the stream
 * listeners of Gateways. `mode.isStreamOnly` is true in the TCP/UDP nginx.
 */
export function renderStreamServers(model: Model, paths: ConfigPaths, mode: StreamMode): readonly ConfigNode[] {
  const streams = model.gateway?.streams ?? []
  if (model.stream.length + streams.length === 0) return []
  // No `upstream` blocks are needed if the njs script picks the endpoints.
  const withUpstreams = mode.usesNjsScript
    ? []
    : model.stream.filter((service) => !isResolvedPerConnection(service, model, paths))
  return [
    ...renderSessionZones(),
    ...withUpstreams.map((service) => renderUpstream(upstreamName(service), service.endpoints)),
    ...uniqueNodes([
      ...model.stream.map((service) => renderConfigMapPortServer(service, model, paths, mode)),
      ...streams.flatMap((stream) => renderGatewayStream(stream, model, paths, mode)),
    ]),
  ]
}

/**
 * Reports whether the ConfigMap changes a stream log setting. The controller finds and ignores invalid settings by
 * running `nginx -t` on the HTTP nginx's configuration only. That configuration then needs a `stream` block with the
 * setting, even though the streams run in the TCP/UDP nginx.
 */
function changesStreamLogSetting({ settings, options }: Model): boolean {
  const keys = ['log-format-stream', 'stream-access-log-path'] as const
  // `options.host` is set only in a running controller. `fallback` is the setting's default value.
  return options.host !== undefined && keys.some((key) => settings[key] !== settingTable[key].fallback)
}

function upstreamName({ protocol, port }: StreamService): string {
  return `${protocol.toLowerCase()}-${port}`
}

/**
 * Reports whether nginx resolves the service's DNS name for each connection. In an `upstream` block, a name that does
 * not resolve would make every reload fail.
 */
function isResolvedPerConnection(
  { endpoints }: StreamService,
  { options }: Model,
  { resolvers }: ConfigPaths,
): boolean {
  const canResolve = resolvers.length > 0 || options.host?.hasResolver === true
  return canResolve && endpoints.some(({ address }) => parseIp(address) === undefined)
}

/**
 * Renders the trusted proxies for `enable-real-ip`. The source address in their PROXY header then counts as the
 * client's, including in the PROXY header that nginx sends to a Service.
 */
export function renderStreamRealIp({ settings }: Model): readonly ConfigNode[] {
  if (!settings['enable-real-ip']) return []
  return settings['proxy-real-ip-cidr'].map((range) => directive('set_real_ip_from', literal(range)))
}

function renderConfigMapPortServer(
  service: StreamService,
  model: Model,
  paths: ConfigPaths,
  mode: StreamMode,
): ConfigNode {
  const { settings } = model
  const isUdp = service.protocol === 'UDP'
  // Without `reuseport`, the datagrams of one UDP session would reach different workers.
  const listen = [...(isUdp ? ['udp', 'reuseport'] : []), ...(service.acceptsProxyProtocol ? ['proxy_protocol'] : [])]
  return block(
    'server',
    [],
    [
      ...listenAddresses(model).map((address) => directive('listen', listenArgument(address, service.port), ...listen)),
      ...renderProxyProtocolTimeout(service.acceptsProxyProtocol, settings),
      ...renderSessionLimits(isUdp, model, mode.isStreamOnly),
      isUdp ? directive('proxy_responses', settings['proxy-stream-responses']) : directive('proxy_half_close', 'on'),
      directive('proxy_timeout', literal(settings['proxy-stream-timeout'])),
      directive('proxy_next_upstream', settings['proxy-stream-next-upstream'] ? 'on' : 'off'),
      directive('proxy_next_upstream_timeout', literal(settings['proxy-stream-next-upstream-timeout'])),
      directive('proxy_next_upstream_tries', settings['proxy-stream-next-upstream-tries']),
      ...(mode.usesNjsScript ? renderNjsProxyPass(model.options) : renderServiceProxyPass(service, model, paths)),
      ...(service.sendsProxyProtocol ? [directive('proxy_protocol', 'on')] : []),
    ],
  )
}

function renderServiceProxyPass(service: StreamService, model: Model, paths: ConfigPaths): readonly ConfigNode[] {
  const [first] = service.endpoints
  return first === undefined || !isResolvedPerConnection(service, model, paths)
    ? [directive('proxy_pass', upstreamName(service))]
    : renderDnsNameProxyPass(first, service.service.namespace ?? 'default', model.options)
}
