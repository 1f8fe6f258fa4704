// The storage of the cache plugin. It has two *sides*, one for successes and one for denials. It also indexes entries
// by *subject* (the Service or address that a reply depends on), so that a cluster change evicts only the affected
// ones.

import { externalSubjectOf, subjectOf, subjectsOf } from '../../kube/subjects.ts'
import type { ChangedNames } from '../../kube/zone-index.ts'
import type { ZoneOptions } from '../../kube/zone-options.ts'
import { foldName, longestZone, type Name } from '../../message/name.ts'
import { rcode } from '../../message/record-types.ts'
import type { KubernetesPlugin } from '../kubernetes/kubernetes.ts'
import type { CacheConfig } from './cache-config.ts'
import { type CacheItem, remainingSeconds, supersede } from './cache-item.ts'
import { ItemQueue } from './item-queue.ts'
import { RecentChanges } from './recent-changes.ts'

type Side = 'success' | 'denial'

/** Returns the side of the cache that stores a class of replies. */
export function sideOf(replyClass: CacheItem['replyClass']): Side {
  return replyClass === 'success' || replyClass === 'delegation' ? 'success' : 'denial'
}

/** The cached replies by key. As in CoreDNS, successes and denials are stored separately. */
export class CacheStore {
  private readonly sides: { readonly [side in Side]: ItemQueue } = {
    success: new ItemQueue(),
    denial: new ItemQueue(),
  }
  private readonly config: CacheConfig
  /** The cache keys that depend on each subject. */
  private readonly subjects = new Map<string, Set<string>>()
  /** The zones of the kubernetes and k8s_external plugins. `follow` sets them. */
  private followed: { readonly options: ZoneOptions; readonly externalZones: readonly Name[] } | undefined
  readonly changes: RecentChanges = new RecentChanges()

  private readonly maxSideBytes: number

  constructor(config: CacheConfig, maxBytes: number = Number.POSITIVE_INFINITY) {
    this.maxSideBytes = maxBytes / 2
    this.config = config
  }

  size(side: Side): number {
    return this.sides[side].size
  }

  /** Reports whether replies of this class may be stored for a name, which `disable` can forbid. */
  accepts(replyClass: CacheItem['replyClass'], name: Name): boolean {
    return longestZone(this.config[sideOf(replyClass)].except, foldName(name)) === undefined
  }

  /** Returns the item of a key even if it has expired, preferring a denial. */
  peek(key: string): CacheItem | undefined {
    return this.sides.denial.get(key) ?? this.sides.success.get(key)
  }

  /**
   * Returns the item to serve, which is fresh or stale by less than `staleMs`. If both sides have one, the denial
   * normally wins. The success wins over a SERVFAIL, and also if `prefersPositive` is set and `staleMs` is not 0.
   */
  get(key: string, nowMs: number, staleMs: number, prefersPositive: boolean): CacheItem | undefined {
    const usable = (item: CacheItem | undefined): CacheItem | undefined => {
      if (item === undefined) return undefined
      const secondsLeft = remainingSeconds(item, nowMs)
      return secondsLeft > 0 || (staleMs > 0 && -secondsLeft < staleMs / 1000) ? item : undefined
    }
    const positive = usable(this.sides.success.get(key))
    const denial = usable(this.sides.denial.get(key))
    if (denial === undefined || (prefersPositive && staleMs > 0 && positive !== undefined)) return positive
    return denial.rcode === rcode.SERVFAIL && positive !== undefined ? positive : denial
  }

  /** Returns the subjects that the answers for these names depend on. */
  subjectsOfNames(names: readonly (Name | undefined)[]): string[] {
    if (this.followed === undefined) return []
    const { options, externalZones } = this.followed
    return names
      .flatMap((name) => (name === undefined ? [] : [subjectOf(name, options), externalSubjectOf(name, externalZones)]))
      .filter((subject) => subject !== undefined)
  }

  /**
   * Stores an item that depends on `subjects`. If `replacesDenial` is set, a success also removes the denial with the same key.
   * Returns the number of old items that were evicted to stay within the capacity and the memory limit.
   */
  set(item: CacheItem, subjects: readonly string[], replacesDenial: boolean): number {
    const { key } = item
    const side = sideOf(item.replyClass)
    const queue = this.sides[side]
    this.remove(side, key)
    // The new item may change which side `get` serves. So the item on the other side must no longer be resent as a
    // pre-encoded response, which would bypass `get`.
    const otherSide = this.peek(key)
    if (otherSide !== undefined) supersede(otherSide)
    if (side === 'success' && replacesDenial) this.remove('denial', key)
    for (const subject of subjects) this.remember(item, subject)
    queue.add(item)
    let evicted = 0
    while (queue.oldest !== undefined && (queue.size > this.config[side].capacity || queue.bytes > this.maxSideBytes)) {
      this.remove(side, queue.oldest.key)
      evicted++
    }
    return evicted
  }

  /**
   * Subscribes to the kubernetes plugin's index, and evicts the entries that each change affects. `report` receives
   * their number.
   */
  follow(plugin: KubernetesPlugin, externalZones: readonly Name[], report: (dropped: number) => void): void {
    this.followed = { options: plugin.config.options, externalZones }
    plugin.index.onChange((changed) => {
      const dropped = this.dropChanged(changed)
      if (dropped > 0) report(dropped)
    })
  }

  private remove(side: Side, key: string): boolean {
    const item = this.sides[side].get(key)
    if (item === undefined) return false
    supersede(item)
    this.sides[side].delete(item)
    for (const subject of item.subjects) {
      // Keep the key in the index if the item on the other side also depends on this subject.
      if (this.peek(key)?.subjects.includes(subject)) continue
      const keys = this.subjects.get(subject)
      keys?.delete(key)
      if (keys?.size === 0) this.subjects.delete(subject)
    }
    return true
  }

  private remember(item: CacheItem, subject: string): void {
    if (item.subjects.includes(subject)) return
    item.subjects = [...item.subjects, subject]
    this.subjects.set(subject, (this.subjects.get(subject) ?? new Set<string>()).add(item.key))
  }

  private dropChanged(changed: ChangedNames): number {
    // If everything changed, drop all entries that depend on the cluster. Do the same if there are no such entries, as
    // during the initial lists: that saves computing the subjects of each change.
    if (!changed.isEverything && this.subjects.size > 0) return this.drop(subjectsOf(changed))
    this.changes.addAll()
    return this.drop([...this.subjects.keys()])
  }

  /** Removes the entries that depend on any of the subjects, and returns their number. */
  drop(changedSubjects: Iterable<string>): number {
    let dropped = 0
    for (const subject of changedSubjects) {
      this.changes.add(subject)
      for (const key of this.subjects.get(subject) ?? []) {
        const removedSuccess = this.remove('success', key)
        if (this.remove('denial', key) || removedSuccess) dropped++
      }
      this.subjects.delete(subject)
    }
    return dropped
  }
}
