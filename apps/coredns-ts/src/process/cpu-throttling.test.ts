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

test('warns once, naming resources.limits.cpu, when throttling continues for minutes', () => {
  expect(warningsAfter([41, 42, 43, 44, 45, 46, 47])).toEqual([expect.stringContaining('resources.limits.cpu')])
})

test('does not warn for throttling at startup, short bursts or unreadable counts', () => {
  expect(warningsAfter([90, 90, 91, 92, 92, 93, undefined, 94, 95])).toEqual([])
})

test('starts no timer if the throttling count cannot be read', () => {
  watchThrottling(() => undefined, { warn: vi.fn() })
  expect(vi.getTimerCount()).toBe(0)
})
