// Compares a plain iptables `Table`, such as one read from the kernel, with the desired table.
//
// The desired table is either plain too, or a `PartTable`, which generates its rules on demand and consists of:
//
// - Static chains, which exist without any Service. Those to which Services add rules, such as KUBE-SERVICES, are
//   called dispatch chains.
// - One "part" for each Service, with its own chains, whose names end in a hash (KUBE-SVC-…, KUBE-SEP-…).

import { isDispatchChain, isHashedChain } from '../proxy/chain-names.ts'
import type { Chain } from '../ruleset/chain.ts'
import type { PartTable, TablePart } from '../ruleset/part-table.ts'
import type { Table } from '../ruleset/ruleset.ts'
import { printSaveChain } from '../text/print-restore.ts'
import { diffChain } from './diff-chain.ts'
import { type MutableTableDiff, ruleCountOf, type TableDiffContext, toChainRewrite } from './diff-model.ts'

// Compares a generated table with one that was read from the kernel, or with an empty table.
export function diffPlainWithGenerated(installed: Table, wanted: PartTable, context: TableDiffContext): void {
  const { draft, table } = context
  diffStaticChains(installed, wanted, context)
  // This starts with all installed per-Service chains, which have a hash in their name. If there are none, all of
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
 * Compares each Service's own chains with the installed ones, and removes the names that are still needed from
 * `staleChainNames`.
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

// Compares two plain tables chain by chain.
export function diffPlainTables(installed: Table, wanted: Table, context: TableDiffContext): void {
  const { draft, table } = context
  for (const chain of sortTargetsFirst([...wanted.values()])) diffChain(installed.get(chain.name), chain, context)
  // Per-Service chains exist only in the nat table.
  if (table !== 'nat') return
  const staleChainNames = [...installed.keys()].filter((name) => isHashedChain(name) && !wanted.has(name))
  planStaleChainRemoval(staleChainNames, installed, wanted, draft)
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
