// Renders the directives that determine the client's real IP address behind proxies, for HTTP servers and for SSL
// passthrough. Source: ingress-nginx 1.15 template; ngx_http_realip_module.
//
// The realip module replaces the address at most once per request, from one source (a header or the PROXY protocol). It
// makes two attempts: at *server level*, with the server's directives just after the request is read, and at *location
// level*, with the location's before the access checks.
//
// With SSL passthrough, a stream server (the "hop", see passthrough.ts) accepts all HTTPS connections. It forwards them
// to the HTTPS server over loopback, with the address of its own peer in a PROXY header.
//
// A port that takes the address from a proxy is in one of three cases. A *forwarding header* is an HTTP header such as
// X-Forwarded-For.
//
// 1. One source: it is read at server level, and locations need no directives.
// 2. A forwarding header behind the hop (`passthroughHidesClient`): the header is read at server level. If that does
//    not replace the address, the hop's PROXY header is read at location level.
// 3. The PROXY protocol and a forwarding header (`usesProtocolAndHeader`): nginx joins both in an *internal header*.
//    No address is trusted at server level, and that header is read at location level.

import { type Ip, ipOf, parseCidrSloppy, parseIp } from '@kubewire/kube-model'
import { block, type ConfigNode, directive, interpolated, list, literal } from '../../language/syntax/node.ts'
import type { GatewayPort } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { headerVariable } from './request-headers.ts'

/** How a port learns the client's address, and which proxies it trusts to report that address. */
export interface ClientAddressSource {
  /** The addresses and CIDR ranges of the trusted proxies. */
  readonly trustedProxies: readonly string[]
  readonly usesProxyProtocol: boolean
  /**
   * The request header that carries the address, if any. With the PROXY protocol, this is an internal header that nginx
   * sets itself.
   */
  readonly header: string | undefined
  /** Whether HTTPS connections arrive through the hop, which reports its peer in a PROXY header. */
  readonly isBehindPassthrough: boolean
}

/**
 * The loopback addresses from which the hop connects to the HTTPS server. It uses `trusted` if its own peer is a
 * trusted proxy, whose forwarding header may be used, and `untrusted` otherwise. `both` is the range of the two.
 */
const hopAddresses = { trusted: '127.0.4.44', untrusted: '127.0.4.45', both: '127.0.4.44/31' }

/** Reports whether an address is one of `hopAddresses`. */
export function isPassthroughHop(address: string): boolean {
  return address === hopAddresses.trusted || address === hopAddresses.untrusted
}

/** Returns the address source of the HTTP and HTTPS ports that serve Ingresses, according to the ConfigMap. */
export function ingressAddressSource({ settings, options }: Pick<Model, 'settings' | 'options'>): ClientAddressSource {
  const usesProxyProtocol = settings['use-proxy-protocol']
  const readsHeader = settings['use-forwarded-headers'] || (settings['enable-real-ip'] && !usesProxyProtocol)
  const header = settings[usesProxyProtocol ? 'forwarded-for-proxy-protocol-header' : 'forwarded-for-header']
  return {
    trustedProxies: usesProxyProtocol || readsHeader ? settings['proxy-real-ip-cidr'] : [],
    usesProxyProtocol,
    header: readsHeader ? header : undefined,
    isBehindPassthrough: options.sslPassthrough,
  }
}

/**
 * Returns the address source of one port of a Gateway that has its own Service. The Gateway's parameters override the
 * ConfigMap.
 */
export function gatewayAddressSource(
  { parameters = {}, isBehindPassthrough = false }: Pick<GatewayPort, 'parameters' | 'isBehindPassthrough'>,
  model: Model,
): ClientAddressSource {
  const ingressSource = ingressAddressSource(model)
  const { trustedProxies, usesProxyProtocol = ingressSource.usesProxyProtocol } = parameters
  if (trustedProxies === undefined && usesProxyProtocol === ingressSource.usesProxyProtocol)
    return { ...ingressSource, isBehindPassthrough }
  // A Gateway's own parameters give one source: the PROXY protocol if enabled, else X-Forwarded-For from its proxies.
  const readsHeader = trustedProxies !== undefined && !usesProxyProtocol
  const header = readsHeader ? 'X-Forwarded-For' : undefined
  return { trustedProxies: trustedProxies ?? [], usesProxyProtocol, header, isBehindPassthrough }
}

/**
 * Reports whether the hop can hide the client's address: a request without a trusted forwarding header keeps the hop's
 * loopback address until the location-level attempt.
 */
export function passthroughHidesClient({
  isBehindPassthrough,
  header,
  usesProxyProtocol,
}: ClientAddressSource): boolean {
  return isBehindPassthrough && header !== undefined && !usesProxyProtocol
}

/** Reports whether `passthroughHidesClient` is true for any port. */
export function anyPassthroughHidesClient(model: Model): boolean {
  const gatewaySources = (model.gateway?.ports ?? []).map((port) => gatewayAddressSource(port, model))
  return [ingressAddressSource(model), ...gatewaySources].some(passthroughHidesClient)
}

/** Renders the server-level realip directives, for the `http` block or a server. */
export function renderServerRealIp(source: ClientAddressSource): readonly ConfigNode[] {
  const { trustedProxies, header, isBehindPassthrough } = source
  if (passthroughHidesClient(source))
    return renderRealIpDirectives(header, [...trustedProxies.flatMap(withoutUntrustedHop), hopAddresses.trusted])
  // Trusts no address yet: until nginx overwrites the internal header, it contains whatever the client sent.
  if (usesProtocolAndHeader(source)) return renderRealIpDirectives(header, [])
  return trustedProxies.length > 0 || isBehindPassthrough
    ? renderRealIpDirectives(header, trustedProxyProtocolPeers(source))
    : []
}

/**
 * Renders the realip directives that every location needs. Returns none if those at server level are enough.
 */
export function renderLocationRealIp(source: ClientAddressSource): readonly ConfigNode[] {
  if (passthroughHidesClient(source)) return renderRealIpDirectives(undefined, [hopAddresses.both])
  return usesProtocolAndHeader(source) ? renderRealIpDirectives(source.header, trustedProxyProtocolPeers(source)) : []
}

/** Renders the realip directives and variables of the `http` block. */
export function renderRealIp(model: Model): readonly ConfigNode[] {
  const source = ingressAddressSource(model)
  return [
    ...renderServerRealIp(source),
    ...(usesProtocolAndHeader(source) ? renderInternalHeader(model.settings) : []),
    ...(anyPassthroughHidesClient(model) ? renderAddressVariables() : []),
  ]
}

/**
 * Renders the directives that make the hop connect from the `trusted` or `untrusted` one of `hopAddresses`, depending
 * on its peer. Returns one list for the `stream` block and one for the hop's server.
 *
 * @param port - the hop's port, which makes the variable names unique
 * @param targetVariable - the nginx variable that holds the address to which the hop connects
 * @param httpsServer - the address of the HTTPS server that terminates TLS
 */
export function renderPassthroughProxyBind(
  source: ClientAddressSource,
  port: number,
  targetVariable: string,
  httpsServer: string,
): Record<'stream' | 'server', readonly ConfigNode[]> {
  if (!passthroughHidesClient(source)) return { stream: [], server: [] }
  const sourceAddress = `$hop_address_${port}`
  const bindAddress = `$hop_bind_${port}`
  const entries = source.trustedProxies.map((range) => directive(range, hopAddresses.trusted))
  return {
    stream: [
      block('geo', [sourceAddress], [directive('default', hopAddresses.untrusted), ...entries]),
      // Binds only when connecting to the HTTPS server, because the other targets are Unix sockets.
      block('map', [targetVariable, bindAddress], [directive(httpsServer, sourceAddress)]),
    ],
    server: [directive('proxy_bind', bindAddress)],
  }
}

/** Reports whether the port takes the client's address from both the PROXY protocol and a forwarding header. */
export function usesProtocolAndHeader({ header, usesProxyProtocol }: ClientAddressSource): boolean {
  return usesProxyProtocol && header !== undefined
}

/** Returns the peers whose PROXY header is trusted. They include the hop, which by default connects from 127.0.0.1. */
export function trustedProxyProtocolPeers({
  trustedProxies,
  isBehindPassthrough,
}: ClientAddressSource): readonly string[] {
  return isBehindPassthrough ? [...trustedProxies, '127.0.0.1'] : trustedProxies
}

/** Renders the realip directives of one attempt. Without `header`, the address comes from the PROXY protocol. */
function renderRealIpDirectives(header: string | undefined, trusted: readonly string[]): readonly ConfigNode[] {
  return [
    directive('real_ip_header', literal(header ?? 'proxy_protocol')),
    directive('real_ip_recursive', 'on'),
    ...trusted.map((range) => directive('set_real_ip_from', literal(range))),
  ]
}

/**
 * Removes `hopAddresses.untrusted` (127.0.4.45) from a trusted range. Otherwise a range such as 127.0.0.0/8 would make
 * every peer of the hop trusted. For example, 127.0.4.44/30 gives 127.0.4.44/32 and 127.0.4.46/31.
 */
function withoutUntrustedHop(range: string): readonly string[] {
  const cidr = parseCidrSloppy(range.includes('/') ? range : `${range}/32`)
  const address = (parseIp(hopAddresses.untrusted) as Ip).value
  if (cidr?.family !== 4) return [range]
  if (address < cidr.first || address > cidr.last) return [range]
  // Halves the range repeatedly. Each time, the half without the address is kept, and the other is halved again.
  const kept: string[] = []
  for (let prefixLength = cidr.bits + 1; prefixLength <= 32; prefixLength++) {
    const size = 2n ** BigInt(32 - prefixLength)
    const halfWithAddress = address - (address % size)
    const otherHalf = halfWithAddress ^ size
    kept.unshift(`${ipOf(4, otherHalf).text}/${prefixLength}`)
  }
  return kept
}

/**
 * Defines `$kubewire_remote_addr` and `$kubewire_realip_remote_addr`. In every phase, they have the values that
 * `$remote_addr` and `$realip_remote_addr` would have without the hop.
 */
function renderAddressVariables(): readonly ConfigNode[] {
  const entries = [directive('default', 0), directive(hopAddresses.both, 1)]
  // Defines `$kubewire_NAME` as `$NAME`, or as the address in the PROXY header if the variable `isHop` is 1.
  const withoutHop = (isHop: string, name: string): ConfigNode =>
    block(
      'map',
      [isHop, `$kubewire_${name}`],
      [directive('default', `$${name}`), directive('1', '$proxy_protocol_addr')],
    )
  return [
    // This `geo` uses the connection's address implicitly. Naming `$remote_addr` would make nginx cache its value too
    // early.
    block('geo', ['$kubewire_is_hop'], entries),
    block('geo', ['$realip_remote_addr', '$kubewire_was_hop'], entries),
    withoutHop('$kubewire_is_hop', 'remote_addr'),
    withoutHop('$kubewire_was_hop', 'realip_remote_addr'),
  ]
}

/**
 * Fills the internal header for a port that uses both the PROXY protocol and forwarded headers. The header gets the
 * PROXY protocol's source address, preceded by the request's forwarded-for header if that address is trusted.
 */
function renderInternalHeader(settings: Model['settings']): readonly ConfigNode[] {
  const internal = settings['forwarded-for-proxy-protocol-header']
  const chain = interpolated(`${headerVariable(settings['forwarded-for-header'])}, $proxy_protocol_addr`)
  return [
    block(
      'geo',
      ['$proxy_protocol_addr', '$proxy_protocol_addr_trusted'],
      [directive('default', '0'), ...settings['proxy-real-ip-cidr'].map((range) => directive(range, '1'))],
    ),
    block(
      'map',
      ['$proxy_protocol_addr_trusted', '$forwarded_for_proxy_protocol'],
      [directive('default', '$proxy_protocol_addr'), directive('1', chain)],
    ),
    directive('more_set_input_headers', list('', literal(internal), ': ', '$forwarded_for_proxy_protocol')),
  ]
}
