// Decides which old nginx workers the Ingress controller stops, and how long it waits for nginx when the Pod stops.
// A reload leaves the previous workers running until their connections end, which keeps long sessions alive but uses
// memory. If the ConfigMap sets `worker-shutdown-timeout` above 0, only that timeout limits them. Otherwise a memory
// budget and a maximum count do.

import { defaultShutdownTimeoutMs, nginxTimeToMs } from '../sessions/grace.ts'

/** A worker that a reload has replaced, and that is only finishing its connections. */
export interface OldWorker {
  readonly pid: number
  readonly memoryBytes: number
  /** The time since it was replaced. */
  readonly ageMs: number
  /** Whether the most recent reload replaced it, in which case it may still be serving ordinary short requests. */
  readonly isFromLatestReload: boolean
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

/** How long after `worker-shutdown-timeout` a worker may take to exit by itself. */
const exitMarginMs = 10_000

/**
 * Returns the bytes that old workers may use. With a memory limit, that is 80% of the limit, minus the controller's
 * memory and twice nginx's, because a reload needs a second copy of nginx. The other 20% is for sockets and growth.
 * Without a limit, it is an eighth of the machine's memory, up to 1 GiB.
 */
export function oldWorkerBudgetBytes({ limitBytes, machineBytes, controllerBytes, nginxBytes }: MemoryUse): number {
  if (limitBytes === undefined) return Math.min(machineBytes / 8, 2 ** 30)
  return Math.max(0.8 * limitBytes - controllerBytes - 2 * nginxBytes, 0)
}

/**
 * Returns the workers to stop, oldest first.
 *
 * @param timeout - `worker-shutdown-timeout` as an nginx time, such as `1m30s`. If it is above 0, the memory budget and
 * the maximum count do not apply.
 */
export function workersToStop(workers: readonly OldWorker[], memory: MemoryUse, timeout: string): readonly OldWorker[] {
  const byAge = workers.toSorted((a, b) => b.ageMs - a.ageMs)
  const timeoutMs = nginxTimeToMs(timeout)
  // Workers normally exit by themselves at the timeout, so stop only overdue ones. A worker can overrun if it started
  // before the timeout was set: nginx does not apply the timeout to it, and it may not run the Lua code that does.
  if (timeoutMs > 0) return byAge.filter(({ ageMs }) => ageMs > timeoutMs + exitMarginMs)
  let excessBytes = workers.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0) - oldWorkerBudgetBytes(memory)
  const toStop: OldWorker[] = []
  for (const [olderCount, worker] of byAge.entries()) {
    const { memoryBytes, ageMs, isFromLatestReload } = worker
    // For 240 s after it was replaced (`defaultShutdownTimeoutMs`, the default timeout of ingress-nginx), a worker is
    // exempt from the budget if the last reload replaced it, or if the container has no memory limit.
    const isSpared = ageMs < defaultShutdownTimeoutMs && (isFromLatestReload || memory.limitBytes === undefined)
    const exceedsCount = workers.length - olderCount > maxOldWorkers
    const exceedsBudget = excessBytes > 0 && !isSpared
    if (!exceedsCount && !exceedsBudget) continue
    toStop.push(worker)
    excessBytes -= memoryBytes
  }
  return toStop
}

/**
 * Reports whether a reload must wait until the old workers fit into the budget. The budget leaves room for two
 * generations of workers, and a reload would start a third.
 */
export function reloadAwaitsBudget(limitBytes: number | undefined, timeout: string): boolean {
  return limitBytes !== undefined && nginxTimeToMs(timeout) === 0
}

/**
 * Returns how long the controller waits for nginx to exit when the Pod stops. Without `worker-shutdown-timeout`, that
 * is 240 s. With it, nginx ends its workers itself, so the limit is a fixed 290 s, just below the Helm chart's
 * termination grace period of 300 s.
 */
export function shutdownLimitMs(timeout: string): number {
  return nginxTimeToMs(timeout) === 0 ? defaultShutdownTimeoutMs : 290_000
}
