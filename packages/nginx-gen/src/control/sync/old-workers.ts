// Which of the workers that reloads have replaced must go. The others keep their sessions.

import { msOf, usualTimeoutMs } from '../sessions/grace.ts'

/** A worker that only finishes its connections. */
export interface OldWorker {
  readonly pid: number
  readonly bytes: number
  /** Since it was replaced. */
  readonly ageMs: number
  /** Whether the latest reload of its nginx has replaced it, so that it may still have ordinary requests. */
  readonly isLatest: boolean
}

/** The memory of the container. */
export interface MemoryUse {
  readonly limitBytes: number | undefined
  readonly machineBytes: number
  readonly controllerBytes: number
  /** The masters and the current workers. */
  readonly nginxBytes: number
}

/** nginx has room for 1,024 processes (NGX_MAX_PROCESSES). */
const mostWorkers = 512

/** What old workers may take. A reload needs room for another copy of nginx, and a fifth is left for sockets and growth. */
export function oldWorkerBudget({ limitBytes, machineBytes, controllerBytes, nginxBytes }: MemoryUse): number {
  if (limitBytes === undefined) return Math.min(machineBytes / 8, 2 ** 30)
  return Math.max(0.8 * limitBytes - controllerBytes - 2 * nginxBytes, 0)
}

/**
 * The workers to stop, oldest first.
 *
 * @param timeout - `worker-shutdown-timeout`. The workers enforce it themselves, except those from before it was set that have no Lua.
 */
export function workersToStop(workers: readonly OldWorker[], memory: MemoryUse, timeout: string): readonly OldWorker[] {
  const byAge = workers.toSorted((a, b) => b.ageMs - a.ageMs)
  const timeoutMs = msOf(timeout)
  if (timeoutMs > 0) return byAge.filter(({ ageMs }) => ageMs > timeoutMs + 10_000)
  let excessBytes = workers.reduce((sum, { bytes }) => sum + bytes, 0) - oldWorkerBudget(memory)
  return byAge.filter(({ bytes, ageMs, isLatest }, at) => {
    const isSpared = ageMs < usualTimeoutMs && (isLatest || memory.limitBytes === undefined)
    const mustGo = workers.length - at > mostWorkers || (excessBytes > 0 && !isSpared)
    if (mustGo) excessBytes -= bytes
    return mustGo
  })
}

/** How long nginx may finish its sessions when the Pod stops. */
export function shutdownLimitMs(timeout: string): number {
  return msOf(timeout) === 0 ? usualTimeoutMs : 290_000
}
