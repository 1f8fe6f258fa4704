// Computes how long a list-and-watch loop waits after a failure. As in client-go, a request that got a Retry-After
// header or lost its connection first gets up to ten "quick retries", each after the requested delay or one second.
// The next failure uses exponential backoff, and then another ten quick retries are allowed.
//
// Source: client-go rest/with_retry.go, and Request.Watch in rest/request.go.

import type { WatchError } from '../api/watch-error.ts'
import type { Clock } from '../clock.ts'
import { type Backoff, exponentialBackoff } from './backoff.ts'

const maxQuickRetries = 10
const lostConnectionDelayMs = 1000
const lostConnectionCodes: readonly unknown[] = ['ECONNRESET', 'EPIPE', 'ETIMEDOUT']

/** The retry delays of one watch. */
export interface RetryDelays {
  /**
   * Returns the next delay in milliseconds. Pass `requestError` only if the request failed before it got a successful
   * response, because only such a failure can get a quick retry. `retryAfterMs` is the server's Retry-After, or 0.
   */
  nextDelayMs(requestError: WatchError | undefined, retryAfterMs: number): number
  /** Forgets past failures. */
  reset(): void
}

/**
 * Creates the delay policy. A `customBackoff` replaces both the exponential backoff and the ten quick retries before
 * it.
 */
export function createRetryDelays(customBackoff: Backoff | undefined, clock: Clock, random: () => number): RetryDelays {
  const backoff = customBackoff ?? exponentialBackoff({ clock, random })
  // Jitter keeps many clients from reconnecting at the same moment.
  const withJitter = (ms: number): number => ms * (1 + 0.2 * random())
  let quickRetries = 0
  return {
    nextDelayMs(requestError, retryAfterMs) {
      const quickRetryMs =
        customBackoff === undefined && requestError !== undefined ? quickRetryDelayMs(requestError, retryAfterMs) : 0
      if (quickRetryMs > 0 && quickRetries < maxQuickRetries) {
        quickRetries++
        return withJitter(quickRetryMs)
      }
      quickRetries = 0
      return Math.max(backoff.next(), withJitter(retryAfterMs))
    },
    reset() {
      quickRetries = 0
      backoff.reset()
    },
  }
}

/** Returns the delay of a quick retry, or 0 if there was neither a lost connection nor a Retry-After. */
function quickRetryDelayMs({ cause }: WatchError, retryAfterMs: number): number {
  const isLost = cause instanceof Error && 'code' in cause && lostConnectionCodes.includes(cause.code)
  return isLost ? lostConnectionDelayMs : retryAfterMs
}
