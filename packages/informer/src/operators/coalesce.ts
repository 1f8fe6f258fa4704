// An RxJS operator that merges a burst of changes into few notifications, so that costly work, such as rewriting proxy
// rules, does not run for every change.

import { asyncScheduler, Observable, type OperatorFunction, type SchedulerLike, type Subscription } from 'rxjs'

/** Options of `coalesce`. Durations are in milliseconds. */
export interface CoalesceOptions {
  /** The minimum time between two emissions. The first change after a quiet period is emitted immediately. */
  readonly minMs: number
  /** Emits again this long after the previous emission, even without a change. Pass `Infinity` to disable this. */
  readonly maxMs: number
  /** The RxJS scheduler for the timers. Defaults to `asyncScheduler`. */
  readonly scheduler?: SchedulerLike
}

/**
 * Emits `undefined` when the source emits, but at most once per `minMs`. Values that arrive sooner cause a single
 * emission at the end of the interval. After the first emission, it also emits at least once per `maxMs`. This is the
 * behaviour of kube-proxy's bounded frequency runner (`pkg/proxy/runner`). The values are discarded, so read the
 * current state from the informer's store. If the source completes while an emission is pending, that emission happens
 * immediately.
 *
 * @example
 * ```ts
 * import { coalesce, createInformer } from '@kubewire/informer'
 * import { connectCluster } from '@kubewire/informer/connect'
 * import { Services } from '@kubewire/informer/resources'
 *
 * const cluster = await connectCluster()
 * const services = createInformer(cluster.source(Services)).start()
 * services.events$.pipe(coalesce({ minMs: 1000, maxMs: 60_000 })).subscribe(() => console.log(services.store.size))
 * ```
 */
export function coalesce(options: CoalesceOptions): OperatorFunction<unknown, void> {
  const { minMs, maxMs, scheduler = asyncScheduler } = options
  return (source) =>
    new Observable((subscriber) => {
      let lastEmittedAtMs = Number.NEGATIVE_INFINITY
      // True while a change is waiting for the end of the `minMs` interval.
      let isDirty = false
      let timer: Subscription | undefined
      const emit = (): void => {
        isDirty = false
        lastEmittedAtMs = scheduler.now()
        scheduleEmit(maxMs)
        subscriber.next()
      }
      // One timer serves both `minMs` and `maxMs`, so scheduling an emission replaces the previous schedule.
      const scheduleEmit = (delayMs: number): void => {
        timer?.unsubscribe()
        timer = Number.isFinite(delayMs) ? scheduler.schedule(emit, delayMs) : undefined
      }
      const subscription = source.subscribe({
        next: () => {
          if (isDirty) return
          isDirty = true
          const remainingMs = lastEmittedAtMs + minMs - scheduler.now()
          if (remainingMs <= 0) emit()
          else scheduleEmit(remainingMs)
        },
        error: (error) => subscriber.error(error),
        complete: () => {
          if (isDirty) subscriber.next()
          subscriber.complete()
        },
      })
      return () => {
        timer?.unsubscribe()
        subscription.unsubscribe()
      }
    })
}
