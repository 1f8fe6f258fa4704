// Wires the daemon: informers feed the pipeline, the synchronizer applies its output to nginx, and reports follow.

import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Log, type Shutdown, systemClock } from '@kubewire/daemon-kit'
import type { IngressFlags } from '@kubewire/nginx-gen'
import { luaFiles } from '@kubewire/nginx-gen'
import { toGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { Pipeline, shutdownLimitMs, wholeData } from '@kubewire/nginx-gen/internal'
import type { NamedExtension } from '@kubewire/nginx-gen/quarantine'
import { serveAdmission } from './admission.ts'
import { type Base, createBase } from './base.ts'
import { createFakeCertificate } from './certificates/fake-certificate.ts'
import { type ClusterState, createClusterState } from './cluster/cluster-state.ts'
import { watchGatewayObjects } from './cluster/gateway-objects.ts'
import { configPaths, controllerOptions, wantedTempDirectory } from './controller-options.ts'
import { serveDbg } from './dbg.ts'
import { serveHealth } from './health.ts'
import { registerNginxMetrics } from './metrics/nginx-metrics.ts'
import { createLookUp } from './names/look-up.ts'
import { createNameResolver } from './names/name-resolver.ts'
import { serveNames } from './names/serve-names.ts'
import { createBusyPorts } from './nginx/busy-ports.ts'
import { createDataPush } from './nginx/data-push.ts'
import { geoip2Folder } from './nginx/installed-modules.ts'
import { linkLua } from './nginx/link-lua.ts'
import { createNginxFiles } from './nginx/nginx-files.ts'
import { createNginxProcess, nginxVersionOf } from './nginx/nginx-process.ts'
import { createOldWorkerCheck } from './nginx/old-workers.ts'
import { restoreLinks } from './nginx/restore-links.ts'
import { endOf, findRunningNginx, killGroup, type RunningNginx } from './nginx/running-nginx.ts'
import { createStaticPush } from './nginx/static-push.ts'
import { streamDirectoryOf } from './nginx/stream-files.ts'
import { trackPushFailures } from './report/push-failures.ts'
import { checkCluster, checkPorts, ownPod, StartError, zoneOfPod } from './start-checks.ts'
import { firstExtension, useExtension } from './start-extension.ts'
import { startReporting } from './start-reporting.ts'
import { startStreams, streamNginxOptions } from './start-streams.ts'
import { type Controller, createController } from './sync/controller.ts'

/** Runs until a signal ends it. Resolves with the exit status. */
export async function serve(flags: IngressFlags, env: NodeJS.ProcessEnv, log: Log): Promise<number> {
  // An nginx of ours that still serves holds the ports.
  const found = await usableNginx(flags['run-directory'], log)
  const foundStreams = await usableNginx(streamDirectoryOf(flags['run-directory']), log)
  const taken = found === undefined ? await checkPorts(flags) : []
  for (const error of taken) log.error(error)
  if (taken.length > 0) return 1
  const pod = ownPod(env)
  if (pod === undefined) {
    log.error('expected POD_NAME and POD_NAMESPACE in the environment: they name the Lease, Events and metrics')
    return 1
  }
  const fallbackCertificate = createFakeCertificate(systemClock.nowMs()) // on other threads, for a while
  const base = await createBase(flags, pod, log)
  try {
    const { signal, done } = base.shutdown
    await Promise.race([checkCluster(base.cluster, flags, log, { signal }), done])
    if (signal.aborted) {
      await done
      return 0
    }
    const extension = flags.extension === '' ? undefined : await firstExtension(flags.extension)
    return await run(base, { found, foundStreams, extension, fallbackCertificate })
  } catch (error) {
    if (!(error instanceof StartError)) throw error
    log.error(error.message)
    await base.cluster.close()
    return 1
  }
}

/** The nginx to take over. One that is quitting cannot serve again, and would remove the PID file of its successor. */
async function usableNginx(runDir: string, log: Log): Promise<RunningNginx | undefined> {
  const found = await findRunningNginx(runDir)
  if (!found?.isQuitting) return found
  log.warn('the nginx of an earlier controller is quitting, closing its last connections', { pid: found.pid })
  killGroup(found.pid)
  await endOf(found.pid)
  return undefined
}

/** What was found or begun before anything runs. */
interface Beginning {
  readonly found: RunningNginx | undefined
  readonly foundStreams: RunningNginx | undefined
  readonly extension: NamedExtension | undefined
  readonly fallbackCertificate: Promise<string>
}

async function run(base: Base, { found, foundStreams, extension, fallbackCertificate }: Beginning): Promise<number> {
  const { flags, log, shutdown, metrics, labels } = base
  const nginxVersion = nginxVersionOf(flags['nginx-binary'])
  const tempDir = wantedTempDirectory(flags, found !== undefined)
  const files = await createNginxFiles(flags['run-directory'], flags['nginx-user'], tempDir)
  if (tempDir !== undefined && files.tempDir !== resolve(tempDir))
    log.warn('the temporary directory is not writable, buffering bodies in the run directory', { directory: tempDir })
  tellClosedFolder(files.closedFolder, base)
  tellMissingDownloads(base)
  const state = await watchCluster(base, () => {
    log.info('IngressClasses are readable now, honouring spec.ingressClassName')
    options.hasIngressClasses = true
    pipeline.configure(options)
    synchronizer.dispatch({ kind: 'changed' })
  })
  const zone = flags['enable-topology-aware-routing'] ? await zoneOfPod(base.cluster, base.pod, log) : undefined
  const options = {
    ...controllerOptions(flags, state.hasIngressClasses, zone),
    nginxVersion: await nginxVersion,
    gateway: toGatewayOptions(flags, base.pod.namespace),
    // One namespace has nobody to keep its hosts from.
    hostOwnersConfigMap: flags['watch-namespace'] ? '' : `${base.pod.namespace}/${flags['election-id']}-host-owners`,
  }
  const onResult = trackPushFailures(base, () => synchronizer.dispatch({ kind: 'data-lost' }))
  const push = flags.dynamic
    ? createDataPush({ path: files.controlSocket, token: files.controlToken }, onResult)
    : createStaticPush(() => nginx.pid)
  // The nginx that was found may exit before the synchronizer exists.
  let onExit = (): void => {}
  const nginx = createNginxProcess(
    {
      binary: flags['nginx-binary'],
      runDir: files.runDir,
      log,
      onExit: (status) => {
        log.error('nginx exited, restarting it', { status })
        restoreLinks(files.runDir, luaFolder(), log)
        onExit()
      },
    },
    found?.pid,
  )
  const resolver = createNameResolver(createLookUp(), (key) => controller.note({ kind: 'names', key }))
  shutdown.defer('name resolver', () => resolver.close())
  const busyPorts = createBusyPorts(() => controller.note({ kind: 'busyPorts', key: '' }))
  const pipeline = new Pipeline(
    { ...state, resolve: resolver.resolve, isPortBusy: busyPorts.has },
    {
      options,
      paths: configPaths(flags, files, linkLua(files.runDir, luaFolder())),
      routes: flags.dynamic && flags.routes === 'data' ? 'data' : 'static',
      filesDir: files.filesDir,
      fallbackCertificate,
      streamNginx: streamNginxOptions(base, files),
    },
  )
  await serveNames(resolver, options, log)
  const { report, refresh, status, onStreamPorts } = await startReporting(base, {
    state,
    pipeline,
    runDir: files.runDir,
  })
  const streams = startStreams(base, {
    ...{ pipeline, files, push, busyPorts, found: foundStreams, onPorts: onStreamPorts },
    beforeRestart: () => restoreLinks(files.runDir, luaFolder(), log),
  })
  registerNginxMetrics(metrics, labels, [
    { status: push.status, masterPid: () => nginx.pid },
    { status: streams.nginx.status, masterPid: () => streams.nginx.pid },
  ])
  const workerTimeout = (): string => pipeline.settings?.model.settings['worker-shutdown-timeout'] ?? '0'
  const checkOldWorkers = createOldWorkerCheck(base)
  const limitOldWorkers = (): void =>
    checkOldWorkers([nginx.pid ?? [], streams.nginx.pid ?? []].flat(), workerTimeout())
  const oldWorkerTimer = setInterval(limitOldWorkers, 5000).unref()
  const running = nginx.pid === undefined ? undefined : found
  const controller = createController({
    pipeline,
    state,
    resolver,
    found: running,
    files,
    nginx,
    push,
    flags,
    log,
    report: (news) => {
      report(news)
      if (news.kind === 'reloaded') limitOldWorkers()
    },
    streams,
  })
  const { synchronizer } = controller
  onExit = () => synchronizer.dispatch({ kind: 'exited' })
  await serveDbg(files.runDir, () =>
    synchronizer.state.hasStarted
      ? { model: pipeline.model(), data: wholeData(pipeline.outputs), text: synchronizer.text }
      : undefined,
  )
  if (extension !== undefined) useExtension(base, extension, { pipeline, controller })
  let isShuttingDown = false
  const endpoints = await serveHealth({
    address: flags['healthz-host'],
    port: flags['healthz-port'],
    healthPath: flags['health-check-path'],
    ...{ metrics, nginx, push, streams, log },
    isShuttingDown: () => isShuttingDown,
    progress: controller.progress,
    beforeScrape: refresh,
  })
  shutdown.defer('health endpoint', () => endpoints.close())
  // Whoever has taken over goes on with it.
  shutdown.defer('nginx', async () => {
    clearInterval(oldWorkerTimer)
    const isOwner = await push.isOwner().catch(() => true)
    await Promise.all(
      [nginx, streams.nginx].map((one) => (isOwner ? one.quit(shutdownLimitMs(workerTimeout())) : one.leave())),
    )
  })
  shutdown.defer('sync loop', () => controller.close())
  if (status !== undefined) shutdown.defer('status', () => status.close())
  shutdown.defer('grace period', async () => {
    isShuttingDown = true
    await systemClock.sleep(flags['shutdown-grace-period'] * 1000)
  })
  // The kubelet sends its own SIGTERM after the preStop hook, during the wait below.
  process.on('SIGTERM', () => {})
  await followCluster(base, { state, controller, pipeline, options })
  await shutdown.done
  const seconds = flags['post-shutdown-grace-period']
  log.info('shutdown is complete, exiting after --post-shutdown-grace-period', { seconds })
  await systemClock.sleep(seconds * 1000)
  return 0
}

function tellClosedFolder(folder: string | undefined, { log, flags }: Base): void {
  if (folder === undefined) return
  const lost = 'passwords, large bodies and request metrics do not work'
  const user = flags['nginx-user']
  log.error(`nginx workers lack execute permission on a parent of --run-directory: ${lost}`, { folder, user })
}

function tellMissingDownloads({ log, flags }: Base): void {
  if (flags['maxmind-license-key'] === '' && flags['maxmind-mirror'] === '') return
  log.warn('MaxMind databases are not downloaded; mount them to use use-geoip2', {
    folder: geoip2Folder,
  })
}

type AdmissionOptions = Parameters<typeof serveAdmission>[0]['options']

/** Waits for the first state, then lets every change of the cluster reach the controller. */
async function followCluster(
  base: Base,
  parts: {
    readonly state: ClusterState
    readonly controller: Controller
    readonly pipeline: Pipeline
    readonly options: AdmissionOptions
  },
): Promise<void> {
  const { flags, log, shutdown } = base
  const { state, controller } = parts
  log.info('waiting for informer caches to sync')
  // A signal closes the informers, which then can never be in sync.
  await Promise.race([state.synced().catch((error) => unlessEnding(error, shutdown)), shutdown.done])
  if (!shutdown.signal.aborted) log.info('informer caches are synced')
  const changes = state.changes$.subscribe((change) => change.previous === undefined && controller.note(change))
  shutdown.defer('changes', () => changes.unsubscribe())
  controller.note({ kind: 'kinds', key: '' })
  if (flags['validating-webhook'] !== '') {
    const webhook = await startAdmission(base, parts)
    shutdown.defer('admission webhook', () => webhook.close())
  }
}

function unlessEnding(error: unknown, { signal }: Shutdown): void {
  if (!signal.aborted) throw error
}

async function watchCluster(
  { flags, cluster, log, shutdown }: Base,
  onIngressClasses: () => void,
): Promise<ClusterState> {
  const state = await createClusterState({
    onIngressClasses,
    cluster,
    namespace: flags['watch-namespace'] || undefined,
    gateways: flags['enable-gateway-api']
      ? watchGatewayObjects(cluster, flags['watch-namespace'] || undefined, log)
      : undefined,
    watchesNamespaces: flags['watch-namespace-selector'] !== '',
    resyncPeriodMs: flags['sync-period'],
    onError: (error) => log.warn('API request failed, retrying', { error: error.message }),
  })
  shutdown.defer('informers', () => state.close())
  return state
}

function startAdmission(
  base: Base,
  { state, pipeline, options }: Parameters<typeof followCluster>[1],
): ReturnType<typeof serveAdmission> {
  const { flags, log, controllerMetrics } = base
  return serveAdmission({
    listen: flags['validating-webhook'],
    certificateFile: flags['validating-webhook-certificate'],
    keyFile: flags['validating-webhook-key'],
    snapshot: (ingress) => pipeline.snapshotAround(ingress),
    whyForeign: (claimant) => pipeline.whyNotAdmitted(claimant),
    settle: state.settle,
    options,
    onAnswer: controllerMetrics.admission,
    log,
  })
}

// Beside the bundle, or where the sources are.
function luaFolder(): string {
  const here = dirname(fileURLToPath(import.meta.url))
  const places = [join(here, 'lua'), join(here, '../lua'), join(here, '../../../packages/nginx-gen/src/lua')]
  const found = places.find((place) => existsSync(join(place, luaFiles[0] ?? '')))
  if (found === undefined) throw new Error(`expected the Lua files in one of ${places.join(', ')}`)
  return found
}
