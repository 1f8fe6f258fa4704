// Starts and stops the controller, for main.ts. It connects four steps, each set up by a file in `startup/`: watch the
// cluster, generate nginx's configuration, apply it, and report the result. The "pipeline" generates the configuration,
// and recomputes only what a change affects. A "sync" is one update of nginx to match the cluster. There are two nginx
// instances: one for HTTP, and one for TCP and UDP (`streams`).

import { resolve } from 'node:path'
import { type Log, systemClock } from '@kubewire/daemon-kit'
import { wallMs } from '@kubewire/daemon-kit/internal'
import type { IngressFlags } from '@kubewire/nginx-gen'
import { type Pipeline, wholeData } from '@kubewire/nginx-gen/internal'
import { serveAdmission } from './admission.ts'
import { createFakeCertificate } from './certificates/fake-certificate.ts'
import { wantedTempDirectory } from './config/controller-options.ts'
import { createDaemonContext, type DaemonContext } from './daemon-context.ts'
import { serveDbg } from './dbg.ts'
import { createFeedback, type Feedback } from './feedback.ts'
import { serveHealth } from './health/health.ts'
import { geoip2Directory } from './nginx/installed-modules.ts'
import { createNginxFiles, type NginxFiles } from './nginx/nginx-files.ts'
import { nginxVersionOf } from './nginx/nginx-process.ts'
import { findRunningNginx, killGroup, type RunningNginx, waitForExit } from './nginx/running-nginx.ts'
import { streamDirectoryOf } from './nginx/stream-files.ts'
import { StartError } from './start-error.ts'
import { type Applying, startApplying, stopNginx } from './startup/start-applying.ts'
import { checkCluster, checkPorts, ownPod } from './startup/start-checks.ts'
import { loadInitialExtension, useExtension } from './startup/start-extension.ts'
import { startPipeline } from './startup/start-pipeline.ts'
import { startReporting } from './startup/start-reporting.ts'
import { type Sessions, startSessions } from './startup/start-sessions.ts'
import { startWatching, type WatchedInputs } from './startup/start-watching.ts'

/** Runs the controller until a signal stops it, and returns the exit status. */
export async function serve(flags: IngressFlags, env: NodeJS.ProcessEnv, log: Log): Promise<number> {
  // If a previous controller process left nginx running, this one takes it over. A running HTTP nginx has the
  // ports open, so the check that they are free is then skipped.
  const foundHttpNginx = await findNginxToTakeOver(flags['run-directory'], log)
  const foundStreamNginx = await findNginxToTakeOver(streamDirectoryOf(flags['run-directory']), log)
  const portErrors = foundHttpNginx === undefined ? await checkPorts(flags) : []
  for (const error of portErrors) log.error(error)
  if (portErrors.length > 0) return 1
  const pod = ownPod(env)
  if (pod === undefined) {
    log.error('expected POD_NAME and POD_NAMESPACE in the environment: they name the Lease, Events and metrics')
    return 1
  }
  const fallbackCertificate = createFakeCertificate(wallMs()) // Slow, so it runs in the background.
  const context = await createDaemonContext(flags, pod, log)
  try {
    const { signal, done } = context.shutdown
    await Promise.race([checkCluster(context.cluster, flags, log, { signal }), done])
    if (signal.aborted) await done
    else await run(context, { foundHttpNginx, foundStreamNginx, fallbackCertificate })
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
  readonly foundHttpNginx: RunningNginx | undefined
  readonly foundStreamNginx: RunningNginx | undefined
  readonly fallbackCertificate: Promise<string>
}

async function run(
  context: DaemonContext,
  { foundHttpNginx, foundStreamNginx, fallbackCertificate }: StartupState,
): Promise<void> {
  const { flags, log, shutdown } = context
  // `--extension` names a user's module that customizes the generated configuration.
  const extension = flags.extension === '' ? undefined : await loadInitialExtension(flags.extension)
  const nginxVersion = nginxVersionOf(flags['nginx-binary'], log)
  const files = await prepareRunDirectory(context, foundHttpNginx !== undefined)
  // Carries events, such as an exit of nginx or new addresses for a DNS name, to the sync controller created below.
  const feedback = createFeedback()

  // Watch
  const watched = await startWatching(context, feedback)

  // Generate
  const pipeline = await startPipeline(context, watched, { files, nginxVersion, fallbackCertificate })

  // Apply
  const applying = startApplying(context, {
    ...watched,
    pipeline,
    files,
    feedback,
    found: foundHttpNginx,
    foundStreamNginx,
  })
  // The sync controller decides when to push data to nginx and when to reload it. `note` tells it of a changed object.
  const { controller } = applying
  // Lets nginx's workers ask whether the current configuration still allows their sessions (open requests and
  // connections).
  const sessions = await startSessions(context, applying, { pipeline, files })

  // Report
  const reporting = await startReporting(context, { state: watched.state, pipeline, runDir: files.runDir })
  applying.reports$.subscribe(reporting.report)
  applying.streamPorts$.subscribe(reporting.onStreamPorts)
  if (extension !== undefined) useExtension(context, extension, { pipeline, controller })
  await serveInspection(context, { ...applying, pipeline, files, sessions, beforeScrape: reporting.refresh })

  // At shutdown, these steps run in reverse order.
  shutdown.defer('nginx', () => stopNginx(applying, pipeline))
  shutdown.defer('sync loop', () => controller.close())
  shutdown.defer('status', () => reporting.status?.close())
  shutdown.defer('grace period', () => systemClock.sleep(flags['shutdown-grace-period'] * 1000))
  // If a preStop hook began the shutdown, the kubelet's own SIGTERM arrives during the final wait below. Ignore it.
  process.on('SIGTERM', () => {})

  await followCluster(context, { ...watched, ...applying, pipeline, feedback })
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
  killGroup(found.pid)
  await waitForExit(found.pid)
  return undefined
}

/** Creates the run directory, and logs which features will not work in this environment. */
async function prepareRunDirectory({ flags, log }: DaemonContext, isTakeover: boolean): Promise<NginxFiles> {
  const tempDir = wantedTempDirectory(flags, isTakeover)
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

interface InspectionParts extends Applying {
  readonly pipeline: Pipeline
  readonly files: NginxFiles
  readonly sessions: Sessions
  readonly beforeScrape: () => void
}

/** Starts the socket for the debugging command `/dbg`, and the health and metrics server. */
async function serveInspection(
  { flags, log, metrics, shutdown }: DaemonContext,
  parts: InspectionParts,
): Promise<void> {
  const { pipeline, controller } = parts
  // The synchronizer is the sync controller's state machine, and `synchronizer.text` is its nginx.conf.
  const { synchronizer } = controller
  await serveDbg(parts.files.runDir, {
    endSessions: parts.sessions.endStuck,
    running: () =>
      synchronizer.state.hasStarted
        ? { model: pipeline.model(), data: wholeData(pipeline.outputs), text: synchronizer.text }
        : undefined,
  })
  const endpoints = await serveHealth({
    ...parts,
    address: flags['healthz-host'],
    port: flags['healthz-port'],
    healthPath: flags['health-check-path'],
    metrics,
    log,
    isShuttingDown: () => shutdown.signal.aborted,
    progress: controller.progress,
  })
  shutdown.defer('health endpoint', () => endpoints.close())
}

type FollowParts = WatchedInputs & Applying & { readonly pipeline: Pipeline; readonly feedback: Feedback }

/**
 * Waits for the informer caches to sync, then triggers the first sync and forwards all later changes to the controller.
 * Also starts the admission webhook.
 */
async function followCluster(
  context: DaemonContext,
  { state, controller, pipeline, feedback }: FollowParts,
): Promise<void> {
  const { flags, log, shutdown } = context
  log.info('waiting for informer caches to sync')
  try {
    await Promise.race([state.synced(), shutdown.done])
  } catch (error) {
    // A shutdown closes the informers, which makes `synced` reject.
    if (!shutdown.signal.aborted) throw error
  }
  if (!shutdown.signal.aborted) log.info('informer caches are synced')
  // Skip the updates that cannot affect the configuration, such as status updates. Only those have `previous` set.
  const changes = state.changes$.subscribe((change) => {
    if (change.previous === undefined) controller.note(change)
  })
  shutdown.defer('changes', () => changes.unsubscribe())
  feedback.changes$.subscribe(controller.note)
  // `losses$` emits when nginx has exited, or has rejected data that is pushed without a reload, such as endpoints.
  feedback.losses$.subscribe((kind) => controller.synchronizer.dispatch({ kind }))
  // `ingressClasses$` emits when RBAC starts to allow listing IngressClasses.
  feedback.ingressClasses$.subscribe(() => {
    log.info('IngressClasses are readable now, honouring spec.ingressClassName')
    pipeline.configure({ hasIngressClasses: true })
    controller.synchronizer.dispatch({ kind: 'changed' })
  })
  // Trigger the first sync. The special change `kinds` makes the pipeline read the cluster state again.
  controller.note({ kind: 'kinds', key: '' })
  if (flags['validating-webhook'] === '') return
  const webhook = await serveAdmission({
    listen: flags['validating-webhook'],
    certificateFile: flags['validating-webhook-certificate'],
    keyFile: flags['validating-webhook-key'],
    // The cluster state to check an Ingress against, limited to the Ingresses that could conflict with it.
    snapshot: (ingress) => pipeline.snapshotAround(ingress),
    // With `--host-ownership`, says why an object may not use its host names.
    ownershipError: (claimant) => pipeline.whyNotAdmitted(claimant),
    // Waits for newly referenced Secrets to be read.
    settle: state.settle,
    // This is a getter because the options change when IngressClasses become readable.
    get options() {
      return pipeline.options.options
    },
    onAnswer: context.controllerMetrics.admission,
    log,
  })
  shutdown.defer('admission webhook', () => webhook.close())
}
