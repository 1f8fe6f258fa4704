// The work queue for operators, modelled on client-go's `util/workqueue` with its dirty set, processing set and delayed
// adds. `runWorkers` consumes it.

import { type Clock, systemClock } from '../clock.ts'
import { onAbort } from '../on-abort.ts'
import { type RateLimiter, rateLimiters } from './rate-limiters.ts'

/** A queue of keys to reconcile, as in client-go. It drops duplicates and never hands one key to two workers. */
export interface WorkQueue<K> {
  /** The number of keys waiting to be taken, not counting delayed keys or those being processed. */
  readonly length: number
  /** Queues a key unless it is already queued. A key that is being processed is queued again after `done`. */
  add(key: K): void
  /** Adds a key after a delay. If the key is already delayed, the earlier time applies. */
  addAfter(key: K, delayMs: number): void
  /** Records a failure and adds the key after the rate limiter's delay. */
  addRateLimited(key: K): void
  /** Clears the failures of a key. Call it after a success, and when giving up. */
  forget(key: K): void
  /** Returns the number of failures recorded for the key. */
  requeues(key: K): number
  /** Waits for the next key. Resolves with `undefined` if the queue is shut down and empty, or if `signal` aborts. */
  take(signal?: AbortSignal): Promise<K | undefined>
  /** Marks a key as processed. Call it once for each key from `take`. */
  done(key: K): void
  /**
   * Stops accepting keys and discards the delayed ones. Queued keys can still be taken. With `isDraining`, it resolves
   * only when no key is queued or being processed.
   */
  shutDown(options?: { readonly isDraining?: boolean }): Promise<void>
}

/** Options of `createWorkQueue`. */
export interface WorkQueueOptions<K> {
  /**
   * Computes the delays of `addRateLimited`. Defaults to `rateLimiters.controllerDefault()`: exponential from 5 ms to
   * 1000 s per key, and 10 retries per second overall.
   */
  readonly rateLimiter?: RateLimiter<unknown>
  /** For a queue of objects, returns the key by which duplicates are recognized. Defaults to the added value itself. */
  readonly keyOf?: (item: K) => unknown
  /** The clock for delays. Defaults to `systemClock`. */
  readonly clock?: Clock
}

/**
 * Creates an empty work queue. Add keys to it from informer events, as in `queue.add(event.key)`, and pass it to
 * `runWorkers`.
 */
export function createWorkQueue<K>(options: WorkQueueOptions<K> = {}): WorkQueue<K> {
  return new KeyedQueue(options)
}

// Here an "item" is the value that the caller adds, and its "key" is `keyOf(item)`, by default the item itself.
class KeyedQueue<K> implements WorkQueue<K> {
  readonly #clock: Clock
  readonly #keyOf: (item: K) => unknown
  readonly #rateLimiter: RateLimiter<unknown>
  readonly #queue: K[] = []
  // The keys that need processing: those in `#queue` and those in `#addedWhileProcessing`.
  readonly #dirty = new Set<unknown>()
  readonly #processing = new Set<unknown>()
  // Items that were added while their key was being processed. `done` queues them.
  readonly #addedWhileProcessing = new Map<unknown, K>()
  readonly #delayed = new Map<unknown, { readonly dueMs: number; readonly cancel: AbortController }>()
  // The callbacks of the pending `take` calls.
  readonly #takers: ((item: K | undefined) => void)[] = []
  // The callbacks of the `shutDown` calls, which run when nothing is queued or being processed.
  readonly #drainWaiters: (() => void)[] = []
  #isShutDown = false

  constructor({ clock = systemClock, keyOf = (item: K): unknown => item, rateLimiter }: WorkQueueOptions<K>) {
    this.#clock = clock
    this.#keyOf = keyOf
    this.#rateLimiter = rateLimiter ?? rateLimiters.controllerDefault({ clock })
  }

  get length(): number {
    return this.#queue.length
  }

  add(item: K): void {
    // `take` reports a shutdown as `undefined`, so that item would stop a worker.
    if (this.#isShutDown || item === undefined) return
    const key = this.#keyOf(item)
    if (this.#dirty.has(key)) return
    this.#dirty.add(key)
    if (this.#processing.has(key)) this.#addedWhileProcessing.set(key, item)
    else this.#enqueue(item)
  }

  addAfter(item: K, delayMs: number): void {
    if (this.#isShutDown) return
    // Unlike `delayMs <= 0`, this condition is also true for NaN.
    if (!(delayMs > 0)) {
      this.add(item)
      return
    }
    const key = this.#keyOf(item)
    const dueMs = this.#clock.nowMs() + delayMs
    const existingDelay = this.#delayed.get(key)
    if (existingDelay !== undefined && existingDelay.dueMs <= dueMs) return
    existingDelay?.cancel.abort()
    const cancel = new AbortController()
    this.#delayed.set(key, { dueMs, cancel })
    void this.#clock.sleep(delayMs, cancel.signal).then(() => {
      if (cancel.signal.aborted) return
      this.#delayed.delete(key)
      this.add(item)
    })
  }

  addRateLimited(item: K): void {
    this.addAfter(item, this.#rateLimiter.when(this.#keyOf(item)))
  }

  forget(item: K): void {
    this.#rateLimiter.forget(this.#keyOf(item))
  }

  requeues(item: K): number {
    return this.#rateLimiter.requeues(this.#keyOf(item))
  }

  take(signal?: AbortSignal): Promise<K | undefined> {
    return new Promise((resolve) => {
      if (signal?.aborted) return resolve(undefined)
      const taker = (item: K | undefined): void => {
        stopListening()
        resolve(item)
      }
      const abort = (): void => {
        const index = this.#takers.indexOf(taker)
        if (index >= 0) this.#takers.splice(index, 1)
        taker(undefined)
      }
      const stopListening = onAbort(signal, abort)
      this.#takers.push(taker)
      this.#dispatch()
    })
  }

  done(item: K): void {
    const key = this.#keyOf(item)
    this.#processing.delete(key)
    if (this.#addedWhileProcessing.has(key)) {
      const addedItem = this.#addedWhileProcessing.get(key) as K
      this.#addedWhileProcessing.delete(key)
      this.#queue.push(addedItem)
    }
    this.#dispatch()
  }

  async shutDown({ isDraining = false }: { readonly isDraining?: boolean } = {}): Promise<void> {
    this.#isShutDown = true
    for (const { cancel } of this.#delayed.values()) cancel.abort()
    this.#delayed.clear()
    const drained = new Promise<void>((resolve) => this.#drainWaiters.push(resolve))
    this.#dispatch()
    if (isDraining) await drained
  }

  #enqueue(item: K): void {
    this.#queue.push(item)
    this.#dispatch()
  }

  /**
   * Hands queued items to the pending `take` calls. After a shutdown, once the queue is empty, it resolves the
   * remaining `take` calls with `undefined`, and ends the drain if no key is being processed.
   */
  #dispatch(): void {
    while (this.#takers.length > 0 && this.#queue.length > 0) {
      const item = this.#queue.shift() as K
      const key = this.#keyOf(item)
      this.#dirty.delete(key)
      this.#processing.add(key)
      this.#takers.shift()?.(item)
    }
    if (this.#isShutDown && this.#queue.length === 0) {
      for (const taker of this.#takers.splice(0)) taker(undefined)
    }
    if (this.#queue.length === 0 && this.#processing.size === 0)
      for (const drained of this.#drainWaiters.splice(0)) drained()
  }
}
