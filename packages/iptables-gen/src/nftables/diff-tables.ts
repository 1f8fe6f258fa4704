// Computes the changes between two nftables tables by comparing them in full, so that only the differences need to be
// loaded. For consecutive tables of one builder, `BuiltNftTable.changesSince` is cheaper. A "container" is an nftables
// set or map.

import type { ElementChange, NftChanges, NftSetOrMap } from './changes.ts'
import { setsAndMapsOf } from './changes.ts'
import { printNftElement, printNftRule } from './print-rule.ts'
import type { NftChain, NftTable } from './table.ts'

/** Returns the changes that turn `installed` into `wanted`. Pass `undefined` if no table is installed. */
export function diffNftTables(installed: NftTable | undefined, wanted: NftTable): NftChanges {
  const installedChains = installed?.chains ?? new Map<string, NftChain>()
  const installedContainers = installed === undefined ? new Map<string, NftSetOrMap>() : setsAndMapsOf(installed)
  const containers = setsAndMapsOf(wanted)
  const chains = [...wanted.chains.values()].filter(
    (chain) => !isSameChain(installedChains.get(chain.name), chain, wanted),
  )
  // The sets and maps that must be declared, because they are new or have a different timeout.
  const toDeclare = [...containers.values()].filter(
    (container) => !hasSameDeclaration(installedContainers.get(container.name), container),
  )
  const removedContainers = [...installedContainers.values()].filter(({ name }) => !containers.has(name))
  return {
    isNewTable: installed === undefined,
    containers: setsAndMapsToDeclare(chains, containers, toDeclare),
    // `fresh` lists functions that generate new chains later. The chains of `wanted` are already generated, so the new
    // ones go in `chains` instead.
    fresh: [],
    chains: chains.map((chain) => ({ chain, isNew: !installedChains.has(chain.name) })),
    elements: [...containers.values()].flatMap((container) =>
      diffElements(
        container,
        installedContainers.get(container.name)?.elements.map(printNftElement),
        container.elements.map(printNftElement),
      ),
    ),
    removedChains: [...installedChains.keys()].filter((name) => !wanted.chains.has(name)),
    removedSets: removedContainers.filter(({ kind }) => kind === 'set').map(({ name }) => name),
    removedMaps: removedContainers.filter(({ kind }) => kind === 'map').map(({ name }) => name),
  }
}

/**
 * Returns the sets and maps to declare in a transaction: those in `newOrChanged`, and those that the rules of `chains`
 * reference.
 */
export function setsAndMapsToDeclare(
  chains: readonly NftChain[],
  setsAndMapsByName: ReadonlyMap<string, NftSetOrMap>,
  newOrChanged: readonly NftSetOrMap[],
): readonly NftSetOrMap[] {
  const containers = new Map(newOrChanged.map((container) => [container.name, container]))
  const include = (name: string): void => {
    const referenced = setsAndMapsByName.get(name)
    if (referenced !== undefined) containers.set(name, referenced)
  }
  for (const { rules } of chains)
    for (const { when, action } of rules) {
      for (const condition of when) if ('set' in condition) include(condition.set)
      if ('map' in action) include(action.map)
      // `remember` adds the client's address to a set, for session affinity.
      if (action.kind === 'remember') include(action.set)
    }
  return [...containers.values()]
}

function isSameChain(before: NftChain | undefined, chain: NftChain, { family }: NftTable): boolean {
  if (before === undefined) return false
  if (before === chain) return true
  // Compare the rules as text, in the syntax for `nft -f` (`load`).
  const text = ({ rules }: NftChain): string => rules.map((rule) => printNftRule(rule, family, 'load')).join('\n')
  return text(before) === text(chain)
}

/** Reports whether a container already exists and, if it is a set, has the same timeout. Elements are not compared. */
function hasSameDeclaration(before: NftSetOrMap | undefined, container: NftSetOrMap): boolean {
  if (before === undefined) return false
  if (before.kind === 'set' && container.kind === 'set') return before.timeoutSeconds === container.timeoutSeconds
  return true
}

/** Compares two lists of printed elements. Returns one change, or an empty list if the elements are equal. */
export function diffElements(
  container: NftSetOrMap,
  before: readonly string[] = [],
  after: readonly string[] = [],
): readonly ElementChange[] {
  const [oldElements, newElements] = [new Set(before), new Set(after)]
  // An element is deleted by its key alone. One whose value changed is deleted and added again.
  const gone = [...oldElements].filter((text) => !newElements.has(text)).map(keyOf)
  const added = [...newElements].filter((text) => !oldElements.has(text))
  return gone.length + added.length === 0 ? [] : [{ container, gone, added }]
}

// Extracts the key from a printed element, which is `KEY` or `KEY [comment "…"] : VALUE`.
function keyOf(text: string): string {
  return text.replace(/ (?:comment "|: )[\s\S]*$/, '')
}
