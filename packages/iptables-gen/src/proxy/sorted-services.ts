// Updates and searches the ruleset builder's list of Services. The list is sorted by each Service's `key`, its
// `namespace/name`, and is never modified in place.

import { compareText } from '@kubewire/kube-model'
import type { PartChange } from '../ruleset/part-table.ts'
import type { ResolvedService } from './resolve-service.ts'

/**
 * Returns a copy of the list with the changes applied, or the list itself if there are none. A change without `before`
 * adds a Service, one without `after` removes it, and one with both replaces it.
 */
export function mergeServices(
  before: readonly ResolvedService[],
  changes: readonly PartChange<ResolvedService>[],
): readonly ResolvedService[] {
  if (changes.length === 0) return before
  const [first] = changes
  // Fast path for one new Service. Inserting into a copy would copy the list a second time.
  if (changes.length === 1 && first?.after !== undefined && first.before === undefined)
    return before.toSpliced(sortedIndexOf(before, first.after.key), 0, first.after)
  const merged = [...before]
  const added: ResolvedService[] = []
  for (const { before: previous, after } of changes) {
    if (previous === undefined) {
      if (after !== undefined) added.push(after)
      continue
    }
    const index = sortedIndexOf(merged, previous.key)
    if (after === undefined) merged.splice(index, 1)
    else merged[index] = after
  }
  // Insert a few new Services one by one. For many, as at startup, sorting is faster.
  if (added.length > 32) return merged.concat(added).sort((a, b) => compareText(a.key, b.key))
  for (const service of added) merged.splice(sortedIndexOf(merged, service.key), 0, service)
  return merged
}

export function findService(services: readonly ResolvedService[], key: string): ResolvedService | undefined {
  const found = services[sortedIndexOf(services, key)]
  return found?.key === key ? found : undefined
}

/** Returns the index at which a key is, or would be inserted, in the sorted list. */
function sortedIndexOf(services: readonly ResolvedService[], key: string): number {
  let low = 0
  let high = services.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (compareText(services[middle]?.key ?? '', key) < 0) low = middle + 1
    else high = middle
  }
  return low
}
