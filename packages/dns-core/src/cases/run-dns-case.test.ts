import { expect, it } from 'vitest'
import { createLibraryBench, runDnsCase } from './index.ts'

it.each([[403], ['refused'], [null], [[]], [{ typo: 1 }]])('fails a query that expects %j', async (wanted) => {
  const queries = [{ q: 'a.cluster.local. A', expect: wanted }]
  const results = await runDnsCase(createLibraryBench(), { data: { queries } })
  expect(results).toMatchObject([{ outcome: 'failed', detail: expect.stringContaining('expected a mapping') }])
})
