// The result types of the iptables simulator: every path that a packet can take, with its probability and the rules
// that matched. The path forks at a random match, such as kube-proxy's choice of an endpoint. It also forks at a match
// that the simulator cannot evaluate, and the path on which that rule matches records an "assumption".

import type { Packet, PacketState } from '../packet.ts'
import type { Rule } from '../ruleset/rule.ts'
import type { TableName } from '../ruleset/ruleset.ts'

/** A rule that matched the packet, or a chain policy that dropped it. */
export interface TraceStep {
  readonly table: TableName
  /** The netfilter hook at which the packet was traversing the table. */
  readonly hook: string
  readonly chain: string
  /** The rule's position in the chain, starting at 1. It is 0 for a policy. */
  readonly position: number
  readonly rule?: Rule
  readonly before: PacketState
  /** The packet after the rule, if the rule changed it. */
  readonly after?: PacketState
  /** The probability that the rule matches, if it has a random match. */
  readonly probability?: number
  /** Descriptions of what the simulator could not evaluate and assumed to be true in this step. */
  readonly assumes?: readonly string[]
}

/** One path that the packet can take, and its result. */
export interface Outcome {
  readonly verdict: 'accept' | 'drop' | 'reject'
  /** The `--reject-with` type, if the packet was rejected. */
  readonly rejectsWith?: string
  /** The probability of this path, from 0 to 1, given its assumptions. */
  readonly probability: number
  readonly packet: PacketState
  /** Whether the packet was delivered locally, forwarded, or sent out by a local process. */
  readonly path: 'input' | 'forward' | 'output'
  readonly steps: readonly TraceStep[]
  /** The assumptions of all steps. */
  readonly assumptions: readonly string[]
}

/**
 * The paths that a packet can take. Their probabilities add up to 1, unless some paths depend on assumptions or were
 * omitted (`isCut`).
 */
export interface Trace {
  readonly packet: Packet
  readonly outcomes: readonly Outcome[]
  /** True if the simulator reached its branch limit and omitted some paths. */
  readonly isCut: boolean
}

/**
 * The prefix that identifies an assumption about a `-j` target which the simulator does not support. The full text is
 * "the unmodelled target NAME neither changes nor drops the packet".
 */
export const unmodelledTargetPrefix = 'the unmodelled target'
