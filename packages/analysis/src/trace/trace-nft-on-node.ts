// Simulates a packet against the nftables table of kube-proxy on one node, for `kubewire proxy explain`.

import { type NftTrace, type Packet, type ParsedNftRuleset, traceNftPacket } from '@kubewire/iptables-gen'
import type { Node } from '@kubewire/kube-model'
import { parseNodeAddress, preparePacketOnNode } from '../layers/packet-on-node.ts'
import type { NodeDetails } from './trace-on-node.ts'

/**
 * Returns the trace and its explanation, whose summary line (`what`) lists the assumptions made in parsing the table.
 * `details` is what the user supplied about the node beyond its Node object, such as addresses and interfaces.
 */
export function traceNftOnNode(
  { table, assumptions }: ParsedNftRuleset,
  sentPacket: Packet,
  node: Node | undefined,
  details: NodeDetails,
): NftTrace {
  const { packet, localAddresses } = preparePacketOnNode(sentPacket, node, details)
  const { trace, explanation } = traceNftPacket(table, packet, { localAddresses })
  const parts = [explanation.what]
  const { text } = packet.destination
  // With a saved ruleset (`details.rules`) but no Node or node addresses, the destination may be the node itself. Trace
  // that case too, and report it if the outcome differs. A cluster IP is never a node's address.
  const mayBeLocal = details.rules !== undefined && node === undefined && !details.nodeAddresses?.length
  if (mayBeLocal && !table.sets.get('cluster-ips')?.elements.includes(text)) {
    const { what } = traceNftPacket(table, packet, {
      localAddresses: [...localAddresses, parseNodeAddress(text)],
    }).explanation
    if (what !== explanation.what) parts.push(`or, if ${text} is an address of this node (--node-address), ${what}`)
  }
  const what = [...parts, ...assumptions.map((one) => `assuming that ${one}`)].join('; ')
  return { trace, explanation: { ...explanation, what } }
}
