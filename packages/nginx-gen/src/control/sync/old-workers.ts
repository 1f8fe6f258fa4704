// Decides which old nginx workers to stop. A reload leaves the previous workers running until their connections end,
// which keeps long sessions alive but uses memory. ingress-ts stops them when they exceed a memory budget or
// `worker-shutdown-timeout`.

import { defaultTimeoutMs, msOf } from '../sessions/grace.ts'

/** A worker that a reload has replaced, and that is only finishing its connections. */
export interface OldWorker {
  readonly pid: number
  readonly bytes: number
  /** The time since it was replaced. */
  readonly ageMs: number
  /** Whether the most recent reload replaced it, in which case it may still be serving ordinary short requests. */
  readonly isLatest: boolean
}

/** The container's memory limit and usage. */
export interface MemoryUse {
  readonly limitBytes: number | undefined
  readonly machineBytes: number
  readonly controllerBytes: number
  /** The memory of the nginx master processes and their current workers. */
  readonly nginxBytes: number
}

/** The maximum number of old workers. nginx supports 1,024 processes in total (NGX_MAX_PROCESSES). */
const maxOldWorkers = 512

/**
 * Returns the bytes that old workers may use. With a memory limit, it reserves room for a second copy of nginx during a
 * reload, and a fifth of the limit for sockets and growth. Without one, it is an eighth of the machine's memory, up to
 * 1 GiB.
 */
export function oldWorkerBudget({ limitBytes, machineBytes, controllerBytes, nginxBytes }: MemoryUse): number {
  if (limitBytes === undefined) return Math.min(machineBytes / 8, 2 ** 30)
  return Math.max(0.8 * limitBytes - controllerBytes - 2 * nginxBytes, 0)
}

/**
 * Returns the workers to stop, oldest first.
 *
 * @param timeout - `worker-shutdown-timeout`. If it is set, only workers that outlive it by 10 s are stopped. Workers
 * enforce it themselves, unless they have no Lua and started before it was set.
 */
export function workersToStop(workers: readonly OldWorker[], memory: MemoryUse, timeout: string): readonly OldWorker[] {
  const byAge = workers.toSorted((a, b) => b.ageMs - a.ageMs)
  const timeoutMs = msOf(timeout)
  if (timeoutMs > 0) return byAge.filter(({ ageMs }) => ageMs > timeoutMs + 10_000)
  let excessBytes = workers.reduce((sum, { bytes }) => sum + bytes, 0) - oldWorkerBudget(memory)
  return byAge.filter(({ bytes, ageMs, isLatest }, at) => {
    const isSpared = ageMs < defaultTimeoutMs && (isLatest || memory.limitBytes === undefined)
    const mustStop = workers.length - at > maxOldWorkers || (excessBytes > 0 && !isSpared)
    if (mustStop) excessBytes -= bytes
    return mustStop
  })
}

/** Returns how long nginx may take to finish its sessions when the Pod stops, given `worker-shutdown-timeout`. */
export function shutdownLimitMs(timeout: string): number {
  return msOf(timeout) === 0 ? defaultTimeoutMs : 290_000
}
