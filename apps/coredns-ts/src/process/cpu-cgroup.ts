// Reads the CPU limit and the throttling count of this process from cgroup v1 or v2.
// Source: Linux cgroup-v2.rst and sched-bwc.rst.

/** Reads a file, and returns an empty string if it cannot be read. */
type ReadText = (path: string) => string

/**
 * Returns the CPU limit, such as 100 for the Kubernetes quantity `100m`, or `undefined` if there is none or it cannot
 * be read.
 */
export function readCpuLimitMillicores(readText: ReadText): number | undefined {
  const read = (name: string): string => readCpuFile(readText, name).trim()
  // cgroup v2 has "QUOTA PERIOD" in one file, and v1 has a file for each.
  const bandwidth = read('cpu.max') || `${read('cpu.cfs_quota_us')} ${read('cpu.cfs_period_us')}`
  // Without a limit, the quota is `max` or -1.
  const [, quota, period] = /^(\d+) (\d+)$/.exec(bandwidth) ?? []
  return quota === undefined ? undefined : (1000 * Number(quota)) / Number(period)
}

/** Returns the number of scheduler periods in which the cgroup was throttled, or `undefined` if it cannot be read. */
export function readThrottledPeriods(readText: ReadText): number | undefined {
  const count = /^nr_throttled (\d+)$/m.exec(readCpuFile(readText, 'cpu.stat'))?.[1]
  return count === undefined ? undefined : Number(count)
}

/** Reads a file of this process's CPU cgroup: that of the v1 `cpu` controller if there is one, and otherwise v2. */
function readCpuFile(readText: ReadText, name: string): string {
  const membership = readText('/proc/self/cgroup')
  // A v1 line looks like `4:cpu,cpuacct:/PATH`, and the v2 line like `0::/PATH`.
  const v1Path = /^\d+:(?:[^:\n]*,)?cpu(?:,[^:\n]*)?:(.*)$/m.exec(membership)?.[1]
  const root = v1Path === undefined ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu'
  const path = v1Path ?? /^0::(.*)$/m.exec(membership)?.[1] ?? ''
  // In a container without a cgroup namespace, `path` is the host's path, while the container's own cgroup is mounted
  // at the root.
  return readText(`${root}${path}/${name}`) || readText(`${root}/${name}`)
}
