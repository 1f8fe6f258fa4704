// Compares the kernel's listing of the nftables table with the desired table. The result is either the changes to
// apply, or messages for the daemon's periodic audit.

import type { BuiltNftTable } from './build-table.ts'
import type { NftChanges, NftContainer } from './changes.ts'
import { containersOf } from './changes.ts'
import { containersFor, diffElements, diffNftTables } from './diff-tables.ts'
import { type ListedSet, type ListedTable, listDefinition, listNftChain } from './list-table.ts'
import { printNftElement } from './print-rule.ts'
import type { NftTable } from './table.ts'

/**
 * Returns the changes that turn the listed table into `wanted`. Returns `undefined` if a base chain, set or map exists
 * with a different type, in which case the whole table must be replaced.
 */
export function diffNftListing(listed: ListedTable, wanted: NftTable): NftChanges | undefined {
  if (hasIncompatibleDefinition(listed, wanted)) return undefined
  const { family } = wanted
  const chains = [...wanted.chains.values()].filter(
    (chain) => !isEqualList(listed.chains[chain.name], listNftChain(chain, family)),
  )
  const containers = containersOf(wanted)
  // The sets and maps that must be declared, because they are missing or have a different timeout.
  const toDeclare = [...containers.values()].filter((one) => {
    const known = listedAs(listed, one)
    return known === undefined || known.timeout !== listDefinition(one, family).timeout
  })
  return {
    isNewTable: false,
    containers: containersFor(chains, containers, toDeclare),
    fresh: [],
    chains: chains.map((chain) => ({ chain, isNew: listed.chains[chain.name] === undefined })),
    // Sets with a timeout are session affinity sets, which traffic fills, so their elements are not compared.
    elements: [...containers.values()]
      .filter((one) => !('timeoutSeconds' in one))
      .flatMap((one) => diffElements(one, listedAs(listed, one)?.elements, one.elements.map(printNftElement).sort())),
    removedChains: Object.keys(listed.chains).filter((name) => !wanted.chains.has(name)),
    removedSets: Object.keys(listed.sets).filter((name) => !containers.has(name)),
    removedMaps: Object.keys(listed.maps).filter((name) => !containers.has(name)),
  }
}

function listedAs(listed: ListedTable, { kind, name }: NftContainer): ListedSet | undefined {
  return (kind === 'set' ? listed.sets : listed.maps)[name]
}

/** One difference between the kernel's table and the table that was loaded. */
export interface NftFault {
  /** A description for the log. */
  readonly what: string
  /** True if the difference may only be a matter of how this version of nft formats its listing. */
  readonly mayBeSpelling: boolean
}

/** Returns every difference between the kernel's listing and `wanted`. Pass `undefined` if the table does not exist. */
export function auditNftListing(listed: ListedTable | undefined, wanted: NftTable): readonly NftFault[] {
  // A missing or unexpected object is certainly a difference. Different text may only be nft's formatting.
  const certainDifference = (what: string): NftFault => ({ what, mayBeSpelling: false })
  const textualDifference = (what: string): NftFault => ({ what, mayBeSpelling: true })
  if (listed === undefined) return [certainDifference('the table is missing')]
  const changes = diffNftListing(listed, wanted)
  if (changes === undefined) return [textualDifference('a chain, set or map has a different type')]
  const differencesOf = (one: NftContainer): readonly NftFault[] => {
    const known = listedAs(listed, one)
    if (known === undefined) return [certainDifference(`${one.kind} ${one.name} is missing`)]
    const isSame = one.kind === 'map' || known.timeout === listDefinition(one, wanted.family).timeout
    return isSame ? [] : [textualDifference(`set ${one.name} has a different timeout`)]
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

/** Returns the changes that create a table from scratch. The chains of each Service port are generated lazily. */
export function diffFromNothing({ frame, lots }: BuiltNftTable): NftChanges {
  // `frame` is the part that all ports share. `lots` has a function for each port with chains of its own, which
  // generates them.
  return { ...diffNftTables(undefined, frame), fresh: lots }
}

/**
 * Reports whether a chain, set or map exists with a definition (hook, type or flags) that cannot be changed in place.
 */
function hasIncompatibleDefinition(listed: ListedTable, wanted: NftTable): boolean {
  const { family } = wanted
  const differs = (known: ListedSet | undefined, one: Omit<ListedSet, 'elements'>): boolean =>
    known !== undefined && (known.type !== one.type || known.flags !== one.flags)
  return (
    [...wanted.chains.values()].some((chain) => {
      const [head] = listed.chains[chain.name] ?? []
      if (head === undefined && listed.chains[chain.name] === undefined) return false
      // If either version is a base chain, their first lines, which declare the hook, must be equal.
      return isHookDeclaration(head) || chain.hook !== undefined ? head !== listNftChain(chain, family)[0] : false
    }) ||
    [...containersOf(wanted).values()].some((one) =>
      differs(listed.sets[one.name] ?? listed.maps[one.name], listDefinition(one, family)),
    )
  )
}

/** Reports whether a line is the hook declaration with which a base chain starts. */
function isHookDeclaration(line: string | undefined): boolean {
  return line !== undefined && /^type \w+ hook /.test(line)
}

function isEqualList(a: readonly string[] | undefined, b: readonly string[]): boolean {
  return a !== undefined && a.length === b.length && a.every((line, i) => line === b[i])
}
