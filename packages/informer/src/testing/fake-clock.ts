// A manually advanced `Clock` for tests, exported by `@kubewire/informer/testing`.

import type { Clock } from '../clock.ts'

/** A clock for tests that moves only when it is advanced. */
export interface FakeClock extends Clock {
  /**
   * Moves time forward by `ms` and resolves the sleeps that become due, in order. After each one, the code that it
   * wakes gets three turns of the event loop to run.
   */
  advance(ms: number): Promise<void>
  /** The number of pending sleeps. */
  readonly sleepers: number
}

interface Sleeper {
  readonly dueMs: number
  readonly wake: () => void
}

/** Creates a fake clock that starts at `startMs`. Pass it as the `clock` option, and call `advance` to move time. */
export function fakeClock(startMs = 0): FakeClock {
  let nowMs = startMs
  const sleepers = new Set<Sleeper>()
  return {
    nowMs: () => nowMs,
    sleep: (ms, signal) =>
      new Promise((resolve) => {
        if (signal?.aborted) return resolve()
        const wake = (): void => {
          sleepers.delete(sleeper)
          signal?.removeEventListener('abort', wake)
          resolve()
        }
        const sleeper: Sleeper = { dueMs: nowMs + Math.max(ms, 0), wake }
        sleepers.add(sleeper)
        signal?.addEventListener('abort', wake)
      }),
    advance: async (ms) => {
      const untilMs = nowMs + ms
      // Let work that has already started register its sleeps before time moves.
      await settle()
      for (;;) {
        const due = [...sleepers].filter((sleeper) => sleeper.dueMs <= untilMs).sort((a, b) => a.dueMs - b.dueMs)[0]
        if (due === undefined) break
        nowMs = Math.max(nowMs, due.dueMs)
        due.wake()
        await settle()
      }
      nowMs = untilMs
      await settle()
    },
    get sleepers() {
      return sleepers.size
    },
  }
}

/** Lets pending promises and short chains of `setImmediate` run. Work that needs over three turns is not awaited. */
export async function settle(): Promise<void> {
  for (let round = 0; round < 3; round++) await new Promise((resolve) => setImmediate(resolve))
}
