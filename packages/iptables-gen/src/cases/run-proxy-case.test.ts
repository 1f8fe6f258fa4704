import { expect, it } from 'vitest'
import { configureCase, createLibraryDriver, runProxyCase } from './index.ts'

it.each([[403], ['refused'], [null], [[]], [{ typo: 1 }]])('fails a flow that expects %j', async (wanted) => {
  const to = { ip: '10.96.0.9', port: 80, protocol: 'TCP' }
  const flows = [{ from: { kind: 'pod', ip: '10.244.1.2' }, to, expect: wanted }]
  const results = await runProxyCase(createLibraryDriver(configureCase), { config: { nodeName: 'node-1' }, flows })
  expect(results).toMatchObject([{ outcome: 'failed', detail: expect.stringContaining('expected a mapping') }])
})

it('fails only the flow whose client has an unknown kind', async () => {
  const to = { ip: '10.96.0.9', port: 80, protocol: 'TCP' }
  const flows = ['host', 'node'].map((kind) => ({ from: { kind, ip: '192.0.2.10' }, to, expect: { dnat: [] } }))
  const results = await runProxyCase(createLibraryDriver(configureCase), { config: { nodeName: 'node-1' }, flows })
  expect(results).toMatchObject([
    { outcome: 'failed', detail: 'expected node, pod or external as from.kind, found "host"' },
    { outcome: 'passed' },
  ])
})

it.each([
  [1, 'passed'],
  [7, 'failed'],
])('with only the stale conntrack entry 1, the deletion of entry %i has %s', async (id, outcome) => {
  const metadata = { namespace: 'a', name: 'dns', labels: { 'kubernetes.io/service-name': 'dns' } }
  const ports = [{ port: 53, protocol: 'UDP' }]
  const apply = [
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: '10.96.0.9', ports } },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata,
      addressType: 'IPv4',
      ports,
      endpoints: [{ addresses: ['10.244.1.5'] }],
    },
  ]
  const entry = {
    id: 1,
    protocol: 'UDP',
    origSrc: '10.244.1.2',
    origSrcPort: 4000,
    origDst: '10.96.0.9',
    origPort: 53,
    replySrc: '10.244.1.6',
    replyPort: 53,
  }
  const steps = [{ conntrackTable: [entry] }, { apply, conntrack: [{ op: 'delete', id }] }]
  const results = await runProxyCase(createLibraryDriver(configureCase), { config: { nodeName: 'node-1' }, steps })
  expect(results).toMatchObject([{ outcome }])
})
