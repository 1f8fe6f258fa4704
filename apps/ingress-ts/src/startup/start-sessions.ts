// Starts the supervision of the workers of both nginx instances: the one for HTTP, and the one for TCP and UDP
// (`streams`). It has three parts:
//
// - Old workers, which keep serving their sessions (open requests and connections) after a reload, are stopped if they
//   exceed a limit, such as on memory.
// - Workers poll the controller to re-authorize their sessions. A session that the current configuration would deny is
//   revoked, and ended after a grace period (`worker-shutdown-timeout`, or else 240 s).
// - The nginx process metrics are registered here, because they must be corrected after a worker crashes.

import { join } from 'node:path'
import { type Pipeline, sessionGraceMs, type WorkerInstructions } from '@kubewire/nginx-gen/internal'
import type { DaemonContext } from '../daemon-context.ts'
import { createLeakCorrection } from '../metrics/leaked-connections.ts'
import { registerNginxMetrics } from '../metrics/nginx-metrics.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import { serveSessions } from '../sessions/serve-sessions.ts'
import { createSessionReporter, type SessionReporter } from '../sessions/session-report.ts'
import { collectCrashedWorkers, reauthorizesSessions } from '../sessions/worker-files.ts'
import { masterPidsOf, type NginxRuntime, shutdownTimeoutOf } from './start-applying.ts'

/** The operation behind `/dbg end-sessions`, a debugging command that an operator runs in the controller's Pod. */
export interface SessionSupervisor {
  /**
   * Has the workers close the HTTP/2 connections that carry a "stuck" stream: one that is revoked and past its grace
   * period, but stays open because other requests share its connection. Returns the command's output.
   */
  closeRevokedHttp2(): string
}

const checkIntervalMs = 5000
/**
 * For this long after a call of `closeRevokedHttp2`, the workers are told to close HTTP/2 connections with a revoked
 * stream. A worker that has such a stream polls the controller every second.
 */
const closeRevokedForMs = 5000

/** Starts the periodic check of the workers, and the socket on which they re-authorize their sessions. */
export async function startSessionSupervisor(
  context: DaemonContext,
  nginxRuntime: NginxRuntime,
  { pipeline, files }: { readonly pipeline: Pipeline; readonly files: NginxFiles },
): Promise<SessionSupervisor> {
  const { log, shutdown } = context
  const { syncReports$, oldWorkerLimiter } = nginxRuntime
  const reporter = createSessionReporter(context)
  const checkForCrashedWorkers = registerProcessMetrics(context, nginxRuntime, files)

  const checkWorkers = (): void => {
    checkForCrashedWorkers()
    limitOldWorkers({ nginxRuntime, pipeline, files, reporter })
  }
  const timer = setInterval(checkWorkers, checkIntervalMs).unref()
  shutdown.signal.addEventListener('abort', () => clearInterval(timer))

  let hasSynced = false
  // `accepted` reports that nginx has applied the cluster state. `reloaded` means that workers have just become old.
  syncReports$.subscribe(({ kind }) => {
    hasSynced ||= kind === 'accepted'
    if (kind === 'reloaded') checkWorkers()
  })
  let closeRevokedUntilMs = 0
  await serveSessions(join(files.runDir, 'sessions.sock'), {
    log,
    // The access rules that sessions are checked against. There are none until nginx has accepted a configuration.
    accessRules: () => (hasSynced ? pipeline.sessionRules() : undefined),
    instructionsFor: (pid): WorkerInstructions => ({
      stop: oldWorkerLimiter.isStopping(pid),
      // While this is true, a revoked HTTP/2 stream ends its whole connection, even if other requests share it.
      endsShared: performance.now() < closeRevokedUntilMs,
    }),
    reporter,
  })
  return {
    closeRevokedHttp2: () => {
      closeRevokedUntilMs = performance.now() + closeRevokedForMs
      return 'closing the HTTP/2 connections that carry a refused stream whose time is up\n'
    },
  }
}

interface OldWorkerParts {
  readonly nginxRuntime: NginxRuntime
  readonly pipeline: Pipeline
  readonly files: NginxFiles
  readonly reporter: SessionReporter
}

/** Stops the old workers that exceed a limit, and warns about remaining ones that cannot end revoked sessions. */
function limitOldWorkers({ nginxRuntime, pipeline, files, reporter }: OldWorkerParts): void {
  const { oldWorkerLimiter } = nginxRuntime
  const settings = pipeline.settings?.baseModel.settings
  const remainingOldWorkers = oldWorkerLimiter.enforceLimits(masterPidsOf(nginxRuntime), shutdownTimeoutOf(pipeline))
  if (!settings?.['end-refused-sessions']) return
  // A worker that cannot re-authorize its sessions, such as one without Lua, may keep revoked ones open. After the
  // grace period, tell the operator how to kill it.
  for (const { pid, ageMs } of remainingOldWorkers) {
    if (ageMs < sessionGraceMs(settings) || reauthorizesSessions(files.sessionsDir, pid)) continue
    const text = `the old nginx worker ${pid} cannot tell which of its sessions would now be refused. This ends all of them`
    reporter.warnNotEnded(text, `sh -c 'kill ${pid}'`)
  }
}

/**
 * Registers the process metrics of both nginx instances, and returns the function that checks for crashed workers.
 * nginx keeps counting the connections of a crashed worker as open, so `leakCorrection` subtracts them from the gauges.
 */
function registerProcessMetrics(
  { metrics, labels, log }: DaemonContext,
  { nginx, controlClient, streams }: NginxRuntime,
  files: NginxFiles,
): () => void {
  const sources = [
    {
      fetchStubStatus: controlClient.fetchStubStatus,
      masterPid: () => nginx.pid,
      leakCorrection: createLeakCorrection(files.configFile),
    },
    {
      fetchStubStatus: streams.nginx.fetchStubStatus,
      masterPid: () => streams.nginx.pid,
      leakCorrection: createLeakCorrection(streams.nginx.files.configFile),
    },
  ]
  const checkForCrashedWorkers = (): void => {
    const pids = collectCrashedWorkers(files.sessionsDir)
    if (pids.length === 0) return
    log.warn('nginx workers have ended with open connections, taking those off the gauges', { pids: pids.join() })
    for (const { leakCorrection } of sources) leakCorrection.scheduleMeasurement()
  }
  registerNginxMetrics(metrics, labels, sources, checkForCrashedWorkers)
  return checkForCrashedWorkers
}
