// The clock of lifetimes and timeouts.

// The global is a getter, which costs as much as reading the clock.
import { performance } from 'node:perf_hooks'

const { timeOrigin } = performance

/** Milliseconds since the epoch as of the start of the process; later steps of the system clock do not move it. */
export function monotonicMs(): number {
  return timeOrigin + performance.now()
}
