// The sync controller, which `startApplying` creates. nginx-gen's `Synchronizer` decides when to push data, run `nginx
// -t` and reload, but does no I/O. This file implements its side effects (`SyncPort`) with the real nginx, files,
// cluster and clock.

import { availableParallelism } from 'node:os'
import { systemClock } from '@kubewire/daemon-kit'
import {
  type Pipeline,
  type PipelineChange,
  Synchronizer,
  type SyncPort,
  type SyncReport,
} from '@kubewire/nginx-gen/internal'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { NameResolver } from '../names/name-resolver.ts'
import type { RunningNginx } from '../nginx/running-nginx.ts'
import { createHandover, type NginxParts, retryPush } from './handover.ts'
import type { StreamSync } from './stream-sync.ts'

/** The dependencies of the controller. */
export interface ControllerParts extends NginxParts {
  readonly pipeline: Pipeline
  readonly state: ClusterState
  readonly resolver: NameResolver
  /** The nginx that a previous controller left running, if any. */
  readonly found: RunningNginx | undefined
  readonly report: (report: SyncReport) => void
  /** Syncs the TCP/UDP nginx, a second instance that runs alongside the HTTP nginx. */
  readonly streams: StreamSync & { progress(): object }
}

export interface SyncController {
  readonly synchronizer: Synchronizer
  /** Records a changed object, and starts a sync if the configuration depends on it. */
  note(change: PipelineChange): void
  /** Returns the body of `/syncz`. */
  progress(): object
  /** Stops syncing, after the operation in progress has finished. */
  close(): Promise<void>
}

/** Creates the controller. It does nothing until the first change is noted. */
export function createController(parts: ControllerParts): SyncController {
  const { pipeline, state, resolver, files, nginx, push, flags, streams } = parts
  // The values that `/syncz` shows. `syncs` and `versions` advance only once both nginx instances are up to date.
  const progress = { syncs: 0, reloads: 0, reasons: [] as readonly string[], versions: {} }
  // The resource versions of the cluster state from which the configuration was last generated.
  let renderedVersions = {}
  // The number of syncs that the HTTP nginx has accepted.
  let syncs = 0
  // The duration of the last successful `nginx -t`, from which the reload timeout is derived.
  let testMs = 0
  let timer: NodeJS.Timeout | undefined
  const parallelTests = Math.min(availableParallelism() + 1, 4)
  // The file names that are free for `nginx -t`. Concurrent tests each need their own.
  const freeCandidateFiles: string[] = []
  let candidateCount = 0
  const onRetry = (error: unknown): void => parts.report({ kind: 'push-failed', error })
  const port: SyncPort = {
    nowMs: systemClock.nowMs,
    wakeAt: (atMs) => {
      clearTimeout(timer)
      timer = setTimeout(() => synchronizer.dispatch({ kind: 'elapsed' }), Math.ceil(atMs - systemClock.nowMs()))
    },
    beforeUpdate: () => {
      renderedVersions = state.seenVersions()
    },
    // `names` are the host names of ExternalName Services. `hasStarted` says whether nginx has started. Resolving to
    // true makes the synchronizer generate the configuration again, with the Secrets and addresses that have arrived.
    settle: async (names, hasStarted) => {
      if (hasStarted) streams.note()
      const following = names && resolver.follow(names)
      // Wait for DNS only before nginx has started, when the wait delays no other update.
      if (!hasStarted) await following
      const hasWaitedForDns = !hasStarted && names !== undefined
      const hasNewSecrets = await state.settle()
      return hasNewSecrets || hasWaitedForDns
    },
    writeFiles: files.writeFiles,
    pushChange: (change) => retryPush(parts, () => push.pushChange(change), onRetry),
    pushAll: (data) => retryPush(parts, () => push.pushAll(data), onRetry),
    refusedPatterns: push.refusedPatterns,
    test: async (candidate) => {
      const file = freeCandidateFiles.pop() ?? `${files.candidateFile}.${candidateCount++}`
      try {
        // A TLS port that gains an HTTPS listener moves from the TCP/UDP nginx to the HTTP nginx, whose reload would
        // fail while the port is still in use.
        await streams.freePortsFor(candidate.text)
        await files.writeFiles(candidate.files)
        await files.writeCandidate(candidate.text, file)
        const startMs = systemClock.nowMs()
        const rejection = await nginx.test(file)
        if (rejection === undefined) {
          testMs = systemClock.nowMs() - startMs
          return undefined
        }
        const statement = rejection.line === undefined ? undefined : candidate.text.split('\n')[rejection.line - 1]
        return { ...rejection, statement: statement?.trim() }
      } finally {
        freeCandidateFiles.push(file)
      }
    },
    // Provides `reload` and `amendReload`.
    ...createHandover(parts, () => testMs),
    takeOver: push.takeOver,
    hasOldWorkers: nginx.hasOldWorkers,
    report: (report) => {
      if (report.kind === 'accepted') {
        syncs++
        // The TCP/UDP nginx must not start before the first HTTP sync, because an nginx that was taken over may have
        // its ports open until then.
        streams.note()
        if (streams.isSettled()) Object.assign(progress, { syncs, versions: renderedVersions })
      }
      if (report.kind === 'reloaded')
        Object.assign(progress, { reloads: progress.reloads + 1, reasons: report.reasons })
      parts.report(report)
    },
  }
  const synchronizer = new Synchronizer(pipeline, port, {
    reloadsPerSecond: flags['sync-rate-limit'],
    parallelTests,
    found: parts.found,
  })
  const tickTimer = setInterval(() => synchronizer.tick(), 1000).unref()
  return {
    synchronizer,
    note: (change) => {
      if (pipeline.note(change)) synchronizer.dispatch({ kind: 'changed' })
    },
    progress: () => {
      // A change that does not affect the configuration starts no sync, so an idle controller reports the latest
      // resource versions that it has seen.
      const isIdle = synchronizer.state.phase === 'idle' && syncs > 0
      if (isIdle && streams.isSettled()) Object.assign(progress, { syncs, versions: state.seenVersions() })
      const quarantined = pipeline.quarantine.list('ingress').map(({ key }) => key)
      return { ...progress, pid: nginx.pid, streams: streams.progress(), quarantined }
    },
    close: async () => {
      await Promise.all([synchronizer.close(), streams.close()])
      clearTimeout(timer)
      clearInterval(tickTimer)
    },
  }
}
