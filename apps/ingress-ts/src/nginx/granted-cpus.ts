// How many CPUs the control group grants: the quota, rounded up. Source: Linux cgroup-v2.rst, cpu.max;
// ingress-nginx 1.15 pkg/util/runtime.

/** CPUs of a quota and a period as in `cpu.max`, at most `present`; `undefined` without a quota. */
export function grantedCpus(cpuMax: string, present: number): number | undefined {
  const [, quota, period] = /^(\d+) (\d+)/.exec(cpuMax) ?? []
  if (quota === undefined || Number(period) <= 0) return undefined
  return Math.min(Math.max(Math.ceil(Number(quota) / Number(period)), 1), present)
}

/** How many CPUs a process may run on, by its `/proc/PID/status`. */
export function allowedCpus(status: string): number | undefined {
  const ranges = /^Cpus_allowed_list:\s*(\S+)/m.exec(status)?.[1]?.split(',')
  return ranges?.reduce((count, range) => {
    const [first = 0, last = first] = range.split('-').map(Number)
    return count + last - first + 1
  }, 0)
}
