// Computes how many CPUs the container may use, which determines the default number of nginx workers.
// Source: Linux cgroup-v2.rst, cpu.max; ingress-nginx 1.15 pkg/util/runtime.

/**
 * Converts the text of `cpu.max` to a number of CPUs, rounded up and at most `availableCpus`: `"150000 100000"` gives
 * 2. Returns `undefined` if there is no quota.
 */
export function cpusFromCgroupQuota(cpuMax: string, availableCpus: number): number | undefined {
  const [, quota, period] = /^(\d+) (\d+)/.exec(cpuMax) ?? []
  if (quota === undefined || Number(period) <= 0) return undefined
  return Math.min(Math.max(Math.ceil(Number(quota) / Number(period)), 1), availableCpus)
}

/** Counts the CPUs in a process's affinity mask, given the text of its `/proc/PID/status`. */
export function cpusFromAffinityMask(status: string): number | undefined {
  const ranges = /^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1]?.split(',')
  return ranges?.reduce((count, range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return count + last - first + 1
  }, 0)
}
