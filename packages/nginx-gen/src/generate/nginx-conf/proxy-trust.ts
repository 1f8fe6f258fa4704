// Renders nginx variables that say whether a request comes from a trusted proxy, so that its PROXY protocol header or
// its forwarding headers, such as X-Forwarded-For, may be believed. A `ClientAddressSource` lists a port's trusted
// proxies, and says how they report the client's address.

import { block, type ConfigNode, directive, interpolated } from '../../language/syntax/node.ts'
import {
  type ClientAddressSource,
  passthroughHidesClient,
  trustedProxyProtocolPeers,
  usesProtocolAndHeader,
} from './real-ip.ts'

/**
 * Renders a `geo` block that sets `variable` to 1 if the connection comes from a proxy whose PROXY header is trusted,
 * and to 0 otherwise.
 */
export function renderPeerTrust(source: ClientAddressSource, variable: string): ConfigNode {
  return renderIsInRanges('$realip_remote_addr', variable, trustedProxyProtocolPeers(source))
}

/**
 * Renders a block that sets `variable` to 1 if the sender of the HTTP headers is a trusted proxy, and to 0 otherwise. A
 * load balancer that uses the PROXY protocol only relays the headers, so it does not count as their sender.
 *
 * @param peerTrustVariable - the variable that `renderPeerTrust` sets; it is read only with the PROXY protocol
 */
export function renderSenderTrust(
  source: ClientAddressSource,
  variable: string,
  peerTrustVariable: string,
): ConfigNode {
  // If a location's realip directives may still change `$remote_addr`, it must not be read here, because nginx would
  // cache its earlier value. That applies to `usesProtocolAndHeader` and `passthroughHidesClient`.
  if (usesProtocolAndHeader(source)) {
    // Both the peer and the address in its PROXY header must be trusted. real-ip.ts defines
    // `$proxy_protocol_addr_trusted`.
    const entries = [directive('default', 0), directive('1:1', 1)]
    return block('map', [interpolated(`${peerTrustVariable}:$proxy_protocol_addr_trusted`), variable], entries)
  }
  // `$realip_remote_addr` is the connection's peer. Its `$kubewire_` variant is the peer of the SSL passthrough server,
  // for a connection that this server has relayed. With the PROXY protocol, the sender is the address in the PROXY
  // header, which realip has already put in `$remote_addr`.
  const peer = passthroughHidesClient(source) ? '$kubewire_realip_remote_addr' : '$realip_remote_addr'
  return renderIsInRanges(source.usesProxyProtocol ? '$remote_addr' : peer, variable, source.trustedProxies)
}

function renderIsInRanges(address: string, variable: string, ranges: readonly string[]): ConfigNode {
  return block('geo', [address, variable], [directive('default', 0), ...ranges.map((range) => directive(range, 1))])
}
