// The top-level wiring of the daemon, called by main.ts and `startDnsServer`. It watches the cluster, builds a DNS
// server from the Corefile, opens the ports, and rebuilds the server whenever the Corefile changes.
//
// A `CorefileInstance` is one loaded Corefile with its running plugins. The frontend owns the listening sockets, and
// serves one instance at a time. The `-workers` flag starts several worker processes. Each of them runs `serve`, and
// talks to the others through `options.workerGroup`, which is undefined in a single process.

import { existsSync } from 'node:fs'
import type { DnsServer } from '@kubewire/dns-core'
import type { ErrorBoundary } from '@kubewire/dns-core/internal'
import { Subject } from 'rxjs'
import { readCorefile } from './config/corefile-files.ts'
import type { DnsServeOptions } from './serve-options.ts'
import { createFrontend } from './server/frontend.ts'
import { type CorefileInstance, startInstance } from './server/instance.ts'
import { createProcessServices } from './server/process-services.ts'
import { createReload } from './server/reload.ts'
import { createCorefileWatch } from './server/watch-corefile.ts'
import { printStartupLines } from './startup/start-lines.ts'
import { versionText } from './version.ts'

/** A handle on the running daemon. */
export interface RunningDaemon {
  /** The startup lines, which list the served zones and the version. Empty with `-quiet`. */
  readonly startupText: string
  /** Logs and counts unexpected exceptions. */
  readonly errorBoundary: ErrorBoundary
  server(): DnsServer
  /**
   * Reloads the Corefile, even if it is unchanged, and resolves to whether that succeeded. On failure the old
   * configuration keeps serving, and the error is logged with `errorPrefix` as its prefix (`SIGUSR1` by default).
   */
  reload(errorPrefix?: string): Promise<boolean>
  /** Keeps serving for the longest `lameduck` duration, waits for the queries in flight, and then closes everything. */
  shutDown(): Promise<void>
}

/** The prefix of the error that is logged when a changed Corefile fails to load. */
const reloadFailedPrefix = 'plugin/reload: Corefile changed but reload failed'

/**
 * Starts the server and resolves once it is listening. If the startup fails, rejects with a message for the operator.
 */
export async function serve(options: DnsServeOptions): Promise<RunningDaemon> {
  const { defaultPort, workerGroup, log } = options
  // An empty `conf` means `./Corefile` if it exists, and otherwise the built-in default configuration. If the file
  // exists now, name it explicitly, so that a reload cannot fall back to the default when the file disappears.
  const conf = options.conf === '' && existsSync('Corefile') ? 'Corefile' : options.conf

  // The services outlive reloads. They include the metrics and the Kubernetes watches.
  const services = createProcessServices(
    options,
    (): boolean => corefileWatch.isFailing() || frontend.runningInstance().hasFailingFile(),
  )
  const corefileChanges$ = new Subject<void>()
  const countFailure = (): void => services.metrics.add('coredns_reload_failed_total', [])
  const onUnreadable = (reason: string): void => {
    countFailure()
    // CoreDNS calls a reload a restart.
    log.error(`Restart failed: ${reason}`)
  }
  const corefileWatch = createCorefileWatch({ ...options, conf, onUnreadable }, () => corefileChanges$.next())

  // Only a Corefile change needs a new instance. The running plugins receive cluster changes directly.
  const loadInstance = async (): Promise<CorefileInstance> => startInstance(readCorefile(conf, defaultPort), services)
  const initialInstance = await loadInstance()

  const frontend = createFrontend(initialInstance, services, options)
  options.onPluginsStarted?.()
  const reload = createReload({
    log,
    runningInstance: frontend.runningInstance,
    loadInstance,
    async switchTo(next) {
      // Fail the reload if a file that is being served, such as a zone file, has become unreadable.
      next.files.assertStillReadable(frontend.runningInstance().files)
      await frontend.switchTo(next)
      // Record `next` as the running configuration, and poll the Corefile as its `reload` plugin specifies.
      corefileWatch.setRunningInstance(next)
    },
    // Do not poll the Corefile while a reload is in progress.
    onStart: corefileWatch.stop,
    onFailure() {
      countFailure()
      corefileWatch.resumeAfterFailure()
    },
    // A reload fails if the new plugins do not receive their initial lists from the API server in time. `retry` is
    // called once the lists have arrived, and triggers another reload (in all workers, if there are several).
    retry: () => (workerGroup === undefined ? corefileChanges$.next() : workerGroup.requestReload()),
  })
  corefileChanges$.subscribe(() => void reload(reloadFailedPrefix))

  // Handle this worker's share of the requests to all workers: for metrics, for readiness, and to reload. This comes
  // before `frontend.open`, which waits for the API server, so that `/metrics` and `/ready` work in the meantime.
  workerGroup?.setRequestHandler({
    report: (reportKind) =>
      reportKind === 'metrics' ? services.metricsText() : frontend.runningInstance().server.notReady(),
    reload: () => reload(reloadFailedPrefix),
  })

  await frontend.open()
  corefileWatch.setRunningInstance(frontend.runningInstance())
  if (!options.isQuiet && workerGroup?.isFirstWorker !== false)
    log.info(`Using -udp-backend ${services.udpBackend().description}`)
  return {
    startupText: options.isQuiet ? '' : `${printStartupLines(frontend.runningInstance().server)}${versionText}\n`,
    errorBoundary: services.errorBoundary,
    server: () => frontend.runningInstance().server,
    reload: (errorPrefix = 'SIGUSR1') => reload(errorPrefix),
    shutDown() {
      corefileWatch.stop()
      return frontend.shutDown()
    },
  }
}
