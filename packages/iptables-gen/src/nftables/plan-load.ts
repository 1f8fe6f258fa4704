// Turns changes to kube-proxy's nftables table into transactions for `nft -f -`.
//
// A large transaction is slow, because the kernel compares every new map in it with every other. So if there are many
// new chains, they are created first, in batches, while nothing refers to them yet. A final transaction then switches
// traffic over and deletes what is no longer needed.
//
// In `NftChanges`, `fresh` has one function for each new Service or Service port, which generates its chains and sets.
// `chains` has the other chains that are new or changed, and `containers` the sets and maps to declare.

import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { type ElementChange, isEndpointMap, type NftChanges } from './changes.ts'
import { diffNftTables } from './diff-tables.ts'
import { createCommandPrinter, type NftCommandPrinter } from './print-commands.ts'
import type { NftTable } from './table.ts'

/**
 * One nft transaction. `create` adds objects that traffic does not use yet, and `switch` activates the change. The text
 * is generated on demand.
 */
export interface NftStep {
  readonly kind: 'create' | 'switch'
  text(): string
}

/** Options of `planNft`. */
export interface NftPlanOptions {
  /** The family of the table. */
  readonly family: NftTable['family']
  /**
   * Whether nft accepts rules inside `add chain` (nft 1.0.7, and Debian's 1.0.6). With that syntax, nft reads only the
   * table names from the kernel before a transaction, instead of every chain and set.
   */
  readonly takesRulesInChains: boolean
  /**
   * The number of entries of `changes.fresh` in each batch. The default is 500. Without `takesRulesInChains` it is
   * 2500, because each transaction then starts by reading every chain and set.
   */
  readonly batchPorts?: number
  /** Deletes and recreates the table in a single transaction, whatever it contains. */
  readonly replaces?: boolean
  /**
   * Flushes unused chains instead of deleting them. Before Linux 6.2, the kernel rejects deleting a chain in the
   * transaction that stops using it.
   */
  readonly keepsChains?: boolean
}

/**
 * Returns the transactions that apply the changes, in the order in which to run them. The list is empty if nothing
 * differs and `replaces` is not set.
 */
export function planNft(changes: NftChanges, options: NftPlanOptions): readonly NftStep[] {
  const { replaces = false } = options
  const createsTable = changes.isNewTable || replaces
  return planTransactions(changes, options, createsTable ? createCommandPrinter(options).createTable({ replaces }) : '')
}

/** Like `planNft`, for a caller that gives a new table its comment in another way. */
export function planNftWithoutComment(
  changes: NftChanges,
  options: Omit<NftPlanOptions, 'replaces'>,
): readonly NftStep[] {
  return planTransactions(changes, options, changes.isNewTable ? createCommandPrinter(options).ensureTable() : '')
}

/** @param tableCommands - the start of the first transaction */
function planTransactions(changes: NftChanges, options: NftPlanOptions, tableCommands: string): readonly NftStep[] {
  const { fresh: newPortGenerators, isNewTable } = changes
  const { replaces = false, keepsChains = false } = options
  const { batchPorts = options.takesRulesInChains ? 500 : 2500 } = options
  const printer = createCommandPrinter(options)
  if (tableCommands === '' && isEmpty(changes)) return []
  // If the new chains do not fit into one batch, they are created before the final transaction.
  const createsChainsEarly = !replaces && newPortGenerators.length > batchPorts
  // With `--nftables-layout flat`, endpoint maps contain the DNAT targets of all Services. The large ones of a new
  // table are filled in earlier batches. That is safe because no packet reaches them before the last transaction.
  const fillsMapsEarly = isNewTable && !replaces
  const isFilledEarly = ({ container, added }: ElementChange): boolean =>
    fillsMapsEarly && isEndpointMap(container) && added.length > maxElementsPerBatch

  // Each transaction is a function that prints it, so that only one text is in memory at a time.
  const transactions: (() => string)[] = []
  if (createsChainsEarly)
    for (const batch of inBatches(newPortGenerators, batchPorts))
      transactions.push(() => batch.map((generate) => printer.createChainsAndSets(generate())).join(''))
  for (const { container, added } of changes.elements.filter(isFilledEarly))
    for (const batch of inBatches(added, maxElementsPerBatch))
      transactions.push(() => printer.declareSetOrMap(container) + printer.addElements(container, batch))
  const finalChanges = {
    ...changes,
    fresh: createsChainsEarly ? [] : newPortGenerators,
    elements: changes.elements.filter((change) => !isFilledEarly(change)),
  }
  transactions.push(() => printFinalTransaction(finalChanges, printer, { keepsChains }))
  return transactions.map((print, i) => ({
    kind: i < transactions.length - 1 ? 'create' : 'switch',
    text: () => (i === 0 ? tableCommands : '') + print(),
  }))
}

// The maximum number of map elements per batch. It bounds the memory of nft, which holds the syntax tree of a whole
// transaction.
const maxElementsPerBatch = 10_000

/** Prints a transaction that deletes chains which an earlier transaction flushed because of `keepsChains`. */
export function printNftRemoval(chains: readonly string[], family: NftTable['family']): string {
  const printer = createCommandPrinter({ family, takesRulesInChains: false })
  return chains.map((name) => printer.deleteObject('chain', name)).join('')
}

/**
 * Prints the nft input that turns `installed` into `wanted` in one transaction, or an empty string if they are equal.
 * If `installed` is `undefined`, the input replaces any existing table. Most programs should call `generateRules`.
 */
export function planNftLoad(installed: NftTable | undefined, wanted: NftTable): string {
  const options = { family: wanted.family, takesRulesInChains: false, replaces: installed === undefined }
  return planNft(diffNftTables(installed, wanted), options)
    .map((step) => step.text())
    .join('')
}

/**
 * Returns a function that prints the transaction to replace the whole table. It caches the text of each chain object
 * between calls.
 */
export function createCachingLoadPrinter(family: NftTable['family']): (wanted: NftTable) => string {
  const basePrinter = createCommandPrinter({ family, takesRulesInChains: false })
  const printer = { ...basePrinter, addRules: memoizeByIdentity(basePrinter.addRules) }
  return (wanted) =>
    printer.createTable({ replaces: true }) + printFinalTransaction(diffNftTables(undefined, wanted), printer)
}

function isEmpty(changes: NftChanges): boolean {
  const { fresh, chains, elements, containers, removedChains, removedSets, removedMaps = [] } = changes
  const lists = [fresh, chains, elements, containers, removedChains, removedSets, removedMaps]
  return lists.every((list) => list.length === 0)
}

function inBatches<T>(list: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(list.length / size) }, (_, i) => list.slice(i * size, (i + 1) * size))
}

// Prints the final transaction. Sets, maps and chains are declared first, because rules and elements may refer to any
// of them.
export function printFinalTransaction(
  changes: NftChanges,
  printer: NftCommandPrinter,
  { keepsChains = false }: Pick<NftPlanOptions, 'keepsChains'> = {},
): string {
  const {
    fresh: newPortGenerators,
    containers,
    chains,
    elements,
    removedChains,
    removedSets,
    removedMaps = [],
  } = changes
  return [
    ...containers.map(printer.declareSetOrMap),
    ...chains.filter(({ isNew }) => isNew).map(({ chain }) => printer.declareChain(chain)),
    ...newPortGenerators.map((generate) => printer.createChainsAndSets(generate())),
    ...chains.map(({ chain, isNew }) => (isNew ? '' : printer.flushChain(chain.name)) + printer.addRules(chain)),
    // An element whose value changed is in both lists, so deletions come first.
    ...elements.flatMap(({ container, gone: deletedKeys }) =>
      deletedKeys.map((key) => printer.deleteObject('element', container.name, key)),
    ),
    ...elements.map(({ container, added }) => printer.addElements(container, added)),
    // An object can be deleted only when nothing refers to it: rules refer to maps and sets, and maps to chains.
    ...removedChains.map(printer.flushChain),
    ...removedMaps.map((name) => printer.deleteObject('map', name)),
    ...(keepsChains ? [] : removedChains.map((name) => printer.deleteObject('chain', name))),
    ...removedSets.map((name) => printer.deleteObject('set', name)),
  ].join('')
}
