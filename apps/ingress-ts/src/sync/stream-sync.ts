// Keeps the nginx for streams at what the pipeline wants. It has loops of its own, so neither nginx waits for the other, and
// an endpoint change waits for no reload.

import { type Clock, createSyncLoop, type SyncLoop, systemClock } from '@kubewire/daemon-kit'
import type { WantedStreams } from '@kubewire/nginx-gen/internal'
import { listensOf } from '../nginx/busy-ports.ts'
import type { StreamNginx } from '../nginx/stream-nginx.ts'

/** What the loops work with. */
export interface StreamSyncParts {
  readonly nginx: StreamNginx
  readonly wanted: () => WantedStreams
  /** False once another controller has taken over. */
  readonly isOwner: () => Promise<boolean>
  readonly reloadsPerSecond: number
  readonly report: (report: StreamReport) => void
  readonly clock?: Clock
}

/** What has happened. `accepted` means that nginx serves these streams. */
export type StreamReport =
  | { readonly kind: 'started' | 'reloaded' | 'stopped' }
  | { readonly kind: 'accepted'; readonly streams: WantedStreams }
  | { readonly kind: 'failed'; readonly error: unknown }

/** The running loops. */
export interface StreamSync {
  /** Nothing happens before the first call. */
  note(): void
  /** To be called when nginx has exited by itself. */
  noteExit(): void
  /** Waits a while until nginx has given up the ports that this configuration of the other nginx listens on. */
  freePortsFor(text: string): Promise<void>
  /** Whether nginx serves what is wanted. */
  isSettled(): boolean
  /** Why streams that should be served are not. */
  whyNotServing(): Promise<string | undefined>
  close(): Promise<void>
}

const oldWorkersPollMs = 1000
const portPollMs = 50
const portLimitMs = 15_000

/** Creates the loops. */
export function createStreamSync(parts: StreamSyncParts): StreamSync {
  const { nginx, wanted, report, clock = systemClock } = parts
  /** What the tables were last written from. */
  let written: WantedStreams | undefined
  let accepted: WantedStreams | undefined
  let hasExited = false
  let nextReloadMs = 0
  const isServed = ({ text, hasStreams }: WantedStreams): boolean =>
    nginx.pid === undefined ? !hasStreams : nginx.loaded === text
  const acceptIfServed = (): void => {
    if (written === undefined || written === accepted || !isServed(written)) return
    accepted = written
    report({ kind: 'accepted', streams: written })
  }
  const requireOwnership = async (): Promise<void> => {
    if (await parts.isOwner()) return
    nginx.files.forgetTables()
    throw new Error('another controller has taken over')
  }
  const configure = async (signal: AbortSignal): Promise<void> => {
    const mustWait = (): boolean => written?.model.settings['enable-serial-reloads'] === true && nginx.hasOldWorkers()
    while (!signal.aborted && nginx.pid !== undefined && (clock.nowMs() < nextReloadMs || mustWait()))
      await clock.sleep(mustWait() ? oldWorkersPollMs : nextReloadMs - clock.nowMs(), signal)
    await requireOwnership()
    if (signal.aborted || written === undefined || isServed(written)) return
    const kind = nginx.pid === undefined ? 'started' : 'reloaded'
    await nginx.load(written.text)
    nextReloadMs = clock.nowMs() + 1000 / parts.reloadsPerSecond
    report({ kind })
  }
  // An nginx that is quitting cannot get ports again, so it runs without any until its last session has ended.
  const stopWhenEmpty = async (signal: AbortSignal): Promise<void> => {
    const isUnused = (): boolean =>
      !signal.aborted && nginx.pid !== undefined && written?.hasStreams === false && isServed(written)
    if (!isUnused()) return
    do await clock.sleep(oldWorkersPollMs, signal)
    while (isUnused() && nginx.hasOldWorkers())
    await requireOwnership()
    if (!isUnused()) return
    await nginx.quit(oldWorkersPollMs)
    report({ kind: 'stopped' })
  }
  const loopOf = (apply: (signal: AbortSignal) => Promise<void>): SyncLoop =>
    createSyncLoop({
      snapshot: () => true,
      plan: () => true,
      apply: (_, signal) => apply(signal),
      onFailure: (error) => report({ kind: 'failed', error }),
      maxRetryMs: 10_000,
      clock,
    })
  const processLoop = loopOf(async (signal) => {
    await configure(signal)
    hasExited = false
    acceptIfServed()
    await stopWhenEmpty(signal)
  })
  const tableLoop = loopOf(async () => {
    const next = wanted()
    if (next.hasStreams || next.hasPassthrough || nginx.pid !== undefined) {
      await requireOwnership()
      nginx.files.writeTables(next.tables)
    }
    written = next
    acceptIfServed()
    if (!isServed(next) || (!next.hasStreams && nginx.pid !== undefined)) processLoop.markDirty()
  })
  return {
    note: () => {
      if (wanted() !== written) tableLoop.markDirty()
    },
    noteExit: () => {
      hasExited = true
      if (written !== undefined) processLoop.markDirty()
    },
    freePortsFor: async (text) => {
      const listened = new Set(listensOf(text).map(({ port }) => port))
      const untilMs = clock.nowMs() + portLimitMs
      while (listensOf(accepted?.text ?? '').some(({ port }) => listened.has(port)) && clock.nowMs() < untilMs)
        await clock.sleep(portPollMs)
    },
    isSettled: () => accepted !== undefined && accepted === wanted() && isServed(accepted),
    whyNotServing: async () => {
      if (accepted === undefined) return 'the streams are not served yet'
      // A first stream that cannot be served, say on a port that is in use, must not take HTTP down with the Pod.
      if (!accepted.hasStreams || !wanted().hasStreams) return undefined
      if (hasExited || nginx.pid === undefined) return 'the nginx for streams is not running'
      return (await nginx.isAnswering()) ? undefined : 'the nginx for streams does not answer'
    },
    close: async () => void (await Promise.all([tableLoop.close(), processLoop.close()])),
  }
}
