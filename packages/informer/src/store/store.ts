// `createStore`, the informer's cache of objects by key with named indexes, like client-go's `Indexer`. Readers get a
// read-only store, and only its writer can change it. A relist builds the new content on the side and swaps it in
// atomically.

import { type KubeObject, type ObjectCollection, type ObjectKey, objectKey } from '@kubewire/kube-model'
import type { InformerEvent, ResourceEvent } from '../api/event.ts'
import { WatchError } from '../api/watch-error.ts'
import { createErrorLog } from '../error-log.ts'
import { type Indexers, type IndexFunction, IndexTable } from './index-table.ts'
import { StoreContent } from './store-content.ts'
import { ContentWriter } from './store-writer.ts'

/**
 * A read-only, iterable cache of objects. It always reflects the current state. The objects are shared and must not be
 * modified.
 */
export interface Store<T extends KubeObject, Index extends string = never> extends ObjectCollection<T> {
  /** The number of stored objects. */
  readonly size: number
  /** The resourceVersion of the latest list, change or bookmark that was applied. */
  readonly resourceVersion: string | undefined
  /** Returns an object by name. Omit `namespace` for a cluster-scoped object. */
  get(name: string, namespace?: string): T | undefined
  /** Returns an object by its key, which is `namespace/name` or `name`. `keyOf` computes the key. */
  getByKey(key: ObjectKey): T | undefined
  keys(): Iterable<ObjectKey>
  /**
   * Returns a new array of the objects indexed under `value`, in no particular order. Throws if the index does not
   * exist.
   */
  byIndex(name: Index, value: string): readonly T[]
  /** Returns all values under which the index has objects. */
  indexValues(name: Index): Iterable<string>
}

/** Changes a store. `createStore` returns it along with the store. */
export interface StoreWriter<T extends KubeObject> {
  /**
   * Applies one event to the store and returns the changes, if any. A relist takes effect only at its last event,
   * `initDone`, which returns the deletions first, and then the additions and updates in list order.
   */
  apply(event: ResourceEvent<T>): readonly InformerEvent<T>[]
  /** Adds indexes and indexes the stored objects. Throws if a name is already used for a different function. */
  addIndexers(indexers: { readonly [name: string]: IndexFunction<T> }): void
  /** The total number of watch events dropped as stale or duplicate. */
  readonly staleFrames: number
}

/** Options of `createStore`. */
export interface StoreOptions<T extends KubeObject, Index extends string> {
  /** Index functions by name, for `Store.byIndex`. */
  readonly indexers?: Indexers<T, Index>
  /**
   * Called with `INF_INDEX` when an index function throws. The object is still stored, but is missing from that index.
   */
  readonly onError?: (error: WatchError) => void
}

/**
 * Creates an empty store and its writer. Most programs need `createInformer`, which creates a store and keeps it up to
 * date.
 */
export function createStore<T extends KubeObject, Index extends string = never>(
  options: StoreOptions<T, Index> = {},
): { readonly store: Store<T, Index>; readonly writer: StoreWriter<T> } {
  const onError = options.onError ?? createErrorLog('store')
  const indexFunctions = new Map<string, IndexFunction<T>>()
  const createIndexTable = (name: string, indexFunction: IndexFunction<T>): IndexTable<T> =>
    new IndexTable(indexFunction, (cause, object) => onError(indexError(name, cause, object)))
  // A `StoreContent` holds the objects and their indexes. The writer replaces `contentRef.content` after each list.
  const contentRef = { content: new StoreContent<T>() }
  const addIndexers = (indexers: { readonly [name: string]: IndexFunction<T> }): void => {
    for (const [name, indexFunction] of Object.entries(indexers)) {
      const existing = indexFunctions.get(name)
      if (existing === indexFunction) continue
      if (existing !== undefined) throw new Error(`expected a new index name, "${name}" is taken by another function`)
      indexFunctions.set(name, indexFunction)
      contentRef.content.addIndex(name, createIndexTable(name, indexFunction))
    }
  }
  addIndexers(options.indexers ?? {})
  const addAllIndexes = (content: StoreContent<T>): void => {
    for (const [name, indexFunction] of indexFunctions) content.addIndex(name, createIndexTable(name, indexFunction))
  }
  const createEmptyContent = (): StoreContent<T> => {
    const content = new StoreContent<T>()
    addAllIndexes(content)
    return content
  }
  // The writer calls `createEmptyContent` when a list starts, and holds the result as `pendingContent` until the list
  // ends.
  const contentWriter = new ContentWriter(contentRef, createEmptyContent)
  const store: Store<T, Index> = {
    get size() {
      return contentRef.content.objects.size
    },
    get resourceVersion() {
      return contentRef.content.resourceVersion
    },
    get: (name, namespace) => contentRef.content.objects.get(objectKey(namespace, name)),
    getByKey: (key) => contentRef.content.objects.get(key),
    keys: () => contentRef.content.objects.keys(),
    byIndex: (name, value) => contentRef.content.byIndex(name, value),
    indexValues: (name) => contentRef.content.index(name).values(),
    [Symbol.iterator]: () => contentRef.content.objects.values(),
  }
  return {
    store,
    writer: {
      apply: (event) => contentWriter.apply(event),
      addIndexers: (indexers) => {
        addIndexers(indexers)
        // If a list is in progress, the content that it is building needs the new indexes too.
        if (contentWriter.pendingContent !== undefined) addAllIndexes(contentWriter.pendingContent)
      },
      get staleFrames() {
        return contentWriter.staleFrames
      },
    },
  }
}

function indexError<T extends KubeObject>(name: string, cause: unknown, object: T): WatchError {
  const { namespace = '', name: objectName = '', resourceVersion = '' } = object.metadata ?? {}
  const message = `index ${name} threw for ${objectKey(namespace, objectName)} at version ${resourceVersion}`
  return new WatchError({ code: 'INF_INDEX', step: 'index', message, cause })
}
