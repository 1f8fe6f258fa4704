import { expect, it } from 'vitest'
import { configureCase, createLibraryDriver, runProxyCase } from './index.ts'

it.each([[403], ['refused'], [null], [[]], [{ typo: 1 }]])('fails a flow that expects %j', async (wanted) => {
  const to = { ip: '10.96.0.9', port: 80, protocol: 'TCP' }
  const flows = [{ from: { kind: 'pod', ip: '10.244.1.2' }, to, expect: wanted }]
  const results = await runProxyCase(createLibraryDriver(configureCase), { config: { nodeName: 'node-1' }, flows })
  expect(results).toMatchObject([{ outcome: 'failed', detail: expect.stringContaining('expected a mapping') }])
})
