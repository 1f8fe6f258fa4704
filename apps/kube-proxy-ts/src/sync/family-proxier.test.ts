import { createLog, systemClock } from '@kubewire/daemon-kit'
import { detectNodeIps, familyOptions, withDefaults } from '@kubewire/iptables-gen/config'
import { snapshotOf } from '@kubewire/kube-model'
import { service } from '@kubewire/kube-model/testing'
import { expect, it, vi } from 'vitest'
import { createProxyMetrics } from '../metrics/metrics.ts'
import { createFamilyProxier } from './family-proxier.ts'

function proxierWith(list, apply = async () => undefined, more = {}) {
  const facts = { nodeName: 'a', nodeIps: detectNodeIps([], '0.0.0.0'), interfaceAddresses: [] }
  const proxier = createFamilyProxier({
    family: 4,
    backend: { prefetchInstalledRules() {}, apply },
    conntrack: { list, remove: async () => [] },
    healthPorts: { setServices() {}, setLocalEndpointCounts() {} },
    metrics: createProxyMetrics([]),
    clock: systemClock,
    log: createLog({ format: 'json', write() {} }),
    snapshot: () => snapshotOf([service('a/dns', { clusterIP: '10.96.0.10', ports: [{ port: 53, protocol: 'UDP' }] })]),
    getGeneratorOptions: () => familyOptions(withDefaults(new Map()), facts, 4),
    onSyncSuccess() {},
    ...more,
  })
  const metadata = { name: 'dns-1', namespace: 'a', labels: { 'kubernetes.io/service-name': 'dns' } }
  proxier.recordSliceChange(
    {
      metadata,
      addressType: 'IPv4',
      ports: [{ name: '', port: 53, protocol: 'UDP' }],
      endpoints: [{ addresses: ['10.244.1.5'] }],
    },
    false,
  )
  return proxier
}

it('keeps syncing while a conntrack listing hangs', async () => {
  const list = vi.fn(() => new Promise(() => {}))
  const proxier = proxierWith(list)
  expect([await proxier.sync(), await proxier.sync()]).toEqual([true, true])
  expect(list).toHaveBeenCalledOnce()
})

it('retries a failed conntrack cleanup without another change', async () => {
  const list = vi.fn().mockRejectedValueOnce(new Error('busy')).mockResolvedValue([])
  const proxier = proxierWith(list)
  await proxier.sync()
  await proxier.flowCleaner.idle()
  expect(list).toHaveBeenCalledTimes(2)
})

it('keeps a request for a full sync that arrives during a sync', async () => {
  const apply = vi.fn(async () => undefined)
  const proxier = proxierWith(async () => [], apply)
  const first = proxier.sync()
  proxier.forceFullSync()
  await first
  await proxier.sync()
  await proxier.sync()
  expect(apply.mock.calls.map(([, , isFull]) => isFull)).toEqual([true, true, false])
})

it('cleans up conntrack after the successful sync that follows a failed one', async () => {
  const list = vi.fn(async () => [])
  const proxier = proxierWith(list, vi.fn().mockRejectedValueOnce(new Error('flushed')).mockResolvedValue(undefined))
  expect([await proxier.sync(), await proxier.sync()]).toEqual([false, true])
  await proxier.flowCleaner.idle()
  expect(list).toHaveBeenCalledOnce()
})

it('runs a full sync once an hour, and after a failure', async () => {
  const apply = vi.fn(async () => undefined)
  let minutes = 0
  const proxier = proxierWith(async () => [], apply, { clock: { ...systemClock, nowMs: () => minutes * 60_000 } })
  for (minutes of [10, 69, 70, 71, 72, 73]) {
    if (minutes === 71) apply.mockRejectedValueOnce(new Error('flushed'))
    await proxier.sync()
  }
  expect(apply.mock.calls.map(([, , isFull]) => isFull)).toEqual([true, false, true, false, true, false])
})

it('updates the health checks only after the kernel has accepted the rules', async () => {
  const [setServices, setCounts, onSuccess] = [vi.fn(), vi.fn(), vi.fn()]
  const apply = vi.fn().mockRejectedValueOnce(new Error('flushed')).mockResolvedValue(undefined)
  const proxier = proxierWith(async () => [], apply, {
    healthPorts: { setServices, setLocalEndpointCounts: setCounts },
    onSyncSuccess: onSuccess,
  })
  for (const calls of [0, 1]) {
    await proxier.sync()
    for (const told of [setServices, setCounts, onSuccess]) expect(told).toHaveBeenCalledTimes(calls)
  }
})

it.each([
  ['scheduleFullSync', true],
  ['forceFullSync', false],
])('runs one full sync after %s, which is routine: %s', async (method, isRoutine) => {
  const apply = vi.fn(async () => undefined)
  const proxier = proxierWith(async () => [], apply)
  await proxier.sync()
  proxier[method]()
  await proxier.sync()
  await proxier.sync()
  expect(apply.mock.calls.map((args) => args.slice(2).join())).toEqual([
    'true,false',
    `true,${isRoutine}`,
    'false,true',
  ])
})
