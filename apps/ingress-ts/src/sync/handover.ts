// Loads a new configuration into the nginx that serves HTTP, by starting or reloading it. Also retries failed pushes.
//
// nginx keeps its dynamic data (backends, certificates and routes) in Lua shared dictionaries, which the controller
// updates over a control socket without a reload. Such an update is a "push". nginx can outlive a controller process,
// and accepts pushes only from its "owner", the process that took over last. At a start or reload, the routes are
// instead handed over in the routes file, which nginx reads together with nginx.conf.
//
// `planHandoverSteps` chooses the steps of a load, and this file carries them out:
//
// - Start: remove-sockets, write-files, start, take-over.
// - Reload: check-owner, make-room, check-owner, write-files, reload.
// - Reload of an nginx that another controller started: push-data, make-room, write-files, reload, await-old-workers,
//   take-over.
// - A reload that recreates shared dictionaries has seed before reload, and also ends in await-old-workers, take-over.

import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type Log, systemClock } from '@kubewire/daemon-kit'
import type { DataChange, IngressFlags, ReloadRequest, SyncEffects } from '@kubewire/nginx-gen/internal'
import { type HandoverStep, planHandoverSteps } from '@kubewire/nginx-gen/internal'
import { waitForConfig, withConfigId } from '../nginx/config-id.ts'
import { type NginxControlClient, PushError, takenOverStatus } from '../nginx/data-push.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import type { NginxProcess } from '../nginx/nginx-process.ts'

/** The handles for controlling the HTTP nginx. */
export interface NginxParts {
  readonly files: NginxFiles
  readonly nginx: NginxProcess
  readonly controlClient: NginxControlClient
  readonly flags: IngressFlags
  readonly log: Log
  /** Waits for the old workers that must exit before the nginx with this PID starts new ones. */
  readonly prepareReload: (pid: number | undefined) => Promise<void>
}

/**
 * How long to wait for the old workers to stop accepting connections. nginx signals them 100 ms after it starts the new
 * ones (ngx_master_process_cycle).
 */
const oldWorkersWaitMs = 500
/**
 * Returns the timeout for loading a configuration: 30 s, plus 3 s for each full second that `nginx -t` took. A timeout
 * is needed because nginx does not notify the controller of a failed reload.
 */
const loadLimitMs = (testMs: number): number => 30_000 + 3000 * Math.floor(testMs / 1000)

/** The routes and files of the reload in progress. `amendReload` can add to them. */
interface PendingReload {
  /** The lines for the routes file, or `undefined` once that file has been written. Later lines are appended to it. */
  unwrittenRouteLines: string[] | undefined
  /** The names of the password files and CA certificates that the configuration refers to. */
  readonly fileNames: Set<string>
}

/**
 * Creates `reload`, which starts or reloads nginx, and `amendReload`, which adds later route changes to a reload in
 * progress. `lastTestDurationMs` returns the duration of the last successful `nginx -t`.
 */
export function createConfigLoader(
  parts: NginxParts,
  lastTestDurationMs: () => number = () => 0,
): Pick<SyncEffects, 'reload' | 'amendReload'> {
  const { files, nginx, controlClient } = parts
  const drainConnections = createKeepAliveDrain(parts)
  let previousFileNames: ReadonlySet<string> = new Set()
  let reloadInProgress: PendingReload | undefined
  /**
   * The text of the nginx.conf that the running nginx has loaded, read before the file is overwritten. A successful
   * load clears it, so that the next one reads the file again. A failed reload keeps it, because the file then contains
   * a configuration that nginx did not load.
   */
  let runningConfigText: string | undefined
  // Writes nginx.conf with a new ID, starts or reloads nginx, and waits until a worker responds with that ID.
  const activateConfig = async (text: string, startOrReload: () => Promise<void>): Promise<void> => {
    const config = withConfigId(text, files.runDir)
    await files.writeConfig(config.text)
    await startOrReload()
    await waitForConfig(nginx, files.runDir, config.id, loadLimitMs(lastTestDurationMs()))
  }
  const load = async (request: ReloadRequest, pending: PendingReload): Promise<number> => {
    const { text, isForeign } = request
    // `data` has the backends and certificates. The routes go through the routes file instead.
    const { routes: _, ...data } = request.data
    let waitedMs = 0
    // All possible steps. One load runs only some of them.
    const steps: Record<HandoverStep, () => unknown> = {
      'remove-sockets': () => files.removeSockets(),
      'check-owner': async () => {
        if (!(await controlClient.isOwner())) throw new PushError('another controller has taken over', takenOverStatus)
      },
      'make-room': async () => {
        const startMs = systemClock.nowMs()
        await parts.prepareReload(nginx.pid)
        waitedMs = systemClock.nowMs() - startMs
      },
      'push-data': () => controlClient.pushChange({ ...data, routes: {} }),
      'write-files': async () => {
        await files.writeFiles(request.files)
        writeFileSync(files.routesFile, (pending.unwrittenRouteLines ?? []).join(''), { mode: 0o600 })
        pending.unwrittenRouteLines = undefined
      },
      // Runs only if the reload recreates some of nginx's shared dictionaries, which would leave them empty. nginx
      // fills them from the seed file, including `generation`, its count of starts and reloads.
      seed: async () =>
        writeFileSync(
          files.sharedDictSeedFile,
          JSON.stringify({ ...data, generation: await controlClient.fetchConfigGeneration() }),
          {
            mode: 0o600,
          },
        ),
      start: () => activateConfig(text, () => nginx.start(files.configFile)),
      reload: () => activateConfig(text, () => drainConnections().then(nginx.reload)),
      'await-old-workers': () => systemClock.sleep(oldWorkersWaitMs),
      'take-over': () => controlClient.takeOver(),
    }
    if (nginx.pid === undefined) runningConfigText = undefined
    else runningConfigText ??= readFileSync(files.configFile, 'utf8')
    // `isForeign` means that another controller process started this nginx, so its dynamic data is unknown.
    const running = runningConfigText === undefined ? undefined : { text: runningConfigText, isForeign }
    for (const step of planHandoverSteps(text, running)) await steps[step]()
    runningConfigText = undefined
    return waitedMs
  }
  return {
    reload: async (request) => {
      const pending = {
        unwrittenRouteLines: printRouteLines(request.data.routes),
        fileNames: new Set(request.files.map(({ name }) => name)),
      }
      reloadInProgress = pending
      let waitedMs: number
      try {
        waitedMs = await load(request, pending)
      } finally {
        reloadInProgress = undefined
        for (const file of [files.routesFile, files.sharedDictSeedFile]) rmSync(file, { force: true })
      }
      // Keep the files of the previous configuration too, because the old workers may still read a password file.
      files.removeFilesExcept(new Set([...pending.fileNames, ...previousFileNames]))
      previousFileNames = pending.fileNames
      return waitedMs
    },
    amendReload: (routes, addedFiles) => {
      const pending = reloadInProgress
      if (pending === undefined) return
      for (const { name } of addedFiles) pending.fileNames.add(name)
      if (Object.keys(routes).length === 0) return
      if (pending.unwrittenRouteLines === undefined) appendFileSync(files.routesFile, printRouteLines(routes).join(''))
      else pending.unwrittenRouteLines = pending.unwrittenRouteLines.concat(printRouteLines(routes))
    },
  }
}

/** Formats routes for the routes file, as one JSON line of `[host, routes]` for each host. */
function printRouteLines(routes: DataChange['routes']): string[] {
  return Object.entries(routes).map((entry) => `${JSON.stringify(entry)}\n`)
}

/** Reports whether nginx's status page shows any connection other than the status request itself. */
function hasClients(statusPage: string): boolean {
  return Number(/Active connections: (\d+)/.exec(statusPage)?.[1] ?? 0) > 1
}

/**
 * Creates the function that drains keep-alive connections before a reload. A reload closes idle connections, which
 * loses any request that a client has just sent on one. To prevent that, nginx first adds `Connection: close` to its
 * responses for the duration of `--reload-drain`.
 */
function createKeepAliveDrain({ controlClient, flags, log }: NginxParts): () => Promise<void> {
  let drainEndMs = Number.NEGATIVE_INFINITY
  return async () => {
    const drainMs = flags['reload-drain']
    if (drainMs <= 0) return
    try {
      // During the previous reload's drain, all clients may be reconnecting, so a low connection count proves nothing.
      const isDraining = systemClock.nowMs() < drainEndMs
      if (!isDraining && !hasClients(await controlClient.fetchStubStatus())) return
      // Drain for one second longer than the wait below, because the old workers keep serving while the new ones start.
      await controlClient.drainKeepAlive(drainMs + 1000)
      drainEndMs = systemClock.nowMs() + drainMs + 1000
      await systemClock.sleep(drainMs)
    } catch (error) {
      log.warn('connections are not drained before the reload', { error: error instanceof Error ? error.message : '' })
    }
  }
}

/**
 * Runs a push (an update of nginx's Lua data without a reload), with up to `--dynamic-configuration-retries` retries.
 * The delay starts at 1 s and grows by a factor of 1.3, as in ingress-nginx 1.15.
 */
export async function retryPush(
  parts: NginxParts,
  attempt: () => Promise<void>,
  onRetry?: (error: unknown) => void,
): Promise<void> {
  let delayMs = 1000
  for (let retriesLeft = parts.flags['dynamic-configuration-retries']; ; retriesLeft--) {
    try {
      return await attempt()
    } catch (error) {
      // Retrying is pointless if another controller has taken over, or if nginx has exited; the next sync restarts it.
      const isTakenOver = error instanceof PushError && error.status === takenOverStatus
      const isRetryUseless = isTakenOver || parts.nginx.pid === undefined
      if (retriesLeft <= 0 || isRetryUseless) throw error
      onRetry?.(error)
      parts.log.warn('failed to push data to nginx, retrying', {
        error: error instanceof Error ? error.message : '',
      })
    }
    await systemClock.sleep(delayMs)
    delayMs *= 1.3
  }
}
