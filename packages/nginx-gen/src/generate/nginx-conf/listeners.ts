// Renders `listen` directives, for both HTTP and stream servers. nginx accepts socket options only once per address, so
// among the HTTP servers only the catch-all server has them.

import { familyOf } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { type Argument, type ConfigNode, directive, list, literal, word } from '../../language/syntax/node.ts'
import type { ControllerOptions } from '../../read/flags/controller-options.ts'
import { hasHttp2Directive } from '../../read/flags/nginx-version.ts'
import type { Model } from '../../read/model/model.ts'
import { catchAllHost } from '../../read/model/server.ts'

/** Renders the HTTP and HTTPS `listen` directives of the server for `host`. */
export function renderListeners(model: Model, host: string): readonly ConfigNode[] {
  if (host !== catchAllHost) return nonDefaultListeners(model)
  const reusePort = model.settings['reuse-port'] ? ['reuseport'] : []
  return renderListenDirectives(model, ['default_server', ...reusePort, ...backlogParameter(model.options)])
}

// Cached per model, because thousands of servers have the same listeners.
const nonDefaultListeners = memoizeByIdentity((model: Model) => renderListenDirectives(model, []))

function renderListenDirectives(model: Model, defaultServerParameters: readonly string[]): readonly ConfigNode[] {
  const { settings, options } = model
  const listenParameters = [...(settings['use-proxy-protocol'] ? ['proxy_protocol'] : []), ...defaultServerParameters]
  // Newer versions of nginx enable HTTP/2 with a directive, and older ones with a parameter of `listen`.
  const usesHttp2Directive = hasHttp2Directive(options)
  const http2 = settings['use-http2'] && !usesHttp2Directive ? ['http2'] : []
  // With SSL passthrough, a stream server owns the HTTPS port. It forwards the connections that nginx must decrypt
  // itself to `passthroughProxyPort`, always with a PROXY protocol header.
  const httpsPort = options.sslPassthrough ? options.passthroughProxyPort : options.httpsPort
  const passthroughProxyProtocol = options.sslPassthrough && !settings['use-proxy-protocol'] ? ['proxy_protocol'] : []
  const addresses = listenAddresses(model)
  const httpsListener = (address: string): ConfigNode =>
    directive(
      'listen',
      listenArgument(address, httpsPort),
      ...passthroughProxyProtocol,
      ...listenParameters,
      'ssl',
      ...http2,
    )
  // The SSL passthrough listener always forwards to 127.0.0.1, even if `bind-address` does not include it.
  const coversLoopback = addresses.some((address) => ['', '0.0.0.0', '127.0.0.1'].includes(address))
  const needsLoopback = options.sslPassthrough && !coversLoopback
  return [
    ...addresses.flatMap((address) => [
      directive('listen', listenArgument(address, options.httpPort), ...listenParameters),
      httpsListener(address),
    ]),
    ...(needsLoopback ? [httpsListener('127.0.0.1')] : []),
    ...(settings['use-http2'] && usesHttp2Directive ? [directive('http2', 'on')] : []),
  ]
}

/**
 * Returns the addresses to listen on for each enabled IP family: those of `bind-address`, or else the wildcard address.
 * The empty string represents all IPv4 addresses.
 */
export function listenAddresses({ settings, options }: Model): readonly string[] {
  const hasIpv6 = options.ipv6 && !settings['disable-ipv6']
  const bound = settings['bind-address']
  const ipv4 = bound.filter((address) => familyOf(address) === 4)
  const ipv6 = bound.filter((address) => familyOf(address) === 6)
  if (ipv4.length === 0) ipv4.push('')
  if (ipv6.length === 0) ipv6.push('::')
  return hasIpv6 ? [...ipv4, ...ipv6] : ipv4
}

/** Formats the first argument of `listen` as `port`, `address:port` or `[address]:port`. */
export function listenArgument(address: string, port: number): Argument {
  if (address === '') return word(port)
  const host = familyOf(address) === 6 ? `[${address}]` : address
  return list(':', literal(host), word(port))
}

/** Returns the `backlog=` parameter of `listen`, which is `net.core.somaxconn`, or nothing if that is unknown. */
export function backlogParameter({ backlog }: ControllerOptions): readonly string[] {
  return backlog === undefined ? [] : [`backlog=${backlog}`]
}

/**
 * Renders `proxy_protocol_timeout` for a stream server that expects the PROXY protocol. A connection that has not sent
 * its header yet counts against no session limit, so nginx's default wait of 30 s is too long.
 */
export function renderProxyProtocolTimeout(
  usesProxyProtocol: boolean,
  settings: Model['settings'],
): readonly ConfigNode[] {
  return usesProxyProtocol
    ? [directive('proxy_protocol_timeout', literal(settings['proxy-protocol-header-timeout']))]
    : []
}
