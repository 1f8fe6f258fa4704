// How long a watch waits after a failure. client-go first repeats a request that was turned away, ten times at the pace
// that the server asks for, and only then backs off. Source: rest/with_retry.go, and Request.Watch in rest/request.go.

import type { WatchError } from '../api/watch-error.ts'
import type { Clock } from '../clock.ts'
import { type Backoff, exponentialBackoff } from './backoff.ts'

const maxRepeats = 10
const afterLostConnectionMs = 1000
const lostConnectionCodes: readonly unknown[] = ['ECONNRESET', 'EPIPE', 'ETIMEDOUT']

/** The waits of one watch. */
export interface RetryDelays {
  /** `refusal` is the error of a request that got no successful response; `atLeastMs` is what the server asked for. */
  next(refusal: WatchError | undefined, atLeastMs: number): number
  /** Forgets past failures. */
  reset(): void
}

/** A caller's own backoff decides every wait. */
export function createRetryDelays(own: Backoff | undefined, clock: Clock, random: () => number): RetryDelays {
  const backoff = own ?? exponentialBackoff({ clock, random })
  // Keeps a fleet from coming back together.
  const withJitter = (ms: number): number => ms * (1 + 0.2 * random())
  let repeats = 0
  return {
    next(refusal, atLeastMs) {
      const repeatMs = own === undefined && refusal !== undefined ? repeatDelayMs(refusal, atLeastMs) : 0
      if (repeatMs > 0 && repeats < maxRepeats) {
        repeats++
        return withJitter(repeatMs)
      }
      repeats = 0
      return Math.max(backoff.next(), withJitter(atLeastMs))
    },
    reset() {
      repeats = 0
      backoff.reset()
    },
  }
}

/** Zero if the request is not repeated. */
function repeatDelayMs({ cause }: WatchError, askedMs: number): number {
  const isLost = cause instanceof Error && 'code' in cause && lostConnectionCodes.includes(cause.code)
  return isLost ? afterLostConnectionMs : askedMs
}
