// `runWorkers`, the loop that takes keys from a work queue and calls a reconcile function, like controller-runtime's
// `Controller`.

import { nextEventLoopTurn } from '../clock.ts'
import { createReconcileLog } from '../error-log.ts'
import type { WorkQueue } from './work-queue.ts'

/** The result of a reconcile function. Return `requeueAfterMs` to reconcile the key again after that delay. */
// biome-ignore lint/suspicious/noConfusingVoidType: a reconcile function that returns nothing must fit.
export type ReconcileResult = void | { readonly requeueAfterMs: number }

/** Options of `runWorkers`. */
export interface RunWorkersOptions {
  /** The number of keys reconciled in parallel; at least 1, the default. The same key is never reconciled twice at once. */
  readonly concurrency: number
  /** A key is dropped if it still fails after this many retries. Unlimited by default. */
  readonly maxRetries?: number
  /** Stops the workers from taking more keys. It is also passed to `reconcile`. */
  readonly signal: AbortSignal
  /**
   * Called for every failure. `isGivenUp` is true if the key will not be retried. By default the error is written to
   * the console, and repeated about once a minute for each key.
   */
  readonly onError?: (error: unknown, key: unknown, isGivenUp: boolean) => void
}

/** Above zero, so that a test with fake timers sees a few retries without a real turn of the event loop. */
const maxRepeatsPerTurn = 4

/**
 * Calls `reconcile` for each key in the queue until the signal aborts, or the queue is shut down and empty. Resolves
 * when the last call has returned. If `reconcile` rejects, the key is retried after the delay of the queue's rate
 * limiter. A pending retry keeps the process alive until `queue.shutDown()`.
 */
export async function runWorkers<K>(
  queue: WorkQueue<K>,
  options: Partial<RunWorkersOptions>,
  reconcile: (key: K, signal: AbortSignal) => Promise<ReconcileResult>,
): Promise<void> {
  const { concurrency, maxRetries = Number.POSITIVE_INFINITY, onError = createReconcileLog() } = options
  const { signal = new AbortController().signal } = options
  const countRepeatsInThisTurn = createRepeatCounter<K>()
  const work = async (): Promise<void> => {
    for (let key = await queue.take(signal); key !== undefined; key = await queue.take(signal)) {
      try {
        const result = await reconcile(key, signal)
        // `forget` only clears the key's failure count. It does not remove the key from the queue.
        queue.forget(key)
        // A function may return anything, such as the response of its last request.
        const delayMs = Number(result?.requeueAfterMs ?? Number.NaN)
        if (!Number.isNaN(delayMs)) queue.addAfter(key, delayMs)
      } catch (error) {
        const isGivenUp = queue.requeues(key) >= maxRetries
        onError(error, key, isGivenUp)
        if (isGivenUp) queue.forget(key)
        else queue.addRateLimited(key)
      } finally {
        queue.done(key)
      }
      // A key that keeps coming back without a delay or I/O would starve timers, watches and Lease renewals.
      if (countRepeatsInThisTurn(key) > maxRepeatsPerTurn) await nextEventLoopTurn()
    }
  }
  await Promise.all(Array.from({ length: Math.max(1, concurrency || 1) }, work))
}

/** Returns a function that records a key, and returns how often any key has recurred in this turn of the event loop. */
function createRepeatCounter<K>(): (key: K) => number {
  const seen = new Set<K>()
  let repeats = 0
  const reset = (): void => {
    seen.clear()
    repeats = 0
  }
  return (key) => {
    if (seen.size === 0) void nextEventLoopTurn().then(reset)
    if (seen.has(key)) repeats += 1
    seen.add(key)
    return repeats
  }
}
