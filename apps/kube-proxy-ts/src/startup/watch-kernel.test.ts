import { fakeClock } from '@kubewire/daemon-kit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createProxyMetrics } from '../metrics/metrics.ts'
import { watchKernel } from './watch-kernel.ts'

const unreadable = () => {
  throw new Error('unreadable')
}

it.each([
  ['flushed tables', ({ chains }) => chains.clear(), ['full', 'now']],
  ['a changed rule', ({ audit }) => audit.mockResolvedValueOnce('a rule is missing'), ['full', 'soon']],
  [
    'a new address after a failed read',
    ({ addresses }) => addresses.mockImplementationOnce(unreadable).mockReturnValueOnce(true),
    ['soon'],
  ],
])('triggers one sync each time it detects %s', async (_name, disturb, expected) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const [chains, audit, addresses, calls] = [new Set(), vi.fn(async () => undefined), vi.fn(), []]
  const note = (call) => () => calls.push(call)
  const clock = { nowMs: () => Date.now(), sleep: (ms) => new Promise((done) => setTimeout(done, ms)) }
  const options = {
    configuration: { syncPeriodMs: 1000 },
    log: { info() {}, warn() {} },
    shutdown: new AbortController(),
  }
  const iptables = { ensureChain: (table) => chains.add(table), hasChain: (table) => chains.has(table) }
  const syncs = { proxier: { forceFullSync: note('full') }, syncNow: note('now'), requestSync: note('soon') }
  watchKernel(
    { options, clock, metrics: createProxyMetrics([]) },
    [{ kind: 'iptables', family: 4, iptables }],
    [{ family: 4, audit, haveAddressesChanged: addresses, ...syncs }],
  )
  await vi.advanceTimersByTimeAsync(5000)
  for (let round = 0; round < 2; round++) {
    disturb({ chains, audit, addresses })
    await vi.advanceTimersByTimeAsync(5000)
    expect(calls.splice(0)).toEqual(expected)
  }
})

it('audits the two IP families half a period apart in nftables mode', async () => {
  const [clock, stop, audited] = [fakeClock(), new AbortController(), []]
  const configuration = { mode: 'nftables', syncPeriodMs: 30_000 }
  const families = [4, 6].map((family) => ({
    kind: 'nftables',
    family,
    audit: async () => void audited.push(family),
    haveAddressesChanged: () => false,
  }))
  watchKernel({ options: { configuration, shutdown: stop }, clock }, families, families)
  const steps = []
  for (let i = 0; i < 4; i++) {
    await clock.advance(15_000)
    steps.push(audited.splice(0))
  }
  stop.abort()
  expect(steps).toEqual([[6], [4], [6], [4]])
})
