// What the CPU controller says about this process's cgroup, in version 1 or 2. Source: Linux cgroup-v2.rst and sched-bwc.rst.

/** Returns an empty text for a file that cannot be read. */
type ReadText = (path: string) => string

/** The CPU limit, such as 100 for Kubernetes' `100m`; `undefined` if there is none or it cannot be read. */
export function cpuLimitMillicores(readText: ReadText): number | undefined {
  const read = (name: string): string => readCpuFile(readText, name).trim()
  const bandwidth = read('cpu.max') || `${read('cpu.cfs_quota_us')} ${read('cpu.cfs_period_us')}`
  // Without a limit, the quota is `max` or -1.
  const [, quota, period] = /^(\d+) (\d+)$/.exec(bandwidth) ?? []
  return quota === undefined ? undefined : (1000 * Number(quota)) / Number(period)
}

/** How many periods the cgroup has been throttled in; `undefined` if that cannot be read. */
export function throttledPeriods(readText: ReadText): number | undefined {
  const count = /^nr_throttled (\d+)$/m.exec(readCpuFile(readText, 'cpu.stat'))?.[1]
  return count === undefined ? undefined : Number(count)
}

function readCpuFile(readText: ReadText, name: string): string {
  const membership = readText('/proc/self/cgroup')
  const v1Path = /^\d+:(?:[^:\n]*,)?cpu(?:,[^:\n]*)?:(.*)$/m.exec(membership)?.[1]
  const root = v1Path === undefined ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu'
  const path = v1Path ?? /^0::(.*)$/m.exec(membership)?.[1] ?? ''
  // A container without a cgroup namespace reads the host's path here, but has its own cgroup mounted as the root.
  return readText(`${root}${path}/${name}`) || readText(`${root}/${name}`)
}
