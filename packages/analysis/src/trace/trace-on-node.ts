// Simulates a packet against an iptables ruleset for `explainProxy`. It uses the details that the user gave about the
// node, and states the assumptions made for the rest.

import {
  explainPacket,
  listingToSave,
  type Machine,
  type Packet,
  parseIpSets,
  presumptions,
  type Ruleset,
  simulatePacket,
  type Trace,
} from '@kubewire/iptables-gen'
import type { Explanation, Node, WithProblems } from '@kubewire/kube-model'
import { parseNodeAddress, preparePacketOnNode } from '../layers/packet-on-node.ts'

/** Details of a node that manifests do not contain. */
export interface NodeDetails {
  /**
   * The output of `iptables-save`, `iptables -S` or `nft list ruleset`. If given, it is traced instead of the rules
   * generated from the manifests.
   */
  readonly rules?: { readonly text: string; readonly fileName: string } | undefined
  /** The node's own addresses, in addition to those of its Node object. */
  readonly nodeAddresses?: readonly string[]
  readonly inInterface?: string
  readonly outInterface?: string
  /** The output of `ipset save`. */
  readonly ipSets?: string
}

/**
 * Traces the packet `sentPacket` through the ruleset, and explains the result. If the rules were saved from a node
 * (`details.rules`), the explanation's summary line (`what`) also lists the assumptions. `problems` are the lines of
 * those rules that could not be read.
 */
export function traceIptablesOnNode(
  { value: ruleset, problems }: WithProblems<Ruleset>,
  sentPacket: Packet,
  node: Node | undefined,
  details: NodeDetails,
): { readonly trace: Trace; readonly explanation: Explanation } {
  const { rules, nodeAddresses = [], ipSets = '' } = details
  const { packet, localAddresses: nodeCidrs } = preparePacketOnNode(sentPacket, node, details)
  // Saved rules may test conditions that the packet does not determine, such as a rate limit. `presumptions` maps the
  // name of each such condition to a description of its usual case. The simulator assumes those listed in `presumes`.
  const presumes = rules === undefined ? [] : [...presumptions.keys()]
  const machine: Machine = { localAddresses: nodeCidrs, ipSets: parseIpSets(ipSets), presumes }
  const trace = simulatePacket(ruleset, packet, machine)
  const explanation = explainPacket(trace)
  if (rules === undefined) return { trace, explanation }
  const parts = [explanation.what]
  // The node's addresses are not known, so also trace the case in which the destination is one of them.
  if (node === undefined && nodeAddresses.length === 0) {
    const { text } = packet.destination
    const { what } = explainPacket(
      simulatePacket(ruleset, packet, { ...machine, localAddresses: [...nodeCidrs, parseNodeAddress(text)] }),
    )
    if (what !== explanation.what) parts.push(`or, if ${text} is an address of this node (--node-address), ${what}`)
  }
  // Mention the assumptions without which the result changes. If they matter only in combination, mention them all.
  const resultDiffersAssuming = (names: typeof presumes): boolean =>
    explainPacket(simulatePacket(ruleset, packet, { ...machine, presumes: names })).what !== explanation.what
  if (resultDiffersAssuming([])) {
    const decisive = presumes.filter((name) => resultDiffersAssuming(presumes.filter((other) => other !== name)))
    const mentioned = decisive.length > 0 ? decisive : presumes
    parts.push(`assuming ${mentioned.map((name) => presumptions.get(name)).join(' and ')}`)
  }
  if (/^# Warning: ip6?tables-legacy tables present/m.test(rules.text))
    parts.push('assuming that the iptables-legacy rules of this node do not apply')
  if (problems.length > 0) parts.push('assuming that the unreadable lines do not apply')
  // `listingToSave` returns a value only for the output of `iptables -S`, which may cover only some tables.
  if (listingToSave(rules.text) !== undefined)
    parts.push(`assuming no tables other than ${Object.keys(ruleset.tables).join(', ')}`)
  return { trace, explanation: { ...explanation, what: parts.join('; ') } }
}
