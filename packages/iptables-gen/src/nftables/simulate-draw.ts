// Simulates the random choice of an endpoint with `--nftables-layout flat`, for walk-chain.ts. In that layout, a
// Service's endpoints are stored in a map under consecutive numbers ("slots"). A `draw` statement picks a random slot
// and DNATs to its endpoint. If the slot is empty, the next rule runs.

import { packetLookupKey } from './match-packet.ts'
import { applyDnat, fallThrough, type NftPathState, type NftRunResult } from './path-state.ts'
import { printNftElement } from './print-rule.ts'
import type { NftStatement } from './table.ts'
import type { TraceableTable } from './traceable.ts'

/**
 * Simulates a `draw` statement that picks among the slots 0 to `slots - 1`. Returns one path for each filled slot, and
 * one that continues to the next rule if some slots are empty.
 */
export function runDrawStatement(
  { protocol, fields, slots, map }: Extract<NftStatement, { readonly kind: 'draw' }>,
  branch: NftPathState,
  table: TraceableTable,
): readonly NftRunResult[] {
  if (branch.packet.protocol !== protocol) return [fallThrough(branch)]
  // The key of an element is the destination and then the slot number, as in `10.96.0.1 . 80 . 3`.
  const keyPrefix = `${packetLookupKey(fields, branch.packet)} . `
  const hits = (table.endpointMaps?.get(map)?.elements ?? [])
    .filter(({ key }) => key.startsWith(keyPrefix) && Number(key.slice(keyPrefix.length)) < slots)
    .map((drawnElement) => ({
      ...applyDnat(drawnElement, slots, `map ${map} element ${drawnElement.key}`, branch),
      drawnElement,
    }))
  const probability = branch.probability * (1 - hits.length / slots)
  return probability > 0 ? [...hits, fallThrough({ ...branch, probability })] : hits
}

// A chain may have several `draw` rules, each of which retries after the previous one hit an empty slot. One endpoint
// can then be reached on several paths. This merges them into the first, and adds up their probabilities. Paths whose
// marks or assumptions differ stay separate.
export function mergeDraws(results: readonly NftRunResult[]): readonly NftRunResult[] {
  const merged = new Map<string | NftRunResult, NftRunResult>()
  for (const result of results) {
    const { drawnElement, branch } = result
    // A result that is not from a draw is its own key, so it is never merged.
    const id =
      drawnElement === undefined
        ? result
        : `${printNftElement(drawnElement)} ${branch.packet.mark} ${branch.assumptions}`
    const first = merged.get(id)
    if (first === undefined) {
      merged.set(id, result)
      continue
    }
    const probability = first.branch.probability + branch.probability
    merged.set(id, { ...first, branch: { ...first.branch, probability } })
  }
  return [...merged.values()]
}
