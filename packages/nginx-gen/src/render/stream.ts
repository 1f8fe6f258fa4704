// The `stream` block: TCP and UDP services, the stream listeners of Gateways, and SSL passthrough.

import { joinHostPort, parseIp } from '@kubewire/kube-model'
import { block, type ConfigNode, directive, literal, raw } from '../config/node.ts'
import type { Model } from '../model/model.ts'
import type { StreamService } from '../model/stream.ts'
import { renderSessionLimits, renderSessionZones } from './connections.ts'
import { renderGatewayPassthrough } from './gateway-passthrough.ts'
import { renderGatewayStream } from './gateway-streams.ts'
import { listenAddresses, listenArgument } from './listeners.ts'
import { renderErrorLog, renderStreamLogs } from './logs.ts'
import { renderPassthrough } from './passthrough.ts'
import type { ConfigPaths } from './paths.ts'
import type { RenderModel } from './render-model.ts'
import { renderResolver } from './resolver.ts'
import { unique } from './server.ts'
import { renderChoice, renderNamedTarget, renderPass } from './stream-target.ts'

/** The whole block; nothing when no port is exposed. */
export function renderStream({ model, paths }: RenderModel): readonly ConfigNode[] {
  const { settings, options } = model
  const snippet = [settings['stream-snippet'], ...model.streamSnippets].filter((text) => text !== '')
  const streams = model.gateway?.streams ?? []
  const named = [...streams, ...(model.gateway?.passthrough ?? [])]
  const names =
    named.flatMap(({ hosts }) => hosts).length + model.servers.filter(({ passthrough }) => passthrough).length
  const hasMaps = options.sslPassthrough || named.some(({ protocol }) => protocol === 'TLS')
  if (model.stream.length + named.length === 0 && !options.sslPassthrough && snippet.length === 0) return []
  return [
    block(
      'stream',
      [],
      [
        ...renderStreamLogs(model, paths),
        renderErrorLog(model, paths),
        ...renderStreamRealIp(model),
        ...renderResolver(model, paths),
        ...(model.stream.length + streams.length > 0 ? renderSessionZones() : []),
        ...(hasMaps
          ? [directive('map_hash_bucket_size', 512), directive('map_hash_max_size', Math.max(2048, 4 * names))]
          : []),
        ...model.stream.filter((service) => !service.backend && !isLookedUp(service, model, paths)).map(renderUpstream),
        ...unique([
          ...model.stream.flatMap(({ backend }) =>
            backend ? renderChoice([{ weight: 1, backend }], options).nodes : [],
          ),
          ...model.stream.map((service) => renderService(service, model, paths)),
          ...streams.flatMap((stream) => renderGatewayStream(stream, model)),
          ...renderGatewayPassthrough(model, paths.streamDir),
        ]),
        ...(options.sslPassthrough ? renderPassthrough(model, paths.streamDir) : []),
        ...snippet.map((text) => raw(text)),
      ],
    ),
  ]
}

function upstreamName({ protocol, port }: StreamService): string {
  return `${protocol.toLowerCase()}-${port}`
}

function renderUpstream(service: StreamService): ConfigNode {
  const servers = service.endpoints.map(({ address, port }) =>
    directive('server', literal(joinHostPort(address, port))),
  )
  return block('upstream', [upstreamName(service)], servers)
}

/** Whether nginx looks the endpoint up at each connection: in an upstream a name that does not exist stops every change. */
function isLookedUp({ endpoints }: StreamService, { options }: Model, { resolvers }: ConfigPaths): boolean {
  const canResolve = resolvers.length > 0 || options.host?.hasResolver === true
  return canResolve && endpoints.some(({ address }) => parseIp(address) === undefined)
}

/** The sender of a PROXY header counts as the client, towards Services that get such a header, too. */
function renderStreamRealIp({ settings }: Model): ConfigNode[] {
  if (!settings['enable-real-ip']) return []
  return settings['proxy-real-ip-cidr'].map((range) => directive('set_real_ip_from', literal(range)))
}

function renderService(service: StreamService, model: Model, paths: ConfigPaths): ConfigNode {
  const { settings } = model
  const isUdp = service.protocol === 'UDP'
  const options = [...(isUdp ? ['udp'] : []), ...(service.acceptsProxyProtocol ? ['proxy_protocol'] : [])]
  return block(
    'server',
    [],
    [
      ...listenAddresses(model).map((address) =>
        directive('listen', listenArgument(address, service.port), ...options),
      ),
      ...renderSessionLimits(isUdp, model),
      isUdp ? directive('proxy_responses', settings['proxy-stream-responses']) : directive('proxy_half_close', 'on'),
      directive('proxy_timeout', literal(settings['proxy-stream-timeout'])),
      directive('proxy_next_upstream', settings['proxy-stream-next-upstream'] ? 'on' : 'off'),
      directive('proxy_next_upstream_timeout', literal(settings['proxy-stream-next-upstream-timeout'])),
      directive('proxy_next_upstream_tries', settings['proxy-stream-next-upstream-tries']),
      ...renderTarget(service, model, paths),
      ...(service.sendsProxyProtocol ? [directive('proxy_protocol', 'on')] : []),
    ],
  )
}

function renderTarget(service: StreamService, model: Model, paths: ConfigPaths): readonly ConfigNode[] {
  const {
    backend,
    endpoints: [first],
  } = service
  if (backend !== undefined)
    return renderPass(renderChoice([{ weight: 1, backend }], model.options).value, model.options)
  return first === undefined || !isLookedUp(service, model, paths)
    ? [directive('proxy_pass', upstreamName(service))]
    : renderNamedTarget(first, service.service.namespace ?? 'default', model.options)
}
