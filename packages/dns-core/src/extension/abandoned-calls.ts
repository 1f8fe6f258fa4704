// Limits a custom plugin's abandoned calls: calls of `handle` that are still pending after the server gave up on their
// queries. Only the plugin can free their memory, so guard-handle.ts stops calling it, first for the name that hangs
// and then for ever larger parent domains.

import { foldName, labelsOf, type Name } from '../message/name.ts'

/**
 * Calls are counted in four groups, by the last `labelCount` labels of the query name: the whole name, its last two
 * labels, its top-level domain, and all names together. Each group may use `share` of the limit.
 */
const groups = [
  { labelCount: Number.POSITIVE_INFINITY, share: 1 / 8 },
  { labelCount: 2, share: 1 / 4 },
  { labelCount: 1, share: 1 / 2 },
  { labelCount: 0, share: 1 },
]

/**
 * A cap on the constructor's `limit`. The caller derives that from the memory limit, and it exceeds 50,000 calls if the
 * process has none.
 */
const maxCalls = 4096

/** The abandoned calls of one plugin. */
export class AbandonedCalls {
  private readonly limit: number
  private readonly counts = new Map<string, number>()
  /** Stops counting a call once it is garbage-collected. Its promise will never settle, but no longer uses memory. */
  private readonly finalizer = new FinalizationRegistry<Name>((name) => this.adjustCounts(name, -1))

  constructor(limit: number) {
    this.limit = Math.min(limit, maxCalls)
  }

  /** Reports whether the plugin may still be called for this name. */
  admits(name: Name): boolean {
    if (this.counts.size === 0) return true
    return groupsOf(name).every(({ key, share }) => (this.counts.get(key) ?? 0) < this.limit * share)
  }

  /** Counts a call as abandoned. `call` must stay reachable for as long as the plugin's promise does. */
  add(call: object, name: Name): void {
    this.adjustCounts(name, 1)
    this.finalizer.register(call, name, call)
  }

  /** Stops counting a call. Does nothing if the call was never added. */
  settle(call: object, name: Name): void {
    if (this.finalizer.unregister(call)) this.adjustCounts(name, -1)
  }

  private adjustCounts(name: Name, change: number): void {
    for (const { key } of groupsOf(name)) {
      const count = (this.counts.get(key) ?? 0) + change
      if (count === 0) this.counts.delete(key)
      else this.counts.set(key, count)
    }
  }
}

function groupsOf(name: Name): readonly { readonly key: string; readonly share: number }[] {
  const fromRoot = labelsOf(foldName(name)).toReversed()
  return groups.map(({ labelCount, share }) => ({
    key: `${labelCount} ${fromRoot.slice(0, labelCount).join('.')}`,
    share,
  }))
}
