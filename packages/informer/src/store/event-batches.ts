// Helpers that produce the event streams of `createInformer`.
//
// The informer publishes all changes from one watch event as one batch. This prevents duplicates: a subscriber that
// joins while a batch is being delivered reads those objects from the store, and does not receive the rest of the
// batch.

import type { KubeObject } from '@kubewire/kube-model'
import { Observable } from 'rxjs'
import type { InformerEvent } from '../api/event.ts'
import type { Store } from './store.ts'

/** Emits the events of each batch one by one. Unsubscribing takes effect immediately, even in the middle of a batch. */
export function flatten<T>(batches: Observable<readonly T[]>): Observable<T> {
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
export function* currentEvents<T extends KubeObject>(store: Store<T, string>): Iterable<InformerEvent<T>> {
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
