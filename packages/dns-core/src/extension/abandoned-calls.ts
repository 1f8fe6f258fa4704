// Limits the memory that a hanging custom plugin can hold. A call of the plugin's `handle` method is "abandoned" if its
// promise is still pending after the server gave up on the query. The server cannot free such a call, so it stops
// calling the plugin: first for the name that hangs, then for its parent domains, and finally for all names.

import { foldName, labelsOf, type Name } from '../message/name.ts'

/**
 * Each call is counted in four groups, named by the last `labelCount` labels of its query name. A call for
 * `www.example.com` counts for that name, for `example.com`, for `com`, and for all names together. A group is full
 * when it holds `share` of the limit.
 */
const groups = [
  { labelCount: Number.POSITIVE_INFINITY, share: 1 / 8 },
  { labelCount: 2, share: 1 / 4 },
  { labelCount: 1, share: 1 / 2 },
  { labelCount: 0, share: 1 },
]

/** Caps the limit passed to the constructor, which grows with the available memory and can be very large. */
const maxCalls = 4096

/** The abandoned calls of one plugin. */
export class AbandonedCalls {
  private readonly limit: number
  /** The number of abandoned calls in each group that has any. */
  private readonly counts = new Map<string, number>()
  /** Stops counting a call once it is garbage-collected. Its promise will never settle, but no longer uses memory. */
  private readonly finalizer = new FinalizationRegistry<Name>((name) => this.adjustCounts(name, -1))

  constructor(limit: number) {
    this.limit = Math.min(limit, maxCalls)
  }

  /** Reports whether the plugin may still be called for this name, which requires that none of its groups is full. */
  admits(name: Name): boolean {
    if (this.counts.size === 0) return true
    return groupsOf(name).every(({ key, share }) => (this.counts.get(key) ?? 0) < this.limit * share)
  }

  /**
   * Counts a call as abandoned, until `settle` is called or the `call` object is garbage-collected. The caller must
   * therefore keep `call` reachable from the plugin's promise, for example through a `then` callback.
   */
  add(call: object, name: Name): void {
    this.adjustCounts(name, 1)
    // The third argument is the token with which `settle` unregisters the call.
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
