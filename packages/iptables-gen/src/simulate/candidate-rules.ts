// Speeds up the iptables packet simulator by indexing long chains by destination address and port. Without the index,
// every packet would be tested against the rules of every Service.

import { familyBits } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { PacketState } from '../packet.ts'
import type { Rule } from '../ruleset/rule.ts'

/** Chains with at most this many rules are not worth indexing. */
const maxUnindexedRules = 32

/**
 * Returns the rules that could match the packet, with their indexes, in chain order. The result stays valid while the
 * packet traverses the chain, because a rule that changes the destination, such as DNAT, also ends the traversal.
 */
export function findCandidateRules(rules: readonly Rule[], packet: PacketState): Iterable<readonly [number, Rule]> {
  const { destination, destinationPort, isDestinationUnknown } = packet
  if (rules.length <= maxUnindexedRules || isDestinationUnknown || destinationPort === undefined) return rules.entries()
  const index = rulesByDestination(rules)
  // The key `undefined` holds the rules that require neither a single address nor a single port.
  const candidates = [undefined, destination.text, destinationPort].flatMap((key) => index.get(key) ?? [])
  return candidates.sort(([indexA], [indexB]) => indexA - indexB)
}

// Files each rule under one key: the single address that it requires, or else its single port, or else `undefined`.
// `memoizeByIdentity` caches the index for each list of rules.
const rulesByDestination = memoizeByIdentity((rules: readonly Rule[]) =>
  Map.groupBy(rules.entries(), ([, rule]) => exactDestinationOf(rule).address ?? exactDestinationOf(rule).port),
)

/** Returns the single destination address and the single destination port that a rule requires, if it has them. */
export function exactDestinationOf({ matches }: Rule): { readonly address?: string; readonly port?: number } {
  const sole: { address?: string; port?: number } = {}
  for (const match of matches) {
    // A /32 or /128 prefix is a single address.
    if (match.kind === 'destination' && !match.negated && match.cidr.bits === familyBits(match.cidr.family))
      sole.address = match.cidr.address.text
    const range = match.kind === 'ports' ? match.destination : undefined
    if (range !== undefined && !range.negated && range.first === range.last) sole.port = range.first
  }
  return sole
}
