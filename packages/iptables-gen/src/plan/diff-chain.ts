// Compares the installed and desired versions of one iptables chain, for `diffTable`, and decides whether to create the
// chain, rewrite it, or edit single rules. A "dispatch chain" is one to which all Services add rules, such as
// KUBE-SERVICES. It can be large, so editing it is often cheaper than rewriting it.

import type { IpFamily } from '@kubewire/kube-model'
import { chainNames, isDispatchChain } from '../proxy/chain-names.ts'
import type { Chain } from '../ruleset/chain.ts'
import type { Rule } from '../ruleset/rule.ts'
import { printSaveChain } from '../text/print-restore.ts'
import { printSaveRule } from '../text/print-rule.ts'
import { type MutableTableDiff, type RuleInChain, type TableDiffContext, toChainRewrite } from './diff-model.ts'

/** Adds the changes that turn `before` into `chain` to `context.draft`. `before` is `undefined` for a new chain. */
export function diffChain(before: Chain | undefined, chain: Chain, context: TableDiffContext): void {
  if (before === chain) return
  const { draft, table, family } = context
  if (chain.policy !== undefined) {
    // Only built-in chains have a policy. They also contain other programs' rules, so only the jumps are managed.
    draft.inserts.push(...missingRules(chain, before, family))
    draft.deletes.push(...duplicateJumps(chain, before, family))
  } else if (chain.name === chainNames.firewall && before !== undefined) {
    // The kubelet also writes to this chain, so it must not be declared, which would flush it.
    draft.inserts.push(...missingRules(chain, before, family))
  } else if (chain.name === chainNames.firewall && chain.rules.length === 0) {
    draft.ensures.push(chain.name)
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

// Returns the rules that a shared chain lacks. Each is inserted at the head of the chain, so they are returned in
// reverse order.
function missingRules(chain: Chain, before: Chain | undefined, family: IpFamily): readonly RuleInChain[] {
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

export interface RuleEdits {
  readonly added: readonly Rule[]
  readonly removed: readonly Rule[]
}

// Rewriting a chain is cheaper than editing it if it has at most `smallChainRules` rules, or needs more than `maxEdits`
// edits.
const smallChainRules = 100
const maxEdits = 64

export function isCheaperToEdit(size: number, { added, removed }: RuleEdits): boolean {
  return size > smallChainRules && added.length + removed.length <= maxEdits
}

/** Records the edits as insertions and deletions of single rules. */
export function pushEdits(chain: string, { added, removed }: RuleEdits, draft: MutableTableDiff): void {
  for (const rule of added) draft.inserts.push({ chain, rule })
  for (const rule of removed) draft.deletes.push({ chain, rule })
}

function isNodePortJump(rule: Rule): boolean {
  return rule.target?.kind === 'jump' && rule.target.chain === 'KUBE-NODEPORTS'
}

/** Returns the added and removed rules, comparing the lists as multisets. */
export function diffRules(before: readonly Rule[], after: readonly Rule[], family: IpFamily): RuleEdits {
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
