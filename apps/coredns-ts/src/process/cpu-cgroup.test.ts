import { normalize } from 'node:path'
import { describe, expect, test } from 'vitest'
import { readCpuLimitMillicores, readThrottledPeriods } from './cpu-cgroup.ts'

const v1 = (quota = -1) => ({ 'cpu.cfs_quota_us': `${quota}\n`, 'cpu.cfs_period_us': '50000\n' })
const v2 = (quota = 'max') => ({ 'cpu.max': `${quota} 50000\n` })

describe.each([
  ['2 in a container', '0::/\n', '/sys/fs/cgroup', v2],
  ['2 on a host', '0::/system.slice/dns\n', '/sys/fs/cgroup/system.slice/dns', v2],
  ['1 in a container', '2:cpuacct,cpu:/kubepods/pod1\n', '/sys/fs/cgroup/cpu', v1],
  ['1 on a host', '3:cpuset:/other\n2:cpu,cpuacct:/dns\n0::/\n', '/sys/fs/cgroup/cpu/dns', v1],
])('cgroup version %s', (_, membership, directory, quotaFiles) => {
  const reader = (files) => (path) =>
    path === '/proc/self/cgroup' ? membership : (files[normalize(path).replace(`${directory}/`, '')] ?? '')

  test('reads nr_throttled from cpu.stat', () => {
    expect(readThrottledPeriods(reader({ 'cpu.stat': 'nr_periods 900\nnr_throttled 7\n' }))).toBe(7)
  })

  test('returns a CPU limit only if a quota is set', () => {
    expect(readCpuLimitMillicores(reader(quotaFiles(5000)))).toBe(100)
    expect(readCpuLimitMillicores(reader(quotaFiles()))).toBeUndefined()
    expect(readCpuLimitMillicores(reader({}))).toBeUndefined()
  })
})
