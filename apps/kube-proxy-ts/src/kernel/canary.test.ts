import { fakeClock } from '@kubewire/informer/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { watchCanary } from './canary.ts'

async function start(isLocked = false) {
  const kernel = { tables: new Set(), isLocked }
  const unlessLocked = (call) => async (table) => (kernel.isLocked ? Promise.reject(new Error('lock')) : call(table))
  const iptables = {
    ensureChain: unlessLocked((table) => kernel.tables.add(table)),
    hasChain: unlessLocked((table) => kernel.tables.has(table)),
  }
  const [clock, stop, onFlush, onProblem] = [fakeClock(), new AbortController(), vi.fn(), vi.fn()]
  const ended = watchCanary({ iptables, periodMs: 30_000, clock, signal: stop.signal, onFlush, onProblem })
  onTestFinished(() => stop.abort())
  await clock.advance(0)
  return { kernel, clock, onFlush, onProblem, stop, ended }
}

it.each([
  ['nat', 'filter'],
  ['filter', 'nat'],
])('resyncs only after a flush has reached mangle, %s and %s, and recreates the canaries', async (second, third) => {
  const { kernel, clock, onFlush } = await start()
  for (const table of ['mangle', second]) kernel.tables.delete(table)
  await clock.advance(31_000)
  expect(onFlush).not.toHaveBeenCalled()
  kernel.tables.delete(third)
  await clock.advance(100)
  expect([onFlush.mock.calls.length, kernel.tables.size]).toEqual([1, 3])
})

it('resyncs after five seconds if only the mangle table is flushed', async () => {
  const { kernel, clock, onFlush } = await start()
  kernel.tables.delete('mangle')
  await clock.advance(35_000)
  expect(onFlush).toHaveBeenCalledOnce()
})

it.each([true, false])(
  'does not mistake a held lock (held at startup: %s) or the shutdown for a flush',
  async (isLocked) => {
    const { kernel, clock, onFlush, onProblem, stop, ended } = await start(isLocked)
    kernel.isLocked = true
    await clock.advance(40_000)
    expect(onProblem).toHaveBeenCalledWith(expect.stringContaining('lock'))
    kernel.isLocked = false
    await clock.advance(40_000)
    stop.abort()
    await ended
    expect([onFlush.mock.calls.length, kernel.tables.size]).toEqual([0, 3])
  },
)

it('resyncs only once per period if the canary chains never appear', async () => {
  const { kernel, clock, onFlush } = await start()
  kernel.tables.has = () => false
  onFlush.mockImplementation(() => clock.sleep(1000))
  await clock.advance(70_000)
  expect(onFlush).toHaveBeenCalledTimes(2)
})
