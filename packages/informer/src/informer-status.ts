// Derives an informer's `status$` from the state of its watch, and implements `Informer.synced`.

import { BehaviorSubject } from 'rxjs'
import { permanentError, WatchError } from './api/watch-error.ts'
import { onAbort } from './on-abort.ts'
import type { WatchState } from './watch/watch-state.ts'

/** The phase, progress and last error of an informer. */
export interface InformerStatus {
  /** `idle` until `start`, and `backingOff` during the delay after a failure. */
  readonly phase: 'idle' | 'listing' | 'watching' | 'backingOff' | 'closed'
  /** True once the initial list is in the store. It never becomes false again. */
  readonly hasSynced: boolean
  /** The latest resourceVersion seen, from which the watch would resume. */
  readonly resourceVersion: string | undefined
  /** The time of the last watch event or bookmark, on the informer's clock. */
  readonly lastFrameAtMs: number | undefined
  /** The number of failures since the last complete list or watch event. */
  readonly consecutiveFailures: number
  /** The most recent list or watch error. It is not cleared after a recovery. */
  readonly lastError: WatchError | undefined
}

/** Maintains the `InformerStatus` of one informer. */
export interface StatusTracker {
  readonly status: BehaviorSubject<InformerStatus>
  /**
   * Updates the status from the watch's new state. If only the resourceVersion or event time changed, the update is
   * skipped unless a second has passed since the previous one.
   */
  recordState(state: WatchState, nowMs: number): void
  /** Records `error` as `lastError`. */
  recordError(error: WatchError): void
  /** Emits the `closed` phase and completes `status`. Later updates are ignored. */
  close(): void
}

const minProgressIntervalMs = 1000

/** Creates a tracker in the `idle` phase. */
export function createStatusTracker(): StatusTracker {
  const status = new BehaviorSubject<InformerStatus>(idleStatus)
  let emittedAtMs = Number.NEGATIVE_INFINITY
  const update = (change: Partial<InformerStatus>): void => {
    if (status.value.phase !== 'closed') status.next({ ...status.value, ...change })
  }
  return {
    status,
    recordState: (state, nowMs) => {
      const { value } = status
      const { lastVersion: resourceVersion, consecutiveFailures } = state
      const phase = publicPhases[state.phase]
      const hasSynced = value.hasSynced || state.hasSynced
      const isChanged =
        phase !== value.phase || hasSynced !== value.hasSynced || consecutiveFailures !== value.consecutiveFailures
      if (!isChanged && nowMs - emittedAtMs < minProgressIntervalMs) return
      emittedAtMs = nowMs
      const lastFrameAtMs = state.connection?.lastFrameAtMs ?? value.lastFrameAtMs
      update({ phase, hasSynced, resourceVersion, consecutiveFailures, lastFrameAtMs })
    },
    recordError: (error) => update({ lastError: error }),
    close: () => {
      update({ phase: 'closed' })
      status.complete()
    },
  }
}

/** Resolves when `hasSynced` becomes true. Rejects if `signal` aborts or the informer closes first. */
export function waitForSync(status: BehaviorSubject<InformerStatus>, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    if (status.value.hasSynced) return resolve()
    if (signal?.aborted) return reject(notSyncedError(signal.reason, status.value))
    const abort = (): void => finish(() => reject(notSyncedError(signal?.reason, status.value)))
    const finish = (settle: () => void): void => {
      stopListening()
      // This is deferred because `finish` can run during `subscribe`, before `subscription` is assigned.
      queueMicrotask(() => subscription.unsubscribe())
      settle()
    }
    const stopListening = onAbort(signal, abort)
    // If the informer is already closed, `complete` is called immediately.
    const subscription = status.subscribe({
      next: ({ hasSynced }) => {
        if (hasSynced) finish(resolve)
      },
      complete: () =>
        finish(() => reject(notSyncedError(new Error('the informer was closed before it had synced'), status.value))),
    })
  })
}

// Returns the error with which `waitForSync` rejects: `reason`, combined with the informer's last error if possible.
// The reason's `name` is kept, because callers use it to distinguish a timeout from a shutdown.
function notSyncedError(reason: unknown, { lastError }: InformerStatus): unknown {
  if (lastError === undefined || !(reason instanceof Error)) return reason
  const { code, step, status } = lastError
  const message = `${reason.message}; last error: ${lastError.message}`
  const parts = { code, step, message, cause: lastError, ...(status === undefined ? {} : { status }) }
  const error = reason.name === 'TimeoutError' ? new WatchError(parts) : permanentError(parts)
  return Object.assign(error, { name: reason.name })
}

const idleStatus: InformerStatus = {
  phase: 'idle',
  hasSynced: false,
  resourceVersion: undefined,
  lastFrameAtMs: undefined,
  consecutiveFailures: 0,
  lastError: undefined,
}

/**
 * Maps the phases of the watch state machine to the coarser public ones. `streaming` reads the initial objects from a
 * watch with `sendInitialEvents`. `probing` checks that the server has not lost history before a watch resumes.
 */
const publicPhases: { readonly [P in WatchState['phase']]: InformerStatus['phase'] } = {
  idle: 'idle',
  listing: 'listing',
  streaming: 'listing',
  probing: 'watching',
  connecting: 'watching',
  watching: 'watching',
  waiting: 'backingOff',
}
