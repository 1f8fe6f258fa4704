// Wires the nginx for streams: its process, its sync, and what reports on it.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Pipeline, WantedStreams } from '@kubewire/nginx-gen/internal'
import type { Base } from '../base.ts'
import type { BusyPorts } from '../nginx/busy-ports.ts'
import type { DataPush } from '../nginx/data-push.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import type { RunningNginx } from '../nginx/running-nginx.ts'
import { createStreamFiles, streamDirectoryOf } from '../nginx/stream-files.ts'
import { createStreamNginx, type StreamNginx } from '../nginx/stream-nginx.ts'
import { streamScript } from '../nginx/stream-script.ts'
import { createStreamSync, type StreamReport, type StreamSync } from '../sync/stream-sync.ts'

/** The nginx for streams and its sync. */
export interface Streams extends StreamSync {
  readonly nginx: StreamNginx
  /** What `/syncz` shows. */
  progress(): object
}

interface StreamParts {
  readonly pipeline: Pipeline
  readonly files: NginxFiles
  readonly push: DataPush
  readonly busyPorts: BusyPorts
  readonly found: RunningNginx | undefined
  readonly beforeRestart: () => void
  /** Called when other ports are open. */
  readonly onPorts: () => void
}

/** What the pipeline renders it with. Workers that cannot enter the run directory cannot read the tables. */
export function streamNginxOptions({ flags }: Base, files: NginxFiles): Pipeline['options']['streamNginx'] {
  const isInstalled = existsSync(join(flags['nginx-modules-directory'], 'ngx_stream_js_module.so'))
  const script = isInstalled && files.closedFolder === undefined ? streamScript : undefined
  return { directory: streamDirectoryOf(files.runDir), script }
}

/** Creates the parts; nginx starts with the first stream. */
export function startStreams(base: Base, parts: StreamParts): Streams {
  const { flags, log, events, controllerMetrics: metrics } = base
  const { pipeline } = parts
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: base.pod }
  let reloads = 0
  /** The error of the latest update, until one succeeds. */
  let lastError: string | undefined
  const onExit = (status: string): void => {
    log.error('the nginx for streams exited, restarting it', { status })
    parts.beforeRestart()
    sync.noteExit()
  }
  const report = (news: StreamReport): void => {
    if (news.kind === 'accepted') {
      if (lastError !== undefined) metrics.accepted('streams')
      lastError = undefined
      const before = pipeline.acceptedStreams
      pipeline.acceptedStreams = news.streams
      if (before === undefined || portsOf(before) !== portsOf(news.streams)) parts.onPorts()
    } else if (news.kind === 'failed') {
      const error = news.error instanceof Error ? news.error.message : String(news.error)
      log[error === lastError ? 'debug' : 'error']('failed to update the nginx for streams, retrying', { error })
      lastError = error
      metrics.reloaded(false, [], 'streams')
      events.tell({
        object: pod,
        type: 'Warning',
        reason: 'RELOAD',
        message: `Error reloading NGINX for streams: ${error}`,
      })
    } else if (news.kind === 'stopped') log.info('the nginx for streams stopped, since there are none')
    else {
      reloads++
      log.info(`the nginx for streams ${news.kind}`)
      metrics.reloaded(true, ['stream'], 'streams')
      if (news.kind === 'started' && pipeline.options.streamNginx?.script === undefined)
        log.warn('ngx_stream_js_module is not usable, so each endpoint change of a stream ends all UDP sessions')
    }
  }
  const files = createStreamFiles(parts.files.runDir)
  const nginx = createStreamNginx({ binary: flags['nginx-binary'], log, onExit }, files, parts.found, parts.busyPorts)
  const sync = createStreamSync({
    nginx,
    wanted: () => pipeline.streams as WantedStreams,
    // The first nginx knows the owner. While it is down or stuck, the streams go on.
    isOwner: () => Promise.race([parts.push.isOwner(), sleep(1000, true, { ref: false })]).catch(() => true),
    reloadsPerSecond: flags['sync-rate-limit'],
    report,
  })
  return { ...sync, nginx, progress: () => ({ pid: nginx.pid, reloads, isSettled: sync.isSettled() }) }
}

/** What the Services and statuses of Gateways depend on. */
function portsOf({ model }: WantedStreams): string {
  return JSON.stringify([
    model.stream.map(({ port }) => port),
    model.gateway?.streams?.map(({ hosts: _, ...port }) => port),
  ])
}
