// Recognizes the watch events that an informer's cache must drop as stale, because a resumed watch or a faulty server
// may repeat or reorder events.

import type { KubeObject } from '@kubewire/kube-model'
import { compareVersions } from '../api/resource-version.ts'

const maxRememberedDeletions = 4096

/**
 * The uids of the latest deleted objects, so that a late event cannot bring an object back. A remembered uid is
 * accepted again only with a newer resourceVersion, as when an object matches a selector again.
 *
 * An object that is merely missing from a list is not remembered as deleted. The list may have omitted it by mistake,
 * for example if the server marked the end of a watch's initial events too early, and a later event must be able to add
 * it.
 */
export class RecentDeletions {
  readonly #versionByUid = new Map<string, string | undefined>()

  remember({ metadata }: KubeObject): void {
    if (metadata?.uid === undefined) return
    // A Map iterates in insertion order. Deleting first moves the uid to the end, so that the first key is always the
    // oldest.
    this.#versionByUid.delete(metadata.uid)
    this.#versionByUid.set(metadata.uid, metadata.resourceVersion)
    if (this.#versionByUid.size <= maxRememberedDeletions) return
    const [oldestUid] = this.#versionByUid.keys()
    if (oldestUid !== undefined) this.#versionByUid.delete(oldestUid)
  }

  has(uid: string): boolean {
    return this.#versionByUid.has(uid)
  }

  /** Returns the resourceVersion of the deletion. */
  versionOf(uid: string): string | undefined {
    return this.#versionByUid.get(uid)
  }

  clear(): void {
    this.#versionByUid.clear()
  }
}

/**
 * Reports whether an added or modified object is no newer than the stored one, or than its remembered deletion. If the
 * versions cannot be compared, a deleted object stays deleted, whereas a stored object is updated.
 */
export function isStale(object: KubeObject, stored: KubeObject | undefined, recentDeletions: RecentDeletions): boolean {
  const { uid, resourceVersion } = object.metadata ?? {}
  if (uid !== undefined && recentDeletions.has(uid)) {
    const sinceDeletion = compareVersions(resourceVersion, recentDeletions.versionOf(uid))
    if (sinceDeletion === undefined || sinceDeletion <= 0) return true
  }
  if (stored === undefined) return false
  const order = compareVersions(resourceVersion, stored.metadata?.resourceVersion)
  return order !== undefined && order <= 0
}

/** Reports whether a deletion is older than the stored object, and so refers to an earlier object of that name. */
export function isStaleDeletion(object: KubeObject, stored: KubeObject): boolean {
  const order = compareVersions(object.metadata?.resourceVersion, stored.metadata?.resourceVersion)
  return order !== undefined && order < 0
}
