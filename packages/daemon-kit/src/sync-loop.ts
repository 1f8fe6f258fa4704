// A rate-limited loop that keeps a target, such as iptables rules, in sync with its input, such as Services. After
// `markDirty`, a run takes a snapshot of the input, plans the changes, applies them, and calls `accept`. Runs never
// overlap, and a failed run is retried. Callers record the installed state only in `accept`, so a retry plans from the
// last state that was applied successfully. The state machine `syncStep` decides when to run.

import { type Clock, systemClock } from './clock.ts'
import { initialSyncState, type SyncEvent, type SyncLimits, type SyncState, syncStep } from './sync-machine.ts'

/** Options of `createSyncLoop`: the four steps of a run, callbacks and timing. */
export interface SyncLoopOptions<Snapshot, Plan> extends SyncLimits {
  /** Returns a consistent view of the current input. */
  readonly snapshot: () => Snapshot
  /** Returns the changes that the snapshot requires, or `undefined` if there are none. */
  readonly plan: (snapshot: Snapshot) => Plan | undefined | Promise<Plan | undefined>
  /** Applies the plan. If it throws or rejects, the run is retried. `signal` aborts when the loop is closed. */
  readonly apply: (plan: Plan, signal: AbortSignal) => Promise<void>
  /** Called after `apply` has succeeded. Record the new installed state here. */
  readonly accept?: (plan: Plan, snapshot: Snapshot) => void
  /** Called when a step throws, with the number of consecutive failures. */
  readonly onFailure?: (error: unknown, failures: number) => void
  /** Called after each successful run, even if there was nothing to apply. */
  readonly onSuccess?: (info: { readonly durationMs: number; readonly isChanged: boolean }) => void
  readonly clock?: Clock
}

/** A sync loop, as returned by `createSyncLoop`. */
export interface SyncLoop {
  /** Requests a run because the input has changed. It is cheap enough to call for every event. */
  markDirty(): void
  /** Resolves when no run is in progress, requested or due to be retried. Future periodic runs do not count. */
  idle(): Promise<void>
  /** Stops the loop permanently. Aborts the signal passed to `apply` and waits for the current run to finish. */
  close(): Promise<void>
}

/** Creates a sync loop. The first run starts after the first call of `markDirty`. */
export function createSyncLoop<Snapshot, Plan>(options: SyncLoopOptions<Snapshot, Plan>): SyncLoop {
  const { clock = systemClock } = options
  const closeController = new AbortController()
  let state: SyncState = initialSyncState
  // Cancels the timer for the next run, if one is set.
  let timerController: AbortController | undefined
  // The `resolve` functions of the pending promises that `idle` has returned.
  let idleWaiters: (() => void)[] = []
  let currentRun: Promise<void> | undefined

  // Passes an event to the state machine, and executes its command: start a run, set a timer, or do nothing.
  const dispatch = (event: SyncEvent): void => {
    if (closeController.signal.aborted) {
      releaseWaiters()
      return
    }
    const step = syncStep(state, event, clock.nowMs(), options)
    state = step.state
    timerController?.abort()
    timerController = undefined
    if (step.command.type === 'run') {
      currentRun = run()
    } else if (step.command.type === 'wakeAt') {
      void sleepUntil(step.command.atMs)
    }
    if (!state.isRunning && !state.isDirty) releaseWaiters()
  }
  const sleepUntil = async (atMs: number): Promise<void> => {
    const controller = new AbortController()
    timerController = controller
    await clock.sleep(atMs - clock.nowMs(), controller.signal)
    if (!controller.signal.aborted) dispatch({ type: 'tick' })
  }
  const run = async (): Promise<void> => {
    // Let the caller of `markDirty` finish first, so that a synchronous burst of events causes only one run.
    await Promise.resolve()
    dispatch(await runOnce(options, clock, closeController.signal, state.failures))
  }
  const releaseWaiters = (): void => {
    for (const release of idleWaiters) release()
    idleWaiters = []
  }
  return {
    markDirty: () => dispatch({ type: 'dirty' }),
    idle: () => {
      // `state` is not updated after `close`, and a pending run never starts.
      if (closeController.signal.aborted) return currentRun ?? Promise.resolve()
      return state.isRunning || state.isDirty ? new Promise((resolve) => idleWaiters.push(resolve)) : Promise.resolve()
    },
    close: async () => {
      closeController.abort()
      timerController?.abort()
      await currentRun
      releaseWaiters()
    },
  }
}

/** Performs one run and returns its outcome as an event. `failures` counts the consecutive failures before it. */
async function runOnce<Snapshot, Plan>(
  options: SyncLoopOptions<Snapshot, Plan>,
  clock: Clock,
  signal: AbortSignal,
  failures: number,
): Promise<SyncEvent> {
  const startMs = clock.nowMs()
  try {
    const snapshot = options.snapshot()
    const plan = await options.plan(snapshot)
    if (plan !== undefined) {
      await options.apply(plan, signal)
      options.accept?.(plan, snapshot)
    }
    options.onSuccess?.({ durationMs: clock.nowMs() - startMs, isChanged: plan !== undefined })
    return { type: 'succeeded' }
  } catch (error) {
    options.onFailure?.(error, failures + 1)
    return { type: 'failed' }
  }
}
