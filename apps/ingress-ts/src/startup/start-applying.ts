// Apply: both nginx, and the controller that keeps them at what the pipeline wants.

import { type Pipeline, type SyncReport, shutdownLimitMs } from '@kubewire/nginx-gen/internal'
import { type Observable, Subject } from 'rxjs'
import type { Base } from '../base.ts'
import type { Feedback } from '../feedback.ts'
import { createDataPush, type DataPush } from '../nginx/data-push.ts'
import { luaFolder } from '../nginx/link-lua.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import { createNginxProcess, type NginxProcess } from '../nginx/nginx-process.ts'
import { restoreLinks } from '../nginx/restore-links.ts'
import type { RunningNginx } from '../nginx/running-nginx.ts'
import { createStaticPush } from '../nginx/static-push.ts'
import { trackPushFailures } from '../report/push-failures.ts'
import { type Controller, createController } from '../sync/controller.ts'
import { type Streams, startStreams } from './start-streams.ts'
import type { Watched } from './start-watching.ts'

/** What applying needs. `found` and `foundStreams` are the nginx that an earlier controller has left running. */
export interface ApplyingParts extends Watched {
  readonly pipeline: Pipeline
  readonly files: NginxFiles
  readonly feedback: Feedback
  readonly found: RunningNginx | undefined
  readonly foundStreams: RunningNginx | undefined
}

/** What applies the configuration. */
export interface Applying {
  readonly nginx: NginxProcess
  readonly push: DataPush
  readonly streams: Streams
  readonly controller: Controller
  /** What each sync has done. */
  readonly reports$: Observable<SyncReport>
  /** The nginx for streams has other ports open. */
  readonly streamPorts$: Observable<void>
}

/** Creates the parts. Nothing starts before the controller gets its first change. */
export function startApplying(base: Base, parts: ApplyingParts): Applying {
  const { flags, log } = base
  const { files, feedback } = parts
  const [reports$, streamPorts$] = [new Subject<SyncReport>(), new Subject<void>()]
  const beforeRestart = (): void => restoreLinks(files.runDir, luaFolder(), log)
  const onExit = (status: string): void => {
    log.error('nginx exited, restarting it', { status })
    beforeRestart()
    feedback.losses$.next('exited')
  }
  const nginx = createNginxProcess(
    { binary: flags['nginx-binary'], runDir: files.runDir, log, onExit },
    parts.found?.pid,
  )
  const onResult = trackPushFailures(base, () => feedback.losses$.next('data-lost'))
  const push = flags.dynamic
    ? createDataPush({ path: files.controlSocket, token: files.controlToken }, onResult)
    : createStaticPush(() => nginx.pid)
  const onPorts = (): void => streamPorts$.next()
  const streams = startStreams(base, { ...parts, found: parts.foundStreams, push, onPorts, beforeRestart })
  const report = (news: SyncReport): void => reports$.next(news)
  const controller = createController({ ...parts, nginx, push, flags, log, streams, report })
  return { nginx, push, streams, controller, reports$, streamPorts$ }
}

/** Lets both nginx finish their requests and quit, unless another controller has taken them over. */
export async function stopNginx({ nginx, push, streams }: Applying, pipeline: Pipeline): Promise<void> {
  const isOwner = await push.isOwner().catch(() => true)
  const limitMs = shutdownLimitMs(pipeline.settings?.model.settings['worker-shutdown-timeout'] ?? '0')
  await Promise.all([nginx, streams.nginx].map((one) => (isOwner ? one.quit(limitMs) : one.leave())))
}
