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
