// Injected time. Nothing else in this package reads a clock or starts a timer.

/** Where time comes from; `fakeClock` of `informer/testing` is the other implementation. */
export interface Clock {
  /** Milliseconds; only differences matter. */
  nowMs(): number
  /** Resolves after `ms`, or at once when the signal aborts (it never rejects). */
  sleep(ms: number, signal?: AbortSignal): Promise<void>
}

/** Longest delay that a timer can hold (2³¹ − 1 ms); longer ones would fire at once. */
const longestTimerMs = 2_147_483_647

// Asked for with every object of a list; as a property it is looked up each time.
const beganAtMs = performance.timeOrigin

/** A monotonic clock in milliseconds since the epoch. Setting the system time does not affect it. */
export const systemClock: Clock = {
  nowMs: () => beganAtMs + performance.now(),
  sleep: (ms, signal) =>
    new Promise((resolve) => {
      if (signal?.aborted) return resolve()
      const finish = (): void => {
        clearTimeout(timer)
        signal?.removeEventListener('abort', finish)
        resolve()
      }
      const timer = setTimeout(finish, Math.min(Math.max(ms, 0), longestTimerMs))
      signal?.addEventListener('abort', finish)
    }),
}

/** The time for dates, which follows the system time when that is set. An injected clock stands for both times. */
export function wallMs(clock: Pick<Clock, 'nowMs'> = systemClock): number {
  return clock === systemClock ? Date.now() : clock.nowMs()
}

/** Lets other work of the process run: resolves in a later turn of the event loop. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
