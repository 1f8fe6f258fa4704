// Applies watch events to a store, which is an informer's cache of objects, and returns the resulting additions,
// updates and deletions. It drops stale events, because a resumed watch or a faulty server may repeat or reorder them.
// A list is never dropped as stale: it is compared with the store to find the changes.
//
// A list arrives as `init`, one `initApply` for each object, and `initDone`. It is collected in a second
// `StoreContent`, which replaces the current one at `initDone`. The watch then sends `apply` (added or modified),
// `delete` and `bookmark`. A "streamed" list is one that was read through a watch with `sendInitialEvents`.

import { type KubeObject, keyOf, type ObjectKey } from '@kubewire/kube-model'
import type { InformerEvent, ResourceEvent } from '../api/event.ts'
import { newerVersion } from '../api/resource-version.ts'
import { isReplaced, isSameState, relistEvents } from './relist-events.ts'
import { isStale, isStaleDeletion, RecentDeletions } from './stale-events.ts'
import type { StoreContent } from './store-content.ts'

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
  readonly #recentDeletions = new RecentDeletions()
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
    const stored = this.#contentRef.content.objects.get(key)
    // Reuse the stored object if it is unchanged. The parsed copy can be collected at once, so a relist does not double
    // memory use.
    const isUnchanged = stored !== undefined && isSameState(stored, object, this.#isHistoryUncertain)
    this.#pendingContent?.set(key, isUnchanged ? stored : object)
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
    if (this.#isHistoryUncertain) this.#recentDeletions.clear()
    return events
  }

  #applyWatchUpdate(object: T): readonly InformerEvent<T>[] {
    const { content } = this.#contentRef
    const key = keyOf(object)
    const stored = content.objects.get(key)
    if (isStale(object, stored, this.#recentDeletions)) {
      this.staleFrames++
      return []
    }
    content.set(key, object)
    this.#advanceVersion(object.metadata?.resourceVersion)
    if (stored === undefined) return [{ type: 'added', key, object, isInInitialList: false }]
    return [{ type: 'updated', key, object, previous: stored, cause: 'watch', isReplaced: isReplaced(stored, object) }]
  }

  /**
   * Applies a deletion from the watch. `isHidden` means that the object still exists but the user's transform function
   * now filters it out. Its uid is then not remembered as deleted. The event carries only the identity of such an
   * object, so the stored object is reported instead.
   */
  #applyWatchDeletion(object: T, isHidden: boolean): readonly InformerEvent<T>[] {
    const { content } = this.#contentRef
    const key = keyOf(object)
    const stored = content.objects.get(key)
    if (stored === undefined) {
      // Remember the deletion even though the object was never stored, in case its ADDED event arrives late.
      if (!isHidden) this.#recentDeletions.remember(object)
      return []
    }
    if (isStaleDeletion(object, stored)) {
      this.staleFrames++
      return []
    }
    content.set(key, undefined)
    this.#advanceVersion(object.metadata?.resourceVersion)
    if (!isHidden) this.#recentDeletions.remember(object)
    return [{ type: 'deleted', key, object: isHidden ? stored : object, isFinalStateUnknown: false }]
  }

  #advanceVersion(resourceVersion: string | undefined): void {
    const { content } = this.#contentRef
    content.resourceVersion = newerVersion(content.resourceVersion, resourceVersion)
  }
}
