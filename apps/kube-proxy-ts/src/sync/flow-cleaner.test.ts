import { fakeClock } from '@kubewire/informer/testing'
import { expect, it, vi } from 'vitest'
import { createProxyMetrics } from '../metrics/metrics.ts'
import { createFlowCleaner } from './flow-cleaner.ts'

it('keeps a flow whose endpoint returned during the listing, and repeats until the stale flows are deleted', async () => {
  const table = new Set(['live', 'back', 'gone', 'also gone'].map((name) => ({ name, count: 2 })))
  let live = ['live']
  const conntrack = {
    async list(_family, isStale) {
      const listed = [...table].filter(isStale)
      live = ['live', 'back']
      return listed
    },
    remove: async (_family, stale) => stale.slice(0, 1).filter((flow) => table.delete(flow)),
  }
  const finish = vi.fn(() => [...table].map(({ name }) => name))
  const finderFor = (names) => (flow) => (names.includes(flow.name) ? undefined : 'shop/dns')
  const [clock, metrics] = [fakeClock(), createProxyMetrics(['IPv4'])]
  const tracker = { beginCleanUp: () => finish, createStaleFlowCheck: () => finderFor(live) }
  const cleaner = createFlowCleaner(
    { family: 4, conntrack, metrics, clock, log: { info() {} } },
    tracker,
    async () => {},
  )
  cleaner.markDirty()
  await clock.advance(10_000)
  await cleaner.close()
  expect(finish.mock.results).toMatchObject([{ value: ['live', 'back'] }])
  expect(await metrics.registry.text()).toContain('deleted_entries_total{ip_family="IPv4"} 4')
})
