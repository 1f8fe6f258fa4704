// An RxJS operator that merges an informer's events into one net change per object and time window.

import type { KubeObject, ObjectKey } from '@kubewire/kube-model'
import { asyncScheduler, Observable, type OperatorFunction, type SchedulerLike, type Subscription } from 'rxjs'
import type { InformerEvent } from '../api/event.ts'

/**
 * Collects events for `maxMs` after the first one, and emits a map with the net change for each key. `added` followed
 * by `deleted` cancels out. `deleted` followed by `added` becomes `updated` with `isReplaced`, which marks a recreated
 * object. Several updates become one, from the first state to the last. An empty map is not emitted.
 */
export function batchByKey<T extends KubeObject>(options: {
  /** How long a batch collects events. */
  readonly maxMs: number
  /** The scheduler of the timer. The default is RxJS's `asyncScheduler`. */
  readonly scheduler?: SchedulerLike
}): OperatorFunction<InformerEvent<T>, ReadonlyMap<ObjectKey, InformerEvent<T>>> {
  const { maxMs, scheduler = asyncScheduler } = options
  return (source) =>
    new Observable((subscriber) => {
      let batch = new Map<ObjectKey, InformerEvent<T>>()
      let timer: Subscription | undefined
      const flush = (): void => {
        timer?.unsubscribe()
        timer = undefined
        const finished = batch
        batch = new Map()
        if (finished.size > 0) subscriber.next(finished)
      }
      const subscription = source.subscribe({
        next: (event) => {
          const mergedEvent = mergeEvents(batch.get(event.key), event)
          if (mergedEvent === undefined) batch.delete(event.key)
          else batch.set(event.key, mergedEvent)
          timer ??= scheduler.schedule(flush, maxMs)
        },
        error: (error) => subscriber.error(error),
        complete: () => {
          flush()
          subscriber.complete()
        },
      })
      return () => {
        timer?.unsubscribe()
        subscription.unsubscribe()
      }
    })
}

/**
 * Merges two consecutive events of the same key. Returns `undefined` if they cancel out, and `second` if `first` is
 * missing or has another key.
 */
export function mergeEvents<T extends KubeObject>(
  first: InformerEvent<T> | undefined,
  second: InformerEvent<T>,
): InformerEvent<T> | undefined {
  if (first === undefined || first.key !== second.key) return second
  if (first.type === 'added') {
    if (second.type === 'deleted') return undefined
    return { ...first, object: second.object }
  }
  const previous = first.type === 'updated' ? first.previous : first.object
  if (second.type === 'deleted') return { ...second }
  const { key, object } = second
  // An `added` event has no cause of its own, so a re-creation is attributed to the watch.
  const cause = second.type === 'updated' ? second.cause : 'watch'
  const wasReplaced = first.type === 'deleted' || first.isReplaced || (second.type === 'updated' && second.isReplaced)
  return { type: 'updated', key, object, previous, cause, isReplaced: wasReplaced }
}
