// Simulates a packet in one iptables chain and the chains that it jumps to. At a random match, or one that the
// simulator cannot evaluate (such as an unsupported module), the simulation forks, and both branches are followed.

import { LimitError } from '@kubewire/kube-model/internal'
import { type Match, matchDefinition } from '../match/registry.ts'
import type { PacketState } from '../packet.ts'
import type { Chain } from '../ruleset/chain.ts'
import type { Rule } from '../ruleset/rule.ts'
import type { Table } from '../ruleset/ruleset.ts'
import type { TargetEffect } from '../target/define.ts'
import { targetDefinition } from '../target/registry.ts'
import { assumeAll, assumeNotAll, assumptionOf, type PathAssumptions } from './assumptions.ts'
import { findCandidateRules } from './candidate-rules.ts'
import type { HookStage } from './hooks.ts'
import {
  type CandidateRule,
  type PacketBranch,
  type RuleChance,
  recordMatchedRule,
  withAssumption,
  withPacket,
} from './packet-branch.ts'
import { unmodelledTargetPrefix } from './trace.ts'

/** How a branch left a rule or chain. */
export interface ChainResult {
  readonly branch: PacketBranch
  /**
   * `fall-through` means no verdict, so the next rule runs. `returned` leaves the current chain, after RETURN or after
   * the target chain of a goto has ended.
   */
  readonly exit: 'fall-through' | 'returned' | 'accept' | 'drop' | 'reject'
  readonly rejectsWith?: string
}

/** The limits of one simulation, shared by all chains that the packet traverses. */
export interface SimulationLimits {
  /** How many more times a branch may fork at a match that cannot be evaluated. */
  forksLeft: number
  /** Set once a fork has been refused because `forksLeft` was used up. The results may then lack some branches. */
  hasHitForkLimit: boolean
  /** The number of rule matches so far, over all branches. */
  matchCount: number
}

const maxDepth = 64
const maxMatches = 500_000

/**
 * Runs a packet through a chain, and returns the result of every branch. `stage` names the current table and netfilter
 * hook. Throws a `LimitError` if `maxDepth` or `maxMatches` is exceeded.
 */
export function walkChain(
  table: Table,
  chain: Chain,
  start: PacketBranch,
  stage: HookStage,
  limits: SimulationLimits,
  depth = 0,
): readonly ChainResult[] {
  if (depth > maxDepth)
    throw new LimitError(`chains form a loop or are nested deeper than ${maxDepth}: the kernel would reject them`)
  const results: ChainResult[] = []
  // The branches that are still in this chain, and so reach the next rule.
  let activeBranches: PacketBranch[] = [start]
  for (const [i, rule] of findCandidateRules(chain.rules, start.packet)) {
    if (activeBranches.length === 0) break
    const next: PacketBranch[] = []
    for (const branch of activeBranches) {
      const chance = evaluateMatches(rule, branch.packet)
      if (chance.probability === 0) {
        next.push(branch)
        continue
      }
      if (++limits.matchCount > maxMatches) throw new LimitError(`the packet matches more than ${maxMatches} rules`)
      const candidate = { rule, chain, position: i + 1, chance }
      for (const result of runRule(candidate, branch, { table, stage, limits, depth })) {
        if (result.exit === 'fall-through') next.push(result.branch)
        else results.push(result)
      }
    }
    activeBranches = next
  }
  // The calling chain continues both when the packet reaches the end of this chain and when it returns early.
  return [
    ...results.map((result) => (result.exit === 'returned' ? { ...result, exit: 'fall-through' as const } : result)),
    ...activeBranches.map((branch) => ({ branch, exit: 'fall-through' as const })),
  ]
}

/** The arguments of `walkChain` that a jump passes on to the next chain. */
interface WalkContext {
  readonly table: Table
  readonly stage: HookStage
  readonly limits: SimulationLimits
  readonly depth: number
}

function evaluateMatches(rule: Rule, packet: PacketState): RuleChance {
  let probability = 1
  let unevaluatedMatches: Match[] | undefined
  for (const match of rule.matches) {
    const definition = matchDefinition(match)
    // The result is a boolean, `unknown`, or the probability of a random match.
    const result = definition.evaluate(match, packet)
    if (result === false) return { probability: 0, unevaluatedMatches: [] }
    if (result === 'unknown') unevaluatedMatches = [...(unevaluatedMatches ?? []), match]
    else if (result !== true) probability *= result
  }
  return { probability, unevaluatedMatches: unevaluatedMatches ?? [] }
}

// Returns the branches through a rule that may match. A branch on which it does not match, if there is one, comes
// first.
function runRule(candidate: CandidateRule, branch: PacketBranch, walk: WalkContext): readonly ChainResult[] {
  return candidate.chance.unevaluatedMatches.length === 0
    ? forkOnRandomMatch(candidate, branch, branch.pathAssumptions, walk)
    : forkOnUnevaluatedMatches(candidate, branch, walk)
}

/**
 * Runs a rule whose matches all succeed under `pathAssumptions`, except that a random match may fail. In that case the
 * rule is skipped with the remaining probability.
 */
function forkOnRandomMatch(
  candidate: CandidateRule,
  branch: PacketBranch,
  pathAssumptions: PathAssumptions,
  walk: WalkContext,
): readonly ChainResult[] {
  const { rule, chance } = candidate
  const skipped =
    chance.probability < 1
      ? [skipRule(branch, { pathAssumptions, probability: branch.probability * (1 - chance.probability) })]
      : []
  const matchedBranch = recordMatchedRule({ ...branch, pathAssumptions }, candidate, walk.stage)
  return [...skipped, ...applyTarget(rule, matchedBranch, walk)]
}

/** Runs a rule with matches that cannot be evaluated, assuming once that they all succeed and once that one fails. */
function forkOnUnevaluatedMatches(
  candidate: CandidateRule,
  branch: PacketBranch,
  walk: WalkContext,
): readonly ChainResult[] {
  const { chain, position, chance } = candidate
  const { stage } = walk
  // For a match that cannot be evaluated, a branch assumes an outcome and keeps to it in later rules. Some matches can
  // give a different result in each rule, so `ruleId` limits the assumption about them to this rule.
  const ruleId = `${stage.table} ${stage.hook} ${chain.name} ${position}`
  const assumptions = chance.unevaluatedMatches.map((condition) => assumptionOf(condition, branch.packet, ruleId))
  // The branch's assumptions if the rule matches, and if it does not. `undefined` means that an earlier assumption
  // rules that case out.
  const assumedIfMatched = assumeAll(branch.pathAssumptions, assumptions)
  const assumedIfMissed = assumeNotAll(branch.pathAssumptions, assumptions)
  if (assumedIfMatched === undefined) return [skipRule(branch)]
  if (assumedIfMissed === undefined) return forkOnRandomMatch(candidate, branch, assumedIfMatched, walk)
  if (!takeFork(walk.limits)) return [skipRule(branch)]
  const results = forkOnRandomMatch(candidate, branch, assumedIfMatched, walk)
  // Do not fork the branch for a rule without an effect, such as one that only logs or counts.
  const hasEffect = results.some((result) => result.exit !== 'fall-through' || result.branch.packet !== branch.packet)
  if (!hasEffect) return [skipRule(branch)]
  return [skipRule(branch, { pathAssumptions: assumedIfMissed }), ...results]
}

/** Returns the result for a branch on which the rule does not match, so that the next rule runs. */
function skipRule(branch: PacketBranch, changes?: Partial<PacketBranch>): ChainResult {
  return { branch: { ...branch, ...changes }, exit: 'fall-through' }
}

// Uses up one fork, and returns false if none is left. Each rule that cannot be evaluated may double the number of
// branches, so past the limit such rules are assumed not to match.
function takeFork(limits: SimulationLimits): boolean {
  limits.forksLeft--
  if (limits.forksLeft >= 0) return true
  limits.hasHitForkLimit = true
  return false
}

function applyTarget(rule: Rule, branch: PacketBranch, walk: WalkContext): readonly ChainResult[] {
  if (rule.target === undefined) return [{ branch, exit: 'fall-through' }]
  const effect = targetDefinition(rule.target).simulate(rule.target, branch.packet)
  switch (effect.kind) {
    case 'continue':
      return [{ branch: withPacket(branch, effect.packet), exit: 'fall-through' }]
    case 'accept':
      return [{ branch: withPacket(withAssumption(branch, effect.assumption), effect.packet), exit: 'accept' }]
    case 'drop':
      return [{ branch, exit: 'drop' }]
    case 'reject':
      return [{ branch, exit: 'reject', rejectsWith: effect.rejectType }]
    case 'jump':
      return jumpTo(effect, branch, walk)
    case 'return':
      return [{ branch, exit: 'returned' }]
    case 'unknown':
      return forkAtUnknownTarget(branch, rule.target.kind === 'opaque' ? rule.target.name : rule.target.kind)
  }
}

/** Forks the branch at a target that is not modelled, because it may either continue with the next rule or accept. */
function forkAtUnknownTarget(entered: PacketBranch, name: string): readonly ChainResult[] {
  const branch = withAssumption(entered, `${unmodelledTargetPrefix} ${name} neither changes nor drops the packet`)
  return [
    { branch, exit: 'fall-through' },
    { branch, exit: 'accept' },
  ]
}

function jumpTo(
  effect: Extract<TargetEffect, { readonly kind: 'jump' }>,
  branch: PacketBranch,
  walk: WalkContext,
): readonly ChainResult[] {
  const chain = walk.table.get(effect.chain)
  if (chain === undefined) return [{ branch, exit: 'fall-through' }]
  const results = walkChain(walk.table, chain, branch, walk.stage, walk.limits, walk.depth + 1)
  // After a jump, the current chain continues. After a goto, reaching the end of the target chain also ends the
  // current chain.
  if (effect.returnsToCaller) return results
  return results.map((result) => (result.exit === 'fall-through' ? { ...result, exit: 'returned' as const } : result))
}
