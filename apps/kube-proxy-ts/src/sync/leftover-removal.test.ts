import { expect, it, vi } from 'vitest'
import { createLeftoverRemoval, withLeftoverRemoval } from './leftover-removal.ts'

function proxy(signal = new AbortController().signal) {
  const [apply, remove, inc, warn] = [vi.fn(async () => undefined), vi.fn(async () => []), vi.fn(), vi.fn()]
  const removal = createLeftoverRemoval(remove, {
    options: { configuration: { syncPeriodMs: 1 }, log: { warn }, shutdown: { signal } },
    clock: { sleep: () => new Promise((resolve) => setImmediate(resolve)) },
    metrics: { leftoverRemovalFailures: { inc } },
  })
  return { apply, remove, inc, warn, removal, sync: withLeftoverRemoval({ apply }, removal).apply }
}

it('keeps the old rules until a sync succeeds, and then removes them once', async () => {
  const { apply, remove, sync } = proxy()
  apply.mockRejectedValueOnce(new Error('the kernel rejected the rules'))
  await expect(sync()).rejects.toThrow()
  expect(remove).not.toHaveBeenCalled()
  await sync()
  await sync()
  expect(remove).toHaveBeenCalledOnce()
})

it('retries a removal that failed without another sync, and counts the failure', async () => {
  const { remove, inc, removal, sync } = proxy()
  remove.mockResolvedValueOnce([{ reason: 'the lock is held' }])
  await sync()
  await removal.oldRulesInactive
  expect([remove, inc].map(({ mock }) => mock.calls.length)).toEqual([2, 1])
})

it.each([
  ['rules that may be active', false, 3],
  ['unreferenced chains', true, 1],
])('logs %s once and keeps retrying (unreferenced: %s, failures: %i)', async (_name, isUnreferenced, failures) => {
  const { remove, inc, warn, removal, sync } = proxy()
  for (let i = 0; i < 3; i++) remove.mockResolvedValueOnce([{ reason: 'nat cannot be read', isUnreferenced }])
  await sync()
  await removal.oldRulesInactive
  expect(remove).toHaveBeenCalledTimes(isUnreferenced ? 1 : 4)
  await vi.waitUntil(() => remove.mock.calls.length === 4, { interval: 1 })
  expect([warn.mock.calls.length, inc.mock.calls.length]).toEqual([1, failures])
})

it('removes nothing during a shutdown', async () => {
  const { remove, sync } = proxy(AbortSignal.abort())
  await sync()
  expect(remove).not.toHaveBeenCalled()
})
