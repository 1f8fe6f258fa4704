import { normalize } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { throttledPeriods, watchThrottling } from './cpu-throttling.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test.each([
  ['2 in a container', '0::/\n', '/sys/fs/cgroup'],
  ['2 on a host', '0::/system.slice/dns\n', '/sys/fs/cgroup/system.slice/dns'],
  ['1 in a container', '2:cpuacct,cpu:/kubepods/pod1\n', '/sys/fs/cgroup/cpu'],
  ['1 on a host', '3:cpuset:/other\n2:cpu,cpuacct:/dns\n0::/\n', '/sys/fs/cgroup/cpu/dns'],
])('reads the throttled periods of cgroup version %s', (_, membership, directory) => {
  const files = { '/proc/self/cgroup': membership, [`${directory}/cpu.stat`]: 'nr_periods 900\nnr_throttled 7\n' }
  expect(throttledPeriods((path) => files[normalize(path)] ?? '')).toBe(7)
})

function warningsAfter(counts) {
  const warn = vi.fn()
  let count = 40
  watchThrottling(() => count, { warn })
  for (count of counts) vi.advanceTimersByTime(60_000)
  return warn.mock.calls.flat()
}

test('warns once, with the remedy, of throttling that goes on', () => {
  expect(warningsAfter([41, 42, 43, 44, 45, 46, 47])).toEqual([expect.stringContaining('resources.limits.cpu')])
})

test('is silent about the start, single bursts, and counts that it cannot read', () => {
  expect(warningsAfter([90, 90, 91, 92, 92, 93, undefined, 94, 95])).toEqual([])
})

test('starts no timer where there is no cgroup', () => {
  watchThrottling(() => undefined, { warn: vi.fn() })
  expect(vi.getTimerCount()).toBe(0)
})
