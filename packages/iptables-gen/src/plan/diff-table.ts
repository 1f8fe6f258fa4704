// Computes the difference between an installed and a desired iptables table. `planRestore` turns it into one or more
// transactions for iptables-restore.
//
// A table has one of two forms. A plain `Table`, such as one read from the kernel, maps names to chains. A generated
// table (`PartTable`) creates its rules only on demand, and consists of:
//
// - Static chains, which exist without any Service. Those to which Services add rules, such as KUBE-SERVICES, are
//   called dispatch chains.
// - One "part" for each Service. It has its own chains, whose names end in a hash (KUBE-SVC-…, KUBE-SEP-…), and shared
//   rules, which go into the dispatch chains.
//
// Where possible, a diff contains a `make` function instead of rules, so that they are generated only when printed.

import { deepEqual, type IpFamily } from '@kubewire/kube-model'
import { isDispatchChain, isHashedChain } from '../proxy/chain-names.ts'
import type { Chain } from '../ruleset/chain.ts'
import { PartTable, type TablePart } from '../ruleset/part-table.ts'
import type { Rule } from '../ruleset/rule.ts'
import type { Table, TableName } from '../ruleset/ruleset.ts'
import { printSaveChain } from '../text/print-restore.ts'
import { printSaveRule } from '../text/print-rule.ts'

/** A rule, and the chain to insert it into or delete it from. */
export interface RuleInChain {
  readonly chain: string
  readonly rule: Rule
}

/** A group of new chains that jump only to each other and to existing chains. */
export interface NewChainGroup {
  /** The estimated number of rules. */
  readonly ruleCount: number
  make(): readonly Chain[]
}

/** Chains whose rules are replaced entirely. The rules are generated when the transaction is printed. */
export interface RewrittenChains {
  readonly names: readonly string[]
  /** Yields the chains. A large chain may come in consecutive pieces, so that its rules are never all in memory. */
  make(): Iterable<Chain>
}

/** The changes to make to one table. */
export interface TableDiff {
  readonly table: TableName
  /** New chains that nothing jumps to yet. Each group comes after the groups that it jumps to. */
  readonly creates: readonly NewChainGroup[]
  /** Chains that traffic uses, to be flushed or created and then filled. */
  readonly rewrites: readonly RewrittenChains[]
  /** Chains to create if they are missing, without changing their rules. */
  readonly ensures: readonly string[]
  readonly inserts: readonly RuleInChain[]
  /** Rules to delete. */
  readonly deletes: readonly RuleInChain[]
  /** The names of the chains to delete. */
  readonly removes: readonly string[]
}

export interface TableDiffOptions {
  readonly family: IpFamily
}

/** A mutable `TableDiff`, to which the functions below append. */
type MutableTableDiff = { -readonly [key in Exclude<keyof TableDiff, 'table'>]: TableDiff[key][number][] }

/**
 * Returns the changes that turn `installed` into `wanted`, or `undefined` if there are none. Without `wanted`, the
 * table is left as it is.
 */
export function diffTable(
  table: TableName,
  installed: Table | undefined,
  wanted: Table | undefined,
  options: TableDiffOptions,
): TableDiff | undefined {
  if (wanted === undefined || wanted === installed) return undefined
  const draft: MutableTableDiff = { creates: [], rewrites: [], ensures: [], inserts: [], deletes: [], removes: [] }
  const context: TableDiffContext = { ...options, table, draft }
  if (!(wanted instanceof PartTable)) diffPlainTables(installed ?? new Map(), wanted, context)
  else if (installed instanceof PartTable) diffGeneratedTables(installed, wanted, context)
  else diffPlainWithGenerated(installed ?? new Map(), wanted, context)
  const isEmpty = Object.values(draft).every((list) => list.length === 0)
  return isEmpty ? undefined : { table, ...draft }
}

interface TableDiffContext extends TableDiffOptions {
  readonly table: TableName
  readonly draft: MutableTableDiff
}

// Compares two generated tables. Unchanged Services have identical part objects, so only the others are examined.
function diffGeneratedTables<P extends TablePart>(
  installed: PartTable<P>,
  wanted: PartTable<P>,
  context: TableDiffContext,
): void {
  const changes = wanted.changesSince(installed)
  for (const { before, after } of changes) {
    if (before === undefined && after !== undefined) planNewServiceChains(after, wanted, context.draft)
    else
      diffServiceChains(
        before ? installed.generateOwnChains(before) : [],
        after ? wanted.generateOwnChains(after) : [],
        context,
      )
  }

  // The rules that the changed Services had, and now have, in each dispatch chain.
  const oldRules = new Map<string, Rule[]>()
  const newRules = new Map<string, Rule[]>()
  for (const { before, after } of changes) {
    if (before !== undefined) appendByChain(oldRules, installed.generator.generateSharedRules(before))
    if (after !== undefined) appendByChain(newRules, wanted.generator.generateSharedRules(after))
  }
  // `staticChains` holds each chain without the Services' rules. If that is unchanged, only the rules collected above
  // can differ. Otherwise generate both versions of the chain with the rules of all Services, and compare them.
  for (const [name, staticChain] of wanted.staticChains) {
    if (deepEqual(installed.staticChains.get(name), staticChain)) {
      const edits = diffRules(oldRules.get(name) ?? [], newRules.get(name) ?? [], context.family)
      editDispatchChain(name, edits, wanted, context)
    } else {
      const chain = wanted.generateStaticChain(name)
      if (chain !== undefined) diffChain(installed.generateStaticChain(name), chain, context)
    }
  }
}

function planNewServiceChains<P extends TablePart>(part: P, wanted: PartTable<P>, draft: MutableTableDiff): void {
  const ruleCount = wanted.generator.estimateOwnRuleCount(part)
  if (ruleCount > 0) draft.creates.push({ ruleCount, make: () => wanted.generateOwnChains(part) })
}

/** Compares the old and new versions of one Service's own chains. */
function diffServiceChains(before: readonly Chain[], after: readonly Chain[], { draft }: TableDiffContext): void {
  const unmatched = new Map(before.map((chain) => [chain.name, chain]))
  const newChains: Chain[] = []
  for (const chain of after) {
    const old = unmatched.get(chain.name)
    unmatched.delete(chain.name)
    if (old === undefined) newChains.push(chain)
    else if (!deepEqual(old.rules, chain.rules)) draft.rewrites.push(toChainRewrite(chain))
  }
  if (newChains.length > 0) draft.creates.push({ ruleCount: ruleCountOf(newChains), make: () => newChains })
  draft.removes.push(...unmatched.keys())
}

function appendByChain(rulesByChain: Map<string, Rule[]>, chains: readonly Chain[]): void {
  for (const { name, rules } of chains) {
    const list = rulesByChain.get(name) ?? []
    list.push(...rules)
    rulesByChain.set(name, list)
  }
}

// Applies the changed Service rules to a dispatch chain whose static rules are unchanged, by editing or rewriting it.
function editDispatchChain(name: string, edits: RuleEdits, wanted: PartTable, { draft }: TableDiffContext): void {
  if (edits.added.length + edits.removed.length === 0) return
  // The number of Services serves as an estimate of the chain's size.
  if (isCheaperToEdit(wanted.parts.length, edits)) pushEdits(name, edits, draft)
  else draft.rewrites.push({ names: [name], make: () => wanted.generateStaticPieces(new Set([name])) })
}

// Compares a generated table with one that was read from the kernel, or with an empty table.
function diffPlainWithGenerated(installed: Table, wanted: PartTable, context: TableDiffContext): void {
  const { draft, table } = context
  diffStaticChains(installed, wanted, context)
  // `staleChainNames` starts with all installed per-Service chains, which have a hash in their name. If there are none, all of
  // the Services' chains are new and need no comparison.
  const staleChainNames = new Set(table === 'nat' ? [...installed.keys()].filter(isHashedChain) : [])
  if (staleChainNames.size === 0) planNewChainsInGroups(wanted, draft)
  else diffAllServiceChains(installed, wanted, staleChainNames, context)
  planStaleChainRemoval(staleChainNames, installed, wanted.staticChains, draft)
}

// Compares the static chains. A dispatch chain is expensive to generate, because it has rules from all Services. A
// missing one is generated only when its transaction is printed, so that the kernel can start on earlier transactions.
function diffStaticChains(installed: Table, wanted: PartTable, context: TableDiffContext): void {
  const { draft, table } = context
  const missingDispatch = new Set<string>()
  const existingDispatch = new Set<string>()
  for (const name of wanted.staticChains.keys()) {
    const before = installed.get(name)
    if (!isDispatchChain(table, name)) diffChain(before, wanted.staticChainWithoutParts(name), context)
    else if (before === undefined) missingDispatch.add(name)
    else existingDispatch.add(name)
  }
  if (existingDispatch.size > 0)
    for (const [name, chain] of wanted.generateStaticChains(existingDispatch))
      diffChain(installed.get(name), chain, context)
  if (missingDispatch.size > 0)
    draft.rewrites.push({ names: [...missingDispatch], make: () => wanted.generateStaticPieces(missingDispatch) })
}

/**
 * Compares each Service's own chains with the installed ones, and removes the names that are still needed from `staleChainNames`.
 */
function diffAllServiceChains(
  installed: Table,
  wanted: PartTable,
  staleChainNames: Set<string>,
  { draft, family }: TableDiffContext,
): void {
  for (const part of wanted.parts) {
    const newChains: Chain[] = []
    for (const chain of wanted.generateOwnChains(part)) {
      const old = installed.get(chain.name)
      staleChainNames.delete(chain.name)
      if (old === undefined) newChains.push(chain)
      else if (printSaveChain(old, family) !== printSaveChain(chain, family)) draft.rewrites.push(toChainRewrite(chain))
    }
    if (newChains.length > 0) draft.creates.push({ ruleCount: ruleCountOf(newChains), make: () => newChains })
  }
}

// The approximate number of rules in a group of new chains. One group per Service would cost more to track than to
// generate.
const rulesPerGroup = 100

/** Creates the own chains of all Services, in groups of consecutive Services. */
function planNewChainsInGroups<P extends TablePart>(wanted: PartTable<P>, draft: MutableTableDiff): void {
  const { parts, generator } = wanted
  const addGroup = (from: number, to: number, ruleCount: number): void => {
    if (ruleCount === 0) return
    draft.creates.push({
      ruleCount,
      make: () => parts.slice(from, to).flatMap((part) => wanted.generateOwnChains(part)),
    })
  }
  let from = 0
  let ruleCount = 0
  for (let i = 0; i < parts.length; i++) {
    ruleCount += generator.estimateOwnRuleCount(parts[i] as P)
    if (ruleCount < rulesPerGroup) continue
    addGroup(from, i + 1, ruleCount)
    from = i + 1
    ruleCount = 0
  }
  addGroup(from, parts.length, ruleCount)
}

// Removes the chains that are no longer needed. The kernel does not delete a chain that another program's rule jumps
// to, so such a chain is only flushed.
function planStaleChainRemoval(
  staleChainNames: Iterable<string>,
  installed: Table,
  wantedChains: ReadonlyMap<string, unknown>,
  draft: MutableTableDiff,
): void {
  const stillReferenced = new Set<string>()
  for (const { name, policy, rules } of installed.values()) {
    const isBuiltIn = policy !== undefined
    const isProxyOwned = !isBuiltIn && (isHashedChain(name) || wantedChains.has(name))
    if (isProxyOwned) continue
    for (const { target } of rules) if (target?.kind === 'jump') stillReferenced.add(target.chain)
  }
  for (const name of staleChainNames) {
    if (!stillReferenced.has(name)) draft.removes.push(name)
    else if (installed.get(name)?.rules.length) draft.rewrites.push(toChainRewrite({ name, rules: [] }))
  }
}

function toChainRewrite(chain: Chain): RewrittenChains {
  return { names: [chain.name], make: () => [chain] }
}

// Compares two plain tables chain by chain.
function diffPlainTables(installed: Table, wanted: Table, context: TableDiffContext): void {
  const { draft, table } = context
  for (const chain of sortTargetsFirst([...wanted.values()])) diffChain(installed.get(chain.name), chain, context)
  // Per-Service chains exist only in the nat table.
  if (table !== 'nat') return
  const staleChainNames = [...installed.keys()].filter((name) => isHashedChain(name) && !wanted.has(name))
  planStaleChainRemoval(staleChainNames, installed, wanted, draft)
}

function diffChain(before: Chain | undefined, chain: Chain, context: TableDiffContext): void {
  if (before === chain) return
  const { draft, table, family } = context
  if (chain.policy !== undefined) {
    // Only built-in chains have a policy. They also contain other programs' rules, so only the jumps are managed.
    draft.inserts.push(...missingJumps(chain, before, family))
    draft.deletes.push(...duplicateJumps(chain, before, family))
  } else if (isKubeletOnlyFirewall(chain)) {
    if (before === undefined) draft.ensures.push(chain.name)
  } else if (isDispatchChain(table, chain.name)) {
    if (before === undefined) draft.rewrites.push(toChainRewrite(chain))
    else diffDispatchChain(before, chain, context)
  } else if (before === undefined) {
    draft.creates.push({ ruleCount: chain.rules.length, make: () => [chain] })
  } else if (printSaveChain(before, family) !== printSaveChain(chain, family)) {
    draft.rewrites.push(toChainRewrite(chain))
  }
}

function diffDispatchChain(before: Chain, chain: Chain, { draft, family }: TableDiffContext): void {
  const edits = diffRules(before.rules, chain.rules, family)
  const changedRules = [...edits.added, ...edits.removed]
  if (changedRules.length === 0) return
  // The jump to KUBE-NODEPORTS must stay the last rule, so the chain is rewritten if that jump changes. `origin` is the
  // object that a rule was generated for, and the jump has none.
  const changesNodePortJump = changedRules.some((rule) => rule.origin === undefined && isNodePortJump(rule))
  if (!changesNodePortJump && isCheaperToEdit(chain.rules.length, edits)) pushEdits(chain.name, edits, draft)
  else draft.rewrites.push(toChainRewrite(chain))
}

// Reports whether the chain is KUBE-FIREWALL with no rules from the proxy. It must exist, but must not be flushed,
// because the kubelet also writes to it.
export function isKubeletOnlyFirewall(chain: Chain): boolean {
  return chain.name === 'KUBE-FIREWALL' && chain.rules.length === 0
}

// Returns the jumps that a built-in chain lacks. Each is inserted at the head of the chain, so they are returned in
// reverse order.
function missingJumps(chain: Chain, before: Chain | undefined, family: IpFamily): readonly RuleInChain[] {
  const present = new Set(before?.rules.map((rule) => printSaveRule(rule, family)))
  return chain.rules
    .toReversed()
    .filter((rule) => !present.has(printSaveRule(rule, family)))
    .map((rule) => ({ chain: chain.name, rule }))
}

// Returns one deletion for each duplicate of a jump. `-D` removes the first equal rule, and jumps are inserted at the
// head, so the oldest copy remains.
function duplicateJumps(chain: Chain, before: Chain | undefined, family: IpFamily): readonly RuleInChain[] {
  const present = before?.rules.map((rule) => printSaveRule(rule, family)) ?? []
  return chain.rules.flatMap((rule) => {
    const text = printSaveRule(rule, family)
    const duplicates = present.filter((presentText) => presentText === text).slice(1)
    return duplicates.map(() => ({ chain: chain.name, rule }))
  })
}

interface RuleEdits {
  readonly added: readonly Rule[]
  readonly removed: readonly Rule[]
}

// Rewriting a chain is cheaper than editing it if it has at most `smallChainRules` rules, or needs more than `maxEdits`
// edits.
const smallChainRules = 100
const maxEdits = 64

function isCheaperToEdit(size: number, { added, removed }: RuleEdits): boolean {
  return size > smallChainRules && added.length + removed.length <= maxEdits
}

function pushEdits(chain: string, { added, removed }: RuleEdits, draft: MutableTableDiff): void {
  for (const rule of added) draft.inserts.push({ chain, rule })
  for (const rule of removed) draft.deletes.push({ chain, rule })
}

function isNodePortJump(rule: Rule): boolean {
  return rule.target?.kind === 'jump' && rule.target.chain === 'KUBE-NODEPORTS'
}

/** Returns the added and removed rules, comparing the lists as multisets. */
function diffRules(before: readonly Rule[], after: readonly Rule[], family: IpFamily): RuleEdits {
  const unmatched = new Map<string, Rule[]>()
  for (const rule of before) {
    const text = printSaveRule(rule, family)
    const equalRules = unmatched.get(text)
    if (equalRules === undefined) unmatched.set(text, [rule])
    else equalRules.push(rule)
  }
  const added: Rule[] = []
  for (const rule of after) {
    const counterpart = unmatched.get(printSaveRule(rule, family))?.pop()
    if (counterpart === undefined) added.push(rule)
  }
  return { added, removed: [...unmatched.values()].flat() }
}

// Sorts chains so that each follows the chains that it jumps to. iptables-restore requires a jump's target to exist,
// and this order ensures that even across transactions.
function sortTargetsFirst(chains: readonly Chain[]): readonly Chain[] {
  const unvisited = new Map(chains.map((chain) => [chain.name, chain]))
  const ordered = new Set<Chain>()
  const visit = (chain: Chain): void => {
    if (!unvisited.has(chain.name)) return
    unvisited.delete(chain.name)
    for (const { target } of chain.rules) {
      const next = target?.kind === 'jump' ? unvisited.get(target.chain) : undefined
      if (next !== undefined) visit(next)
    }
    ordered.add(chain)
  }
  for (const chain of chains) visit(chain)
  return [...ordered]
}

function ruleCountOf(chains: readonly Chain[]): number {
  return chains.reduce((sum, chain) => sum + chain.rules.length, 0)
}
