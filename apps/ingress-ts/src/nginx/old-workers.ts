// Limits old nginx workers, which keep running after a reload until their sessions (open requests and connections) end.
// This file measures their age and memory, and orders those to stop that `workersToStop` returns: the ones that have
// outlived `worker-shutdown-timeout` or, if that is not set, exceed a memory budget or a maximum number of old workers.

import { totalmem } from 'node:os'
import { type Log, systemClock } from '@kubewire/daemon-kit'
import { readTextOrEmpty } from '@kubewire/daemon-kit/internal'
import {
  type MemoryUse,
  type OldWorker,
  oldWorkerBudgetBytes,
  reloadAwaitsBudget,
  workersToStop,
} from '@kubewire/nginx-gen/internal'
import { listWorkers } from './nginx-proc.ts'

interface Reporting {
  readonly log: Log
  readonly controllerMetrics: { recordOldWorkers(running: number, stopped: number): void }
}

export interface OldWorkerLimiter {
  /**
   * Orders the old workers that exceed a limit to stop, and returns the remaining ones. `timeout` is
   * `worker-shutdown-timeout`. `masterPids` are the PIDs of the nginx master processes. Call it after each reload and
   * every few seconds.
   */
  enforceLimits(masterPids: readonly number[], timeout: string): readonly OldWorker[]
  /**
   * Makes room for the new workers of `reloadingPid`, one of `masterPids`. Its old workers lose their exemption from
   * the budget now instead of after the reload. Resolves when the stopped workers have exited, or after `exitWaitMs`.
   */
  prepareReload(masterPids: readonly number[], timeout: string, reloadingPid: number | undefined): Promise<void>
  /** Reports whether the worker has been ordered to stop. Workers learn the answer when they poll the controller. */
  isStopping(pid: number): boolean
}

/** The PIDs of one nginx instance. The workers are in start order, as the kernel lists them. */
interface NginxPids {
  readonly master: number
  readonly oldWorkerPids: readonly number[]
  readonly currentWorkerPids: readonly number[]
}

/**
 * How long a worker that is ordered to stop has to do so by itself. After that, the next check sends it SIGTERM. The
 * worker needs up to a second to poll the controller, and two more to close its client connections and then its backend
 * connections.
 */
const stopLimitMs = 4500
/** A reload waits for a worker until this long after the order to stop. */
const exitWaitMs = 6000
const exitPollMs = 50

/**
 * Creates the limiter. A worker for which `endsOwnSessions` is true polls the controller and ends its sessions itself,
 * so that nginx logs them and releases their entries in shared memory. SIGTERM does neither, so it is used only for the
 * other workers and for those that do not stop in time.
 */
export function createOldWorkerLimiter(
  { log, controllerMetrics }: Reporting,
  endsOwnSessions: (pid: number) => boolean,
): OldWorkerLimiter {
  // When each old worker was first seen shutting down, by PID.
  let replacedAtMs = new Map<number, number>()
  /** When each worker was ordered to stop, by PID. */
  const stopOrderedAtMs = new Map<number, number>()
  const followUpStopOrders = (nowMs: number): void => {
    for (const [pid, orderedMs] of stopOrderedAtMs) {
      const hasExited = readProcessMemoryBytes(pid) === 0
      if (hasExited) stopOrderedAtMs.delete(pid)
      else if (nowMs - orderedMs > stopLimitMs) terminate(pid)
    }
  }
  // Omits the workers that have been ordered to stop.
  const listNginxPids = (master: number): NginxPids => {
    const workers = listWorkers(master).filter(({ pid }) => !stopOrderedAtMs.has(pid))
    const oldWorkerPids = workers.filter(({ isExiting }) => isExiting).map(({ pid }) => pid)
    const currentWorkerPids = workers.filter(({ isExiting }) => !isExiting).map(({ pid }) => pid)
    return { master, oldWorkerPids, currentWorkerPids }
  }
  const measureOldWorkers = (
    { oldWorkerPids, currentWorkerPids }: NginxPids,
    nowMs: number,
    isReloading: boolean,
  ): OldWorker[] => {
    // `isFromLatestReload` marks the workers that the most recent reload replaced, which `workersToStop` spares for a
    // while. With four current workers, these are assumed to be the last four old ones.
    const firstLatest = oldWorkerPids.length - currentWorkerPids.length
    return oldWorkerPids.map((pid, at) => ({
      pid,
      memoryBytes: readProcessMemoryBytes(pid),
      ageMs: nowMs - (replacedAtMs.get(pid) ?? nowMs),
      isFromLatestReload: !isReloading && at >= firstLatest,
    }))
  }
  const enforceLimits = (masterPids: readonly number[], timeout: string, reloadingPid?: number): OldWorker[] => {
    const nowMs = performance.now()
    followUpStopOrders(nowMs)
    const nginxInstances = masterPids.map(listNginxPids)
    const oldPids = nginxInstances.flatMap(({ oldWorkerPids }) => oldWorkerPids)
    replacedAtMs = new Map(oldPids.map((pid) => [pid, replacedAtMs.get(pid) ?? nowMs]))
    const oldWorkers = nginxInstances.flatMap((pids) => measureOldWorkers(pids, nowMs, pids.master === reloadingPid))
    if (oldWorkers.length === 0) {
      controllerMetrics.recordOldWorkers(0, 0)
      return []
    }
    const memory = measureMemoryUse(
      nginxInstances.flatMap(({ master, currentWorkerPids }) => [master, ...currentWorkerPids]),
    )
    const toStop = workersToStop(oldWorkers, memory, timeout)
    for (const { pid, memoryBytes, ageMs } of toStop) {
      const logFields = {
        pid,
        seconds: Math.round(ageMs / 1000),
        bytes: memoryBytes,
        budgetBytes: Math.round(oldWorkerBudgetBytes(memory)),
        timeout,
      }
      log.warn(
        'an old nginx worker is beyond the memory budget or worker-shutdown-timeout, ending its sessions',
        logFields,
      )
      stopOrderedAtMs.set(pid, nowMs)
      if (!endsOwnSessions(pid)) terminate(pid)
    }
    controllerMetrics.recordOldWorkers(oldWorkers.length - toStop.length, toStop.length)
    return oldWorkers.filter(({ pid }) => !stopOrderedAtMs.has(pid))
  }
  const tryEnforceLimits: typeof enforceLimits = (masterPids, timeout, reloadingPid) => {
    try {
      return enforceLimits(masterPids, timeout, reloadingPid)
    } catch (error) {
      log.warn('failed to look at the nginx workers, retrying', { error: String(error) })
      return []
    }
  }
  const prepareReload: OldWorkerLimiter['prepareReload'] = async (masterPids, timeout, reloadingPid) => {
    if (!reloadAwaitsBudget(readMemoryLimitBytes(), timeout)) return
    tryEnforceLimits(masterPids, timeout, reloadingPid)
    // Orders that follow do not extend the wait.
    const orders = [...stopOrderedAtMs]
    const isExitDue = ([pid, orderedMs]: readonly [number, number]): boolean =>
      stopOrderedAtMs.has(pid) && performance.now() < orderedMs + exitWaitMs
    while (orders.some(isExitDue)) {
      await systemClock.sleep(exitPollMs)
      followUpStopOrders(performance.now())
    }
  }
  return { enforceLimits: tryEnforceLimits, prepareReload, isStopping: (pid) => stopOrderedAtMs.has(pid) }
}

/** Returns the container's memory limit. */
function readMemoryLimitBytes(): number | undefined {
  // Without one, Node returns undefined, 0 or a huge number, depending on its version.
  const limit = process.constrainedMemory()
  return limit > 0 && limit < totalmem() ? limit : undefined
}

function measureMemoryUse(nginxPids: readonly number[]): MemoryUse {
  return {
    limitBytes: readMemoryLimitBytes(),
    machineBytes: totalmem(),
    controllerBytes: readProcessMemoryBytes(process.pid),
    nginxBytes: nginxPids.reduce((sum, pid) => sum + readProcessMemoryBytes(pid), 0),
  }
}

/**
 * Returns the memory of a process that the kernel cannot reclaim, or 0 if it has exited. Uses the proportional set
 * size (PSS), which splits shared pages among their processes. Falls back to RSS if PSS is not readable, as for another
 * user's process.
 */
function readProcessMemoryBytes(pid: number): number {
  const kibIn = (file: string, fields: RegExp): number =>
    [...readTextOrEmpty(`/proc/${pid}/${file}`).matchAll(fields)].reduce((sum, [, kib]) => sum + Number(kib), 0)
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
