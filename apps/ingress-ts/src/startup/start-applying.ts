// The "apply" step of `serve`. Creates the handles of the HTTP nginx and the TCP/UDP nginx, and the sync controller,
// which keeps both up to date with the generated configuration.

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
  readonly feedback: Feedback
  readonly found: RunningNginx | undefined
  readonly foundStreamNginx: RunningNginx | undefined
}

/** The components that apply the configuration. */
export interface Applying {
  readonly nginx: NginxProcess
  readonly push: DataPush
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
  const beforeRestart = (): void => restoreLinks(files.runDir, luaDirectory(), log)
  const onExit = (status: string): void => {
    log.error('nginx exited, restarting it', { status })
    beforeRestart()
    feedback.losses$.next('exited')
  }
  const nginx = createNginxProcess(
    { binary: flags['nginx-binary'], runDir: files.runDir, log, onExit },
    parts.found?.pid,
  )
  // After a rejected push, `data-lost` makes the controller push all data again.
  const onResult = trackPushFailures(context, () => feedback.losses$.next('data-lost'))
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
  // If nginx does not respond, assume that this controller still owns it.
  const isOwner = await push.isOwner().catch(() => true)
  const limitMs = shutdownLimitMs(pipeline.settings?.model.settings['worker-shutdown-timeout'] ?? '0')
  await Promise.all([nginx, streams.nginx].map((instance) => (isOwner ? instance.quit(limitMs) : instance.leave())))
}
