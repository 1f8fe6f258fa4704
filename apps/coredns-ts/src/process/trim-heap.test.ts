import { loadFfi } from '@kubewire/daemon-kit/internal'
import { expect, it, onTestFinished, vi } from 'vitest'
import { trimHeapRegularly } from './trim-heap.ts'

function start(trim) {
  vi.useFakeTimers()
  const spy = vi.spyOn(loadFfi().library, 'getFunction')
  onTestFinished(() => spy.mockRestore())
  if (trim) spy.mockReturnValue(trim)
  trimHeapRegularly()
}

it.runIf(process.platform === 'linux')("calls glibc's malloc_trim on a timer", () => {
  start()
  vi.advanceTimersByTime(20_000)
  expect(vi.getTimerCount()).toBe(1)
})

it.runIf(process.platform === 'linux')('sets no timer if node:ffi rejects the call', () => {
  start(() => {
    throw new TypeError('changed')
  })
  expect(vi.getTimerCount()).toBe(0)
})
