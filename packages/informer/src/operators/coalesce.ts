// Turns a stream of changes into "something changed", at a pace of the reader's choosing.

import { asyncScheduler, Observable, type OperatorFunction, type SchedulerLike, type Subscription } from 'rxjs'

/** Limits of `coalesce`, in milliseconds. */
export interface CoalesceOptions {
  /** The minimum time between two emissions. The first change after a quiet period is emitted immediately. */
  readonly minMs: number
  /** Emits also without a change after this long; `Infinity` for never. */
  readonly maxMs: number
  readonly scheduler?: SchedulerLike
}

/**
 * Emits when something came in, at most once every `minMs`, and at least once every `maxMs`; what comes in between is
 * one emission at the end of the interval (kube-proxy `pkg/proxy/runner` bounded frequency runner). Values are dropped.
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
      let lastAtMs = Number.NEGATIVE_INFINITY
      let isDirty = false
      let timer: Subscription | undefined
      const emit = (): void => {
        isDirty = false
        lastAtMs = scheduler.now()
        arm(maxMs)
        subscriber.next()
      }
      const arm = (delayMs: number): void => {
        timer?.unsubscribe()
        timer = Number.isFinite(delayMs) ? scheduler.schedule(emit, delayMs) : undefined
      }
      const subscription = source.subscribe({
        next: () => {
          if (isDirty) return
          isDirty = true
          const restMs = lastAtMs + minMs - scheduler.now()
          if (restMs <= 0) emit()
          else arm(restMs)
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
