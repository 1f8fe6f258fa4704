// Controls an nginx master process: `nginx -t`, start, reload and quit. The controller runs up to two of them: one for
// HTTP, and one for TCP and UDP. Each runs in its own process group, so that Ctrl-C reaches only the controller, which
// then stops nginx gracefully.

import type { Log } from '@kubewire/daemon-kit'
import { startProgram } from '@kubewire/daemon-kit/internal'
import { baseArgs, type NginxCommand, type NginxTestError, testConfigFile } from './nginx-commands.ts'
import { createReloadFailureCheck, hasWorker, killProcessGroup, listWorkers, waitForExit } from './nginx-proc.ts'

/** How to run nginx. */
export interface NginxOptions extends NginxCommand {
  readonly log: Log
  /** Called when nginx exits unexpectedly. */
  readonly onExit: (status: string) => void
}

/** A handle on the master process. `pid` is `undefined` while nginx is not running. */
export interface NginxProcess {
  readonly pid: number | undefined
  /**
   * Runs `nginx -t` on a file. Returns the error, or `undefined` if the test passes. Rejects if the test cannot start,
   * times out or is killed.
   */
  testConfig(file: string): Promise<NginxTestError | undefined>
  /**
   * Starts the master with this configuration file. Resolves when the process is spawned, which is before it serves.
   */
  start(file: string): Promise<void>
  /** Reports whether workers of an earlier configuration are still finishing their requests. */
  hasOldWorkers(): boolean
  /** Sends SIGHUP, which makes nginx reread its configuration file. Does not wait for the result. */
  reload(): void
  /** Reports whether the master has abandoned the last `reload`. Best effort: a failure may go undetected. */
  hasReloadFailed(): boolean
  /** Shuts nginx down gracefully, and kills its process group if the master still runs after `limitMs`. */
  quit(limitMs: number): Promise<void>
  /** Detaches from nginx, which keeps running when the controller exits. */
  detach(): void
}

/** A running master process. */
interface Master {
  readonly pid: number
  /** Stops the master from keeping Node's event loop alive. */
  readonly unref: () => void
  /** Resolves when the master exits, with its signal or exit status as text for the log. */
  readonly exitStatus: Promise<string>
}

const workerCheckMs = 2000

/**
 * Creates the handle without starting nginx.
 *
 * @param runningPid - the PID of an already running master to take over
 */
export function createNginxProcess(options: NginxOptions, runningPid?: number): NginxProcess {
  let master: Master | undefined
  let isExitExpected = false
  // Whether a worker has been seen or `reload` has been called. Until then, missing workers cause no reload: a master
  // that is still starting has no workers either, and SIGHUP would terminate it.
  let hasHadWorkers = false
  // Reports whether the latest reload has failed. Each `reload` assigns a new function.
  let reloadFailureCheck = (): boolean => false
  // Supervises a master: reloads it if two checks in a row find no worker, and reports an unexpected exit.
  const supervise = (supervised: Master): void => {
    master = supervised
    reloadFailureCheck = () => false
    hasHadWorkers = false
    let checksWithoutWorker = 0
    const timer = setInterval(() => {
      // `undefined` means that /proc could not be read, which counts neither as serving nor as a missing worker.
      const isServing = hasWorker(supervised.pid)
      hasHadWorkers ||= isServing === true
      const expectsWorkers = hasHadWorkers && !isExitExpected
      if (expectsWorkers && isServing === false) checksWithoutWorker++
      else checksWithoutWorker = 0
      if (checksWithoutWorker > 1) reloadToStartWorkers(supervised.pid, options.log)
    }, workerCheckMs).unref()
    void supervised.exitStatus.then((status) => {
      clearInterval(timer)
      if (master === supervised) master = undefined
      // Workers outlive a killed master, even during a shutdown, and would keep serving stale configuration.
      killProcessGroup(supervised.pid)
      if (!isExitExpected) options.onExit(status)
    })
  }
  if (runningPid !== undefined) supervise({ pid: runningPid, unref: () => {}, exitStatus: waitForExit(runningPid) })
  return {
    get pid() {
      return master?.pid
    },
    testConfig: (file) => testConfigFile(options, file),
    start: async (file) => {
      isExitExpected = false
      supervise(await startMaster(options, file))
    },
    hasOldWorkers: () => master !== undefined && listWorkers(master.pid).some(({ isExiting }) => isExiting),
    reload: () => {
      hasHadWorkers = true
      if (master === undefined) return
      reloadFailureCheck = createReloadFailureCheck(master.pid)
      signalMaster(master.pid, 'SIGHUP')
    },
    hasReloadFailed: () => reloadFailureCheck(),
    quit: async (limitMs) => {
      const quitting = master
      isExitExpected = true
      if (quitting === undefined) return
      signalMaster(quitting.pid, 'SIGQUIT')
      const timer = setTimeout(() => killProcessGroup(quitting.pid), limitMs)
      await quitting.exitStatus
      clearTimeout(timer)
    },
    detach: () => {
      isExitExpected = true
      master?.unref()
    },
  }
}

/**
 * Sends a signal, and ignores a missing process. The exit of a master that was taken over is detected by polling, so it
 * may already be gone.
 */
function signalMaster(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch (error) {
    const isGone = error instanceof Error && 'code' in error && error.code === 'ESRCH'
    if (!isGone) throw error
  }
}

/**
 * Reloads a master that has no workers. If fork fails during a reload, nginx still shuts down its old workers and never
 * tries again (ngx_process_cycle.c).
 */
function reloadToStartWorkers(pid: number, log: Log): void {
  log.error('nginx has no worker, reloading it', { pid })
  try {
    process.kill(pid, 'SIGHUP')
  } catch {
    // The process has already exited.
  }
}

function startMaster(options: NginxOptions, file: string): Promise<Master> {
  // Run nginx in the foreground, so that its exit is observed here. nginx.conf has no `daemon` directive.
  const args = [...baseArgs(options, file), '-g', 'daemon off;']
  return new Promise((resolve, reject) => {
    const child = startProgram(
      options.binary,
      args,
      { stdio: ['ignore', 'inherit', 'inherit'], detached: true },
      reject,
    )
    // If the process could not be spawned, `startProgram` passes the error to `reject`.
    if (child === undefined) return
    const exitStatus = new Promise<string>((onEnd) =>
      child.once('exit', (code, signal) => onEnd(signal ?? `status ${code}`)),
    )
    resolve({ pid: child.pid ?? 0, unref: () => child.unref(), exitStatus })
  })
}
