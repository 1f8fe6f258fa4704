// Limits the memory of old nginx workers, which keep running after a reload until their connections close. This file
// measures them, and stops those that nginx-gen's `workersToStop` selects because of the memory budget or
// `worker-shutdown-timeout`. `startSessions` runs the check.

import { totalmem } from 'node:os'
import type { Log } from '@kubewire/daemon-kit'
import { readText } from '@kubewire/daemon-kit/internal'
import { type MemoryUse, type OldWorker, oldWorkerBudget, workersToStop } from '@kubewire/nginx-gen/internal'
import { workersOf } from './running-nginx.ts'

interface Reporting {
  readonly log: Log
  readonly controllerMetrics: { oldWorkers(running: number, stopped: number): void }
}

export interface OldWorkerCheck {
  /**
   * Stops the old workers that exceed a limit, and returns the remaining ones. `timeout` is `worker-shutdown-timeout`.
   * `masters` are the PIDs of the nginx master processes. Call it after each reload and every few seconds.
   */
  check(masters: readonly number[], timeout: string): readonly OldWorker[]
  /** Reports whether the worker has been selected to stop, and so must end all its sessions. */
  isStopping(pid: number): boolean
}

/**
 * How long a worker has to stop by itself before it gets SIGTERM. It learns within a second that it must stop. It needs
 * two more seconds to close its client connections and then its backend connections.
 */
const stopLimitMs = 4500

/**
 * Creates the check. A worker for which `endsOwnSessions` is true polls the controller and ends its sessions (open
 * requests and streams) itself, so that nginx logs them and releases their entries in shared memory. SIGTERM does
 * neither, so it is used only for the other workers and for those that do not stop in time.
 */
export function createOldWorkerCheck(
  { log, controllerMetrics }: Reporting,
  endsOwnSessions: (pid: number) => boolean,
): OldWorkerCheck {
  // When each old worker was first seen shutting down, by PID.
  let replacedMs = new Map<number, number>()
  /** When each worker was ordered to stop, by PID. */
  const stopOrderedMs = new Map<number, number>()
  const check: OldWorkerCheck['check'] = (masters, timeout) => {
    const nowMs = performance.now()
    for (const [pid, orderedMs] of stopOrderedMs) {
      // No memory means that the worker has exited.
      if (bytesOf(pid) === 0) stopOrderedMs.delete(pid)
      else if (nowMs - orderedMs > stopLimitMs) terminate(pid)
    }
    const nginxInstances = masters.map((master) => {
      const workers = workersOf(master).filter(({ pid }) => !stopOrderedMs.has(pid))
      const old = workers.filter(({ isExiting }) => isExiting).map(({ pid }) => pid)
      const current = workers.filter(({ isExiting }) => !isExiting).map(({ pid }) => pid)
      return { master, old, current }
    })
    replacedMs = new Map(nginxInstances.flatMap(({ old }) => old).map((pid) => [pid, replacedMs.get(pid) ?? nowMs]))
    // The kernel lists children in start order, so the last old workers belong to the most recently replaced
    // configuration (`isLatest`). That configuration is assumed to have as many workers as the current one.
    const workers = nginxInstances.flatMap(({ old, current }) =>
      old.map(
        (pid, at): OldWorker => ({
          pid,
          bytes: bytesOf(pid),
          ageMs: nowMs - (replacedMs.get(pid) ?? nowMs),
          isLatest: old.length - at <= current.length,
        }),
      ),
    )
    if (workers.length === 0) {
      controllerMetrics.oldWorkers(0, 0)
      return []
    }
    const memory = memoryUse(nginxInstances.flatMap(({ master, current }) => [master, ...current]))
    const stopped = workersToStop(workers, memory, timeout)
    for (const { pid, bytes, ageMs } of stopped) {
      const logFields = {
        pid,
        seconds: Math.round(ageMs / 1000),
        bytes,
        budgetBytes: Math.round(oldWorkerBudget(memory)),
        timeout,
      }
      log.warn(
        'an old nginx worker is beyond the memory budget or worker-shutdown-timeout, ending its sessions',
        logFields,
      )
      stopOrderedMs.set(pid, nowMs)
      if (!endsOwnSessions(pid)) terminate(pid)
    }
    controllerMetrics.oldWorkers(workers.length - stopped.length, stopped.length)
    return workers.filter(({ pid }) => !stopOrderedMs.has(pid))
  }
  const checkIfPossible: OldWorkerCheck['check'] = (masters, timeout) => {
    try {
      return check(masters, timeout)
    } catch (error) {
      log.warn('failed to look at the nginx workers, retrying', { error: String(error) })
      return []
    }
  }
  return { check: checkIfPossible, isStopping: (pid) => stopOrderedMs.has(pid) }
}

function memoryUse(nginxPids: readonly number[]): MemoryUse {
  // Without a limit, Node returns undefined, 0 or a huge number, depending on its version.
  const limit = process.constrainedMemory()
  const machineBytes = totalmem()
  return {
    limitBytes: limit > 0 && limit < machineBytes ? limit : undefined,
    machineBytes,
    controllerBytes: bytesOf(process.pid),
    nginxBytes: nginxPids.reduce((sum, pid) => sum + bytesOf(pid), 0),
  }
}

/**
 * Returns the memory of a process that the kernel cannot reclaim, or 0 if it has exited. Uses PSS, or RSS for another
 * user's process, whose PSS is not readable.
 */
function bytesOf(pid: number): number {
  const kibIn = (file: string, fields: RegExp): number =>
    [...readText(`/proc/${pid}/${file}`).matchAll(fields)].reduce((sum, [, kib]) => sum + Number(kib), 0)
  const pssKib = kibIn('smaps_rollup', /^Pss_(?:Anon|Shmem):\s+(\d+)/gm)
  return 1024 * (pssKib || kibIn('status', /^RssAnon:\s+(\d+)/gm))
}

function terminate(pid: number): void {
  try {
    process.kill(pid, 'SIGTERM')
  } catch {
    // The process has already exited.
  }
}
