// Sets up the part of the controller that applies the generated configuration, and stops nginx at shutdown. There are
// two nginx instances: one for HTTP, and one for TCP and UDP. The sync controller keeps both up to date with the
// configuration that the `Pipeline` generates from the cluster's objects.

import { type Pipeline, type SyncReport, shutdownLimitMs } from '@kubewire/nginx-gen/internal'
import { type Observable, Subject } from 'rxjs'
import type { DaemonContext } from '../daemon-context.ts'
import type { SyncEventChannels } from '../feedback.ts'
import { createControlClient, type NginxControlClient } from '../nginx/data-push.ts'
import { findLuaDirectory } from '../nginx/link-lua.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import { createNginxProcess, type NginxProcess } from '../nginx/nginx-process.ts'
import { createOldWorkerLimiter, type OldWorkerLimiter } from '../nginx/old-workers.ts'
import { restoreLinks } from '../nginx/restore-links.ts'
import type { RunningNginx } from '../nginx/running-nginx.ts'
import { createNoOpControlClient } from '../nginx/static-push.ts'
import { trackPushFailures } from '../report/push-failures.ts'
import { reauthorizesSessions } from '../sessions/worker-files.ts'
import { createSyncController, type SyncController } from '../sync/controller.ts'
import { createStreamRuntime, type StreamRuntime } from './start-streams.ts'
import type { WatchedInputs } from './start-watching.ts'

export interface NginxRuntimeParts extends WatchedInputs {
  readonly pipeline: Pipeline
  readonly files: NginxFiles
  /** Carries events, such as an exit of nginx, to the sync controller. */
  readonly syncEvents: SyncEventChannels
  /** The HTTP nginx that a previous controller left running, if any. */
  readonly inheritedHttpNginx: RunningNginx | undefined
  /** The same for the TCP/UDP nginx. */
  readonly inheritedStreamNginx: RunningNginx | undefined
}

/** The components that apply the configuration. */
export interface NginxRuntime {
  /** The HTTP nginx. */
  readonly nginx: NginxProcess
  /** Sends the HTTP nginx the data that changes without a reload, such as endpoints and certificates. */
  readonly controlClient: NginxControlClient
  /** The TCP/UDP nginx, and the loop that updates it. */
  readonly streams: StreamRuntime
  readonly controller: SyncController
  /** Limits the old workers of both nginx instances. */
  readonly oldWorkerLimiter: OldWorkerLimiter
  /** Emits the results of each sync. */
  readonly syncReports$: Observable<SyncReport>
  /** Emits when the set of ports of the TCP/UDP nginx has changed. */
  readonly streamPortsChanged$: Observable<void>
}

/** Creates the components. nginx is not started until the controller receives its first change. */
export function createNginxRuntime(context: DaemonContext, parts: NginxRuntimeParts): NginxRuntime {
  const { flags, log } = context
  const { files, syncEvents } = parts
  const syncReports$ = new Subject<SyncReport>()
  const streamPortsChanged$ = new Subject<void>()
  // Another controller process may have replaced the symlinks that nginx needs, to the Lua code and to standard output.
  const beforeRestart = (): void => restoreLinks(files.runDir, findLuaDirectory(), log)
  const onExit = (status: string): void => {
    log.error('nginx exited, restarting it', { status })
    beforeRestart()
    // This event makes the sync controller start nginx again.
    syncEvents.nginxFailures$.next('exited')
  }
  const nginx = createNginxProcess(
    { binary: flags['nginx-binary'], runDir: files.runDir, log, onExit },
    parts.inheritedHttpNginx?.pid,
  )
  // After a rejected push, `data-lost` makes the controller push all data again.
  const onPushResult = trackPushFailures(context, () => syncEvents.nginxFailures$.next('data-lost'))
  // With `--dynamic=false`, everything is in nginx.conf, so there is nothing to push.
  const controlClient = flags.dynamic
    ? createControlClient({ path: files.controlSocket, token: files.controlToken }, onPushResult)
    : createNoOpControlClient(() => nginx.pid)
  const oldWorkerLimiter = createOldWorkerLimiter(context, (pid) => reauthorizesSessions(files.sessionsDir, pid))
  const prepareReload = (reloadingPid: number | undefined): Promise<void> =>
    oldWorkerLimiter.prepareReload(masterPidsOf({ nginx, streams }), shutdownTimeoutOf(parts.pipeline), reloadingPid)
  const onPortsChanged = (): void => streamPortsChanged$.next()
  const streams = createStreamRuntime(context, {
    ...parts,
    controlClient,
    onPortsChanged,
    beforeRestart,
    prepareReload,
  })
  const report = (result: SyncReport): void => syncReports$.next(result)
  const controller = createSyncController({
    ...parts,
    nginx,
    controlClient,
    flags,
    log,
    streams,
    report,
    prepareReload,
  })
  return { nginx, controlClient, streams, controller, oldWorkerLimiter, syncReports$, streamPortsChanged$ }
}

/** Returns the PIDs of the nginx master processes that are running. */
export function masterPidsOf({ nginx, streams }: Pick<NginxRuntime, 'nginx' | 'streams'>): readonly number[] {
  return [nginx.pid, streams.nginx.pid].filter((pid) => pid !== undefined)
}

/** Returns `worker-shutdown-timeout`, which is `0` if the ConfigMap sets none. */
export function shutdownTimeoutOf({ settings }: Pipeline): string {
  return settings?.baseModel.settings['worker-shutdown-timeout'] ?? '0'
}

/** Shuts down both nginx instances gracefully. If another controller has taken them over, leaves them running. */
export async function stopNginx({ nginx, controlClient, streams }: NginxRuntime, pipeline: Pipeline): Promise<void> {
  // The HTTP nginx records which controller took it over last. If it does not respond, assume that this one did.
  const isOwner = await controlClient.isOwner().catch(() => true)
  // Processes that remain after `limitMs` are killed.
  const limitMs = shutdownLimitMs(shutdownTimeoutOf(pipeline))
  await Promise.all([nginx, streams.nginx].map((instance) => (isOwner ? instance.quit(limitMs) : instance.detach())))
}
