// What each signal does, as in CoreDNS (caddy, sigtrap_posix.go).

import type { DaemonLog } from './daemon-log.ts'

/** What signals are handed to. */
export interface Running {
  readonly startText: string
  reload(): Promise<unknown>
  /** The exit code. */
  shutDown(): Promise<number>
}

/** Call the result once the server runs: until then there is nothing to drain, and a reload waits. */
export function handleSignals(
  process: Pick<NodeJS.Process, 'on' | 'exit'>,
  log: DaemonLog,
  finish: () => void,
): (started: Running) => void {
  let running: Running | undefined
  let isReloadDue = false
  let isEnding = false
  const end = (signal: string) => async (): Promise<void> => {
    if (isEnding) {
      if (signal === 'SIGINT') process.exit(2)
      return
    }
    isEnding = true
    log.info(`${signal}: Shutting down servers then terminating`)
    const exitCode = (await running?.shutDown()) ?? 0
    if (running !== undefined) finish()
    log.flush()
    process.exit(exitCode)
  }
  process.on('SIGTERM', () => void end('SIGTERM')())
  process.on('SIGINT', () => void end('SIGINT')())
  process.on('SIGQUIT', () => process.exit(0))
  process.on('SIGUSR1', () => {
    log.info('SIGUSR1: Reloading')
    isReloadDue = running === undefined
    void running?.reload()
  })
  return (started) => {
    running = started
    if (isReloadDue) void started.reload()
  }
}
