// A packet as it enters a node, given what the user knows about that node.

import type { Packet } from '@kubewire/iptables-gen'
import { type Cidr, cidrOf, contains, familyBits, type Node, parseIp } from '@kubewire/kube-model'
import { ArgumentError } from '../errors.ts'
import { localAddresses } from '../input/proxy-input.ts'

interface Known {
  readonly nodeAddresses?: readonly string[]
  readonly inInterface?: string
  readonly outInterface?: string
}

/** The packet with its entry point and interfaces, and the node's own addresses. */
export function placeOnNode(
  asked: Packet,
  node: Node | undefined,
  { nodeAddresses = [], inInterface, outInterface }: Known,
): { readonly packet: Packet; readonly localAddresses: readonly Cidr[] } {
  const own = [...localAddresses(node), ...nodeAddresses.map(hostPrefix)]
  const entry = !inInterface && own.some((cidr) => contains(cidr, asked.source)) ? 'local' : 'arriving'
  return {
    packet: { ...asked, entry, ...(inInterface ? { inInterface } : {}), ...(outInterface ? { outInterface } : {}) },
    localAddresses: own,
  }
}

/** An address as a network of one. */
export function hostPrefix(address: string): Cidr {
  const ip = parseIp(address)
  if (ip !== undefined) return cidrOf(ip, familyBits(ip.family))
  throw new ArgumentError(`expected --node-address with an IP address, found ${JSON.stringify(address)}`)
}
