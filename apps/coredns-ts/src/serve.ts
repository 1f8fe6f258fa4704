// The daemon from top to bottom: watch the cluster, make a server of the Corefile, answer with it, and do so again
// whenever the Corefile changes.

import { existsSync } from 'node:fs'
import type { DnsServer, ErrorBoundary } from '@kubewire/dns-core'
import { Subject } from 'rxjs'
import { readCorefile } from './config/corefile-files.ts'
import { createCorefileWatch } from './config/watch-corefile.ts'
import { createProcessParts } from './process/process-parts.ts'
import type { ServeOptions } from './serve-options.ts'
import { createFrontend } from './server/frontend.ts'
import { type Instance, startInstance } from './server/instance.ts'
import { createReload } from './server/reload.ts'
import { startLines } from './startup/start-lines.ts'
import { versionText } from './version.ts'

/** A serving daemon. */
export interface Serving {
  /** The lines that tell what is served; empty with `-quiet`. */
  readonly startText: string
  /** Logs and counts unexpected exceptions. */
  readonly boundary: ErrorBoundary
  server(): DnsServer
  /**
   * Reads the Corefile again, whether it changed or not; the old configuration stays when that fails, and the log says
   * what `cause` it was read for, by default the signal.
   */
  reload(cause?: string): Promise<boolean>
  /** Sleeps for the longest lameduck while still serving, answers the queries in flight, then closes everything. */
  shutDown(): Promise<void>
}

/** What a changed Corefile that cannot be served is reported as. */
const changed = 'plugin/reload: Corefile changed but reload failed'

/** Starts serving. Rejects with a message for standard error when the start fails. */
export async function serve(options: ServeOptions): Promise<Serving> {
  const { defaultPort, group, log } = options
  // The built-in configuration must not replace a Corefile that goes missing.
  const conf = options.conf === '' && existsSync('Corefile') ? 'Corefile' : options.conf

  // Watch: the Corefile, and the objects that its plugins ask for.
  const parts = createProcessParts(options)
  const corefileChanges$ = new Subject<void>()
  const countFailure = (): void => parts.metrics.add('coredns_reload_failed_total', [])
  const onUnreadable = (reason: string): void => {
    countFailure()
    log.error(`Restart failed: ${reason}`)
  }
  const corefileWatch = createCorefileWatch({ ...options, conf, onUnreadable }, () => corefileChanges$.next())

  // Generate: a server from the Corefile. Its plugins follow the cluster by themselves.
  const generate = async (): Promise<Instance> => startInstance(readCorefile(conf, defaultPort), parts)
  const first = await generate()

  // Apply: that server answers on the ports, until a reload has prepared the next.
  const frontend = createFrontend(first, parts, options)
  options.onLoaded?.()
  const reload = createReload({
    log,
    running: frontend.running,
    prepare: generate,
    async switchTo(next) {
      next.files.requireFilesOf(frontend.running().files)
      await frontend.switchTo(next)
      corefileWatch.enter(next)
    },
    onStart: corefileWatch.stop,
    onFailure() {
      countFailure()
      corefileWatch.goOn()
    },
    retry: () => (group === undefined ? corefileChanges$.next() : group.reportChange()),
  })
  corefileChanges$.subscribe(() => void reload(changed))

  // Report: the other workers ask for this one's metrics and readiness, also while the first lists are loading.
  group?.answerWith({
    tell: (fact) => (fact === 'metrics' ? parts.metricsText() : frontend.running().server.notReady()),
    reload: () => reload(changed),
  })

  await frontend.open()
  corefileWatch.enter(frontend.running())
  return {
    startText: options.isQuiet ? '' : `${startLines(frontend.running().server)}${versionText}\n`,
    boundary: parts.boundary,
    server: () => frontend.running().server,
    reload: (cause = 'SIGUSR1') => reload(cause),
    shutDown() {
      corefileWatch.stop()
      return frontend.shutDown()
    },
  }
}
