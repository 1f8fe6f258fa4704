// Evaluates one nftables chain, and the chains that it jumps to, against a packet. Each random choice forks the path,
// so that all outcomes are found. Called by simulate.ts for each base chain. Where a rule cannot be evaluated, the path
// continues under an assumption, which is recorded as text for the user.
//
// An `NftPathState` is one path so far. Each of its `steps` describes a rule: `where` is its position, such as
// `services rule 2`, `what` is its text, and `why` is the verdict map element that matched, if any.
//
// With `--nftables-layout flat`, a Service's endpoints are stored in an "endpoint map" under consecutive numbers
// ("slots"). A `runDrawStatement` statement picks a random slot and DNATs to its endpoint. If it is empty, the next rule runs.

import { type Explanation, groupBy, joinHostPort, parseIp } from '@kubewire/kube-model'
import { LimitError } from '@kubewire/kube-model/internal'
import { memoizeByIdentity } from '../once-per.ts'
import type { PacketState } from '../packet.ts'
import { matchesCondition, packetLookupKey } from './match-packet.ts'
import { printNftElement, printNftRule } from './print-rule.ts'
import type { DnatAddress, NftEndpointMapElement, NftStatement, NftVerdict, NftVerdictMapElement } from './table.ts'
import type { TraceableChain, TraceableStatement, TraceableTable } from './traceable.ts'

/** The state of one path through the table. */
export interface NftPathState {
  readonly packet: PacketState
  readonly probability: number
  readonly lastEnteredChain: EnteredChain | undefined
  /** The rules that had an effect. Paths share the same objects for their common steps. */
  readonly steps: readonly Explanation[]
  readonly assumptions: readonly string[]
}

/** A linked list of the chains that a path entered, newest first. Paths share its tail. */
interface EnteredChain {
  readonly name: string
  /** The length of the list up to and including this chain. */
  readonly chainCount: number
  readonly previous: EnteredChain | undefined
}

/**
 * How a path left a rule or chain. With `fall-through`, the next rule runs. With `returned`, evaluation resumes after
 * the last jump.
 */
export interface NftRunResult {
  readonly branch: NftPathState
  readonly exitReason: 'fall-through' | 'returned' | 'accept' | 'drop' | 'reject'
  /** The endpoint map element that a `runDrawStatement` statement selected. */
  readonly drawnElement?: NftEndpointMapElement
}

// These limits bound the simulator's stack, time and memory. Exceeding one throws a `LimitError`.
const maxDepth = 500
const maxChainsOnPath = 100_000
const maxPaths = 200_000

/**
 * Runs a chain and returns the result of every path through it. `chainStack` names the chains on the stack, for loop and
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

function fallThrough(branch: NftPathState): NftRunResult {
  return { branch, exitReason: 'fall-through' }
}

function withStep(branch: NftPathState, step: Explanation): NftPathState {
  return { ...branch, steps: [...branch.steps, step] }
}

function withAssumption(branch: NftPathState, assumption: string): NftPathState {
  return { ...branch, assumptions: [...branch.assumptions, assumption] }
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
  // Most actions continue from `branchWithStep`, which has this rule as its last step. Those that have no effect, or that add
  // a more detailed step of their own, continue from `before`.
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
    // `pick` goes to a random chain, and `applyDnat` DNATs to a random address. Each choice becomes its own path.
    case 'pick': {
      const probability = branchWithStep.probability / action.chains.length
      return action.chains.flatMap((chain) =>
        applyVerdict({ kind: 'goto', chain }, { ...branchWithStep, probability }, walk),
      )
    }
    case 'translate':
      return action.to.map((to) => applyDnat(to, action.to.length, step.where, before))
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
  groupBy(elements, ({ key }) => key),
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

/** Returns the path on which DNAT goes to this address, which is one of `choiceCount` equally likely ones. */
function applyDnat(
  { address, port }: DnatAddress,
  choiceCount: number,
  where: string,
  before: NftPathState,
): NftRunResult {
  const branch = withStep(before, { where, what: `dnat to ${joinHostPort(address, port)}` })
  const destination = parseIp(address) ?? branch.packet.destination
  const packet = { ...branch.packet, destination, destinationPort: port, isDnat: true }
  return { branch: { ...branch, packet, probability: branch.probability / choiceCount }, exitReason: 'accept' }
}

/**
 * Simulates a `runDrawStatement` statement that picks among the slots 0 to `slots - 1`. Returns one path for each filled slot, and
 * one that continues to the next rule if some slots are empty.
 */
function runDrawStatement(
  { protocol, fields, slots, map }: Extract<NftStatement, { readonly kind: 'draw' }>,
  branch: NftPathState,
  table: TraceableTable,
): readonly NftRunResult[] {
  if (branch.packet.protocol !== protocol) return [fallThrough(branch)]
  // The key of an element is the destination and then the slot number, as in `10.96.0.1 . 80 . 3`.
  const keyPrefix = `${packetLookupKey(fields, branch.packet)} . `
  const hits = (table.endpointMaps?.get(map)?.elements ?? [])
    .filter(({ key }) => key.startsWith(keyPrefix) && Number(key.slice(keyPrefix.length)) < slots)
    .map((drawnElement) => ({
      ...applyDnat(drawnElement, slots, `map ${map} element ${drawnElement.key}`, branch),
      drawnElement,
    }))
  const probability = branch.probability * (1 - hits.length / slots)
  return probability > 0 ? [...hits, fallThrough({ ...branch, probability })] : hits
}

// A chain may have several `runDrawStatement` rules, each of which retries after the previous one hit an empty slot. One endpoint
// can then be reached on several paths. This merges them into the first, and adds up their probabilities. Paths whose
// marks or assumptions differ stay separate.
function mergeDraws(results: readonly NftRunResult[]): readonly NftRunResult[] {
  const merged = new Map<string | NftRunResult, NftRunResult>()
  for (const result of results) {
    const { drawnElement, branch } = result
    // A result without a slot is its own key, so it is never merged.
    const id =
      drawnElement === undefined
        ? result
        : `${printNftElement(drawnElement)} ${branch.packet.mark} ${branch.assumptions}`
    const first = merged.get(id)
    if (first === undefined) {
      merged.set(id, result)
      continue
    }
    const probability = first.branch.probability + branch.probability
    merged.set(id, { ...first, branch: { ...first.branch, probability } })
  }
  return [...merged.values()]
}
