// The monotonic clock that the daemon uses for TTLs and timeouts.

// `performance` is imported because the global is a getter, which costs as much as reading the clock.
import { performance } from 'node:perf_hooks'

const { timeOrigin } = performance

/**
 * Returns milliseconds since the Unix epoch, counted from the time at process start. Later adjustments of the system
 * clock do not affect it.
 */
export function monotonicMs(): number {
  return timeOrigin + performance.now()
}
