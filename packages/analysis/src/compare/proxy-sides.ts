// The common interface to an iptables ruleset or an nftables table of one IP family, through which `proxy compare`
// simulates packets in either proxy mode. iptables-ruleset.ts and nftables-ruleset.ts implement it.

import type { Machine, Packet } from '@kubewire/iptables-gen'
import type { Cidr } from '@kubewire/kube-model'
import type { OutcomeDistribution } from './packet-outcomes.ts'

/** An inclusive range of IP addresses. */
export type SourceRange = Pick<Cidr, 'first' | 'last'>

/** What one ruleset does with a packet. */
export interface PacketResult {
  /** The possible outcomes with their probabilities, since a Service chooses an endpoint at random. */
  readonly outcomes: OutcomeDistribution
  /** The session affinity timeout, or 0 without session affinity. */
  readonly affinitySeconds: number
  /** The ranges that the packet's source was checked against: load balancer source ranges and the Pod network. */
  readonly sourceRanges: readonly SourceRange[]
  /** A rule or condition that the packet reached and the simulator does not understand. */
  readonly unsupportedRule: string | undefined
}

/** A destination that has a Service rule. `address` is undefined for a node port. */
export interface RuleDestination {
  readonly protocol: string
  readonly address: string | undefined
  readonly port: number
}

/** One of the two rulesets that are compared: that of the running node, or Kubewire's. */
export interface ComparedRuleset {
  readonly listDestinations: () => readonly RuleDestination[]
  /** Follows a packet through the rules, on a node whose own addresses and other state are in `machine`. */
  readonly simulate: (packet: Packet, machine: Machine) => PacketResult
}
