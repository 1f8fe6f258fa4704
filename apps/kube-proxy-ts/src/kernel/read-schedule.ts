// Spaces out the periodic reads of a whole table, which are slow when that is large.

import type { Clock } from '@kubewire/daemon-kit'
import type { CommitMonitor } from './commit-monitor.ts'

/** A read that took 50 ms postpones the next one by 100 × 50 ms, so reads take about 1% of the time. */
const spacingFactor = 100
const maxPostponementMs = 120_000

export interface ReadSchedule {
  /** Call it once per period. An abandoned read is due early, after a period without a foreign commit. */
  isDue(): boolean
  /** Records a read that has just ended. */
  record(startMs: number, isAbandoned: boolean): void
}

export function createReadSchedule(clock: Pick<Clock, 'nowMs'>, monitor: Pick<CommitMonitor, 'epoch'>): ReadSchedule {
  let dueMs = Number.NEGATIVE_INFINITY
  // The epoch of the previous period. It is set only after an abandoned read.
  let lastEpoch: number | undefined
  return {
    isDue() {
      if (clock.nowMs() >= dueMs) return true
      if (lastEpoch === undefined) return false
      const previous = lastEpoch
      lastEpoch = monitor.epoch()
      return lastEpoch === previous
    },
    record(startMs, isAbandoned) {
      const nowMs = clock.nowMs()
      dueMs = Math.min(startMs + spacingFactor * (nowMs - startMs), nowMs + maxPostponementMs)
      lastEpoch = isAbandoned ? monitor.epoch() : undefined
    },
  }
}
