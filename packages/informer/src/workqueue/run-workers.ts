// `runWorkers`, the loop that takes keys from a work queue and calls a reconcile function, like controller-runtime's
// `Controller`.

import type { WorkQueue } from './work-queue.ts'

/** The result of a reconcile function. Return `requeueAfterMs` to reconcile the key again after that delay. */
// biome-ignore lint/suspicious/noConfusingVoidType: a reconcile function that returns nothing must fit.
export type ReconcileResult = void | { readonly requeueAfterMs: number }

/** Options of `runWorkers`. */
export interface RunWorkersOptions {
  /** The number of keys reconciled in parallel. The same key is never reconciled twice at once. */
  readonly concurrency: number
  /** A key is dropped if it still fails after this many retries. Unlimited by default. */
  readonly maxRetries?: number
  /** Stops the workers from taking more keys. It is also passed to `reconcile`. */
  readonly signal: AbortSignal
  /**
   * Called for every failure. `isGivenUp` is true if the key will not be retried. By default the error is written to
   * the console.
   */
  readonly onError?: (error: unknown, key: unknown, isGivenUp: boolean) => void
}

/**
 * Calls `reconcile` for each key in the queue until the signal aborts, or the queue is shut down and empty. Resolves
 * when the last call has returned. If `reconcile` rejects, the key is retried after the delay of the queue's rate
 * limiter.
 */
export async function runWorkers<K>(
  queue: WorkQueue<K>,
  options: RunWorkersOptions,
  reconcile: (key: K, signal: AbortSignal) => Promise<ReconcileResult>,
): Promise<void> {
  const { concurrency, maxRetries = Number.POSITIVE_INFINITY, signal, onError = logFailure } = options
  const work = async (): Promise<void> => {
    for (let key = await queue.take(signal); key !== undefined; key = await queue.take(signal)) {
      try {
        const result = await reconcile(key, signal)
        // `forget` only clears the key's failure count. It does not remove the key from the queue.
        queue.forget(key)
        if (result) queue.addAfter(key, result.requeueAfterMs)
      } catch (error) {
        const isGivenUp = queue.requeues(key) >= maxRetries
        onError(error, key, isGivenUp)
        if (isGivenUp) queue.forget(key)
        else queue.addRateLimited(key)
      } finally {
        queue.done(key)
      }
    }
  }
  await Promise.all(Array.from({ length: concurrency }, work))
}

function logFailure(error: unknown, key: unknown, isGivenUp: boolean): void {
  console.error('reconcile of %o failed, %s:', key, isGivenUp ? 'giving up' : 'retrying', error)
}
