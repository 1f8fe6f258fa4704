// The rate limiters that decide how long a work queue delays a failed key. The algorithms and defaults are those of
// client-go's `util/workqueue/default_rate_limiters.go`.

import { type Clock, systemClock } from '../clock.ts'

/** Computes the delay before a failed key is retried. */
export interface RateLimiter<K> {
  /** Records a failure of `key`, and returns the delay before its retry in milliseconds. */
  when(key: K): number
  /** Clears the failures of a key. Without this call, a limiter that counts per key leaks memory. */
  forget(key: K): void
  /** Returns the number of failures recorded for the key. A limiter that does not count per key returns 0. */
  requeues(key: K): number
}

/** Options of `rateLimiters.exponential`. */
export interface ExponentialLimiterOptions {
  /** The delay after the first failure. Defaults to 5 ms. */
  readonly baseMs?: number
  /** The maximum delay. Defaults to 1000 seconds. */
  readonly maxMs?: number
}

/** Creates client-go's rate limiters, for the `rateLimiter` option of `createWorkQueue`. */
export const rateLimiters: {
  /** Delays each key by `baseMs`, doubling with each failure up to `maxMs`. */
  exponential<K>(options?: ExponentialLimiterOptions): RateLimiter<K>
  /** Limits the retries of all keys together with a token bucket. */
  bucket<K>(options: { readonly perSecond: number; readonly burst: number; readonly clock?: Clock }): RateLimiter<K>
  /** Delays the first `fastTries` failures of a key by `fastMs`, and later ones by `slowMs`. */
  fastSlow<K>(options: { readonly fastMs: number; readonly slowMs: number; readonly fastTries: number }): RateLimiter<K>
  /** Uses the longest delay of the given limiters. */
  maxOf<K>(...limiters: readonly RateLimiter<K>[]): RateLimiter<K>
  /** Limits the delay of another limiter to `maxMs`. */
  capped<K>(limiter: RateLimiter<K>, maxMs: number): RateLimiter<K>
  /**
   * The default of `createWorkQueue`: exponential from 5 ms to 1000 s per key, and 10 retries per second overall with a
   * burst of 100.
   */
  controllerDefault<K>(options?: { readonly clock?: Clock }): RateLimiter<K>
} = { exponential, bucket, fastSlow, maxOf, capped, controllerDefault }

function exponential<K>({ baseMs = 5, maxMs = 1_000_000 }: ExponentialLimiterOptions = {}): RateLimiter<K> {
  const failures = createFailureCounter<K>()
  return { ...failures, when: (key) => Math.min(baseMs * 2 ** failures.getAndIncrement(key), maxMs) }
}

function bucket<K>(options: {
  readonly perSecond: number
  readonly burst: number
  readonly clock?: Clock
}): RateLimiter<K> {
  const { perSecond, burst, clock = systemClock } = options
  let tokens = burst
  let lastRefillAtMs = clock.nowMs()
  return {
    when: () => {
      const nowMs = clock.nowMs()
      tokens = Math.min(burst, tokens + ((nowMs - lastRefillAtMs) * perSecond) / 1000)
      lastRefillAtMs = nowMs
      // The balance may become negative. The delay is then the time that refilling takes to bring it back to zero.
      tokens -= 1
      return tokens >= 0 ? 0 : (-tokens * 1000) / perSecond
    },
    forget: () => undefined,
    requeues: () => 0,
  }
}

function fastSlow<K>(options: {
  readonly fastMs: number
  readonly slowMs: number
  readonly fastTries: number
}): RateLimiter<K> {
  const failures = createFailureCounter<K>()
  return {
    ...failures,
    when: (key) => (failures.getAndIncrement(key) < options.fastTries ? options.fastMs : options.slowMs),
  }
}

function maxOf<K>(...limiters: readonly RateLimiter<K>[]): RateLimiter<K> {
  return {
    when: (key) => limiters.reduce((longest, limiter) => Math.max(longest, limiter.when(key)), 0),
    forget: (key) => {
      for (const limiter of limiters) limiter.forget(key)
    },
    requeues: (key) => limiters.reduce((highest, limiter) => Math.max(highest, limiter.requeues(key)), 0),
  }
}

function capped<K>(limiter: RateLimiter<K>, maxMs: number): RateLimiter<K> {
  return {
    when: (key) => Math.min(limiter.when(key), maxMs),
    forget: (key) => limiter.forget(key),
    requeues: (key) => limiter.requeues(key),
  }
}

function controllerDefault<K>({ clock = systemClock }: { readonly clock?: Clock } = {}): RateLimiter<K> {
  return maxOf(exponential<K>(), bucket<K>({ perSecond: 10, burst: 100, clock }))
}

/** Counts failures per key. `getAndIncrement` records one more failure, and returns the number of earlier ones. */
function createFailureCounter<K>(): Omit<RateLimiter<K>, 'when'> & { getAndIncrement(key: K): number } {
  const failures = new Map<K, number>()
  return {
    getAndIncrement: (key) => {
      const before = failures.get(key) ?? 0
      failures.set(key, before + 1)
      return before
    },
    forget: (key) => void failures.delete(key),
    requeues: (key) => failures.get(key) ?? 0,
  }
}
