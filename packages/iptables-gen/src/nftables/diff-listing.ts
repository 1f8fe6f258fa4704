// Compares the kernel's listing of the nftables table with the desired table. The result is either the changes to
// apply, or messages for the daemon's periodic check for outside modifications. `diffFromNothing` gives the changes for
// a table that does not exist yet.
//
// A "container" is a set or a map. `listNftChain` and `listDefinition` render a desired object as `nft list` would
// print it, so that it can be compared with the listing as text.

import type { BuiltNftTable } from './build-table.ts'
import type { NftChanges, NftContainer } from './changes.ts'
import { containersOf } from './changes.ts'
import { containersFor, diffElements, diffNftTables } from './diff-tables.ts'
import { type ListedSet, type ListedTable, listDefinition, listNftChain } from './list-table.ts'
import { printNftElement } from './print-rule.ts'
import type { NftChain, NftTable } from './table.ts'

/**
 * Returns the changes that turn the listed table into `wanted`. Returns `undefined` if a chain's hook, or the
 * type or flags of a set or map, differ. The whole table must then be replaced.
 */
export function diffNftListing(listed: ListedTable, wanted: NftTable): NftChanges | undefined {
  if (hasIncompatibleDefinition(listed, wanted)) return undefined
  const { family } = wanted
  const chains = [...wanted.chains.values()].filter(
    (chain) => !isEqualList(listed.chains[chain.name], listNftChain(chain, family)),
  )
  const containers = containersOf(wanted)
  // The sets and maps that must be declared, because they are missing or have a different timeout.
  const toDeclare = [...containers.values()].filter((container) => {
    const installed = findListed(listed, container)
    return installed === undefined || installed.timeout !== listDefinition(container, family).timeout
  })
  return {
    isNewTable: false,
    // The sets and maps that the changed chains refer to are declared too.
    containers: containersFor(chains, containers, toDeclare),
    // `fresh` holds new chains that are not generated yet (see `diffFromNothing`). Here, new chains go into `chains`.
    fresh: [],
    chains: chains.map((chain) => ({ chain, isNew: listed.chains[chain.name] === undefined })),
    // Sets with a timeout are session affinity sets, which traffic fills, so their elements are not compared.
    elements: [...containers.values()]
      .filter((container) => !('timeoutSeconds' in container))
      .flatMap((container) =>
        diffElements(
          container,
          findListed(listed, container)?.elements,
          container.elements.map(printNftElement).sort(),
        ),
      ),
    removedChains: Object.keys(listed.chains).filter((name) => !wanted.chains.has(name)),
    removedSets: Object.keys(listed.sets).filter((name) => !containers.has(name)),
    removedMaps: Object.keys(listed.maps).filter((name) => !containers.has(name)),
  }
}

function findListed(listed: ListedTable, { kind, name }: NftContainer): ListedSet | undefined {
  return (kind === 'set' ? listed.sets : listed.maps)[name]
}

/** One difference between the kernel's table and the table that was loaded. */
export interface NftFault {
  /** A description for the log. */
  readonly what: string
  /** True if the difference may only be a matter of how this version of nft formats its listing. */
  readonly mayBeSpelling: boolean
}

/** Returns the differences between the kernel's listing and `wanted`. Pass `undefined` if the table does not exist. */
export function auditNftListing(listed: ListedTable | undefined, wanted: NftTable): readonly NftFault[] {
  // A missing or unexpected table, chain, set or map is certainly a difference. Anything else may be nft's formatting.
  const certainDifference = (what: string): NftFault => ({ what, mayBeSpelling: false })
  const textualDifference = (what: string): NftFault => ({ what, mayBeSpelling: true })
  if (listed === undefined) return [certainDifference('the table is missing')]
  const changes = diffNftListing(listed, wanted)
  if (changes === undefined) return [textualDifference('a chain, set or map has a different type')]
  const differencesOf = (container: NftContainer): readonly NftFault[] => {
    const installed = findListed(listed, container)
    if (installed === undefined) return [certainDifference(`${container.kind} ${container.name} is missing`)]
    const hasSameTimeout =
      container.kind === 'map' || installed.timeout === listDefinition(container, wanted.family).timeout
    return hasSameTimeout ? [] : [textualDifference(`set ${container.name} has a different timeout`)]
  }
  return [
    ...changes.chains.map(({ chain: { name }, isNew }) =>
      isNew ? certainDifference(`chain ${name} is missing`) : textualDifference(`chain ${name} has different rules`),
    ),
    ...changes.elements.flatMap(({ container: { kind, name }, gone, added }) => [
      ...gone.map((key) => textualDifference(`${kind} ${name} holds ${key}`)),
      ...added.map((element) => textualDifference(`${kind} ${name} lacks ${element}`)),
    ]),
    ...changes.containers.flatMap(differencesOf),
    ...[...changes.removedChains, ...changes.removedSets, ...(changes.removedMaps ?? [])].map((name) =>
      certainDifference(`${name} is unexpected`),
    ),
  ]
}

/**
 * Returns the changes that create a table from scratch. The chains and sets of each Service port go into `fresh` as
 * functions, so that they are generated only when the nft transaction that adds them is printed.
 */
export function diffFromNothing({ frame: sharedPart, lots: partsOfPorts }: BuiltNftTable): NftChanges {
  return { ...diffNftTables(undefined, sharedPart), fresh: partsOfPorts }
}

/**
 * Reports whether a chain, set or map exists with a definition (hook, type or flags) that cannot be changed in place.
 */
function hasIncompatibleDefinition(listed: ListedTable, wanted: NftTable): boolean {
  const { family } = wanted
  const hasOtherHook = (chain: NftChain): boolean => {
    const lines = listed.chains[chain.name]
    if (lines === undefined) return false
    // The first line of a base chain declares its hook.
    const involvesBaseChain = isHookDeclaration(lines[0]) || chain.hook !== undefined
    return involvesBaseChain && lines[0] !== listNftChain(chain, family)[0]
  }
  const hasOtherType = (container: NftContainer): boolean => {
    const installed = listed.sets[container.name] ?? listed.maps[container.name]
    if (installed === undefined) return false
    const { type, flags } = listDefinition(container, family)
    return installed.type !== type || installed.flags !== flags
  }
  return [...wanted.chains.values()].some(hasOtherHook) || [...containersOf(wanted).values()].some(hasOtherType)
}

function isHookDeclaration(line: string | undefined): boolean {
  return line !== undefined && /^type \w+ hook /.test(line)
}

function isEqualList(a: readonly string[] | undefined, b: readonly string[]): boolean {
  return a !== undefined && a.length === b.length && a.every((line, i) => line === b[i])
}
