// Builds the card (a box in the web UI's trace diagram) for an iptables chain that a packet visited.

import type { Rule, Ruleset } from '@kubewire/iptables-gen'
import { printSaveRule } from '@kubewire/iptables-gen/internal'
import type { Explanation } from '@kubewire/kube-model'
import type { ChainVisit } from './chain-walk.ts'
import { type Card, type CardLine, cardDefaults } from './path.ts'
import { uniqueRefs } from './unique-refs.ts'

/** A card whose column in the diagram is not assigned yet. */
export type CardWithoutColumn = Omit<Card, 'column'>

/**
 * Returns the card of a visited chain, with the rules that applied to the packet highlighted. The visit's `hook` is the
 * built-in chain, such as PREROUTING, from which the packet reached this chain.
 *
 * @param jumpComment - the comment of the rule that jumped to the chain
 * @param stepAt - returns what a rule did to the packet, given a location such as `nat PREROUTING rule 1`
 */
export function buildChainCard(
  ruleset: Ruleset,
  { id, table, hook, chain, appliedPositions }: ChainVisit,
  jumpComment: string | undefined,
  stepAt: (location: string) => Explanation | undefined,
): CardWithoutColumn {
  const isBuiltIn = hook === chain
  const chainLocation = `${table} ${isBuiltIn ? chain : `${hook} ${chain}`}`
  const chainRules = ruleset.tables[table]?.get(chain)?.rules ?? []
  const origins = uniqueRefs(chainRules.flatMap(({ origin }) => origin ?? []))
  const note = isBuiltIn ? 'netfilter hook' : jumpComment
  return {
    ...cardDefaults,
    id,
    kind: 'chain',
    label: table,
    detailLabel: isBuiltIn ? `${table} · netfilter hook` : `${table} · ${hook}`,
    title: chain,
    ...(note === undefined ? {} : { note }),
    detailLines: linesOf(chainRules, appliedPositions, ruleset, (position) =>
      stepAt(`${chainLocation} rule ${position}`),
    ),
    // Link to an object only if the chain was generated for exactly one. KUBE-SERVICES, for example, serves all
    // Services.
    objects: origins.length === 1 ? origins : [],
  }
}

/** Returns the text of a rule's `-m comment` match. */
export function commentOf(rule: Rule | undefined): string | undefined {
  const comment = rule?.matches.find((match) => match.kind === 'comment')
  return comment?.kind === 'comment' ? comment.text : undefined
}

// Chains of up to `maxFullRules` rules are shown in full. Of longer ones, only the rules that applied are shown, with
// `contextRules` rules before and after each.
const maxFullRules = 10
const contextRules = 2

/** Returns a card's lines. The rules at `appliedPositions`, which start at 1, are highlighted. */
function linesOf(
  chainRules: readonly Rule[],
  appliedPositions: ReadonlySet<number>,
  { family }: Ruleset,
  stepAt: (position: number) => Explanation | undefined,
): readonly CardLine[] {
  const isShown = (position: number): boolean =>
    chainRules.length <= maxFullRules ||
    [...appliedPositions].some((applied) => Math.abs(applied - position) <= contextRules)
  const lines: CardLine[] = []
  let hiddenCount = 0
  const summarizeHiddenRules = (): void => {
    if (hiddenCount > 0)
      lines.push({ text: `… ${hiddenCount} more ${hiddenCount === 1 ? 'rule' : 'rules'}`, isHighlighted: false })
    hiddenCount = 0
  }
  for (const [at, rule] of chainRules.entries()) {
    const position = at + 1
    if (!isShown(position)) {
      hiddenCount += 1
      continue
    }
    summarizeHiddenRules()
    const step = appliedPositions.has(position) ? stepAt(position) : undefined
    const note = step === undefined ? undefined : [step.what, step.changed].filter(Boolean).join('; ')
    lines.push({
      text: `${position}  ${printSaveRule(rule, family)}`,
      isHighlighted: appliedPositions.has(position),
      ...(note === undefined ? {} : { note }),
    })
  }
  summarizeHiddenRules()
  return lines
}
