// Installs the signal handlers for main.ts, with the same behaviour as CoreDNS (caddy, sigtrap_posix.go). SIGTERM and
// SIGINT shut down gracefully, SIGQUIT or a SIGINT during shutdown exits at once, and SIGUSR1 reloads the Corefile.

import type { DaemonLog } from './daemon-log.ts'

/** What the signals act on: the server in this process or, with `-workers N`, all worker processes. */
export interface DaemonControl {
  /** The lines to print at startup, which list the served zones and the version. */
  readonly startupText: string
  reload(): Promise<unknown>
  /** Shuts down gracefully and resolves to the exit code. */
  shutDown(): Promise<number>
}

/**
 * Installs the handlers, and returns a function to call once the server has started. Until then, SIGTERM and SIGINT
 * exit at once and SIGUSR1 is deferred. `afterShutdown` runs after a graceful shutdown.
 */
export function handleSignals(
  process: Pick<NodeJS.Process, 'on' | 'exit'>,
  log: DaemonLog,
  afterShutdown: () => void,
): (started: DaemonControl) => void {
  let daemon: DaemonControl | undefined
  let isReloadDue = false
  let isShuttingDown = false
  const shutDownOn = async (signal: string): Promise<void> => {
    if (isShuttingDown) {
      if (signal === 'SIGINT') process.exit(2)
      return
    }
    isShuttingDown = true
    log.info(`${signal}: Shutting down servers then terminating`)
    const exitCode = (await daemon?.shutDown()) ?? 0
    if (daemon !== undefined) afterShutdown()
    log.flush()
    process.exit(exitCode)
  }
  process.on('SIGTERM', () => void shutDownOn('SIGTERM'))
  process.on('SIGINT', () => void shutDownOn('SIGINT'))
  process.on('SIGQUIT', () => process.exit(0))
  process.on('SIGUSR1', () => {
    log.info('SIGUSR1: Reloading')
    // If the server is still starting, remember to reload once it has started.
    isReloadDue = daemon === undefined
    void daemon?.reload()
  })
  return (started) => {
    daemon = started
    if (isReloadDue) void started.reload()
  }
}
