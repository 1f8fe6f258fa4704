// Evaluates one nftables chain, and the chains that it jumps to, against a packet. Each random choice forks the path,
// so that all outcomes are found. Called by simulate.ts for each base chain. Where a rule cannot be evaluated, the path
// continues under an assumption, which is recorded as text for the user.
//
// An `NftBranch` is one path so far. Each of its `steps` describes a rule: `where` is its position, such as
// `services rule 2`, `what` is its text, and `why` is the verdict map element that matched, if any.
//
// With `--nftables-layout flat`, a Service's endpoints are stored in an "endpoint map" under consecutive numbers
// ("slots"). A `draw` statement picks a random slot and DNATs to its endpoint. If it is empty, the next rule runs.

import { type Explanation, groupBy, joinHostPort, parseIp } from '@kubewire/kube-model'
import { LimitError } from '@kubewire/kube-model/internal'
import { oncePer } from '../once-per.ts'
import type { PacketState } from '../packet.ts'
import { keyOf, matchesCondition } from './match-packet.ts'
import { printNftElement, printNftRule } from './print-rule.ts'
import type { DnatAddress, NftElement, NftSlot, NftStatement, NftVerdict } from './table.ts'
import type { TraceableChain, TraceableStatement, TraceableTable } from './traceable.ts'

/** The state of one path through the table. */
export interface NftBranch {
  readonly packet: PacketState
  readonly probability: number
  readonly entered: EnteredChain | undefined
  /** The rules that had an effect. Paths share the same objects for their common steps. */
  readonly steps: readonly Explanation[]
  readonly assumptions: readonly string[]
}

/** A linked list of the chains that a path entered, newest first. Paths share its tail. */
interface EnteredChain {
  readonly name: string
  /** The length of the list up to and including this chain. */
  readonly count: number
  readonly previous: EnteredChain | undefined
}

/**
 * How a path left a rule or chain. With `fall-through`, the next rule runs. With `returned`, evaluation resumes after
 * the last jump.
 */
export interface Result {
  readonly branch: NftBranch
  readonly end: 'fall-through' | 'returned' | 'accept' | 'drop' | 'reject'
  /** The endpoint map element that a `draw` statement selected. */
  readonly slot?: NftSlot
}

// These limits bound the simulator's stack, time and memory. Exceeding one throws a `LimitError`.
const maxDepth = 500
const maxChainsOnPath = 100_000
const maxPaths = 200_000

/**
 * Runs a chain and returns the result of every path through it. `callers` names the chains on the stack, for loop and
 * depth checks.
 */
export function runChain(
  table: TraceableTable,
  chain: TraceableChain,
  start: NftBranch,
  callers: readonly string[] = [],
): readonly Result[] {
  if (callers.length > maxDepth)
    throw new LimitError(`chains are nested deeper than ${maxDepth}: the kernel would reject them`)
  const entered = { name: chain.name, count: (start.entered?.count ?? 0) + 1, previous: start.entered }
  if (entered.count > maxChainsOnPath) throw new LimitError(`the packet enters more than ${maxChainsOnPath} chains`)
  const results: Result[] = []
  const walk: Walk = { table, callers: [...callers, chain.name] }
  // The paths that are still in this chain, and so reach the next rule.
  let activeBranches: readonly NftBranch[] = [{ ...start, entered }]
  for (const [i, rule] of chain.rules.entries()) {
    const ruleResults = activeBranches.flatMap((branch) => runRule(rule, `${chain.name} rule ${i + 1}`, branch, walk))
    if (ruleResults.length > maxPaths) throw new LimitError(`the packet can take more than ${maxPaths} paths`)
    activeBranches = ruleResults.filter(({ end }) => end === 'fall-through').map(({ branch }) => branch)
    for (const result of ruleResults) if (result.end !== 'fall-through') results.push(result)
  }
  return [
    // For the caller, a chain that returned is the same as one that reached its end.
    ...mergeDraws(results).map((result) => (result.end === 'returned' ? fallThrough(result.branch) : result)),
    ...activeBranches.map(fallThrough),
  ]
}

/** The table that is being evaluated, and the names of the chains on the stack, including the current one. */
interface Walk {
  readonly table: TraceableTable
  readonly callers: readonly string[]
}

function fallThrough(branch: NftBranch): Result {
  return { branch, end: 'fall-through' }
}

function withStep(branch: NftBranch, step: Explanation): NftBranch {
  return { ...branch, steps: [...branch.steps, step] }
}

function assuming(branch: NftBranch, assumption: string): NftBranch {
  return { ...branch, assumptions: [...branch.assumptions, assumption] }
}

function runRule(
  rule: TraceableChain['rules'][number],
  where: string,
  start: NftBranch,
  walk: Walk,
): readonly Result[] {
  const { table } = walk
  const { packet } = start
  // An unknown input interface is assumed to match no name. At the OUTPUT hook, a packet has no input interface, so
  // there is nothing to assume.
  const isInterfaceUnknown = packet.inInterface === undefined && packet.hook !== 'OUTPUT'
  let branch = start
  for (const condition of rule.when) {
    if (condition.kind === 'in-interface' && isInterfaceUnknown)
      branch = assuming(branch, `the input interface is not ${condition.name}`)
    if (!matchesCondition(table, condition, packet)) return [fallThrough(branch)]
  }
  // A rule that was parsed from the output of `nft list` has its original text. A generated rule must be printed.
  const what = 'text' in rule ? rule.text : printNftRule(rule, table.family, 'list')
  const results = runAction(rule.action, { where, what }, branch, walk)
  // Omit the steps of a rule that neither changed the packet nor ended the path, such as a jump to a chain where
  // nothing matched.
  return results.map((result) =>
    result.end === 'fall-through' && result.branch.packet === packet
      ? fallThrough({ ...result.branch, steps: branch.steps })
      : result,
  )
}

/** Applies a rule's action to the path `before`. `step` describes the rule. */
function runAction(action: TraceableStatement, step: Explanation, before: NftBranch, walk: Walk): readonly Result[] {
  // Most actions continue from `recorded`, which has this rule as its last step. Those that have no effect, or that add
  // a more detailed step of their own, continue from `before`.
  const recorded = withStep(before, step)
  const { packet } = recorded
  const changed = (changes: Partial<PacketState>): NftBranch => ({ ...recorded, packet: { ...packet, ...changes } })
  switch (action.kind) {
    case 'verdict':
      return follow(action.verdict, recorded, walk)
    case 'reject':
    case 'accept':
      return [{ branch: recorded, end: action.kind }]
    case 'return':
      return [{ branch: recorded, end: 'returned' }]
    case 'vmap': {
      const key = keyOf(action.fields, packet)
      const element = elementsByKey(walk.table.maps.get(action.map)?.elements ?? []).get(key)?.[0]
      if (element === undefined) return [fallThrough(before)]
      return follow(element.verdict, withStep(before, { ...step, why: printNftElement(element) }), walk)
    }
    // `pick` goes to a random chain, and `translate` DNATs to a random address. Each choice becomes its own path.
    case 'pick': {
      const probability = recorded.probability / action.chains.length
      return action.chains.flatMap((chain) => follow({ kind: 'goto', chain }, { ...recorded, probability }, walk))
    }
    case 'translate':
      return action.to.map((to) => translate(to, action.to.length, step.where, before))
    case 'draw':
      return draw(action, before, walk.table)
    case 'mark':
      return [fallThrough(changed({ mark: (packet.mark | action.mark) >>> 0 }))]
    case 'toggle-mark':
      return [fallThrough(changed({ mark: (packet.mark ^ action.mark) >>> 0 }))]
    // `clears` has the mark bits that the rule toggles with XOR before it masquerades.
    case 'masquerade':
      return [{ branch: changed({ mark: (packet.mark ^ (action.clears ?? 0)) >>> 0, isSnat: true }), end: 'accept' }]
    // `unread` stands for a part of the rule that the parser does not support.
    case 'unread':
      return [fallThrough(assuming(before, `the unsupported ${step.where} (${step.what}) has no effect`))]
    // `remember` adds the client to a session affinity set, which does not affect this packet.
    case 'remember':
    case 'continue':
      return [fallThrough(before)]
  }
}

const elementsByKey = oncePer((elements: readonly NftElement[]) => groupBy(elements, ({ key }) => key))

/** Applies a `drop`, `jump` or `goto`. A target chain that is missing or already on the stack counts as empty. */
function follow(verdict: NftVerdict, branch: NftBranch, { table, callers }: Walk): readonly Result[] {
  if (verdict.kind === 'drop') return [{ branch, end: 'drop' }]
  const chain = table.chains.get(verdict.chain)
  const results =
    chain === undefined || callers.includes(chain.name)
      ? [fallThrough(assuming(branch, `the ${chain ? 'looping' : 'missing'} chain ${verdict.chain} has no effect`))]
      : runChain(table, chain, branch, callers)
  if (verdict.kind === 'jump') return results
  // After a `goto`, evaluation does not continue with the next rule of this chain.
  return results.map((result) => (result.end === 'fall-through' ? { ...result, end: 'returned' } : result))
}

/** Returns the path on which DNAT goes to this address, which is one of `choices` equally likely ones. */
function translate({ address, port }: DnatAddress, choices: number, where: string, before: NftBranch): Result {
  const branch = withStep(before, { where, what: `dnat to ${joinHostPort(address, port)}` })
  const destination = parseIp(address) ?? branch.packet.destination
  const packet = { ...branch.packet, destination, destinationPort: port, isDnat: true }
  return { branch: { ...branch, packet, probability: branch.probability / choices }, end: 'accept' }
}

/**
 * Simulates a `draw` statement that picks among the slots 0 to `slots - 1`. Returns one path for each filled slot, and
 * one that continues to the next rule if some slots are empty.
 */
function draw(
  { protocol, fields, slots, map }: Extract<NftStatement, { readonly kind: 'draw' }>,
  branch: NftBranch,
  table: TraceableTable,
): readonly Result[] {
  if (branch.packet.protocol !== protocol) return [fallThrough(branch)]
  // The key of an element is the destination and then the slot number, as in `10.96.0.1 . 80 . 3`.
  const keyPrefix = `${keyOf(fields, branch.packet)} . `
  const hits = (table.endpointMaps?.get(map)?.elements ?? [])
    .filter(({ key }) => key.startsWith(keyPrefix) && Number(key.slice(keyPrefix.length)) < slots)
    .map((slot) => ({ ...translate(slot, slots, `map ${map} element ${slot.key}`, branch), slot }))
  const probability = branch.probability * (1 - hits.length / slots)
  return probability > 0 ? [...hits, fallThrough({ ...branch, probability })] : hits
}

// A chain may have several `draw` rules, each of which retries after the previous one hit an empty slot. One endpoint
// can then be reached on several paths. This merges them into the first, and adds up their probabilities. Paths whose
// marks or assumptions differ stay separate.
function mergeDraws(results: readonly Result[]): readonly Result[] {
  const merged = new Map<string | Result, Result>()
  for (const result of results) {
    const { slot, branch } = result
    // A result without a slot is its own key, so it is never merged.
    const id = slot === undefined ? result : `${printNftElement(slot)} ${branch.packet.mark} ${branch.assumptions}`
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
