// Schedules the syncs of one IP family for `startFamily`, like pkg/proxy/runner of kube-proxy 1.36. A request runs
// immediately when idle, but no sooner than `minIntervalMs` after the end of the previous run. Without requests, a run
// starts every `maxIntervalMs`. A failed run is retried after `retryMs`, or earlier if a request arrives.

import type { Clock } from '@kubewire/daemon-kit'
import { createSyncLoop } from '@kubewire/daemon-kit'

/** The intervals between runs, in milliseconds. */
export interface RunnerIntervals {
  readonly minIntervalMs: number
  readonly retryMs: number
  readonly maxIntervalMs: number
}

/** A handle on the scheduling loop. */
export interface SyncRunner {
  /** Requests a run and returns immediately. Requests that arrive before the run starts are coalesced. */
  request(): void
  /** Waits for the current run to finish, and starts no more. */
  close(): Promise<void>
}

/** Starts the loop. `run` must resolve to whether it succeeded, and must not reject. */
export function createSyncRunner(run: () => Promise<boolean>, intervals: RunnerIntervals, clock: Clock): SyncRunner {
  const retryMs = Math.min(intervals.retryMs, intervals.maxIntervalMs)
  const loop = createSyncLoop({
    ...intervals,
    retryMs,
    // Retry at a fixed interval instead of backing off.
    maxRetryMs: retryMs,
    countsFromEnd: true,
    retriesOnChange: true,
    clock,
    // The loop calls `snapshot`, `plan` and `apply` in turn. `run` does all the work and logs its own failures, so
    // `plan` only hands it to `apply`, which throws to make the loop retry.
    snapshot: () => undefined,
    plan: () => run,
    apply: async (sync) => {
      if (!(await sync())) throw new Error('sync failed')
    },
  })
  return { request: loop.markDirty, close: loop.close }
}
