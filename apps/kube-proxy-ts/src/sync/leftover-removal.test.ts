import { fakeClock } from '@kubewire/daemon-kit'
import { expect, it, vi } from 'vitest'
import { createLeftoverRemoval, withLeftoverRemoval } from './leftover-removal.ts'

function proxy(signal = new AbortController().signal) {
  const [apply, remove, inc, warn] = [vi.fn(async () => undefined), vi.fn(async () => []), vi.fn(), vi.fn()]
  const removal = createLeftoverRemoval(remove, {
    options: { configuration: { syncPeriodMs: 1 }, log: { warn }, shutdown: { signal } },
    clock: { sleep: () => new Promise((resolve) => setImmediate(resolve)) },
    metrics: { leftoverRemovalFailures: { inc } },
  })
  const clock = fakeClock()
  return { apply, remove, inc, warn, removal, clock, sync: withLeftoverRemoval({ apply }, removal, clock).apply }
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

it('waits a second for a slow removal in the first sync, and not at all in the next', async () => {
  const { remove, clock, sync } = proxy()
  remove.mockReturnValue(new Promise(() => {}))
  const hasEnded = vi.fn()
  void sync().then(hasEnded)
  await clock.advance(0)
  await clock.advance(999)
  expect(hasEnded).not.toHaveBeenCalled()
  await clock.advance(1)
  expect(hasEnded).toHaveBeenCalled()
  await sync()
})

it('retries a removal that failed without another sync, and counts the failure', async () => {
  const { remove, inc, removal, sync } = proxy()
  remove.mockResolvedValueOnce([{ reason: 'the lock is held' }])
  await sync()
  await removal.oldRulesInactive
  expect([remove, inc].map(({ mock }) => mock.calls.length)).toEqual([2, 1])
})

it.each([
  ['rules that may be active', 4, [{}]],
  ['unreferenced chains', 1, [{ isUnreferenced: true }]],
  ['a table that it may not read', 1, [{ isDenied: true }]],
  ['active rules beside permanent failures', 4, [{ isDenied: true }, { isUnreferenced: true }, {}]],
])('logs %s once, and makes %i attempts', async (_name, attempts, failures) => {
  const { remove, inc, warn, removal, sync } = proxy()
  for (let i = 0; i < 3; i++) remove.mockResolvedValueOnce(failures.map((one) => ({ reason: 'nat', ...one })))
  await sync()
  await removal.oldRulesInactive
  await new Promise(setImmediate)
  expect([remove, warn, inc].map(({ mock }) => mock.calls.length)).toEqual([attempts, 1, Math.min(attempts, 3)])
})

it.each([
  ['alone', [], 0],
  ['beside a failure', [{ reason: 'the lock is held' }], 3],
])('retries an ipset that is in use %s, and counts only other failures', async (_name, others, count) => {
  const { remove, inc, warn, sync } = proxy()
  for (let i = 0; i < 3; i++) remove.mockResolvedValueOnce([{ reason: 'KUBE-CLUSTER-IP', isInUse: true }, ...others])
  await sync()
  await vi.waitUntil(() => remove.mock.calls.length === 4)
  expect([warn, inc].map(({ mock }) => mock.calls.length)).toEqual([1, count])
})

it('removes nothing during a shutdown', async () => {
  const { remove, sync } = proxy(AbortSignal.abort())
  await sync()
  expect(remove).not.toHaveBeenCalled()
})
