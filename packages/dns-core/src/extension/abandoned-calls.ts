// Bounds the calls of a plugin that have not settled although their queries were answered. Only the plugin can free what
// they hold, so the one remedy is to stop calling it: first for the name that hangs, then for ever more of its domain.

import { foldName, labelsOf, type Name } from '../message/name.ts'

/** How many of a name's last labels make a group, and the part of the limit that the group may use. */
const groups = [
  { labels: Number.POSITIVE_INFINITY, share: 1 / 8 },
  { labels: 2, share: 1 / 4 },
  { labels: 1, share: 1 / 2 },
  { labels: 0, share: 1 },
]

/** Without a memory limit the budget alone would let a stuck plugin keep over 50,000 calls. */
const maxCalls = 4096

/** The abandoned calls of one plugin. */
export class AbandonedCalls {
  private readonly limit: number
  private readonly counts = new Map<string, number>()
  /** A promise that nothing refers to will never settle, but holds no memory either. */
  private readonly collected = new FinalizationRegistry<Name>((name) => this.count(name, -1))

  constructor(limit: number) {
    this.limit = Math.min(limit, maxCalls)
  }

  /** Whether the plugin may be called for this name. */
  admits(name: Name): boolean {
    if (this.counts.size === 0) return true
    return groupsOf(name).every(({ key, share }) => (this.counts.get(key) ?? 0) < this.limit * share)
  }

  /** `call` must live as long as the plugin's promise. */
  add(call: object, name: Name): void {
    this.count(name, 1)
    this.collected.register(call, name, call)
  }

  /** Does nothing for a call that was not added. */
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
