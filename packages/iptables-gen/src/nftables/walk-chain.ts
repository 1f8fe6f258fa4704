// Evaluates one nftables chain, and the chains that it jumps to, against a packet. Each random choice forks the path,
// so that all outcomes are found. Where a rule cannot be evaluated, the path continues under an assumption, which is
// recorded as text for the user.
//
// A `branch` is one path so far. Each of its `steps` describes a rule: `where` is its position, such as `services rule
// 2`, `what` is its text, and `why` is the verdict map element that matched, if any.
//
// A rule's `exitReason` is a verdict, `fall-through` (the next rule runs) or `returned` (the rest of the chain is
// skipped). A chain that gives no verdict always reports `fall-through`.

import type { Explanation } from '@kubewire/kube-model'
import { LimitError, memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { PacketState } from '../packet.ts'
import { matchesCondition, packetLookupKey } from './match-packet.ts'
import { applyDnat, fallThrough, type NftPathState, type NftRunResult, withAssumption, withStep } from './path-state.ts'
import { printNftElement, printNftRule } from './print-rule.ts'
import { mergeDraws, runDrawStatement } from './simulate-draw.ts'
import type { NftVerdict, NftVerdictMapElement } from './table.ts'
import type { TraceableChain, TraceableStatement, TraceableTable } from './traceable.ts'

// These limits bound the simulator's stack, time and memory. Exceeding one throws a `LimitError`.
const maxDepth = 500
const maxChainsOnPath = 100_000
const maxPaths = 200_000

/**
 * Runs a chain and returns the result of every path through it. `chainStack` names the calling chains, for loop and
 * depth checks.
 */
export function runChain(
  table: TraceableTable,
  chain: TraceableChain,
  start: NftPathState,
  chainStack: readonly string[] = [],
): readonly NftRunResult[] {
  if (chainStack.length > maxDepth)
    throw new LimitError(`chains are nested deeper than ${maxDepth}: the kernel would reject them`)
  const lastEnteredChain = {
    name: chain.name,
    chainCount: (start.lastEnteredChain?.chainCount ?? 0) + 1,
    previous: start.lastEnteredChain,
  }
  if (lastEnteredChain.chainCount > maxChainsOnPath)
    throw new LimitError(`the packet enters more than ${maxChainsOnPath} chains`)
  const results: NftRunResult[] = []
  const walk: WalkContext = { table, chainStack: [...chainStack, chain.name] }
  // The paths that are still in this chain, and so reach the next rule.
  let activeBranches: readonly NftPathState[] = [{ ...start, lastEnteredChain }]
  for (const [i, rule] of chain.rules.entries()) {
    const ruleResults = activeBranches.flatMap((branch) => runRule(rule, `${chain.name} rule ${i + 1}`, branch, walk))
    if (ruleResults.length > maxPaths) throw new LimitError(`the packet can take more than ${maxPaths} paths`)
    activeBranches = ruleResults.filter(({ exitReason }) => exitReason === 'fall-through').map(({ branch }) => branch)
    for (const result of ruleResults) if (result.exitReason !== 'fall-through') results.push(result)
  }
  return [
    // For the caller, a chain that returned is the same as one that reached its end.
    ...mergeDraws(results).map((result) => (result.exitReason === 'returned' ? fallThrough(result.branch) : result)),
    ...activeBranches.map(fallThrough),
  ]
}

/** The table that is being evaluated, and the names of the chains on the stack, including the current one. */
interface WalkContext {
  readonly table: TraceableTable
  readonly chainStack: readonly string[]
}

function runRule(
  rule: TraceableChain['rules'][number],
  where: string,
  start: NftPathState,
  walk: WalkContext,
): readonly NftRunResult[] {
  const { table } = walk
  const { packet } = start
  // An unknown input interface is assumed to match no name. At the OUTPUT hook, a packet has no input interface, so
  // there is nothing to assume.
  const isInterfaceUnknown = packet.inInterface === undefined && packet.hook !== 'OUTPUT'
  let branch = start
  for (const condition of rule.when) {
    if (condition.kind === 'in-interface' && isInterfaceUnknown)
      branch = withAssumption(branch, `the input interface is not ${condition.name}`)
    if (!matchesCondition(table, condition, packet)) return [fallThrough(branch)]
  }
  // A rule that was parsed from the output of `nft list` has its original text. A generated rule must be printed.
  const what = 'text' in rule ? rule.text : printNftRule(rule, table.family, 'list')
  const results = runAction(rule.action, { where, what }, branch, walk)
  // Omit the steps of a rule that neither changed the packet nor ended the path, such as a jump to a chain where
  // nothing matched.
  return results.map((result) =>
    result.exitReason === 'fall-through' && result.branch.packet === packet
      ? fallThrough({ ...result.branch, steps: branch.steps })
      : result,
  )
}

/** Applies a rule's action to the path `before`. `step` describes the rule. */
function runAction(
  action: TraceableStatement,
  step: Explanation,
  before: NftPathState,
  walk: WalkContext,
): readonly NftRunResult[] {
  // Most actions continue from `branchWithStep`, which has this rule as its last step. Those that have no effect, or
  // that add a more detailed step of their own, continue from `before`.
  const branchWithStep = withStep(before, step)
  const { packet } = branchWithStep
  const withPacketChanges = (changes: Partial<PacketState>): NftPathState => ({
    ...branchWithStep,
    packet: { ...packet, ...changes },
  })
  switch (action.kind) {
    case 'verdict':
      return applyVerdict(action.verdict, branchWithStep, walk)
    case 'reject':
    case 'accept':
      return [{ branch: branchWithStep, exitReason: action.kind }]
    case 'return':
      return [{ branch: branchWithStep, exitReason: 'returned' }]
    case 'vmap': {
      const key = packetLookupKey(action.fields, packet)
      const element = elementsByKey(walk.table.maps.get(action.map)?.elements ?? []).get(key)?.[0]
      if (element === undefined) return [fallThrough(before)]
      return applyVerdict(element.verdict, withStep(before, { ...step, why: printNftElement(element) }), walk)
    }
    // `pick` goes to a random chain, and `translate` DNATs to a random address. Each choice becomes its own path.
    case 'pick': {
      const probability = branchWithStep.probability / action.chains.length
      return action.chains.flatMap((chain) =>
        applyVerdict({ kind: 'goto', chain }, { ...branchWithStep, probability }, walk),
      )
    }
    case 'translate':
      return action.to.map((to) => applyDnat(to, action.to.length, step.where, before))
    // `draw` DNATs to a random endpoint from a map of `--nftables-layout flat`.
    case 'draw':
      return runDrawStatement(action, before, walk.table)
    case 'mark':
      return [fallThrough(withPacketChanges({ mark: (packet.mark | action.mark) >>> 0 }))]
    case 'toggle-mark':
      return [fallThrough(withPacketChanges({ mark: (packet.mark ^ action.mark) >>> 0 }))]
    // `clears` has the mark bits that the rule toggles with XOR before it masquerades.
    case 'masquerade':
      return [
        {
          branch: withPacketChanges({ mark: (packet.mark ^ (action.clears ?? 0)) >>> 0, isSnat: true }),
          exitReason: 'accept',
        },
      ]
    // `unread` stands for a part of the rule that the parser does not support.
    case 'unread':
      return [fallThrough(withAssumption(before, `the unsupported ${step.where} (${step.what}) has no effect`))]
    // `remember` adds the client to a session affinity set, which does not affect this packet.
    case 'remember':
    case 'continue':
      return [fallThrough(before)]
  }
}

const elementsByKey = memoizeByIdentity((elements: readonly NftVerdictMapElement[]) =>
  Map.groupBy(elements, ({ key }) => key),
)

/** Applies a `drop`, `jump` or `goto`. A target chain that is missing or already on the stack counts as empty. */
function applyVerdict(
  verdict: NftVerdict,
  branch: NftPathState,
  { table, chainStack }: WalkContext,
): readonly NftRunResult[] {
  if (verdict.kind === 'drop') return [{ branch, exitReason: 'drop' }]
  const chain = table.chains.get(verdict.chain)
  const results =
    chain === undefined || chainStack.includes(chain.name)
      ? [
          fallThrough(
            withAssumption(branch, `the ${chain ? 'looping' : 'missing'} chain ${verdict.chain} has no effect`),
          ),
        ]
      : runChain(table, chain, branch, chainStack)
  if (verdict.kind === 'jump') return results
  // After a `goto`, evaluation does not continue with the next rule of this chain.
  return results.map((result) =>
    result.exitReason === 'fall-through' ? { ...result, exitReason: 'returned' } : result,
  )
}
