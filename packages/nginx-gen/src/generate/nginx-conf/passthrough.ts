// Renders the stream servers for SSL passthrough. Called by stream.ts.
//
// The first hop listens on the HTTPS port and routes by SNI name, either to the HTTPS server or to a second hop. It
// adds a PROXY protocol header to every connection, because nginx cannot enable that per name. Each passthrough backend
// therefore has a second hop, a server on a Unix socket that removes the header so that the backend sees plain TLS.

import { joinHostPort, parseIp } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import { type Argument, block, type ConfigNode, directive, literal, word } from '../../language/syntax/node.ts'
import type { Model } from '../../read/model/model.ts'
import { firstHopKeepalive, secondHop } from './gateway-passthrough.ts'
import { connectTimeout } from './gateway-streams.ts'
import { backlogOf, listenAddresses, listenArgument, renderHeaderTimeout } from './listeners.ts'
import type { ConfigPaths } from './paths.ts'
import { renderHopSource, sharedSource } from './real-ip.ts'
import { renderRecordedTarget } from './sessions.ts'
import { renderHeadlessPass } from './stream-script.ts'
import { renderChoice, renderNamedTarget } from './stream-target.ts'
import { mapKey, wildcardPattern } from './variables.ts'

/** A host whose TLS connections are passed through to `target`, the `address:port` of its backend. */
interface PassthroughHost {
  readonly host: string
  readonly target: string
  /** The directives with which the host's second hop connects to the backend. */
  readonly pass: readonly ConfigNode[]
  /** The blocks that `pass` needs in the `stream` block, such as an upstream. */
  readonly nodes: readonly ConfigNode[]
}

/**
 * Renders the SNI map and both hops, for the `stream` block. If `recordsSessions` is set, the njs script records each session
 * that is passed through.
 */
export function renderPassthrough(
  model: Model,
  { streamDir, streamScript }: ConfigPaths,
  recordsSessions: boolean,
): readonly ConfigNode[] {
  const { options, settings, servers } = model
  // The HTTPS server, which terminates TLS for all names that are not passed through.
  const httpsServer = word(`127.0.0.1:${options.passthroughProxyPort}`)
  // The socket is named after its target, so that after a reload the old workers still reach the same backend through
  // it.
  const socketOf = (target: string): Argument => literal(`unix:${streamDir}/${hashText(target).slice(0, 16)}.sock`)
  const hosts = servers.flatMap(
    ({ host, passthrough, passthroughBackend: backend, locations }): readonly PassthroughHost[] => {
      if (passthrough === undefined) return []
      const target = joinHostPort(passthrough.address, passthrough.port)
      // `passthroughBackend` is set only for a headless Service, whose endpoints nginx must balance itself.
      if (backend !== undefined) {
        if (streamScript !== undefined)
          return [{ host, target, pass: [connectTimeout, ...renderHeadlessPass(backend, options)], nodes: [] }]
        const { value, nodes } = renderChoice([{ weight: 1, backend }], options)
        return [{ host, target, pass: [connectTimeout, directive('proxy_pass', value)], nodes }]
      }
      // nginx resolves a target that is a host name, and the lookup counts against the quota of a namespace. Use that
      // of the Ingress for `/`, which is the last location because they are sorted longest first.
      const namespace = locations.at(-1)?.route.ingress?.namespace ?? 'default'
      const pass =
        parseIp(passthrough.address) === undefined
          ? renderNamedTarget(passthrough, namespace, options)
          : [directive('proxy_pass', literal(target))]
      return [{ host, target, pass, nodes: [] }]
    },
  )
  const entries = new Map(hosts.map(({ host, target }) => [host, socketOf(target)]))
  for (const name of namesUnderWildcards(
    model,
    hosts.map(({ host }) => host),
  ))
    if (!entries.has(name)) entries.set(name, httpsServer)
  // Adds the TLSRoutes of Gateways that have no ports of their own, and therefore share this first hop.
  for (const gatewayPort of model.gateway?.passthrough ?? [])
    if (gatewayPort.own === undefined)
      for (const { hostname } of gatewayPort.hosts) entries.set(hostname, secondHop(gatewayPort, streamDir))
  const isProxied = settings['use-proxy-protocol']
  // ingress-nginx has no idle timeout here, and nginx's default of ten minutes would close idle WebSockets.
  const timeout = directive('proxy_timeout', '7d')
  const halfClose = directive('proxy_half_close', 'on')
  const source = renderHopSource(sharedSource(model), options.httpsPort, {
    variable: '$passthrough_target',
    terminating: httpsServer.text,
  })
  const recorded = renderRecordedTarget('$passthrough_target', httpsServer.text, recordsSessions)
  return [
    ...source.stream,
    ...recorded.stream,
    ...hosts.flatMap(({ nodes }) => nodes),
    block(
      'map',
      ['$ssl_preread_server_name', '$passthrough_target'],
      [
        directive('default', httpsServer),
        ...[...entries].map(([host, target]) =>
          directive(host.startsWith('*.') ? wildcardPattern(host).text.replace('~', '~*') : mapKey(host), target),
        ),
      ],
    ),
    block(
      'server',
      [],
      [
        ...listenAddresses(model).map((address) =>
          directive(
            'listen',
            listenArgument(address, options.httpsPort),
            ...(isProxied ? ['proxy_protocol'] : []),
            ...backlogOf(options),
            firstHopKeepalive,
          ),
        ),
        ...(isProxied
          ? settings['proxy-real-ip-cidr'].map((range) => directive('set_real_ip_from', literal(range)))
          : []),
        ...renderHeaderTimeout(isProxied, settings),
        directive('access_log', 'off'),
        directive('ssl_preread', 'on'),
        directive('proxy_protocol', 'on'),
        ...source.server,
        halfClose,
        timeout,
        recorded.pass,
      ],
    ),
    // The second hops: one server for each distinct target.
    ...[...new Map(hosts.map(({ target, pass }) => [target, pass]))]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([target, pass]) =>
        block(
          'server',
          [],
          [
            directive('listen', socketOf(target), 'proxy_protocol'),
            directive('set_real_ip_from', 'unix:'),
            halfClose,
            timeout,
            ...pass,
          ],
        ),
      ),
  ]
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
