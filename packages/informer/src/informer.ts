// `createInformer`, the main export of the package. It combines a watch, a store and RxJS streams of the changes, like
// client-go's `SharedIndexInformer`.

import type { KubeObject } from '@kubewire/kube-model'
import { isUnsyncedKey } from '@kubewire/kube-model/internal'
import { Observable, Subject } from 'rxjs'
import type { InformerEvent } from './api/event.ts'
import type { ResourceSource } from './api/source.ts'
import type { WatchError } from './api/watch-error.ts'
import { systemClock } from './clock.ts'
import { createErrorLog } from './error-log.ts'
import { createStatusTracker, type InformerStatus, waitForSync } from './informer-status.ts'
import { onAbort } from './on-abort.ts'
import { flattenBatches, replayEvents, resyncEvents } from './store/event-batches.ts'
import type { Indexers } from './store/index-table.ts'
import { createLister, type Lister } from './store/lister.ts'
import { createStore, type Store } from './store/store.ts'
import { createErrorDeduplicator } from './watch/report-filter.ts'
import { type RunningWatch, runWatch } from './watch/run-watch.ts'
import type { WatchResourceOptions } from './watch/watch-options.ts'

/** Options of `createInformer`. */
export interface InformerOptions<T extends KubeObject, Index extends string> extends WatchResourceOptions {
  /** Index functions by name, for `store.byIndex`. For example: `{ node: (pod) => pod.spec?.nodeName }`. */
  readonly indexers?: Indexers<T, Index>
  /**
   * The interval at which every stored object is emitted as `updated` with the cause `resync`; default 0, which
   * disables it.
   */
  readonly resyncPeriodMs?: number
}

/**
 * A local cache of a resource that a watch keeps up to date, with streams of its changes. The streams never fail, and
 * complete when the informer is closed.
 */
export interface Informer<T extends KubeObject, Index extends string = never> extends AsyncDisposable {
  /**
   * The cached objects, by name or index. They are shared and must not be modified. Until the informer has synced, the
   * store is empty, and a generator such as `generateRules` rejects it.
   */
  readonly store: Store<T, Index>
  /** Lists the cached objects by namespace and label selector. */
  readonly lister: Lister<T>
  /**
   * Emits `added` synchronously for each stored object on subscription, and then every change. Subscribing does not
   * start the informer or keep it running.
   */
  readonly events$: Observable<InformerEvent<T>>
  /** Like `events$`, but without the initial `added` events for objects that are already stored. */
  readonly changes$: Observable<InformerEvent<T>>
  /**
   * Emits errors as they occur; the informer retries failed requests by itself. If the caller's index function or
   * object transform throws the same error again, the repeat is normally omitted. With neither a subscriber nor
   * `onError`, errors are written to stderr.
   */
  readonly errors$: Observable<WatchError>
  /**
   * Emits the current status and then every change. Changes of only the resourceVersion or event time are emitted at
   * most once a second.
   */
  readonly status$: Observable<InformerStatus>
  /** True once the initial list is in the store. */
  readonly hasSynced: boolean
  /** Starts watching; later calls do nothing. The informer closes when the signal aborts or its cluster closes. */
  start(options?: { readonly signal?: AbortSignal }): this
  /**
   * Resolves when the initial list is in the store. Rejects if the signal aborts or the informer is closed first. If a
   * request had failed by then, the rejection includes the `code`, `status` and message of the last failure.
   */
  synced(options?: { readonly signal?: AbortSignal }): Promise<void>
  /**
   * Adds indexes, also while the informer runs, and indexes the stored objects. Throws if a name is already used for a
   * different function.
   */
  addIndexers<More extends string>(indexers: Indexers<T, More>): Informer<T, Index | More>
  /** Stops the watch and completes all streams. The store stays readable. Resolves when the open request has ended. */
  close(): Promise<void>
}

/**
 * Creates an informer, which lists and watches `source` and keeps the objects in `store`. Call `start`, await `synced`,
 * and subscribe to `events$` for changes. Failures are retried with backoff and reported on `errors$`. The informer
 * runs until you close it or its cluster.
 *
 * @example
 * ```ts
 * import { createInformer } from '@kubewire/informer'
 * import { connectCluster } from '@kubewire/informer/connect'
 * import { Services } from '@kubewire/informer/resources'
 *
 * const cluster = await connectCluster()
 * const services = createInformer(cluster.source(Services)).start()
 * await services.synced()
 * console.log(services.store.get('kubernetes', 'default')?.spec?.clusterIP)
 * ```
 */
export function createInformer<T extends KubeObject, Index extends string = never>(
  source: ResourceSource<T>,
  options: InformerOptions<T, Index> = {},
): Informer<T, Index> {
  return createOwnedInformer(source, options, undefined)
}

/** A factory's link to an informer. Subscribing to `errors$` instead would count as handling the errors. */
interface InformerOwner {
  readonly errors: Subject<WatchError>
  onClosed(): void
}

/** Like `createInformer`, but also reports to `owner`. */
export function createOwnedInformer<T extends KubeObject, Index extends string>(
  source: ResourceSource<T>,
  options: InformerOptions<T, Index>,
  owner: InformerOwner | undefined,
): Informer<T, Index> {
  const { clock = systemClock, resyncPeriodMs = 0 } = options
  const errors = new Subject<WatchError>()
  // Drops repeated transform and index errors, which every relist would report again.
  const errorDeduplicator = createErrorDeduplicator()
  const logError = createErrorLog('informer', clock)
  const reportError = (error: WatchError): void => {
    if (!errorDeduplicator.shouldReport(error)) return
    if (!options.onError && !errors.observed && !owner?.errors.observed) logError(error)
    owner?.errors.next(error)
    errors.next(error)
    options.onError?.(error)
  }
  const { store, writer } = createStore<T, Index>({
    ...(options.indexers === undefined ? {} : { indexers: options.indexers }),
    onError: reportError,
  })
  // Unlike `hasSynced`, this changes before the subscribers get the events of the first list.
  let isUnsynced = true
  Object.defineProperty(store, isUnsyncedKey, { get: () => isUnsynced })
  // One watch event can change many objects, as the end of a list does. The store is updated first, and the changes are
  // then published as one array. A subscriber that joins `events$` during its delivery gets those objects from the
  // store and none of the array, so it sees no duplicates.
  const batches = new Subject<readonly InformerEvent<T>[]>()
  const statusTracker = createStatusTracker()
  const { status } = statusTracker
  const lifetime = new AbortController()
  let runningWatch: RunningWatch | undefined
  let closing: Promise<void> | undefined

  const resync = async (): Promise<void> => {
    for (;;) {
      await clock.sleep(resyncPeriodMs, lifetime.signal)
      if (lifetime.signal.aborted) return
      if (status.value.hasSynced) batches.next(resyncEvents(store))
    }
  }

  const informer: Informer<T, Index> = {
    store,
    lister: createLister<T>(store as Store<T, never>),
    events$: new Observable((subscriber) => {
      for (const event of replayEvents(store)) subscriber.next(event)
      return flattenBatches(batches).subscribe(subscriber)
    }),
    changes$: flattenBatches(batches),
    errors$: errors.asObservable(),
    status$: status.asObservable(),
    get hasSynced() {
      return status.value.hasSynced
    },
    start({ signal } = {}) {
      if (runningWatch !== undefined || closing !== undefined) return informer
      if (signal?.aborted) {
        void informer.close()
        return informer
      }
      const stopListening = onAbort(signal, () => void informer.close())
      lifetime.signal.addEventListener('abort', stopListening)
      // Closing the cluster closes the informer. The registration is removed if the informer closes first.
      const unregister = source.onClose?.(informer.close)
      lifetime.signal.addEventListener('abort', () => unregister?.())
      runningWatch = runWatch(source, options, {
        onEvent: (event) => {
          const events = writer.apply(event)
          if (event.type === 'initDone') isUnsynced = false
          if (events.length > 0) batches.next(events)
        },
        onError: (error) => {
          statusTracker.recordError(error)
          reportError(error)
        },
        onStateChange: (state) => statusTracker.recordState(state, clock.nowMs()),
      })
      if (resyncPeriodMs > 0) void resync()
      return informer
    },
    synced: ({ signal } = {}) => waitForSync(status, signal),
    addIndexers: (indexers) => {
      writer.addIndexers(indexers)
      return informer as unknown as Informer<T, never>
    },
    close: () => {
      closing ??= (async () => {
        lifetime.abort()
        await runningWatch?.close()
        batches.complete()
        owner?.onClosed()
        errors.complete()
        statusTracker.close()
      })()
      return closing
    },
    [Symbol.asyncDispose]: () => informer.close(),
  }
  return informer
}
