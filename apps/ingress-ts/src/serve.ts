// Starts and stops the controller, for main.ts. It connects four steps, each set up by a file in `startup/`: watch the
// cluster, generate nginx's configuration, apply it, and report the result. The "pipeline" generates the configuration,
// and recomputes only what a change affects. A "sync" is one update of nginx to match the cluster. There are two nginx
// instances: one for HTTP, and one for TCP and UDP (`streams`).

import { resolve } from 'node:path'
import { type Log, systemClock } from '@kubewire/daemon-kit'
import { wallClockMs } from '@kubewire/daemon-kit/internal'
import type { IngressFlags } from '@kubewire/nginx-gen/internal'
import { allDynamicData, optionsOfExtension, type Pipeline, type PipelineChange } from '@kubewire/nginx-gen/internal'
import { serveAdmission } from './admission.ts'
import { createFakeCertificate } from './certificates/fake-certificate.ts'
import type { ClusterState } from './cluster/cluster-state.ts'
import { chooseTempDirectory } from './config/controller-options.ts'
import { createDaemonContext, type DaemonContext } from './daemon-context.ts'
import { serveDbg } from './dbg.ts'
import { createSyncEventChannels, type SyncEventChannels } from './feedback.ts'
import { serveHealth } from './health/health.ts'
import { geoip2Directory } from './nginx/installed-modules.ts'
import { detectNginxVersion } from './nginx/nginx-commands.ts'
import { createNginxFiles, type NginxFiles } from './nginx/nginx-files.ts'
import { killProcessGroup, waitForExit } from './nginx/nginx-proc.ts'
import { findRunningNginx, type RunningNginx } from './nginx/running-nginx.ts'
import { streamDirectoryOf } from './nginx/stream-files.ts'
import { StartError } from './start-error.ts'
import { createNginxRuntime, type NginxRuntime, stopNginx } from './startup/start-applying.ts'
import { checkCluster, checkPorts, ownPod } from './startup/start-checks.ts'
import { installAndWatchExtension, loadInitialExtension } from './startup/start-extension.ts'
import { startPipeline } from './startup/start-pipeline.ts'
import { startReporting } from './startup/start-reporting.ts'
import { type SessionSupervisor, startSessionSupervisor } from './startup/start-sessions.ts'
import { startWatching } from './startup/start-watching.ts'
import type { SyncController } from './sync/controller.ts'

/** Runs the controller until a signal stops it, and returns the exit status. */
export async function serve(flags: IngressFlags, env: NodeJS.ProcessEnv, log: Log): Promise<number> {
  // If a previous controller process left nginx running, this one takes it over. A running HTTP nginx has the
  // ports open, so the check that they are free is then skipped.
  const inheritedHttpNginx = await findNginxToTakeOver(flags['run-directory'], log)
  const inheritedStreamNginx = await findNginxToTakeOver(streamDirectoryOf(flags['run-directory']), log)
  const portErrors = inheritedHttpNginx === undefined ? await checkPorts(flags) : []
  for (const error of portErrors) log.error(error)
  if (portErrors.length > 0) return 1
  const pod = ownPod(env)
  if (pod === undefined) {
    log.error('expected POD_NAME and POD_NAMESPACE in the environment: they name the Lease, Events and metrics')
    return 1
  }
  const fallbackCertificate = createFakeCertificate(wallClockMs()) // Slow, so it runs in the background.
  const context = await createDaemonContext(flags, pod, log)
  try {
    const { signal, done } = context.shutdown
    await Promise.race([checkCluster(context.cluster, flags, log, { signal }), done])
    if (signal.aborted) await done
    else await runController(context, { inheritedHttpNginx, inheritedStreamNginx, fallbackCertificate })
    return 0
  } catch (error) {
    if (!(error instanceof StartError)) throw error
    log.error(error.message)
    await context.cluster.close()
    return 1
  }
}

/** The nginx instances to take over (HTTP and TCP/UDP), and the default certificate that is being generated. */
interface StartupState {
  readonly inheritedHttpNginx: RunningNginx | undefined
  readonly inheritedStreamNginx: RunningNginx | undefined
  readonly fallbackCertificate: Promise<string>
}

async function runController(
  context: DaemonContext,
  { inheritedHttpNginx, inheritedStreamNginx, fallbackCertificate }: StartupState,
): Promise<void> {
  const { flags, log, shutdown } = context
  // `--extension` names a user's module that customizes the generated configuration.
  const extension = flags.extension === '' ? undefined : await loadInitialExtension(flags.extension)
  const nginxVersion = detectNginxVersion(flags['nginx-binary'], log)
  const files = await prepareRunDirectory(context, inheritedHttpNginx !== undefined)
  // Carries events, such as an exit of nginx or new addresses for a DNS name, to the sync controller created below.
  const syncEvents = createSyncEventChannels()

  // Watch
  const watched = await startWatching(context, syncEvents)

  // Generate
  const onLateZone = (zone: string | undefined): void => syncEvents.lateZone$.next(zone)
  const pipeline = await startPipeline(context, watched, { files, nginxVersion, fallbackCertificate, onLateZone })

  // Apply
  const nginxRuntime = createNginxRuntime(context, {
    ...watched,
    pipeline,
    files,
    syncEvents,
    inheritedHttpNginx,
    inheritedStreamNginx,
  })
  // The sync controller decides when to push data to nginx and when to reload it.
  const { controller } = nginxRuntime
  // Lets nginx's workers ask whether the current configuration still allows their sessions (open requests and
  // connections).
  const sessions = await startSessionSupervisor(context, nginxRuntime, { pipeline, files })

  // Report
  const reporting = await startReporting(context, { state: watched.clusterState, pipeline, runDir: files.runDir })
  nginxRuntime.syncReports$.subscribe(reporting.report)
  nginxRuntime.streamPortsChanged$.subscribe(reporting.onStreamPortsChanged)
  if (extension !== undefined) installAndWatchExtension(context, extension, { pipeline, controller })
  await serveDebugAndHealth(context, {
    ...nginxRuntime,
    pipeline,
    files,
    sessions,
    beforeScrape: reporting.refreshMetrics,
  })

  // At shutdown, these steps run in reverse order.
  shutdown.defer('nginx', () => stopNginx(nginxRuntime, pipeline))
  shutdown.defer('sync loop', () => controller.close())
  shutdown.defer('status', () => reporting.ingressStatusWriter?.close())
  shutdown.defer('grace period', () => systemClock.sleep(flags['shutdown-grace-period'] * 1000))
  // If a preStop hook began the shutdown, the kubelet's own SIGTERM arrives during the final wait below. Ignore it.
  process.on('SIGTERM', () => {})

  await startSyncAndWebhook(context, { clusterState: watched.clusterState, controller, pipeline, syncEvents })
  await shutdown.done
  const seconds = flags['post-shutdown-grace-period']
  log.info('shutdown is complete, exiting after --post-shutdown-grace-period', { seconds })
  await systemClock.sleep(seconds * 1000)
}

/**
 * Returns the running nginx to take over, if any. One that is shutting down is killed instead: it cannot serve again,
 * and on exit it would remove its successor's PID file.
 */
async function findNginxToTakeOver(runDir: string, log: Log): Promise<RunningNginx | undefined> {
  const found = await findRunningNginx(runDir)
  if (!found?.isQuitting) return found
  log.warn('the nginx of an earlier controller is quitting, closing its last connections', { pid: found.pid })
  killProcessGroup(found.pid)
  await waitForExit(found.pid)
  return undefined
}

/** Creates the run directory, and logs which features will not work in this environment. */
async function prepareRunDirectory({ flags, log }: DaemonContext, isTakeover: boolean): Promise<NginxFiles> {
  const tempDir = chooseTempDirectory(flags, isTakeover)
  const user = flags['nginx-user']
  const files = await createNginxFiles(flags['run-directory'], user, tempDir)
  if (tempDir !== undefined && files.tempDir !== resolve(tempDir))
    log.warn('the temporary directory is not writable, buffering bodies in the run directory', { directory: tempDir })
  if (files.inaccessibleDirectory !== undefined) {
    const brokenFeatures = 'passwords, large bodies, request metrics and the ending of refused sessions do not work'
    const logFields = { folder: files.inaccessibleDirectory, user }
    log.error(`nginx workers lack execute permission on a parent of --run-directory: ${brokenFeatures}`, logFields)
  }
  if (flags['maxmind-license-key'] !== '' || flags['maxmind-mirror'] !== '')
    log.warn('MaxMind databases are not downloaded; mount them to use use-geoip2', { folder: geoip2Directory })
  return files
}

interface DebugAndHealthParts extends NginxRuntime {
  readonly pipeline: Pipeline
  readonly files: NginxFiles
  readonly sessions: SessionSupervisor
  readonly beforeScrape: () => void
}

/** Starts the socket for the debugging command `/dbg`, and the health and metrics server. */
async function serveDebugAndHealth(
  { flags, log, metrics, shutdown }: DaemonContext,
  parts: DebugAndHealthParts,
): Promise<void> {
  const { pipeline, controller } = parts
  // The synchronizer is the sync controller's state machine, and `synchronizer.text` is its nginx.conf.
  const { synchronizer } = controller
  await serveDbg(parts.files.runDir, {
    endSessions: parts.sessions.closeRevokedHttp2,
    runningState: () =>
      synchronizer.state.hasSyncedOnce
        ? { model: pipeline.model(), data: allDynamicData(pipeline.outputs), text: synchronizer.text }
        : undefined,
  })
  const endpoints = await serveHealth({
    nginx: parts.nginx,
    controlClient: parts.controlClient,
    streams: parts.streams,
    beforeScrape: parts.beforeScrape,
    address: flags['healthz-host'],
    port: flags['healthz-port'],
    healthPath: flags['health-check-path'],
    metrics,
    log,
    isShuttingDown: () => shutdown.signal.aborted,
    syncProgress: controller.syncProgress,
  })
  shutdown.defer('health endpoint', () => endpoints.close())
}

interface SyncAndWebhookParts {
  readonly clusterState: ClusterState
  readonly controller: SyncController
  readonly pipeline: Pipeline
  readonly syncEvents: SyncEventChannels
}

/** A special change that makes the pipeline read the cluster state again. */
const rereadClusterState: PipelineChange = { kind: 'kinds', key: '' }

/**
 * Waits for the informer caches to sync, then triggers the first sync and forwards all later changes to the controller.
 * Also starts the admission webhook.
 */
async function startSyncAndWebhook(
  context: DaemonContext,
  { clusterState, controller, pipeline, syncEvents }: SyncAndWebhookParts,
): Promise<void> {
  const { flags, log, shutdown } = context
  log.info('waiting for informer caches to sync')
  try {
    await Promise.race([clusterState.synced(), shutdown.done])
  } catch (error) {
    // A shutdown closes the informers, which makes `synced` reject.
    if (!shutdown.signal.aborted) throw error
  }
  if (!shutdown.signal.aborted) log.info('informer caches are synced')
  // Skip the updates that cannot affect the configuration, such as status updates. Only those have
  // `previousIfSameConfig` set.
  const changes = clusterState.changes$.subscribe((change) => {
    if (change.previousIfSameConfig === undefined) controller.notifyChange(change)
  })
  shutdown.defer('changes', () => changes.unsubscribe())
  syncEvents.dnsAndPortChanges$.subscribe(controller.notifyChange)
  // nginx has exited, or has rejected data that is pushed without a reload, such as endpoints.
  syncEvents.nginxFailures$.subscribe((kind) => controller.synchronizer.dispatch({ kind }))
  syncEvents.ingressClassesReadable$.subscribe(() => {
    log.info('IngressClasses are readable now, honouring spec.ingressClassName')
    pipeline.configure({ hasIngressClasses: true })
    controller.synchronizer.dispatch({ kind: 'changed' })
  })
  syncEvents.lateZone$.subscribe((zone) => {
    log.info('the zone of the Node is readable now', { zone })
    pipeline.configure({ zone })
    controller.synchronizer.dispatch({ kind: 'changed' })
  })
  // Trigger the first sync.
  controller.notifyChange(rereadClusterState)
  if (flags['validating-webhook'] !== '') await startAdmissionWebhook(context, clusterState, pipeline)
}

async function startAdmissionWebhook(
  { flags, log, shutdown, controllerMetrics }: DaemonContext,
  clusterState: ClusterState,
  pipeline: Pipeline,
): Promise<void> {
  const webhook = await serveAdmission({
    listenAddress: flags['validating-webhook'],
    certificateFile: flags['validating-webhook-certificate'],
    keyFile: flags['validating-webhook-key'],
    // The cluster state to check an Ingress against, limited to the Ingresses that could conflict with it.
    snapshot: (ingress) => pipeline.admissionSnapshot(ingress),
    // With `--host-ownership`, says why an object may not use its host names.
    ownershipError: (claimant) => pipeline.whyNotAdmitted(claimant),
    secretsForReview: clusterState.secretsForReview,
    // This is a getter because the options change when IngressClasses become readable, or the extension changes.
    get controllerOptions() {
      return { ...pipeline.options.options, ...optionsOfExtension(pipeline.extension) }
    },
    onIngressChecked: controllerMetrics.recordAdmission,
    log,
  })
  shutdown.defer('admission webhook', () => webhook.close())
}
