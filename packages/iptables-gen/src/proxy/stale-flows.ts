// Determines which UDP conntrack entries must be deleted after endpoints change. UDP connections are never closed, so a
// client that keeps sending would otherwise stay pinned to a removed endpoint. TCP and SCTP entries are never deleted.
//
// `staleFlows` is the library function, and considers only the current Service ports. The daemon uses
// udp-flow-tracker.ts instead, which applies the same test through the helpers here, and also covers removed ports.
//
// Source: kube-proxy 1.37 pkg/proxy/conntrack/cleanup.go, including the reconciliation of Services without endpoints
// (kubernetes/kubernetes#139629).

import { joinHostPort } from '@kubewire/kube-model'
import type { ProxyOptions } from './options.ts'
import type { PortView } from './sections/section.ts'

/** A conntrack entry, with addresses in canonical form. */
export interface TrackedFlow {
  /** The protocol name in lower case. */
  readonly protocol: string
  readonly source: string
  readonly sourcePort: number
  /** The original destination, before DNAT. */
  readonly destination: string
  readonly destinationPort: number
  /** The source of replies, which after DNAT is the endpoint. */
  readonly replySource: string
  readonly replySourcePort: number
}

/** A conntrack entry to delete, and the reason. */
export interface StaleFlow<F extends TrackedFlow = TrackedFlow> {
  readonly flow: F
  /** The Service port, as `namespace/name` or `namespace/name:portName`. */
  readonly servicePort: string
  readonly reason: 'no-serving-endpoint' | 'endpoint-gone'
}

/** Where a Service port is reached: an `address:port` such as `'10.96.0.10:53'`, or a NodePort such as `30053`. */
export type UdpDestinationKey = string | number

/** A "front end": a UDP Service port at a destination, with its serving endpoints as `ip:port`. */
export interface UdpFrontEnd {
  readonly servicePort: string
  readonly servingEndpoints: ReadonlySet<string>
}

/** The front ends by destination. A destination has several if Services share it. */
export type UdpFrontEndIndex = ReadonlyMap<UdpDestinationKey, readonly UdpFrontEnd[]>

/** A predicate on an IP address in canonical form. */
export type AddressPredicate = (address: string) => boolean

/**
 * Returns the conntrack entries that are addressed to a UDP Service port, but whose replies do not come from one of its
 * serving endpoints.
 *
 * Only the `serving` condition matters, not readiness, termination, traffic policies or hints. If Services share a
 * destination, the endpoints of all of them count. As an exception, entries for a NodePort without any serving endpoint
 * are kept, as in kube-proxy.
 *
 * @param isNodePortAddress - reports whether the node serves NodePorts on an address. By default, a NodePort is matched
 * by its number alone, as in kube-proxy.
 */
export function staleFlows<F extends TrackedFlow>(
  flows: Iterable<F>,
  ports: readonly PortView[],
  isNodePortAddress: (address: string) => boolean = () => true,
): readonly StaleFlow<F>[] {
  const frontEnds = indexUdpFrontEnds(ports)
  const stale: StaleFlow<F>[] = []
  for (const flow of flows) {
    const portsAtDestination = findFrontEndsOfFlow(flow, frontEnds, isNodePortAddress)
    const [first] = portsAtDestination
    if (first === undefined || repliesFromEndpoint(flow, portsAtDestination)) continue
    const reason = portsAtDestination.some(({ servingEndpoints }) => servingEndpoints.size > 0)
      ? 'endpoint-gone'
      : 'no-serving-endpoint'
    stale.push({ flow, servicePort: first.servicePort, reason })
  }
  return stale
}

/** Indexes the UDP Service ports by destination. A NodePort without a serving endpoint is omitted. */
export function indexUdpFrontEnds(ports: Iterable<PortView>): UdpFrontEndIndex {
  const frontEnds = new Map<UdpDestinationKey, readonly UdpFrontEnd[]>()
  // `all` has every endpoint of the port, including those that this node does not use.
  for (const { facts: portInfo, all } of ports) {
    if (portInfo.protocol !== 'UDP') continue
    const servingEndpoints = new Set(all.filter((endpoint) => endpoint.isServing).map((endpoint) => endpoint.text))
    // `vips` are the load balancer IPs.
    const ips = [portInfo.clusterIp, ...portInfo.vips, ...portInfo.externalIps]
    const destinations: UdpDestinationKey[] = ips.map((ip) => joinHostPort(ip.text, portInfo.port))
    // Omit a NodePort without a serving endpoint, so that its entries are kept, as in kube-proxy.
    if (portInfo.nodePort !== undefined && servingEndpoints.size > 0) destinations.push(portInfo.nodePort)
    for (const destination of destinations)
      frontEnds.set(destination, [
        ...(frontEnds.get(destination) ?? []),
        { servicePort: portInfo.id, servingEndpoints },
      ])
  }
  return frontEnds
}

/** Returns the Service ports at a conntrack entry's original destination, or none if the entry is not UDP. */
export function findFrontEndsOfFlow(
  flow: TrackedFlow,
  frontEnds: UdpFrontEndIndex,
  isNodePortAddress: AddressPredicate,
): readonly UdpFrontEnd[] {
  if (flow.protocol !== 'udp') return []
  const byAddress = frontEnds.get(joinHostPort(flow.destination, flow.destinationPort)) ?? []
  const byNodePort = frontEnds.get(flow.destinationPort)
  return byNodePort !== undefined && isNodePortAddress(flow.destination) ? [...byAddress, ...byNodePort] : byAddress
}

/** Reports whether the entry's reply source is a serving endpoint of one of the Service ports. */
export function repliesFromEndpoint(flow: TrackedFlow, frontEnds: readonly UdpFrontEnd[]): boolean {
  const reply = joinHostPort(flow.replySource, flow.replySourcePort)
  return frontEnds.some(({ servingEndpoints }) => servingEndpoints.has(reply))
}

/**
 * Returns a predicate that reports whether the node serves NodePorts on an address. It never does on `::1`, because
 * localhost NodePorts exist only for IPv4. `isLocal` reports whether an address belongs to the node.
 */
export function nodePortAddressPredicate(
  { nodePortAddresses, localhostNodePorts }: Pick<ProxyOptions, 'nodePortAddresses' | 'localhostNodePorts'>,
  isLocal: AddressPredicate,
): AddressPredicate {
  return (address) => {
    if (address === '::1') return false
    const isLoopback = address.startsWith('127.')
    if (isLoopback && !localhostNodePorts) return false
    if (nodePortAddresses.kind === 'all') return isLoopback || isLocal(address)
    return nodePortAddresses.addresses.some(({ text }) => text === address)
  }
}
