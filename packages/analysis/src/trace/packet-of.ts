// `kubewire proxy explain` traces a packet through a node's kube-proxy rules. This file builds that packet from the
// `--from` and `--to` flags, and picks the node. It does no I/O, so the command line and the browser UI share it.

import type { Packet } from '@kubewire/iptables-gen'
import { type ClusterSnapshot, contains, type Ip, type Node, parseCidr, sortedObjects } from '@kubewire/kube-model'
import { ArgumentError } from '../errors.ts'
import { localAddresses, nodeAddressCidrs } from '../input/proxy-input.ts'
import { parseConnectionEnd } from '../layers/connection-end.ts'

/** The source and destination of a packet, each an address or a reference such as `pod/shop/tea`. */
export interface PacketEnds {
  readonly from: string
  readonly to: string
  /** If empty, the protocol of the Service port, or else `tcp`. */
  readonly protocol: string
}

/**
 * Builds the packet as it enters the rules of `node`. A packet from one of the node's own addresses counts as locally
 * generated. The name of a dual-stack object gives its address in the other end's IP family.
 *
 * @throws ArgumentError if the source, destination or protocol is invalid, or the two addresses are of different IP
 * families
 */
export function buildPacket(ends: PacketEnds, snapshot: ClusterSnapshot, node: Node | undefined): Packet {
  if (ends.from.startsWith('service/')) {
    throw new ArgumentError(
      'expected --from with an address, pod/NAMESPACE/NAME or node/NAME, found a Service, which cannot be a packet source',
    )
  }
  const protocol = ends.protocol.toLowerCase()
  if (!['', 'tcp', 'udp', 'sctp'].includes(protocol)) {
    throw new ArgumentError(`expected --protocol tcp, udp or sctp, found ${JSON.stringify(ends.protocol)}`)
  }
  const from = parseConnectionEnd(ends.from, snapshot, parseConnectionEnd(ends.to, snapshot).ip.family)
  const to = parseConnectionEnd(ends.to, snapshot, from.ip.family)
  if (from.ip.family !== to.ip.family) {
    throw new ArgumentError(`expected two addresses of one family, found ${from.ip.text} and ${to.ip.text}`)
  }
  const isLocal = localAddresses(node).some((cidr) => contains(cidr, from.ip))
  return {
    entry: isLocal ? 'local' : 'arriving',
    protocol: protocol === '' ? (to.protocol ?? 'tcp') : protocol,
    source: from.ip,
    destination: to.ip,
    ...(from.port === undefined ? {} : { sourcePort: from.port }),
    ...(to.port === undefined ? {} : { destinationPort: to.port }),
  }
}

/**
 * Returns the name of the node whose rules apply to a packet, or an empty string if that cannot be determined. In order
 * of preference: a node named as the destination or source, the source Pod's node, or the node whose addresses or Pod
 * CIDRs include the source address.
 */
export function nodeForPacket({ from, to }: PacketEnds, snapshot: ClusterSnapshot): string {
  const { nodes, pods } = snapshot
  const [, name = ''] = /^node\/([^:]+)/.exec(to) ?? /^node\/([^:]+)/.exec(from) ?? []
  if (name !== '') return name
  const [, namespace = '', pod = ''] = /^pod\/([^/]+)\/(.+)$/.exec(from) ?? []
  const { nodeName = '' } = pods.get(pod, namespace)?.spec ?? {}
  if (nodes.get(nodeName) !== undefined) return nodeName
  const source = parseConnectionEnd(from, snapshot).ip
  const owner = sortedObjects(nodes).find((node) => isOnNode(source, node))
  return owner?.metadata?.name ?? ''
}

/** Reports whether an address belongs to the node or to its Pod CIDRs. */
function isOnNode(ip: Ip, node: Node): boolean {
  const { podCIDR, podCIDRs = podCIDR === undefined ? [] : [podCIDR] } = node.spec ?? {}
  const networks = podCIDRs.map(parseCidr).filter((cidr) => cidr !== undefined)
  return [...nodeAddressCidrs(node), ...networks].some((cidr) => contains(cidr, ip))
}
