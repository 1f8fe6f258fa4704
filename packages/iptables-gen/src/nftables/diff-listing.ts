// Compares the kernel's listing of the nftables table with the desired table. The result is either the changes to
// apply, or messages for the daemon's periodic check for outside modifications. `diffFromNothing` gives the changes for
// a table that does not exist yet.
//
// A `container` is a set or a map. `printListedChain` and `printListedDefinition` render a desired object as `nft list`
// would print it, so that it can be compared with the listing as text.

import type { BuiltNftTable } from './build-table.ts'
import type { ElementChange, NftChanges, NftSetOrMap } from './changes.ts'
import { setsAndMapsOf } from './changes.ts'
import { diffElements, diffNftTables, setsAndMapsToDeclare } from './diff-tables.ts'
import { type ListedSet, type ListedTable, printListedChain, printListedDefinition } from './list-table.ts'
import { printNftElement } from './print-rule.ts'
import type { NftChain, NftTable } from './table.ts'

/**
 * Returns the changes that turn the listed table into `wanted`. Returns `undefined` if a chain's hook, or the
 * type or flags of a set or map, differ. The whole table must then be replaced.
 */
export function diffNftListing(listed: ListedTable, wanted: NftTable): NftChanges | undefined {
  return findIncompatibleObjects(listed, wanted).length > 0 ? undefined : diffContents(listed, wanted)
}

function diffContents(listed: ListedTable, wanted: NftTable): NftChanges {
  const { family } = wanted
  const changedChains = [...wanted.chains.values()].filter(
    (chain) => !isEqualList(listed.chains[chain.name], printListedChain(chain, family)),
  )
  const containers = setsAndMapsOf(wanted)
  // The sets and maps that must be declared, because they are missing or have a different timeout.
  const toDeclare = [...containers.values()].filter((container) => {
    const installed = findListedSetOrMap(listed, container)
    return installed === undefined || installed.timeout !== printListedDefinition(container, family).timeout
  })
  return {
    isNewTable: false,
    // The sets and maps that the changed chains refer to are declared too.
    containers: setsAndMapsToDeclare(changedChains, containers, toDeclare),
    // `fresh` holds new chains that are not generated yet (see `diffFromNothing`). Here, new chains go into `chains`.
    fresh: [],
    chains: changedChains.map((chain) => ({ chain, isNew: listed.chains[chain.name] === undefined })),
    elements: [...containers.values()].flatMap((container) => diffListedElements(listed, container)),
    removedChains: Object.keys(listed.chains).filter((name) => !wanted.chains.has(name)),
    removedSets: Object.keys(listed.sets).filter((name) => !containers.has(name)),
    removedMaps: Object.keys(listed.maps).filter((name) => !containers.has(name)),
  }
}

function diffListedElements(listed: ListedTable, container: NftSetOrMap): readonly ElementChange[] {
  // Sets with a timeout are session affinity sets, which traffic fills, so their elements are not compared.
  if ('timeoutSeconds' in container) return []
  const wantedElements = container.elements.map(printNftElement).sort()
  return diffElements(container, findListedSetOrMap(listed, container)?.elements, wantedElements)
}

function findListedSetOrMap(listed: ListedTable, { kind, name }: NftSetOrMap): ListedSet | undefined {
  return (kind === 'set' ? listed.sets : listed.maps)[name]
}

/** One difference between the kernel's table and the table that was loaded. */
export interface NftFault {
  /** A description for the log. */
  readonly what: string
  /** True if the difference may only be a matter of how this version of nft formats its listing. */
  readonly mayBeSpelling: boolean
}

/** A difference, with both versions of a chain or definition whose text differs. Otherwise the texts are empty. */
export interface NftDifference extends NftFault {
  readonly listedText: string
  readonly wantedText: string
}

/** Identifies a chain, set or map of the table. */
export interface NftObjectName {
  readonly kind: 'chain' | 'set' | 'map'
  readonly name: string
}

/** Returns the differences between the kernel's listing and `wanted`. Pass `undefined` if the table does not exist. */
export function auditNftListing(listed: ListedTable | undefined, wanted: NftTable): readonly NftFault[] {
  if (listed !== undefined && findIncompatibleObjects(listed, wanted).length > 0)
    return [{ what: 'a chain, set or map has a different type', mayBeSpelling: true }]
  return findNftDifferences(listed, wanted).map(({ what, mayBeSpelling }) => ({ what, mayBeSpelling }))
}

/** Like `auditNftListing`, but an object of a different type does not hide the other differences. */
export function findNftDifferences(listed: ListedTable | undefined, wanted: NftTable): readonly NftDifference[] {
  // A missing or unexpected table, chain, set or map is certainly a difference. Anything else may be nft's formatting.
  const textualDifference = (what: string, listedText = '', wantedText = ''): NftDifference => ({
    what,
    mayBeSpelling: true,
    listedText,
    wantedText,
  })
  const certainDifference = (what: string): NftDifference => ({ ...textualDifference(what), mayBeSpelling: false })
  if (listed === undefined) return [certainDifference('the table is missing')]
  const changes = diffContents(listed, wanted)
  const differences = findIncompatibleObjects(listed, wanted).map(({ kind, name }) =>
    textualDifference(`${kind} ${name} has a different type`),
  )
  for (const { chain } of changes.chains) {
    const listedText = listed.chains[chain.name]?.join('\n')
    const wantedText = printListedChain(chain, wanted.family).join('\n')
    if (listedText === undefined) differences.push(certainDifference(`chain ${chain.name} is missing`))
    else differences.push(textualDifference(`chain ${chain.name} has different rules`, listedText, wantedText))
  }
  for (const { container, gone, added } of changes.elements) {
    const { kind, name } = container
    for (const key of gone) differences.push(textualDifference(`${kind} ${name} holds ${key}`))
    for (const element of added) differences.push(textualDifference(`${kind} ${name} lacks ${element}`))
  }
  // This list also has intact sets and maps, if a changed chain refers to them.
  for (const container of changes.containers) {
    const installed = findListedSetOrMap(listed, container)
    const { timeout } = printListedDefinition(container, wanted.family)
    if (installed === undefined) differences.push(certainDifference(`${container.kind} ${container.name} is missing`))
    else if (container.kind === 'set' && installed.timeout !== timeout)
      differences.push(textualDifference(`set ${container.name} has a different timeout`, installed.timeout, timeout))
  }
  for (const { name } of findUnwantedObjects(listed, wanted))
    differences.push(certainDifference(`${name} is unexpected`))
  return differences
}

/** Returns the listed chains, sets and maps that `wanted` lacks. */
export function findUnwantedObjects(listed: ListedTable, wanted: NftTable): readonly NftObjectName[] {
  const containers = setsAndMapsOf(wanted)
  const unwanted = (kind: NftObjectName['kind'], byName: object, wantedByName: ReadonlyMap<string, unknown>) =>
    Object.keys(byName)
      .filter((name) => !wantedByName.has(name))
      .map((name) => ({ kind, name }))
  return [
    ...unwanted('chain', listed.chains, wanted.chains),
    ...unwanted('set', listed.sets, containers),
    ...unwanted('map', listed.maps, containers),
  ]
}

/**
 * Returns the changes that create a table from scratch. The chains and sets of each Service port go into `fresh` as
 * functions, so that they are generated only when the nft transaction that adds them is printed.
 */
export function diffFromNothing({ frame: sharedPart, lots: partsOfPorts }: BuiltNftTable): NftChanges {
  return { ...diffNftTables(undefined, sharedPart), fresh: partsOfPorts }
}

/** Returns the listed chains, sets and maps whose definition (hook, type or flags) cannot be changed in place. */
export function findIncompatibleObjects(listed: ListedTable, wanted: NftTable): readonly NftObjectName[] {
  const { family } = wanted
  const hasDifferentHook = (chain: NftChain): boolean => {
    const lines = listed.chains[chain.name]
    if (lines === undefined) return false
    // The first line of a base chain declares its hook.
    const involvesBaseChain = isHookDeclaration(lines[0]) || chain.hook !== undefined
    return involvesBaseChain && lines[0] !== printListedChain(chain, family)[0]
  }
  const hasDifferentType = (container: NftSetOrMap): boolean => {
    const installed = listed.sets[container.name] ?? listed.maps[container.name]
    if (installed === undefined) return false
    const { type, flags } = printListedDefinition(container, family)
    return installed.type !== type || installed.flags !== flags
  }
  const chains = [...wanted.chains.values()].filter(hasDifferentHook)
  const containers = [...setsAndMapsOf(wanted).values()].filter(hasDifferentType)
  return [
    ...chains.map(({ name }): NftObjectName => ({ kind: 'chain', name })),
    ...containers.map(({ name }): NftObjectName => ({ kind: name in listed.sets ? 'set' : 'map', name })),
  ]
}

function isHookDeclaration(line: string | undefined): boolean {
  return line !== undefined && /^type \w+ hook /.test(line)
}

function isEqualList(a: readonly string[] | undefined, b: readonly string[]): boolean {
  return a !== undefined && a.length === b.length && a.every((line, i) => line === b[i])
}
