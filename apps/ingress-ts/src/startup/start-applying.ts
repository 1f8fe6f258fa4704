// Sets up the part of the controller that applies the generated configuration, and stops nginx at shutdown. There are
// two nginx instances: one for HTTP, and one for TCP and UDP. The sync controller keeps both up to date with the
// configuration that the `Pipeline` generates from the cluster's objects.

import { type Pipeline, type SyncReport, shutdownLimitMs } from '@kubewire/nginx-gen/internal'
import { type Observable, Subject } from 'rxjs'
import type { DaemonContext } from '../daemon-context.ts'
import type { Feedback } from '../feedback.ts'
import { createDataPush, type DataPush } from '../nginx/data-push.ts'
import { luaDirectory } from '../nginx/link-lua.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import { createNginxProcess, type NginxProcess } from '../nginx/nginx-process.ts'
import { restoreLinks } from '../nginx/restore-links.ts'
import type { RunningNginx } from '../nginx/running-nginx.ts'
import { createStaticPush } from '../nginx/static-push.ts'
import { trackPushFailures } from '../report/push-failures.ts'
import { createController, type SyncController } from '../sync/controller.ts'
import { type Streams, startStreams } from './start-streams.ts'
import type { WatchedInputs } from './start-watching.ts'

/**
 * The inputs of `startApplying`. `found` and `foundStreamNginx` are the HTTP and TCP/UDP nginx that a previous
 * controller left running, if any.
 */
export interface ApplyingParts extends WatchedInputs {
  readonly pipeline: Pipeline
  readonly files: NginxFiles
  /** Carries events, such as an exit of nginx, to the sync controller. */
  readonly feedback: Feedback
  readonly found: RunningNginx | undefined
  readonly foundStreamNginx: RunningNginx | undefined
}

/** The components that apply the configuration. */
export interface Applying {
  /** The HTTP nginx. */
  readonly nginx: NginxProcess
  /** Sends the HTTP nginx the data that changes without a reload, such as endpoints and certificates. */
  readonly push: DataPush
  /** The TCP/UDP nginx, and the loop that updates it. */
  readonly streams: Streams
  readonly controller: SyncController
  /** Emits the results of each sync. */
  readonly reports$: Observable<SyncReport>
  /** Emits when the set of ports of the TCP/UDP nginx has changed. */
  readonly streamPorts$: Observable<void>
}

/** Creates the components. nginx is not started until the controller receives its first change. */
export function startApplying(context: DaemonContext, parts: ApplyingParts): Applying {
  const { flags, log } = context
  const { files, feedback } = parts
  const reports$ = new Subject<SyncReport>()
  const streamPorts$ = new Subject<void>()
  // Another controller process may have replaced the symlinks that nginx needs, to the Lua code and to standard output.
  const beforeRestart = (): void => restoreLinks(files.runDir, luaDirectory(), log)
  const onExit = (status: string): void => {
    log.error('nginx exited, restarting it', { status })
    beforeRestart()
    // This event makes the sync controller start nginx again.
    feedback.losses$.next('exited')
  }
  const nginx = createNginxProcess(
    { binary: flags['nginx-binary'], runDir: files.runDir, log, onExit },
    parts.found?.pid,
  )
  // After a rejected push, `data-lost` makes the controller push all data again.
  const onResult = trackPushFailures(context, () => feedback.losses$.next('data-lost'))
  // With `--dynamic=false`, everything is in nginx.conf, so the "static" push sends nothing.
  const push = flags.dynamic
    ? createDataPush({ path: files.controlSocket, token: files.controlToken }, onResult)
    : createStaticPush(() => nginx.pid)
  const onPorts = (): void => streamPorts$.next()
  const streams = startStreams(context, { ...parts, found: parts.foundStreamNginx, push, onPorts, beforeRestart })
  const report = (result: SyncReport): void => reports$.next(result)
  const controller = createController({ ...parts, nginx, push, flags, log, streams, report })
  return { nginx, push, streams, controller, reports$, streamPorts$ }
}

/** Shuts down both nginx instances gracefully. If another controller has taken them over, leaves them running. */
export async function stopNginx({ nginx, push, streams }: Applying, pipeline: Pipeline): Promise<void> {
  // The HTTP nginx records which controller took it over last. If it does not respond, assume that this one did.
  const isOwner = await push.isOwner().catch(() => true)
  // Processes that remain after `limitMs` are killed. The timeout `0` means that the ConfigMap sets none.
  const limitMs = shutdownLimitMs(pipeline.settings?.model.settings['worker-shutdown-timeout'] ?? '0')
  await Promise.all([nginx, streams.nginx].map((instance) => (isOwner ? instance.quit(limitMs) : instance.leave())))
}
