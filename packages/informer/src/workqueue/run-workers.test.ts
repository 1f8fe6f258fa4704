import { getEventListeners } from 'node:events'
import { afterEach, expect, it, vi } from 'vitest'
import { systemClock } from '../clock.ts'
import { runWorkers } from './run-workers.ts'
import { createWorkQueue } from './work-queue.ts'

afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

/** Throws each error in turn for every key, and returns what was logged. */
async function logOf(errors, { keys = ['web'], msPerAttempt = 0, ...options } = {}) {
  const log = vi.spyOn(console, 'error').mockReturnValue()
  let skippedMs = 0
  vi.spyOn(systemClock, 'nowMs').mockImplementation(() => performance.now() + skippedMs)
  const queue = createWorkQueue()
  const remaining = new Map(keys.map((key) => [key, [...errors]]))
  for (const key of keys) queue.add(key)
  const stop = new AbortController()
  await runWorkers(queue, { ...options, signal: stop.signal }, async (key) => {
    if (remaining.get(key).length === 0) return
    skippedMs += msPerAttempt
    const error = remaining.get(key).shift()
    if ([...remaining.values()].flat().length === 0) stop.abort()
    throw error
  })
  await queue.shutDown()
  return log.mock.calls.map(([, ...values]) => values)
}

const forbidden = [1, 2, 3, 4].map((id) => new Error(`HTTP-Code: 403\nHeaders: {"audit-id":"${id}"}`))

it('logs a repeated failure once for each key', async () => {
  expect(await logOf(forbidden, { keys: ['web', 'api'] })).toEqual([
    ['web', 'retrying', forbidden[0]],
    ['api', 'retrying', forbidden[0]],
  ])
})

it('logs a repeated failure again after a minute', async () => {
  expect(await logOf(forbidden, { msPerAttempt: 25_000 })).toEqual([
    ['web', 'retrying', forbidden[0]],
    ['web', 'retrying', forbidden[3]],
  ])
})

it('logs a different failure at once', async () => {
  const errors = [forbidden[0], new Error('HTTP-Code: 422'), { code: 1 }, { code: 2 }, undefined]
  expect(await logOf(errors)).toEqual(errors.map((error) => ['web', 'retrying', error]))
})

it('logs that a key is dropped after a repeated failure', async () => {
  expect(await logOf(forbidden, { maxRetries: 3 })).toEqual([
    ['web', 'retrying', forbidden[0]],
    ['web', 'giving up', forbidden[3]],
  ])
})

it('passes every failure to onError, and logs none', async () => {
  const onError = vi.fn()
  expect(await logOf(forbidden, { onError })).toEqual([])
  expect(onError).toHaveBeenCalledTimes(4)
})

it.each([2, 100])('finishes %i reconciles of one key under fake timers', async (count) => {
  vi.useFakeTimers()
  const queue = createWorkQueue()
  let calls = 0
  queue.add('web')
  await runWorkers(queue, {}, async (key) => (++calls < count ? queue.add(key) : queue.shutDown()))
  expect(calls).toBe(count)
})

it('requeues a key each time that fake timers advance', async () => {
  vi.useFakeTimers()
  const queue = createWorkQueue()
  const reconcile = vi.fn(async () => ({ requeueAfterMs: 1000 }))
  queue.add('web')
  const workers = runWorkers(queue, {}, reconcile)
  await vi.advanceTimersByTimeAsync(50_000)
  expect(reconcile).toHaveBeenCalledTimes(51)
  await queue.shutDown()
  await workers
})

it('stops 20 workers on one signal, and removes their listeners', async () => {
  const stop = new AbortController()
  const workers = runWorkers(createWorkQueue(), { concurrency: 20, signal: stop.signal }, async () => {})
  expect(getEventListeners(stop.signal, 'abort')).not.toEqual([])
  stop.abort()
  await workers
  expect(getEventListeners(stop.signal, 'abort')).toEqual([])
})
