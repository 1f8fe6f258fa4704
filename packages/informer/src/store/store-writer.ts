// Applies watch events to a store, which is an informer's cache of objects, and returns the resulting additions,
// updates and deletions. It drops stale events, because a resumed watch or a faulty server may repeat or reorder them.
// A list is never dropped as stale: it is compared with the store to find the changes.
//
// A list arrives as `init`, one `initApply` for each object, and `initDone`. It is collected in a second
// `StoreContent`, which replaces the current one at `initDone`. The watch then sends `apply` (added or modified),
// `delete` and `bookmark`. A "streamed" list is one that was read through a watch with `sendInitialEvents`.

import { deepEqual, type KubeObject, keyOf, type ObjectKey } from '@kubewire/kube-model'
import type { InformerEvent, ResourceEvent } from '../api/event.ts'
import { compareVersions, newerVersion } from '../api/resource-version.ts'
import type { StoreContent } from './store-content.ts'

/**
 * The number of deleted uids that are remembered, so that a late event cannot bring an object back. A remembered uid is
 * accepted again only with a newer resourceVersion, as when an object matches a selector again.
 *
 * An object that is merely missing from a list is not remembered as deleted. The list may have omitted it by mistake,
 * for example if the server marked the end of a streamed list too early, and a later event must be able to add it.
 */
const maxRememberedDeletions = 4096

/** A mutable reference to the store's content, which a relist replaces. */
export interface StoreContentRef<T extends KubeObject> {
  content: StoreContent<T>
}

/** Updates the content of one store from list and watch events. */
export class ContentWriter<T extends KubeObject> {
  readonly #contentRef: StoreContentRef<T>
  readonly #createEmptyContent: () => StoreContent<T>
  // The content that the current list is building, between `init` and `initDone`.
  #pendingContent: StoreContent<T> | undefined
  // Whether the server may have lost history before the current list, so that equal resourceVersions prove nothing.
  #isHistoryUncertain = false
  #hasSynced = false
  // Maps the uid of a deleted object to the resourceVersion of its deletion.
  readonly #deletionVersionByUid = new Map<string, string | undefined>()
  // The keys of objects that are new or changed in the current list.
  readonly #changedKeys = new Set<ObjectKey>()
  /** The number of events dropped as stale or duplicate. */
  staleFrames = 0

  /** `createEmptyContent` must return an empty content that has all of the store's indexes. */
  constructor(contentRef: StoreContentRef<T>, createEmptyContent: () => StoreContent<T>) {
    this.#contentRef = contentRef
    this.#createEmptyContent = createEmptyContent
  }

  /** Applies one event to the store and returns the changes, if any. */
  apply(event: ResourceEvent<T>): readonly InformerEvent<T>[] {
    switch (event.type) {
      case 'init':
        this.#pendingContent = this.#createEmptyContent()
        this.#changedKeys.clear()
        this.#isHistoryUncertain = event.isHistoryUncertain === true
        return []
      case 'initApply':
        return this.#applyListedObject(event.object)
      case 'initDone':
        return this.#finishList(event.resourceVersion)
      case 'apply':
        return this.#applyWatchUpdate(event.object)
      case 'delete':
        if (this.#pendingContent === undefined) return this.#applyWatchDeletion(event.object, event.isHidden === true)
        // A streamed list can contain deletions. Setting a key to `undefined` removes the object.
        this.#pendingContent.set(keyOf(event.object), undefined)
        return []
      case 'bookmark':
        this.#advanceVersion(event.resourceVersion)
        return []
    }
  }

  /** The content that a list in progress is building, if any. */
  get pendingContent(): StoreContent<T> | undefined {
    return this.#pendingContent
  }

  #applyListedObject(object: T): readonly InformerEvent<T>[] {
    const key = keyOf(object)
    const before = this.#contentRef.content.objects.get(key)
    // Reuse the stored object if it is unchanged. The parsed copy can be collected at once, so a relist does not double
    // memory use.
    const isUnchanged = before !== undefined && isSameState(before, object, this.#isHistoryUncertain)
    this.#pendingContent?.set(key, isUnchanged ? before : object)
    if (!isUnchanged) this.#changedKeys.add(key)
    return []
  }

  #finishList(resourceVersion: string): readonly InformerEvent<T>[] {
    const listed = this.#pendingContent
    if (listed === undefined) return []
    const events = relistEvents(this.#contentRef.content.objects, listed.objects, this.#changedKeys, !this.#hasSynced)
    listed.resourceVersion = resourceVersion
    this.#contentRef.content = listed
    this.#pendingContent = undefined
    this.#hasSynced = true
    this.#changedKeys.clear()
    // After a loss of history, such as an etcd restore, deleted objects may exist again with older versions.
    if (this.#isHistoryUncertain) this.#deletionVersionByUid.clear()
    return events
  }

  #applyWatchUpdate(object: T): readonly InformerEvent<T>[] {
    const { content } = this.#contentRef
    const key = keyOf(object)
    const before = content.objects.get(key)
    if (isStale(object, before, this.#deletionVersionByUid)) {
      this.staleFrames++
      return []
    }
    content.set(key, object)
    this.#advanceVersion(object.metadata?.resourceVersion)
    if (before === undefined) return [{ type: 'added', key, object, isInInitialList: false }]
    return [{ type: 'updated', key, object, previous: before, cause: 'watch', isReplaced: isReplaced(before, object) }]
  }

  /**
   * Applies a deletion from the watch. `isHidden` means that the object still exists but the user's transform function
   * now filters it out. Its uid is then not remembered as deleted. The event carries only the identity of such an
   * object, so the stored object is reported instead.
   */
  #applyWatchDeletion(object: T, isHidden: boolean): readonly InformerEvent<T>[] {
    const { content } = this.#contentRef
    const key = keyOf(object)
    const before = content.objects.get(key)
    if (before === undefined) {
      // Remember the deletion even though the object was never stored, in case its ADDED event arrives late.
      if (!isHidden) this.#rememberDeletion(object)
      return []
    }
    if (isStaleDeletion(object, before)) {
      this.staleFrames++
      return []
    }
    content.set(key, undefined)
    this.#advanceVersion(object.metadata?.resourceVersion)
    if (!isHidden) this.#rememberDeletion(object)
    return [{ type: 'deleted', key, object: isHidden ? before : object, isFinalStateUnknown: false }]
  }

  #advanceVersion(resourceVersion: string | undefined): void {
    const { content } = this.#contentRef
    content.resourceVersion = newerVersion(content.resourceVersion, resourceVersion)
  }

  #rememberDeletion({ metadata }: T): void {
    if (metadata?.uid === undefined) return
    // A Map iterates in insertion order. Deleting first moves the uid to the end, so that the first key is always the
    // oldest.
    this.#deletionVersionByUid.delete(metadata.uid)
    this.#deletionVersionByUid.set(metadata.uid, metadata.resourceVersion)
    if (this.#deletionVersionByUid.size <= maxRememberedDeletions) return
    const [oldestUid] = this.#deletionVersionByUid.keys()
    if (oldestUid !== undefined) this.#deletionVersionByUid.delete(oldestUid)
  }
}

// Returns the events of a completed list: deletions first, then additions and updates in list order. Additions and
// updates are found from `changedKeys` alone. All of `before` is scanned only if something was deleted.
function relistEvents<T extends KubeObject>(
  before: ReadonlyMap<ObjectKey, T>,
  after: ReadonlyMap<ObjectKey, T>,
  changedKeys: ReadonlySet<ObjectKey>,
  isInInitialList: boolean,
): InformerEvent<T>[] {
  const changes: InformerEvent<T>[] = []
  let additions = 0
  for (const key of changedKeys) {
    const object = after.get(key)
    const previous = before.get(key)
    if (object === undefined || previous === object) continue
    if (previous === undefined) {
      additions++
      changes.push({ type: 'added', key, object, isInInitialList })
    } else {
      const hasNewUid = isReplaced(previous, object)
      changes.push({ type: 'updated', key, object, previous, cause: 'relist', isReplaced: hasNewUid })
    }
  }
  // If the sizes add up, nothing was deleted.
  if (before.size + additions === after.size) return changes
  const deletions: InformerEvent<T>[] = []
  for (const [key, object] of before) {
    if (!after.has(key)) deletions.push({ type: 'deleted', key, object, isFinalStateUnknown: true })
  }
  return [...deletions, ...changes]
}

function isSameState(before: KubeObject, after: KubeObject, isHistoryUncertain: boolean): boolean {
  const version = after.metadata?.resourceVersion
  if (before.metadata?.uid !== after.metadata?.uid || before.metadata?.resourceVersion !== version) return false
  // Compare the content if there are no resourceVersions, or if the server may have reused one after losing history.
  if (version === undefined || isHistoryUncertain) return deepEqual(before, after)
  return true
}

function isReplaced(before: KubeObject, after: KubeObject): boolean {
  const oldUid = before.metadata?.uid
  const newUid = after.metadata?.uid
  return oldUid !== undefined && newUid !== undefined && oldUid !== newUid
}

/**
 * Reports whether an added or modified object is no newer than the stored one, or than its remembered deletion. If the
 * versions cannot be compared, a deleted object stays deleted, whereas a stored object is updated.
 */
function isStale(
  object: KubeObject,
  before: KubeObject | undefined,
  deletionVersionByUid: ReadonlyMap<string, string | undefined>,
): boolean {
  const { uid, resourceVersion } = object.metadata ?? {}
  if (uid !== undefined && deletionVersionByUid.has(uid)) {
    const sinceDeletion = compareVersions(resourceVersion, deletionVersionByUid.get(uid))
    if (sinceDeletion === undefined || sinceDeletion <= 0) return true
  }
  if (before === undefined) return false
  const order = compareVersions(resourceVersion, before.metadata?.resourceVersion)
  return order !== undefined && order <= 0
}

// Reports whether a deletion is older than the stored object. It then refers to an earlier object of the same name.
function isStaleDeletion(object: KubeObject, before: KubeObject): boolean {
  const order = compareVersions(object.metadata?.resourceVersion, before.metadata?.resourceVersion)
  return order !== undefined && order < 0
}
