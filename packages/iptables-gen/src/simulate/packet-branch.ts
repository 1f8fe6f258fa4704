// The state of one branch of an iptables packet simulation, and the functions with which walk-chain.ts advances it. The
// simulation forks into branches at a rule that may or may not match. Each branch records the rules that it matched as
// "steps". A branch is immutable, so the functions return updated copies.

import { type Match, matchDefinition } from '../match/registry.ts'
import type { PacketState } from '../packet.ts'
import type { Chain } from '../ruleset/chain.ts'
import type { Rule } from '../ruleset/rule.ts'
import type { PathAssumptions } from './assumptions.ts'
import type { HookStage } from './hooks.ts'
import type { TraceStep } from './trace.ts'

/** A linked list of steps, newest first. Branches share its tail. */
export interface StepList {
  readonly step: TraceStep
  readonly previous: StepList | undefined
}

/** The state of one path through the ruleset. */
export interface PacketBranch {
  readonly packet: PacketState
  readonly probability: number
  readonly steps: StepList | undefined
  /** What the branch has assumed about matches that cannot be evaluated, so that later rules stay consistent. */
  readonly pathAssumptions: PathAssumptions
}

/** The chance that a rule matches, given that the matches that cannot be evaluated all succeed. */
export interface RuleChance {
  readonly probability: number
  readonly unevaluatedMatches: readonly Match[]
}

/** A rule that may match the packet, with its 1-based position in its chain. */
export interface CandidateRule {
  readonly rule: Rule
  readonly chain: Chain
  readonly position: number
  readonly chance: RuleChance
}

/** Records a matched rule as a step of the branch, and applies any `-m recent --set`. The target is not applied yet. */
export function recordMatchedRule(
  branch: PacketBranch,
  { rule, chain, position, chance }: CandidateRule,
  stage: HookStage,
): PacketBranch {
  const step: TraceStep = {
    table: stage.table,
    hook: stage.hook,
    chain: chain.name,
    position,
    rule,
    before: branch.packet,
    ...(chance.probability < 1 ? { probability: chance.probability } : {}),
    ...(chance.unevaluatedMatches.length > 0
      ? { assumes: chance.unevaluatedMatches.map((condition) => matchDefinition(condition).describe(condition)) }
      : {}),
  }
  return {
    ...branch,
    packet: withRecentLists(branch.packet, rule),
    probability: branch.probability * chance.probability,
    steps: { step, previous: branch.steps },
  }
}

/** Adds an assumption, if there is one, to the branch's last step. */
export function withAssumption(branch: PacketBranch, text: string | undefined): PacketBranch {
  const { steps } = branch
  if (text === undefined || steps === undefined) return branch
  return { ...branch, steps: { ...steps, step: { ...steps.step, assumes: [...(steps.step.assumes ?? []), text] } } }
}

// Adds the packet's source to the lists of the rule's `-m recent --set` matches, so that later rules find it there.
function withRecentLists(packet: PacketState, rule: Rule): PacketState {
  const names = rule.matches.flatMap((match) => (match.kind === 'recent' && match.action === 'set' ? [match.name] : []))
  if (names.length === 0) return packet
  const { machine } = packet
  return { ...packet, machine: { ...machine, recentLists: new Set([...(machine.recentLists ?? []), ...names]) } }
}

/**
 * Replaces the branch's packet, and records the change in the last step. At the first DNAT, it also saves the
 * untranslated destination in the packet's `original`.
 */
export function withPacket(branch: PacketBranch, after: PacketState): PacketBranch {
  const { destination, destinationPort, isDnat } = branch.packet
  const packet = after.isDnat && !isDnat ? { ...after, original: { destination, destinationPort } } : after
  if (packet === branch.packet || branch.steps === undefined) return { ...branch, packet }
  const { step, previous } = branch.steps
  return { ...branch, packet, steps: { step: { ...step, after: packet }, previous } }
}
