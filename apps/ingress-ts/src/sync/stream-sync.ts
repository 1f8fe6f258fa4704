// Keeps the TCP/UDP nginx up to date with the generated configuration, independently of the HTTP nginx. The table loop
// writes the tables, which are files of endpoints that nginx reads for each new session. The process loop starts,
// reloads and stops nginx. They are separate so that an endpoint change never waits for a reload.
//
// A "stream" is a TCP or UDP port that nginx proxies. `WantedStreamConfig` is one version of the desired state: the
// `text` of nginx.conf, the `tables`, and whether there are any streams. Each version passes through three stages:
//
// 1. `desiredStreams()`: it has been generated.
// 2. `writtenStreams`: its tables have been written, or no nginx needs them.
// 3. `acceptedStreams`: nginx also runs its nginx.conf, or is stopped because there are no streams.

import { type Clock, createSyncLoop, type SyncLoop, systemClock } from '@kubewire/daemon-kit'
import type { WantedStreamConfig } from '@kubewire/nginx-gen/internal'
import { parseListenDirectives } from '../nginx/busy-ports.ts'
import type { StreamNginx } from '../nginx/stream-nginx.ts'

/** The dependencies of the loops. */
export interface StreamSyncParts {
  readonly nginx: StreamNginx
  /** Returns the desired configuration and tables. The same object is returned until they change. */
  readonly desiredStreams: () => WantedStreamConfig
  /** Resolves to false once another controller has taken over. */
  readonly isOwner: () => Promise<boolean>
  /** Waits for the old workers that must exit before a reload. */
  readonly prepareReload: () => Promise<void>
  readonly reloadsPerSecond: number
  readonly report: (report: StreamReport) => void
  readonly clock?: Clock
}

/** An event of the sync loops. `accepted` means that nginx now serves these streams. */
export type StreamReport =
  | { readonly kind: 'started' | 'reloaded' | 'stopped' }
  | { readonly kind: 'accepted'; readonly streams: WantedStreamConfig }
  | { readonly kind: 'failed'; readonly error: unknown }

/** The running loops. */
export interface StreamSync {
  /** Starts a sync if the desired state has changed. The loops do nothing before the first call. */
  syncIfChanged(): void
  /** Restarts nginx after it has exited unexpectedly. */
  restartAfterExit(): void
  /**
   * Waits up to 15 s until the TCP/UDP nginx has released the ports that `text`, a configuration of the HTTP nginx,
   * listens on.
   */
  waitForPortsReleased(text: string): Promise<void>
  /** Reports whether nginx serves the desired state. */
  isUpToDate(): boolean
  /** Returns the reason why the health check should fail, or `undefined` if it should pass. */
  whyNotServing(): Promise<string | undefined>
  close(): Promise<void>
}

const oldWorkersPollMs = 1000
/** How long an nginx without sessions gets to quit before it is killed. */
const quitLimitMs = 1000
const portPollMs = 50
const portReleaseTimeoutMs = 15_000

export function createStreamSync(parts: StreamSyncParts): StreamSync {
  const { nginx, desiredStreams, report, clock = systemClock } = parts
  let writtenStreams: WantedStreamConfig | undefined
  let acceptedStreams: WantedStreamConfig | undefined
  // The version that nginx was last told to load, until that or a later one is accepted.
  let loadedStreams: WantedStreamConfig | undefined
  // Whether nginx has exited unexpectedly, and has not been started again yet.
  let hasExited = false
  let nextReloadMs = 0
  let isLoading = false
  // Whether nginx runs this version's nginx.conf, or is stopped and has no streams to serve. No version matches during
  // a load, which is about to replace the one that nginx still runs.
  const matchesNginx = ({ text, hasStreams }: WantedStreamConfig): boolean =>
    !isLoading && (nginx.pid === undefined ? !hasStreams : nginx.loadedConfig === text)
  const acceptIfMatching = (): void => {
    if (writtenStreams === undefined || writtenStreams === acceptedStreams) return
    if (!matchesNginx(writtenStreams)) return
    acceptedStreams = writtenStreams
    loadedStreams = undefined
    report({ kind: 'accepted', streams: writtenStreams })
  }
  const requireOwnership = async (): Promise<void> => {
    if (await parts.isOwner()) return
    // The other controller may rewrite the tables, so what this one last wrote can no longer be relied on.
    nginx.files.invalidateTableCache()
    throw new Error('another controller has taken over')
  }
  // Starts or reloads nginx if needed. A reload first waits for the rate limit and, with `enable-serial-reloads`, for
  // the old workers to exit.
  const startOrReload = async (signal: AbortSignal): Promise<void> => {
    const awaitsOldWorkers = (): boolean =>
      writtenStreams?.model.settings['enable-serial-reloads'] === true && nginx.hasOldWorkers()
    while (!signal.aborted && nginx.pid !== undefined) {
      if (awaitsOldWorkers()) await clock.sleep(oldWorkersPollMs, signal)
      else if (clock.nowMs() < nextReloadMs) await clock.sleep(nextReloadMs - clock.nowMs(), signal)
      else break
    }
    await requireOwnership()
    if (signal.aborted || writtenStreams === undefined || matchesNginx(writtenStreams)) return
    const kind = nginx.pid === undefined ? 'started' : 'reloaded'
    loadedStreams = writtenStreams
    isLoading = true
    try {
      // Another controller may take over during the wait.
      await nginx.load(writtenStreams.text, () => parts.prepareReload().then(requireOwnership))
    } finally {
      isLoading = false
    }
    nextReloadMs = clock.nowMs() + 1000 / parts.reloadsPerSecond
    report({ kind })
  }
  // Stops nginx once it has no streams and its last session has ended. Until then, it runs without ports. If it were
  // told to quit earlier, a newly added stream would have to wait, because a quitting nginx cannot be reloaded.
  const stopWhenEmpty = async (signal: AbortSignal): Promise<void> => {
    const isUnused = (): boolean => {
      if (signal.aborted || nginx.pid === undefined) return false
      return writtenStreams?.hasStreams === false && matchesNginx(writtenStreams)
    }
    if (!isUnused()) return
    // The reload that removed the last port left the open sessions in the old workers, so wait for those to exit. A
    // stream may be added meanwhile, so check `isUnused` again after every wait.
    do await clock.sleep(oldWorkersPollMs, signal)
    while (isUnused() && nginx.hasOldWorkers())
    await requireOwnership()
    if (!isUnused()) return
    await nginx.quit(quitLimitMs)
    nginx.files.removeKeysExcept(writtenStreams?.keyFiles ?? [])
    report({ kind: 'stopped' })
  }
  // Creates a loop that runs `apply` after `markDirty`, and retries it on failure. `apply` reads its own input, so the
  // loop's `snapshot` and `plan` steps are placeholders.
  const createRetryingLoop = (apply: (signal: AbortSignal) => Promise<void>): SyncLoop =>
    createSyncLoop({
      snapshot: () => true,
      plan: () => true,
      apply: (_, signal) => apply(signal),
      onFailure: (error) => report({ kind: 'failed', error }),
      maxRetryMs: 10_000,
      clock,
    })
  const processLoop = createRetryingLoop(async (signal) => {
    await startOrReload(signal)
    hasExited = false
    acceptIfMatching()
    await stopWhenEmpty(signal)
  })
  const tableLoop = createRetryingLoop(async () => {
    const next = desiredStreams()
    // With `hasHeadlessPassthrough`, the HTTP nginx reads the tables too, for TLS passthrough to headless Services.
    if (next.hasStreams || next.hasHeadlessPassthrough || nginx.pid !== undefined) {
      await requireOwnership()
      nginx.files.writeKeys(next.keyFiles)
      nginx.files.writeTables(next.tables)
      // A worker may just have read the previous tables. Without njs, the running nginx.conf names the keys.
      const inUse = [next, writtenStreams, loadedStreams, acceptedStreams]
      nginx.files.removeKeysExcept(inUse.flatMap((streams) => streams?.keyFiles ?? []))
    }
    writtenStreams = next
    acceptIfMatching()
    const mustStop = !next.hasStreams && nginx.pid !== undefined
    if (!matchesNginx(next) || mustStop) processLoop.markDirty()
  })
  return {
    syncIfChanged: () => {
      if (desiredStreams() !== writtenStreams) tableLoop.markDirty()
    },
    restartAfterExit: () => {
      hasExited = true
      if (writtenStreams !== undefined) processLoop.markDirty()
    },
    waitForPortsReleased: async (text) => {
      const neededPorts = new Set(parseListenDirectives(text).map(({ protocolAndPort }) => protocolAndPort))
      const usesNeededPort = (): boolean =>
        parseListenDirectives(acceptedStreams?.text ?? '').some(({ protocolAndPort }) =>
          neededPorts.has(protocolAndPort),
        )
      const untilMs = clock.nowMs() + portReleaseTimeoutMs
      while (usesNeededPort() && clock.nowMs() < untilMs) await clock.sleep(portPollMs)
    },
    isUpToDate: () =>
      acceptedStreams !== undefined && acceptedStreams === desiredStreams() && matchesNginx(acceptedStreams),
    whyNotServing: async () => {
      if (acceptedStreams === undefined) return 'the streams are not served yet'
      // The check applies only if streams have been served and are still wanted. So a first stream that cannot be
      // served, for example because its port is in use, does not restart a running Pod and interrupt HTTP.
      if (!acceptedStreams.hasStreams || !desiredStreams().hasStreams) return undefined
      if (hasExited || nginx.pid === undefined) return 'the nginx for streams is not running'
      return (await nginx.isAnswering()) ? undefined : 'the nginx for streams does not answer'
    },
    close: async () => {
      await Promise.all([tableLoop.close(), processLoop.close()])
    },
  }
}
