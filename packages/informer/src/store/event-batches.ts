// Helpers for an informer's event streams. `flattenBatches` delivers changes, `replayEvents` replays the store (the
// local cache) to a new subscriber, and `resyncEvents` implements the periodic resync.
//
// One watch event can change many objects, as the end of a list does. The informer updates the store first, and then
// publishes the changes as one array, a "batch". A subscriber that joins during its delivery gets those objects from
// the store and none of the batch, so it sees no duplicates.

import type { KubeObject } from '@kubewire/kube-model'
import { Observable } from 'rxjs'
import type { InformerEvent } from '../api/event.ts'
import type { Store } from './store.ts'

/**
 * Emits the events of each batch one by one. Unsubscribing takes effect immediately, even in the middle of a batch.
 * Errors are not forwarded, because an informer's streams never fail.
 */
export function flattenBatches<T>(batches: Observable<readonly T[]>): Observable<T> {
  return new Observable((subscriber) =>
    batches.subscribe({
      next: (events) => {
        for (const event of events) {
          if (subscriber.closed) return
          subscriber.next(event)
        }
      },
      complete: () => subscriber.complete(),
    }),
  )
}

/** Yields an `added` event for each stored object. */
export function* replayEvents<T extends KubeObject>(store: Store<T, string>): Iterable<InformerEvent<T>> {
  // The keys are copied, because the consumer runs between yields and may cause the store to change.
  for (const key of [...store.keys()]) {
    const object = store.getByKey(key)
    if (object !== undefined) yield { type: 'added', key, object, isInInitialList: true }
  }
}

/** Returns an `updated` event with the cause `resync` for each stored object. */
export function resyncEvents<T extends KubeObject>(store: Store<T, string>): InformerEvent<T>[] {
  const events: InformerEvent<T>[] = []
  for (const key of store.keys()) {
    const object = store.getByKey(key)
    if (object !== undefined) {
      events.push({ type: 'updated', key, object, previous: object, cause: 'resync', isReplaced: false })
    }
  }
  return events
}
