// The backoff between failed list and watch attempts. The defaults are those of client-go's `reflector.go` (0.8 s, ×2,
// 30 s, jitter 1.0).

import { type Clock, systemClock } from '../clock.ts'

/** A backoff policy, for the `backoff` option of a watch or informer. */
export interface Backoff {
  /** Records a failure and returns the delay before the next attempt, in milliseconds. */
  next(): number
  /** Forgets past failures. */
  reset(): void
}

/** Options of `exponentialBackoff`; the defaults are client-go's. */
export interface ExponentialBackoffOptions {
  /** The first delay before jitter. Defaults to 800 ms. */
  readonly initialMs?: number
  /** The maximum delay before jitter. Defaults to 30 seconds. */
  readonly maxMs?: number
  /** The factor by which the delay grows with each failure. Defaults to 2. */
  readonly factor?: number
  /**
   * The maximum fraction of the delay that is added at random. Defaults to 1, which gives 0.8–1.6 s, 1.6–3.2 s, and so
   * on.
   */
  readonly jitter?: number
  /**
   * The delay returns to `initialMs` after this long without a failure, counted from the end of the last delay without
   * its jitter. Defaults to 2 minutes.
   */
  readonly resetAfterMs?: number
  /** The random source for jitter. Defaults to `Math.random`. */
  readonly random?: () => number
  /** The clock that measures `resetAfterMs`. Defaults to `systemClock`. */
  readonly clock?: Clock
}

/** Creates an exponential backoff with jitter. It has state, so create one for each informer. */
export function exponentialBackoff(options: ExponentialBackoffOptions = {}): Backoff {
  const { initialMs = 800, maxMs = 30_000, factor = 2, jitter = 1, resetAfterMs = 120_000 } = options
  const { random = Math.random, clock = systemClock } = options
  let delayMs = initialMs
  let lastBaseDelayEndMs = Number.NEGATIVE_INFINITY
  return {
    next() {
      const nowMs = clock.nowMs()
      if (nowMs - lastBaseDelayEndMs > resetAfterMs) delayMs = initialMs
      const currentMs = Math.min(delayMs, maxMs)
      delayMs = Math.min(delayMs * factor, maxMs)
      // No attempt is made during the delay, so that time does not count as time without failures.
      lastBaseDelayEndMs = nowMs + currentMs
      return currentMs * (1 + jitter * random())
    },
    reset() {
      delayMs = initialMs
    },
  }
}
