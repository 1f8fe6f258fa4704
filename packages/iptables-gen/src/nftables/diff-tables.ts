// Computes the changes between two nftables tables by comparing them in full. For consecutive tables of one builder,
// `BuiltNftTable.changesSince` is cheaper.

import type { ElementChange, NftChanges, NftContainer } from './changes.ts'
import { containersOf } from './changes.ts'
import { printNftElement, printNftRule } from './print-rule.ts'
import type { NftChain, NftTable } from './table.ts'

/** Returns the changes that turn `installed` into `wanted`. Pass `undefined` if no table is installed. */
export function diffNftTables(installed: NftTable | undefined, wanted: NftTable): NftChanges {
  const knownChains = installed?.chains ?? new Map<string, NftChain>()
  const known = installed === undefined ? new Map<string, NftContainer>() : containersOf(installed)
  const containers = containersOf(wanted)
  const chains = [...wanted.chains.values()].filter((chain) => !isSameChain(knownChains.get(chain.name), chain, wanted))
  // The sets and maps that must be declared, because they are new or have a different timeout.
  const toDeclare = [...containers.values()].filter((one) => !isSameContainer(known.get(one.name), one))
  const removed = (kind: NftContainer['kind']): readonly string[] =>
    valuesNotIn(containers, known).flatMap((one) => (one.kind === kind ? one.name : []))
  return {
    isNewTable: installed === undefined,
    containers: containersFor(chains, containers, toDeclare),
    fresh: [],
    chains: chains.map((chain) => ({ chain, isNew: !knownChains.has(chain.name) })),
    elements: [...containers.values()].flatMap((one) =>
      diffElements(one, known.get(one.name)?.elements.map(printNftElement), one.elements.map(printNftElement)),
    ),
    removedChains: valuesNotIn(wanted.chains, knownChains).map((chain) => chain.name),
    removedSets: removed('set'),
    removedMaps: removed('map'),
  }
}

/**
 * Returns the sets and maps to declare in a transaction: those in `toDeclare`, and those that the rules of `chains`
 * reference.
 */
export function containersFor(
  chains: readonly NftChain[],
  all: ReadonlyMap<string, NftContainer>,
  toDeclare: readonly NftContainer[],
): readonly NftContainer[] {
  const containers = new Map(toDeclare.map((one) => [one.name, one]))
  const use = (name: string): void => {
    const container = all.get(name)
    if (container !== undefined) containers.set(name, container)
  }
  for (const { rules } of chains)
    for (const { when, action } of rules) {
      for (const condition of when) if ('set' in condition) use(condition.set)
      if ('map' in action) use(action.map)
      if (action.kind === 'remember') use(action.set)
    }
  return [...containers.values()]
}

function isSameChain(before: NftChain | undefined, chain: NftChain, { family }: NftTable): boolean {
  if (before === undefined || before === chain) return before === chain
  const text = ({ rules }: NftChain): string => rules.map((rule) => printNftRule(rule, family, 'load')).join('\n')
  return text(before) === text(chain)
}

/** Reports whether a set or map already exists with the same timeout. Elements are compared separately. */
function isSameContainer(before: NftContainer | undefined, one: NftContainer): boolean {
  return before?.kind === 'set' && one.kind === 'set'
    ? before.timeoutSeconds === one.timeoutSeconds
    : before !== undefined
}

/** Returns the values of the second map whose names are absent from the first. */
function valuesNotIn<T extends { readonly name: string }>(
  known: ReadonlyMap<string, unknown>,
  wanted: ReadonlyMap<string, T>,
): readonly T[] {
  return [...wanted.values()].filter((one) => !known.has(one.name))
}

/** Compares two lists of printed elements. Returns one change, or an empty list if the elements are equal. */
export function diffElements(
  container: NftContainer,
  before: readonly string[] = [],
  after: readonly string[] = [],
): readonly ElementChange[] {
  const [old, now] = [new Set(before), new Set(after)]
  const gone = [...old].filter((text) => !now.has(text)).map(keyOf)
  const added = [...now].filter((text) => !old.has(text))
  return gone.length + added.length === 0 ? [] : [{ container, gone, added }]
}

// Extracts the key from a printed element, which is `KEY` or `KEY [comment "…"] : VALUE`.
function keyOf(text: string): string {
  return text.replace(/ (?:comment "|: )[\s\S]*$/, '')
}
