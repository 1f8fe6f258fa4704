// The data model of a change to kube-proxy's nftables table: the chains, sets, maps and elements to add, replace or
// delete. `planNft` (plan-load.ts) turns a change into nft transactions.

import type { NftChain, NftEndpointMap, NftSet, NftTable, NftVerdictMap } from './table.ts'

/** A set or a map. Fields of this type are named `container` or `containers`. */
export type NftSetOrMap = NftSet | NftVerdictMap | NftEndpointMap

/** An element of a set or a map. */
export type NftSetOrMapElement = NftSetOrMap['elements'][number]

/**
 * Reports whether a set or map is a map whose values are endpoints instead of verdicts. Such maps exist only with
 * `--nftables-layout flat`, and no other set or map has a `protocol`.
 */
export function isEndpointMap(container: NftSetOrMap): container is NftEndpointMap {
  return 'protocol' in container
}

/** Returns all sets and maps of a table, by name. */
export function setsAndMapsOf({ sets, maps, endpointMaps }: NftTable): ReadonlyMap<string, NftSetOrMap> {
  return new Map<string, NftSetOrMap>([...sets, ...maps, ...(endpointMaps ?? [])])
}

/** A self-contained group of new chains and sets that no existing rule refers to yet. */
export interface NftChainsAndSets {
  /** Each chain comes after the chains that it jumps to. */
  readonly chains: readonly NftChain[]
  readonly sets: readonly NftSet[]
}

/** A chain whose rules are to be replaced. If `isNew`, the chain is created first. */
export interface ChainChange {
  readonly chain: NftChain
  readonly isNew: boolean
}

/**
 * The elements to delete from and add to one set or map. A changed value appears in both lists, because nft does not
 * overwrite elements.
 */
export interface ElementChange {
  readonly container: NftSetOrMap
  /** The keys of the elements to delete. */
  readonly gone: readonly string[]
  /** The elements to add, in nft syntax. */
  readonly added: readonly string[]
}

/** The changes that turn the installed nftables table into the desired one. Pass them to `planNft`. */
export interface NftChanges {
  /** True if the table does not exist yet. */
  readonly isNewTable: boolean
  /** The sets and maps that are new, have a different timeout, or are referenced by changed rules. */
  readonly containers: readonly NftSetOrMap[]
  /** Groups of new chains and sets. Each is a function, which is called only when its transaction is printed. */
  readonly fresh: readonly (() => NftChainsAndSets)[]
  /** The changed chains, and the new chains that had to be generated for a comparison and so are not in `fresh`. */
  readonly chains: readonly ChainChange[]
  readonly elements: readonly ElementChange[]
  readonly removedChains: readonly string[]
  readonly removedSets: readonly string[]
  readonly removedMaps?: readonly string[]
}
