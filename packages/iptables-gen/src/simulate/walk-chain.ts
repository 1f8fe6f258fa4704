// Simulates a packet's way through one iptables chain and the chains that it jumps to. At a random match, or one that
// the simulator cannot evaluate (such as an unsupported module), the path forks and both branches are followed. Each
// path records the rules that it matched as "steps". Called by run.ts for each built-in chain.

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
import { type TraceStep, unmodelledTargetPrefix } from './trace.ts'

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
  /** What this path has assumed about matches that cannot be evaluated, so that later rules stay consistent with it. */
  readonly pathAssumptions: PathAssumptions
}

/** How a path left a rule or chain. */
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
  /** How many more times a path may fork at a match that cannot be evaluated. */
  forksLeft: number
  /** Set once a fork has been refused because `forksLeft` was used up. The results may then lack some paths. */
  hasHitForkLimit: boolean
  /** The number of rule matches so far, over all paths. */
  matchCount: number
}

const maxDepth = 64
const maxMatches = 500_000

/**
 * Runs a packet through a chain, and returns the result of every path. `stage` names the current table and netfilter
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
  // The paths that are still in this chain, and so reach the next rule.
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

/** The chance that a rule matches, given that its `unknown` matches, which cannot be evaluated, all succeed. */
interface RuleChance {
  readonly probability: number
  readonly unevaluatedMatches: readonly Match[]
}

/** A rule that may match the packet, with its 1-based position in its chain. */
interface CandidateRule {
  readonly rule: Rule
  readonly chain: Chain
  readonly position: number
  readonly chance: RuleChance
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
  let unknown: Match[] | undefined
  for (const match of rule.matches) {
    const definition = matchDefinition(match)
    // The result is a boolean, `unknown`, or the probability of a random match.
    const result = definition.evaluate(match, packet)
    if (result === false) return { probability: 0, unevaluatedMatches: [] }
    if (result === 'unknown') unknown = [...(unknown ?? []), match]
    else if (result !== true) probability *= result
  }
  return { probability, unevaluatedMatches: unknown ?? [] }
}

// Returns the paths through a rule that may match. A path on which it does not match, if there is one, comes first.
function runRule(candidate: CandidateRule, branch: PacketBranch, walk: WalkContext): readonly ChainResult[] {
  const { rule, chain, position, chance } = candidate
  const { stage } = walk
  const skipRule = (changes?: Partial<PacketBranch>): ChainResult => ({
    branch: { ...branch, ...changes },
    exit: 'fall-through',
  })
  // Returns the paths on which the matches that cannot be evaluated succeed. A random match may still skip the rule.
  const pathsIfMatched = (pathAssumptions: PathAssumptions): readonly ChainResult[] => [
    ...(chance.probability < 1
      ? [skipRule({ pathAssumptions, probability: branch.probability * (1 - chance.probability) })]
      : []),
    ...applyTarget(rule, recordMatchedRule({ ...branch, pathAssumptions }, candidate, stage), walk),
  ]
  if (chance.unevaluatedMatches.length === 0) return pathsIfMatched(branch.pathAssumptions)
  // For a match that cannot be evaluated, a path assumes an outcome and keeps to it in later rules. Some matches can
  // give a different result in each rule, so `ruleId` limits the assumption about them to this rule.
  const ruleId = `${stage.table} ${stage.hook} ${chain.name} ${position}`
  const assumptions = chance.unevaluatedMatches.map((condition) => assumptionOf(condition, branch.packet, ruleId))
  // The path's assumptions if the rule matches, and if it does not. `undefined` means that an earlier assumption rules
  // that case out.
  const assumedIfMatched = assumeAll(branch.pathAssumptions, assumptions)
  const assumedIfMissed = assumeNotAll(branch.pathAssumptions, assumptions)
  if (assumedIfMatched === undefined) return [skipRule()]
  if (assumedIfMissed === undefined) return pathsIfMatched(assumedIfMatched)
  if (!takeFork(walk.limits)) return [skipRule()]
  const results = pathsIfMatched(assumedIfMatched)
  // Do not fork the path for a rule without an effect, such as one that only logs or counts.
  const hasEffect = results.some((result) => result.exit !== 'fall-through' || result.branch.packet !== branch.packet)
  if (!hasEffect) return [skipRule()]
  return [skipRule({ pathAssumptions: assumedIfMissed }), ...results]
}

// Uses up one fork, and returns false if none is left. Each rule that cannot be evaluated may double the number of
// paths, so past the limit such rules are assumed not to match.
function takeFork(limits: SimulationLimits): boolean {
  limits.forksLeft--
  if (limits.forksLeft >= 0) return true
  limits.hasHitForkLimit = true
  return false
}

/** Records a matched rule as a step of the branch, and applies any `-m recent --set`. The target is not applied yet. */
function recordMatchedRule(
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

/** Forks the path at a target that is not modelled, because it may either continue with the next rule or accept. */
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
  // After a jump (`returnsToCaller`), the current chain continues. After a goto, reaching the end of the target chain also ends
  // the current chain.
  if (effect.returnsToCaller) return results
  return results.map((result) => (result.exit === 'fall-through' ? { ...result, exit: 'returned' as const } : result))
}

/** Adds an assumption, if there is one, to the branch's last step. */
function withAssumption(branch: PacketBranch, text: string | undefined): PacketBranch {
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
function withPacket(branch: PacketBranch, after: PacketState): PacketBranch {
  const { destination, destinationPort, isDnat } = branch.packet
  const packet = after.isDnat && !isDnat ? { ...after, original: { destination, destinationPort } } : after
  if (packet === branch.packet || branch.steps === undefined) return { ...branch, packet }
  const { step, previous } = branch.steps
  return { ...branch, packet, steps: { step: { ...step, after: packet }, previous } }
}
