// Compares two iptables tables that were both generated from Services, in time proportional to the Services that
// changed.
//
// A generated table (`PartTable`) creates its rules only on demand, and consists of:
//
// - Static chains, which exist without any Service. Those to which Services add rules, such as KUBE-SERVICES, are
//   called dispatch chains.
// - One "part" for each Service. It has its own chains (KUBE-SVC-…, KUBE-SEP-…), and shared rules, which go into the
//   dispatch chains.

import { deepEqual } from '@kubewire/kube-model'
import type { Chain } from '../ruleset/chain.ts'
import type { PartTable, TablePart } from '../ruleset/part-table.ts'
import type { Rule } from '../ruleset/rule.ts'
import { diffChain, diffRules, isCheaperToEdit, pushEdits, type RuleEdits } from './diff-chain.ts'
import { type MutableTableDiff, ruleCountOf, type TableDiffContext, toChainRewrite } from './diff-model.ts'

// Compares two generated tables. Unchanged Services have identical part objects, so only the others are examined.
export function diffGeneratedTables<P extends TablePart>(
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
