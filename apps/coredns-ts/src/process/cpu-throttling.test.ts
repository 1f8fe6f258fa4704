import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { watchThrottling } from './cpu-throttling.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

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
