// The injectable clock that informers, watches, work queues and leader election use, so that tests can control time.

import { onAbort } from './on-abort.ts'

/** A source of time and delays. Use `systemClock`, or `fakeClock` from `@kubewire/informer/testing` in tests. */
export interface Clock {
  /** Returns the time in milliseconds. Only differences between two values are meaningful. */
  nowMs(): number
  /** Resolves after `ms`, or immediately when `signal` aborts. It never rejects. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>
}

/** The longest delay that `setTimeout` supports (2³¹ − 1 ms). A longer one would fire immediately. */
const longestTimerMs = 2_147_483_647

// Cached because `nowMs` is called for every object of a list, and the property is a getter.
const timeOriginMs = performance.timeOrigin

/** A monotonic clock in milliseconds since the epoch. Setting the system time does not affect it. */
export const systemClock: Clock = {
  nowMs: () => timeOriginMs + performance.now(),
  sleep: (ms, signal) =>
    new Promise((resolve) => {
      if (signal?.aborted) return resolve()
      const finish = (): void => {
        clearTimeout(timer)
        stopListening()
        resolve()
      }
      const timer = setTimeout(finish, Math.min(Math.max(ms, 0), longestTimerMs))
      const stopListening = onAbort(signal, finish)
    }),
}

/**
 * Returns the wall-clock time for timestamps. Unlike `systemClock.nowMs`, it follows changes of the system time. With
 * an injected clock, it returns that clock's time.
 */
export function wallClockMs(clock: Pick<Clock, 'nowMs'> = systemClock): number {
  return clock === systemClock ? Date.now() : clock.nowMs()
}

const initialSetImmediate = globalThis.setImmediate

/** Resolves in a later turn of the event loop, to let other work run. */
export function nextEventLoopTurn(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve)
    // A test has installed or removed fake timers since the import, so one of the two may never fire.
    if (setImmediate !== initialSetImmediate) initialSetImmediate?.(resolve)
  })
}
