// When syncs run. Behaviour of kube-proxy 1.36 pkg/proxy/runner: at once when idle, then a pause from the *end* of each
// run; without a request every `maxIntervalMs`; after a failure again after `retryMs` unless a request comes first.

import type { Clock } from '@kubewire/daemon-kit'
import { createSyncLoop } from '@kubewire/daemon-kit'

/** Limits in milliseconds. */
export interface RunnerLimits {
  readonly minIntervalMs: number
  readonly retryMs: number
  readonly maxIntervalMs: number
}

/** A running runner. */
export interface Runner {
  /** Asks for a run; cheap. */
  request(): void
  /** Lets the run under way end, starts no other. */
  close(): Promise<void>
}

/** Starts a runner; `run` says whether it succeeded and never throws. */
export function createRunner(run: () => Promise<boolean>, limits: RunnerLimits, clock: Clock): Runner {
  const retryMs = Math.min(limits.retryMs, limits.maxIntervalMs)
  const loop = createSyncLoop({
    ...limits,
    retryMs,
    maxRetryMs: retryMs,
    countsFromEnd: true,
    retriesOnChange: true,
    clock,
    // The proxier takes its own snapshot and logs its own failures.
    snapshot: () => undefined,
    plan: () => run,
    apply: async (sync) => {
      if (!(await sync())) throw new Error('sync failed')
    },
  })
  return { request: loop.markDirty, close: loop.close }
}
