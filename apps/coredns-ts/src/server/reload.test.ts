import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { createReload } from './reload.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function configuration(isSynced = true) {
  const one = { isSynced, hasSynced: () => one.isSynced, waitForSync: async () => {}, close: vi.fn(async () => {}) }
  return one
}

function serving(first) {
  const state = { runningInstance: first }
  const steps = {
    runningInstance: () => state.runningInstance,
    loadInstance: vi.fn(),
    switchTo: vi.fn(async (next) => Object.assign(state, { runningInstance: next })),
    ...{ onStart() {}, onFailure: vi.fn(), retry: vi.fn(), log: { info() {}, error() {} } },
  }
  const reload = createReload(steps)
  const reloadTo = (next) => {
    steps.loadInstance.mockImplementationOnce(async () => next ?? Promise.reject(new Error('mistyped')))
    return reload('test')
  }
  return { state, steps, reloadTo }
}

it.each([
  ['switches when both configurations have synced', true, true, true],
  ['does not switch when only the running configuration has synced', true, false, false],
  ['switches when neither configuration has synced', false, false, true],
])('a reload %s', async (_name, wasSynced, isSynced, switches) => {
  const [before, next] = [configuration(wasSynced), configuration(isSynced)]
  const { state, steps, reloadTo } = serving(before)
  expect(await reloadTo(next)).toBe(switches)
  expect(state.runningInstance).toBe(switches ? next : before)
  expect([before.close, steps.onFailure].map(({ mock }) => mock.calls.length)).toEqual(switches ? [1, 0] : [0, 1])
})

it('closes only the new configuration when the switch fails', async () => {
  const [before, next] = [configuration(), configuration()]
  const { steps, reloadTo } = serving(before)
  steps.switchTo.mockRejectedValueOnce(new Error('address already in use'))
  expect(await reloadTo(next)).toBe(false)
  expect([before, next].map(({ close }) => close.mock.calls.length)).toEqual([0, 1])
})

it('keeps an unsynced configuration open, and requests one retry when it has synced', async () => {
  const { steps, reloadTo } = serving(configuration())
  const next = configuration(false)
  await reloadTo(next)
  await vi.advanceTimersByTimeAsync(60_000)
  expect([steps.retry, next.close].map(({ mock }) => mock.calls.length)).toEqual([0, 0])
  next.isSynced = true
  await vi.advanceTimersByTimeAsync(60_000)
  expect(steps.retry).toHaveBeenCalledOnce()
})

it('closes an unsynced configuration at the next reload, even if that reload fails', async () => {
  const { steps, reloadTo } = serving(configuration())
  const next = configuration(false)
  await reloadTo(next)
  expect(await reloadTo(undefined)).toBe(false)
  next.isSynced = true
  await vi.advanceTimersByTimeAsync(60_000)
  expect([steps.retry, next.close].map(({ mock }) => mock.calls.length)).toEqual([0, 1])
})

it('waits for the initial lists of one reload before it starts the next', async () => {
  const { state, reloadTo } = serving(configuration())
  const [slow, last] = [configuration(false), configuration()]
  slow.waitForSync = () => new Promise((done) => setTimeout(() => done(Object.assign(slow, { isSynced: true })), 1000))
  const both = Promise.all([reloadTo(slow), reloadTo(last)])
  await vi.advanceTimersByTimeAsync(1000)
  expect([await both, state.runningInstance === last]).toEqual([[true, true], true])
})
