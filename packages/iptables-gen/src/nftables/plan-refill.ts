// Prints the transaction that rewrites kube-proxy's nftables table without knowing its contents. Unlike replacing the
// table, such a "refill" keeps the elements of the session affinity sets. Chains that are no longer wanted stay, empty,
// and so do unwanted sets and maps.

import type { BuiltNftTable } from './build-table.ts'
import { setsAndMapsOf } from './changes.ts'
import { diffFromNothing, type NftObjectName } from './diff-listing.ts'
import { type NftPlanOptions, printFinalTransaction } from './plan-load.ts'
import { createCommandPrinter } from './print-commands.ts'
import type { NftTable } from './table.ts'

/**
 * Prints a refill. The table need not exist.
 *
 * @param deletes - objects to delete first, such as a chain whose hook must change. A set or map must exist. nft reads
 * every chain of the node if there are any.
 */
export function printNftRefill(
  wanted: BuiltNftTable,
  options: Pick<NftPlanOptions, 'family' | 'takesRulesInChains'>,
  deletes: readonly NftObjectName[] = [],
): string {
  const printer = createCommandPrinter(options)
  // Affinity sets belong to a Service port, so they are not in the shared part.
  const { frame: sharedPart } = wanted
  const baseChains = [...sharedPart.chains.values()].filter(({ hook }) => hook !== undefined)
  // An object can be deleted only when nothing refers to it: rules refer to maps and sets, and maps to chains.
  return [
    printer.ensureTable(),
    printer.flushTable(),
    ...deletes.filter(({ kind }) => kind !== 'chain').map(({ kind, name }) => printer.deleteObject(kind, name)),
    ...[...setsAndMapsOf(sharedPart).values()].map((one) => printer.declareSetOrMap(one) + printer.flushSetOrMap(one)),
    ...deletes
      .filter(({ kind }) => kind === 'chain')
      .map(({ name }) => printer.declareChain({ name, rules: [] }) + printer.deleteObject('chain', name)),
    printFinalTransaction(diffFromNothing(wanted), printer),
    ...baseChains.map(({ name }) => printer.resetPolicy(name)),
  ].join('')
}

/** Prints a transaction that deletes objects to which no rule refers. */
export function printNftObjectRemoval(objects: readonly NftObjectName[], family: NftTable['family']): string {
  const printer = createCommandPrinter({ family, takesRulesInChains: false })
  const chainsLast = objects.toSorted((a, b) => Number(a.kind === 'chain') - Number(b.kind === 'chain'))
  return chainsLast.map(({ kind, name }) => printer.deleteObject(kind, name)).join('')
}
