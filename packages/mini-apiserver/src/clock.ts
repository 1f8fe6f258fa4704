// The server's injectable clock, which lets tests control bookmarks, timeouts and controller delays.

/** The current time and one-shot timers. */
export interface Clock {
  /** Returns the milliseconds since the epoch. */
  nowMs(): number
  /** Calls `run` once after `delayMs`. Returns a function that cancels the timer. */
  after(delayMs: number, run: () => void): () => void
}

/** The system clock. Its timers do not keep the process alive. */
export const systemClock: Clock = {
  nowMs: () => Date.now(),
  after: (delayMs, run) => {
    const timer = setTimeout(run, delayMs)
    timer.unref()
    return () => clearTimeout(timer)
  },
}

/** A clock for tests that moves only when it is advanced. */
export interface ManualClock extends Clock {
  advance(ms: number): void
}

/**
 * Creates a manual clock that starts at `startMs`. `advance` runs the timers that become due synchronously, in order.
 */
export function createManualClock(startMs: number = Date.UTC(2026, 0, 1)): ManualClock {
  let now = startMs
  const timers = new Set<{ readonly atMs: number; readonly run: () => void }>()
  const nextDue = (untilMs: number) =>
    [...timers].filter((timer) => timer.atMs <= untilMs).sort((a, b) => a.atMs - b.atMs)[0]
  return {
    nowMs: () => now,
    after: (delayMs, run) => {
      const timer = { atMs: now + delayMs, run }
      timers.add(timer)
      return () => timers.delete(timer)
    },
    advance: (ms) => {
      const end = now + ms
      for (let timer = nextDue(end); timer; timer = nextDue(end)) {
        timers.delete(timer)
        now = Math.max(now, timer.atMs)
        timer.run()
      }
      now = end
    },
  }
}
