// The timer with which the list-and-watch loop (run-watch.ts) times out its requests. Watch events keep postponing the
// deadline, so the timer is not restarted for a later one: it ticks at the old deadline, and then reads the new one.

import type { Clock } from '../clock.ts'

/** Calls `onTick` at a deadline that may move. A tick may come early, so `onTick` must check the time itself. */
export class DeadlineTimer {
  readonly #clock: Clock
  readonly #getDeadlineMs: () => number | undefined
  readonly #onTick: () => void
  #currentSleep = new AbortController()
  #asleepUntilMs = Number.POSITIVE_INFINITY

  /** `getDeadlineMs` returns the current deadline on `clock`, or `undefined` if there is none. */
  constructor(clock: Clock, getDeadlineMs: () => number | undefined, onTick: () => void) {
    this.#clock = clock
    this.#getDeadlineMs = getDeadlineMs
    this.#onTick = onTick
  }

  /** Sleeps until each deadline and then ticks. To stop it, abort `lifetime` and call `wake`. */
  async run(lifetime: AbortSignal): Promise<void> {
    while (!lifetime.aborted) {
      this.#currentSleep = new AbortController()
      this.#asleepUntilMs = this.#getDeadlineMs() ?? Number.POSITIVE_INFINITY
      await this.#clock.sleep(this.#asleepUntilMs - this.#clock.nowMs(), this.#currentSleep.signal)
      this.#onTick()
    }
  }

  /** Call this with each new deadline, so that the timer does not sleep past it. */
  wakeIfEarlier(deadlineMs: number | undefined): void {
    if (deadlineMs !== undefined && deadlineMs < this.#asleepUntilMs) this.wake()
  }

  /** Ends the current sleep, which causes a tick. */
  wake(): void {
    this.#currentSleep.abort()
  }
}
