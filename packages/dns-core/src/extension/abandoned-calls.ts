// Limits a custom plugin's abandoned calls: calls of `handle` that are still pending after the server gave up on their
// queries. Only the plugin can free their memory, so guard-handle.ts stops calling it, first for the name that hangs
// and then for ever larger parent domains.

import { foldName, labelsOf, type Name } from '../message/name.ts'

/**
 * Calls are counted in four groups, by the last `labels` labels of the query name: the whole name, its last two labels,
 * its top-level domain, and all names together. Each group may use `share` of the limit.
 */
const groups = [
  { labels: Number.POSITIVE_INFINITY, share: 1 / 8 },
  { labels: 2, share: 1 / 4 },
  { labels: 1, share: 1 / 2 },
  { labels: 0, share: 1 },
]

/** A cap on the constructor's `limit`, which would exceed 50,000 calls in a process without a memory limit. */
const maxCalls = 4096

/** The abandoned calls of one plugin. */
export class AbandonedCalls {
  private readonly limit: number
  private readonly counts = new Map<string, number>()
  /** Stops counting a call once it is garbage-collected. Its promise will never settle, but no longer uses memory. */
  private readonly collected = new FinalizationRegistry<Name>((name) => this.count(name, -1))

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
    this.count(name, 1)
    this.collected.register(call, name, call)
  }

  /** Stops counting a call. Does nothing if the call was never added. */
  settle(call: object, name: Name): void {
    if (this.collected.unregister(call)) this.count(name, -1)
  }

  private count(name: Name, change: number): void {
    for (const { key } of groupsOf(name)) {
      const count = (this.counts.get(key) ?? 0) + change
      if (count === 0) this.counts.delete(key)
      else this.counts.set(key, count)
    }
  }
}

function groupsOf(name: Name): readonly { readonly key: string; readonly share: number }[] {
  const fromRoot = labelsOf(foldName(name)).toReversed()
  return groups.map(({ labels, share }) => ({ key: `${labels} ${fromRoot.slice(0, labels).join('.')}`, share }))
}
