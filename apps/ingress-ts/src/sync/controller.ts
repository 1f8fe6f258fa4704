// The sync controller keeps nginx up to date with the cluster; a "sync" is one such update. The `Synchronizer` decides
// when to push data that needs no reload (such as endpoints), when to run `nginx -t`, and when to reload, but it does
// no I/O. This file implements its side effects (`SyncEffects`) with the real nginx, files, cluster and clock.
//
// The `Pipeline` generates the configuration from the cluster's objects. There are two nginx instances: the
// synchronizer drives the one for HTTP, and `streams` drives the one for TCP and UDP. `/syncz` is the HTTP endpoint
// that shows how far they have caught up with the cluster.

import { availableParallelism } from 'node:os'
import { systemClock } from '@kubewire/daemon-kit'
import {
  type Pipeline,
  type PipelineChange,
  type SyncEffects,
  Synchronizer,
  type SyncReport,
} from '@kubewire/nginx-gen/internal'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { NameResolver } from '../names/name-resolver.ts'
import type { RunningNginx } from '../nginx/running-nginx.ts'
import { createConfigTester } from './config-tester.ts'
import { createConfigLoader, type NginxParts, retryPush } from './handover.ts'
import type { StreamSync } from './stream-sync.ts'

/** The dependencies of the controller. */
export interface SyncControllerParts extends NginxParts {
  readonly pipeline: Pipeline
  readonly clusterState: ClusterState
  readonly resolver: NameResolver
  /** The nginx that a previous controller left running, if any. */
  readonly inheritedHttpNginx: RunningNginx | undefined
  readonly report: (report: SyncReport) => void
  /** Syncs the TCP/UDP nginx, a second instance that runs alongside the HTTP nginx. */
  readonly streams: StreamSync & { syncProgress(): object }
}

export interface SyncController {
  readonly synchronizer: Synchronizer
  /** Records a changed object, and starts a sync if the configuration depends on it. */
  notifyChange(change: PipelineChange): void
  /** Returns the body of `/syncz`. */
  syncProgress(): object
  /** Stops syncing, after the operation in progress has finished. */
  close(): Promise<void>
}

/** Creates the controller. It does nothing until the first call of `notifyChange`. */
export function createSyncController(parts: SyncControllerParts): SyncController {
  const { pipeline, clusterState, resolver, files, nginx, controlClient, flags, streams } = parts
  // What `/syncz` shows. `versions` has the resource version of each watched kind, and `reasons` says why nginx was
  // last reloaded. `syncs` and `versions` advance only when both nginx instances are up to date.
  const reportedProgress = { syncs: 0, reloads: 0, reasons: [] as readonly string[], versions: {} }
  // The resource versions of the cluster state from which the configuration was last generated.
  let renderedVersions = {}
  // The number of syncs that the HTTP nginx has accepted.
  let httpSyncs = 0
  const advanceProgress = (versions: object): void => {
    reportedProgress.syncs = httpSyncs
    reportedProgress.versions = versions
  }
  let wakeTimer: NodeJS.Timeout | undefined
  const tester = createConfigTester(parts)
  const reportPushFailure = (error: unknown): void => parts.report({ kind: 'push-failed', error })
  const sideEffects: SyncEffects = {
    nowMs: systemClock.nowMs,
    wakeAt: (atMs) => {
      clearTimeout(wakeTimer)
      wakeTimer = setTimeout(() => synchronizer.dispatch({ kind: 'elapsed' }), Math.ceil(atMs - systemClock.nowMs()))
    },
    afterUpdate: () => {
      renderedVersions = clusterState.resourceVersions()
    },
    // Called after the configuration is generated, to wait for the Secrets and DNS addresses that it needs. Resolving
    // to true makes the synchronizer generate it again, with what has arrived. `changedExternalNames` lists the host
    // names of all ExternalName Services if that list has changed. `hasStarted` is true after the first sync.
    waitForDependencies: async (changedExternalNames, hasStarted) => {
      // Start an update of the TCP/UDP nginx, which need not wait for the HTTP sync.
      if (hasStarted) streams.syncIfChanged()
      const dnsLookups = changedExternalNames && resolver.keepResolved(changedExternalNames)
      // Wait for DNS only before nginx has started, when the wait delays no other update.
      if (!hasStarted) await dnsLookups
      const hasWaitedForDns = !hasStarted && changedExternalNames !== undefined
      const hasNewSecrets = await clusterState.waitForNewSecrets()
      return hasNewSecrets || hasWaitedForDns
    },
    writeFiles: files.writeFiles,
    pushChange: (change) => retryPush(parts, () => controlClient.pushChange(change), reportPushFailure),
    pushAll: (data) => retryPush(parts, () => controlClient.pushAll(data), reportPushFailure),
    refusedPatterns: controlClient.findInvalidRegexes,
    test: tester.test,
    // Provides `reload` and `amendReload`. The timeout of a reload depends on how long `nginx -t` took.
    ...createConfigLoader(parts, tester.lastDurationMs),
    takeOver: controlClient.takeOver,
    hasOldWorkers: nginx.hasOldWorkers,
    report: (report) => {
      if (report.kind === 'accepted') {
        httpSyncs++
        // After the first sync, this call starts the TCP/UDP nginx. It must not start earlier, because an HTTP nginx
        // that a previous controller left running may have the TCP and UDP ports open until then.
        streams.syncIfChanged()
        if (streams.isUpToDate()) advanceProgress(renderedVersions)
      } else if (report.kind === 'reloaded') {
        reportedProgress.reloads++
        reportedProgress.reasons = report.reasons
      }
      parts.report(report)
    },
  }
  const synchronizer = new Synchronizer(pipeline, sideEffects, {
    reloadsPerSecond: flags['sync-rate-limit'],
    parallelTests: Math.min(availableParallelism() + 1, 4),
    existingNginx: parts.inheritedHttpNginx,
  })
  // `tick` runs the synchronizer's timed work, such as retries, and must be called every second.
  const tickTimer = setInterval(() => synchronizer.tick(), 1000).unref()
  return {
    synchronizer,
    notifyChange: (change) => {
      if (pipeline.markChanged(change)) synchronizer.dispatch({ kind: 'changed' })
    },
    syncProgress: () => {
      // A change that does not affect the configuration starts no sync, so an idle controller reports the latest
      // resource versions that it has seen.
      const isIdle = synchronizer.state.phase === 'idle' && httpSyncs > 0
      if (isIdle && streams.isUpToDate()) advanceProgress(clusterState.resourceVersions())
      // The Ingresses that are excluded because `nginx -t` fails with them.
      const quarantined = pipeline.quarantine.list('ingress').map(({ key }) => key)
      return { ...reportedProgress, pid: nginx.pid, streams: streams.syncProgress(), quarantined }
    },
    close: async () => {
      await Promise.all([synchronizer.close(), streams.close()])
      clearTimeout(wakeTimer)
      clearInterval(tickTimer)
    },
  }
}
