// Prepares a packet for simulation against a node's iptables or nftables rules.

import type { Packet } from '@kubewire/iptables-gen'
import { type Cidr, cidrOf, contains, familyBits, type Node, parseIp } from '@kubewire/kube-model'
import { ArgumentError } from '../errors.ts'
import { localAddresses } from '../input/proxy-input.ts'

/** What the user specified: further addresses of the node, and the packet's input and output interfaces. */
interface PacketNodeOptions {
  readonly nodeAddresses?: readonly string[]
  readonly inInterface?: string
  readonly outInterface?: string
}

/**
 * Returns the node's local addresses, and the packet with its interfaces and `entry`. `entry` is `local` (sent by the
 * node itself) if the source is a local address and no input interface is given. Otherwise it is `arriving`.
 */
export function preparePacketOnNode(
  packet: Packet,
  node: Node | undefined,
  { nodeAddresses = [], inInterface, outInterface }: PacketNodeOptions,
): { readonly packet: Packet; readonly localAddresses: readonly Cidr[] } {
  const nodeCidrs = [...localAddresses(node), ...nodeAddresses.map(parseNodeAddress)]
  const entry = !inInterface && nodeCidrs.some((cidr) => contains(cidr, packet.source)) ? 'local' : 'arriving'
  return {
    packet: { ...packet, entry, ...(inInterface ? { inInterface } : {}), ...(outInterface ? { outInterface } : {}) },
    localAddresses: nodeCidrs,
  }
}

/** Parses a value of `--node-address` into a /32 or /128 CIDR. Throws an ArgumentError if it is not an IP address. */
export function parseNodeAddress(address: string): Cidr {
  const ip = parseIp(address)
  if (ip !== undefined) return cidrOf(ip, familyBits(ip.family))
  throw new ArgumentError(`expected --node-address with an IP address, found ${JSON.stringify(address)}`)
}
