// The clock of lifetimes and timeouts.

const { timeOrigin } = performance

/** Milliseconds since the epoch as of the start of the process; later steps of the system clock do not move it. */
export function monotonicMs(): number {
  return timeOrigin + performance.now()
}
