// Simulates a packet against an iptables ruleset for `explainProxy`. It uses the details that the user gave about the
// node, and states the assumptions made for the rest.

import {
  explainPacket,
  type Machine,
  type Packet,
  type Ruleset,
  simulatePacket,
  type Trace,
} from '@kubewire/iptables-gen'
import { presumptions as assumptionTexts, listingToSave, parseIpSets } from '@kubewire/iptables-gen/internal'
import type { Explanation, Node, Problem, WithProblems } from '@kubewire/kube-model'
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

/** The names of the conditions that the simulator assumes. */
type AssumptionNames = NonNullable<Machine['presumes']>

/**
 * Traces the packet through the ruleset, and explains the result. If the rules were saved from a node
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
  // Saved rules may test conditions that the packet does not determine, such as a rate limit. `assumptionTexts` maps
  // the name of each such condition to a description of its usual case, which the simulator then assumes.
  const assumptions = rules === undefined ? [] : [...assumptionTexts.keys()]
  const machine: Machine = { localAddresses: nodeCidrs, ipSets: parseIpSets(ipSets), presumes: assumptions }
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
  const resultDiffersAssuming = (names: AssumptionNames): boolean =>
    explainPacket(simulatePacket(ruleset, packet, { ...machine, presumes: names })).what !== explanation.what
  parts.push(...decisiveAssumptions(assumptions, resultDiffersAssuming))
  parts.push(...assumptionsAboutUnseenRules(rules.text, ruleset, problems))
  return { trace, explanation: { ...explanation, what: parts.join('; ') } }
}

/** Describes the assumptions without which the result changes. If they matter only in combination, describes all. */
function decisiveAssumptions(
  assumptions: AssumptionNames,
  resultDiffersAssuming: (names: AssumptionNames) => boolean,
): readonly string[] {
  if (!resultDiffersAssuming([])) return []
  const decisive = assumptions.filter((name) => resultDiffersAssuming(assumptions.filter((other) => other !== name)))
  const mentioned = decisive.length > 0 ? decisive : assumptions
  return [`assuming ${mentioned.map((name) => assumptionTexts.get(name)).join(' and ')}`]
}

/** Describes the rules that the node may have, but that the saved text lacks or that could not be read. */
function assumptionsAboutUnseenRules(
  savedText: string,
  ruleset: Ruleset,
  problems: readonly Problem[],
): readonly string[] {
  const parts: string[] = []
  if (/^# Warning: ip6?tables-legacy tables present/m.test(savedText))
    parts.push('assuming that the iptables-legacy rules of this node do not apply')
  if (problems.length > 0) parts.push('assuming that the unreadable lines do not apply')
  // `listingToSave` returns a value only for the output of `iptables -S`, which may cover only some tables.
  if (listingToSave(savedText) !== undefined)
    parts.push(`assuming no tables other than ${Object.keys(ruleset.tables).join(', ')}`)
  return parts
}
