// Sets up the nginx that proxies TCP and UDP ports ("streams"), which runs separately from the HTTP nginx. Creates its
// process handle and the sync loops that keep it up to date, and reports their results as logs, Events and metrics.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Pipeline, WantedStreamConfig } from '@kubewire/nginx-gen/internal'
import { streamScript } from '@kubewire/nginx-gen/internal'
import type { DaemonContext } from '../daemon-context.ts'
import type { BusyPorts } from '../nginx/busy-ports.ts'
import { canLoadCaBundle } from '../nginx/ca-bundle.ts'
import type { NginxControlClient } from '../nginx/data-push.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import type { RunningNginx } from '../nginx/running-nginx.ts'
import { createStreamFiles, streamDirectoryOf } from '../nginx/stream-files.ts'
import { createStreamNginx, type StreamNginx } from '../nginx/stream-nginx.ts'
import { createStreamSync, type StreamReport, type StreamSync } from '../sync/stream-sync.ts'

/** The TCP/UDP nginx and its sync loops. */
export interface StreamRuntime extends StreamSync {
  readonly nginx: StreamNginx
  /** Returns the `streams` section of `/syncz`, the endpoint that reports the controller's progress. */
  syncProgress(): object
}

interface StreamParts {
  /** Generates the nginx configuration from the cluster's objects. */
  readonly pipeline: Pipeline
  readonly files: NginxFiles
  /** The client of the HTTP nginx, used here only to ask whether this controller still owns nginx. */
  readonly controlClient: NginxControlClient
  readonly busyPorts: BusyPorts
  /** The TCP/UDP nginx that a previous controller left running, if any. */
  readonly inheritedStreamNginx: RunningNginx | undefined
  /** Called after nginx has exited and before it is started again, to recreate the links in the run directory. */
  readonly beforeRestart: () => void
  /** Waits for the old workers that must exit before the nginx with this PID starts new ones. */
  readonly prepareReload: (pid: number | undefined) => Promise<void>
  /** Called when the set of served ports has changed. */
  readonly onPortsChanged: () => void
}

/**
 * Returns the options for generating the TCP/UDP nginx's configuration. Its njs (nginx JavaScript) script reads the
 * endpoints from files in the run directory, so that they can change without a reload. The script is used only if the
 * njs module is installed and nginx's workers can enter that directory.
 */
export function streamNginxOptions({ flags }: DaemonContext, files: NginxFiles): Pipeline['options']['streamNginx'] {
  const isInstalled = existsSync(join(flags['nginx-modules-directory'], 'ngx_stream_js_module.so'))
  const script = isInstalled && files.inaccessibleDirectory === undefined ? streamScript : undefined
  return { directory: streamDirectoryOf(files.runDir), script, canLoadCaBundle }
}

/** Creates the handle and the sync loops. nginx itself starts when the first TCP or UDP port is configured. */
export function createStreamRuntime(context: DaemonContext, parts: StreamParts): StreamRuntime {
  const { flags, log, events, controllerMetrics: metrics } = context
  const { pipeline } = parts
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: context.pod }
  let reloads = 0
  /** The error of the latest update. A successful update clears it. */
  let lastError: string | undefined
  const onExit = (status: string): void => {
    log.error('the nginx for streams exited, restarting it', { status })
    parts.beforeRestart()
    sync.restartAfterExit()
  }
  // Called when nginx serves the desired streams.
  const onAccepted = (served: WantedStreamConfig): void => {
    // Record the recovery from a failure here, because it may not have taken a reload.
    if (lastError !== undefined) metrics.recordConfigAccepted('streams')
    lastError = undefined
    const before = pipeline.acceptedStreams
    pipeline.acceptedStreams = served
    if (before === undefined || serializePorts(before) !== serializePorts(served)) parts.onPortsChanged()
  }
  const onFailed = (cause: unknown): void => {
    const error = cause instanceof Error ? cause.message : String(cause)
    log[error === lastError ? 'debug' : 'error']('failed to update the nginx for streams, retrying', { error })
    lastError = error
    // The arguments are whether the reload succeeded, its causes, and which nginx it concerns.
    metrics.recordReload(false, [], 'streams')
    events.record({
      object: pod,
      type: 'Warning',
      reason: 'RELOAD',
      message: `Error reloading NGINX for streams: ${error}`,
    })
  }
  const onLoaded = (kind: 'started' | 'reloaded'): void => {
    reloads++
    log.info(`the nginx for streams ${kind}`)
    metrics.recordReload(true, ['stream'], 'streams')
    if (kind === 'started' && pipeline.options.streamNginx?.script === undefined)
      log.warn('ngx_stream_js_module is not usable, so each endpoint change of a stream ends all UDP sessions')
  }
  const report = (result: StreamReport): void => {
    if (result.kind === 'accepted') onAccepted(result.streams)
    else if (result.kind === 'failed') onFailed(result.error)
    else if (result.kind === 'stopped') log.info('the nginx for streams stopped, since there are none')
    else onLoaded(result.kind)
  }
  const files = createStreamFiles(parts.files.runDir, parts.files.workerGid)
  const nginx = createStreamNginx(
    { binary: flags['nginx-binary'], log, onExit },
    files,
    parts.inheritedStreamNginx,
    parts.busyPorts,
  )
  const sync = createStreamSync({
    nginx,
    desiredStreams: () => pipeline.streams as WantedStreamConfig,
    // A newer controller process may take over, and this one must then stop writing. Only the HTTP nginx knows which
    // controller is the owner. If it is down or unresponsive, assume ownership, so that stream updates continue.
    isOwner: () => Promise.race([parts.controlClient.isOwner(), sleep(1000, true, { ref: false })]).catch(() => true),
    prepareReload: () => parts.prepareReload(nginx.pid),
    reloadsPerSecond: flags['sync-rate-limit'],
    report,
  })
  return { ...sync, nginx, syncProgress: () => ({ pid: nginx.pid, reloads, isSettled: sync.isUpToDate() }) }
}

/**
 * Serializes the served ports, to detect a change that affects the Services and statuses of Gateways. `model.stream`
 * has the ports of the TCP and UDP ConfigMaps. The ports of Gateways are compared without their `hosts`.
 */
function serializePorts({ model }: WantedStreamConfig): string {
  return JSON.stringify([
    model.stream.map(({ port }) => port),
    model.gateway?.streams?.map(({ hosts: _, ...port }) => port),
  ])
}
