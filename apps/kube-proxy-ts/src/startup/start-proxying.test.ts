// Tests the running proxy with a fake clock, scripted informers, and a fake iptables that can be made to fail.

import { once } from 'node:events'
import { createServer } from 'node:net'
import { createInformer } from '@kubewire/informer'
import { fakeClock, scriptedSource } from '@kubewire/informer/testing'
import { detectNodeIps, withDefaults } from '@kubewire/iptables-gen/config'
import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { initialHealth, isHealthy } from '../health/proxy-health.ts'
import { unprintableChain } from '../kernel/iptables.ts'
import { IptablesError } from '../kernel/iptables-errors.ts'
import { createProxyMetrics } from '../metrics/metrics.ts'
import { startProxying } from './start-proxying.ts'

const periodMs = 30_000
const tea = service('shop/tea', { clusterIP: '10.96.4.4' })
const teaAt = (address) => endpointSlice('shop/tea', [address])

afterAll(() => void vi.unstubAllEnvs())

function fakeKernel(family) {
  const kernel = { written: '', reads: 0, isBroken: false, hasCanary: false, hasRules: true }
  const iptables = {
    async save(table) {
      if (table === 'nat') kernel.reads++
      return ''
    },
    async restore(pieces) {
      if (kernel.isBroken) throw new IptablesError('IPT_RESTORE', 'line 3 failed')
      Object.assign(kernel, { written: kernel.written + pieces.join(''), hasRules: true })
    },
    ensureChain: async () => Object.assign(kernel, { hasCanary: true }),
    hasChain: async (_table, chain) => chain.endsWith('CANARY') && kernel.hasCanary,
    async listChain(table, chain) {
      if (!chain.startsWith('KUBE-')) return unprintableChain
      // A declaration flushes its chain, so the last transaction with one has the chain's rules.
      const lines = kernel.written
        .split(/^\*/m)
        .findLast((text) => text.startsWith(table) && text.includes(`:${chain} `))
        ?.split('\n')
      return (lines ?? []).filter((line) => line.startsWith(`-A ${chain} `)).join('\n')
    },
    hasRule: async () => kernel.hasRules,
  }
  return Object.assign(kernel, { usable: { kind: 'iptables', family, iptables, variant: 'nft' } })
}

function start({ late, brokenFamily } = {}) {
  // Make sure that no real program can be run.
  vi.stubEnv('PATH', '/does/not/exist')
  const [clock, stop, closers] = [fakeClock(), new AbortController(), []]
  const sources = {
    services: scriptedSource([tea]),
    slices: scriptedSource([teaAt('10.244.1.5')]),
    nodes: scriptedSource([node('edge', ['192.0.2.1'])]),
  }
  const informers = Object.fromEntries(Object.entries(sources).map(([name, source]) => [name, createInformer(source)]))
  for (const [name, informer] of Object.entries(informers)) if (name !== late) informer.start()
  const kernels = [4, 6].map((family) => Object.assign(fakeKernel(family), { isBroken: family === brokenFamily }))
  const log = { debug() {}, info() {}, warn() {}, error: vi.fn() }
  const shutdown = { signal: stop.signal, defer: (_name, close) => closers.push(close) }
  const healthState = { health: initialHealth, hasSynced: false }
  const metrics = createProxyMetrics(['IPv4', 'IPv6'])
  const events = []
  const shared = {
    ...{
      clock,
      healthState,
      metrics,
      nodeName: 'edge',
      nodeIps: detectNodeIps([], '192.0.2.1'),
      nodeInformer: informers.nodes,
    },
    options: { configuration: withDefaults(new Map()), log, shutdown },
    cluster: { request: async ({ body }) => events.push(body.reason) },
  }
  const started = startProxying(
    shared,
    kernels.map(({ usable }) => usable),
    informers,
    false,
  )
  onTestFinished(async () => {
    stop.abort()
    await Promise.all([...closers.map((close) => close()), ...Object.values(informers).map((one) => one.close())])
  })
  const metric = async (name) => Number(new RegExp(`${name}{.*IPv4.*} (.*)`).exec(await metrics.registry.text())?.[1])
  return {
    ...sources,
    informers,
    kernels,
    clock,
    healthState,
    started,
    log,
    events,
    metric,
    closers,
    isHealthy: () => isHealthy(healthState.health, clock.nowMs(), periodMs),
  }
}

async function running(options) {
  const proxy = start(options)
  await proxy.started
  await proxy.clock.advance(0)
  return proxy
}

it.each(['services', 'slices'])('writes no rules, and is not ready, until the %s are listed', async (late) => {
  const { informers, kernels, clock, healthState: state, started, events, closers } = start({ late })
  await vi.waitUntil(() => closers.length > 0, { timeout: 60_000, interval: 2 })
  await clock.advance(periodMs)
  expect([kernels[0].written, state.hasSynced]).toEqual(['', false])
  informers[late].start()
  await started
  expect([kernels[0].written, state.hasSynced]).toEqual([expect.stringContaining('10.244.1.5'), true])
  expect(events).toEqual(['KubeProxyDefaultMode', 'Starting'])
})

it('is ready only when every IP family with Services has synced, and retries a failed first sync', async () => {
  const { kernels, clock, healthState: state, isHealthy } = await running({ brokenFamily: 4 })
  await clock.advance(2 * periodMs)
  expect([state.hasSynced, isHealthy()]).toEqual([false, false])
  kernels[0].isBroken = false
  await clock.advance(periodMs)
  // The sync first looks for the rules of other modes, which takes real time.
  await vi.waitUntil(() => state.hasSynced, { timeout: 60_000, interval: 2 })
  expect(isHealthy()).toBe(true)
})

it('logs the sync failures of an IP family, but is unhealthy only while that family has a Service', async () => {
  const { services, clock, healthState: state, isHealthy, log } = await running({ brokenFamily: 6 })
  services.add(service('shop/headless', { clusterIP: 'None', ipFamilies: ['IPv6'] }))
  await clock.advance(3 * periodMs)
  expect([state.hasSynced, isHealthy(), log.error.mock.lastCall[1].family]).toEqual([true, true, 'IPv6'])
  const dual = service('shop/dual', {
    clusterIP: '10.96.4.5',
    clusterIPs: ['10.96.4.5', 'fd00::5'],
    ipFamilies: ['IPv4', 'IPv6'],
  })
  services.add(dual)
  await clock.advance(1000)
  expect(isHealthy()).toBe(false)
  services.delete(dual)
  await clock.advance(1000)
  expect(isHealthy()).toBe(true)
})

it('becomes unhealthy while a change cannot be applied, and applies it once iptables works again', async () => {
  const {
    slices,
    kernels: [kernel],
    clock,
    isHealthy,
    metric,
    log,
  } = await running()
  kernel.isBroken = true
  slices.modify(teaAt('10.244.1.6'))
  await clock.advance(2 * periodMs - 1)
  expect([
    isHealthy(),
    await metric('iptables_restore_failures_total'),
    await metric('partial_restore_failures_total'),
  ]).toEqual([true, 2, 1])
  await clock.advance(1)
  expect(isHealthy()).toBe(false)
  expect(log.error).toHaveBeenCalledWith(expect.stringContaining('iptables'), { family: 'IPv4', err: 'line 3 failed' })
  kernel.isBroken = false
  await clock.advance(periodMs)
  expect([isHealthy(), kernel.written]).toEqual([true, expect.stringContaining('10.244.1.6')])
})

it.each([
  ['a changed slice', ({ slices }) => slices.modify(teaAt('10.244.1.6')), '10.244.1.6'],
  ['a deleted slice', ({ slices }) => slices.delete(teaAt('10.244.1.5')), 'has no endpoints'],
  ['a new Service', ({ services }) => services.add(service('shop/milk', { clusterIP: '10.96.4.5' })), '10.96.4.5'],
  ['a deleted Service', ({ services }) => services.delete(tea), '-X KUBE-SVC-'],
])('applies %s without reading the kernel', async (_name, change, text) => {
  const proxy = await running()
  change(proxy)
  await proxy.clock.advance(1000)
  expect(proxy.kernels[0]).toMatchObject({ written: expect.stringContaining(text), reads: 1 })
})

it.each([
  ['topology.kubernetes.io/zone', 2],
  ['other', 1],
])('after a change of the Node label %s, has synced %i times in total', async (label, syncs) => {
  const { nodes, clock, metric } = await running()
  nodes.modify({ metadata: { name: 'edge', labels: { [label]: 'b' } } })
  await clock.advance(1000)
  expect(await metric('sync_proxy_rules_duration_seconds_count')).toBe(syncs)
})

it.each([
  ['does not read the kernel again while the rules are intact', {}, 3 * periodMs, 1],
  ['reads the kernel again after a flush', { hasCanary: false }, periodMs, 2],
  ['reads the kernel again after another program removed a rule', { hasRules: false }, 3 * periodMs, 2],
])('%s', async (_name, damage, afterMs, reads) => {
  const {
    kernels: [kernel],
    clock,
  } = await running()
  Object.assign(kernel, damage)
  await clock.advance(afterMs)
  expect(kernel).toMatchObject({ reads, hasRules: true, hasCanary: true })
})

it('opens a health check port once it is free, returns 503 while a sync is overdue, and closes it at shutdown', async () => {
  // Use a port below the ephemeral range, so that the kernel does not assign it to another socket.
  const port = 23_500 + (process.pid % 500)
  const holder = createServer()
  await once(holder.listen(port, '127.0.0.1'), 'listening')
  onTestFinished(() => void holder.close())
  const status = () =>
    fetch(`http://127.0.0.1:${port}/`).then(
      (response) => response.status,
      () => 'closed',
    )
  const { services, slices, kernels, clock, events, closers } = await running()
  const afterSomePeriods = (read) =>
    expect.poll(() => clock.advance(periodMs).then(read), { timeout: 60_000, interval: 5 })
  const localAt = (address) => endpointSlice('shop/tea', [{ addresses: [address], nodeName: 'edge' }])
  slices.modify(localAt('10.244.1.5'))
  services.modify({
    ...tea,
    spec: { ...tea.spec, type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort: port },
  })
  await afterSomePeriods(() => events).toContain('FailedToStartServiceHealthcheck')
  holder.close()
  const freedAtMs = clock.nowMs()
  await afterSomePeriods(status).toBe(200)
  expect(clock.nowMs() - freedAtMs).toBeLessThan(20 * periodMs)
  kernels[0].isBroken = true
  slices.modify(localAt('10.244.1.6'))
  await afterSomePeriods(status).toBe(503)
  for (const close of closers.splice(0).reverse()) await close()
  kernels[0].isBroken = false
  await clock.advance(periodMs)
  expect([await status(), kernels[0].written.includes('10.244.1.6')]).toEqual(['closed', false])
})

it('becomes unhealthy while a sync hangs, and does not start a concurrent sync after a flush', async () => {
  const {
    slices,
    kernels: [kernel],
    clock,
    isHealthy,
  } = await running()
  const restore = vi.spyOn(kernel.usable.iptables, 'restore').mockImplementationOnce(() => clock.sleep(3 * periodMs))
  slices.modify(teaAt('10.244.1.6'))
  kernel.hasCanary = false
  await clock.advance(2 * periodMs)
  const whileHanging = [isHealthy(), restore.mock.calls.length]
  await clock.advance(2 * periodMs)
  expect([whileHanging, isHealthy()]).toEqual([[false, 1], true])
})

it('stays healthy while iptables-save fails, without syncing again, and resyncs once when it works', async () => {
  const {
    kernels: [kernel],
    clock,
    isHealthy,
    metric,
  } = await running()
  const save = vi.spyOn(kernel.usable.iptables, 'save').mockRejectedValue(new Error('killed'))
  kernel.hasCanary = false
  await clock.advance(4 * periodMs)
  const syncs = () => metric('sync_proxy_rules_duration_seconds_count')
  expect([isHealthy(), await syncs()]).toEqual([true, 2])
  save.mockRestore()
  await clock.advance(3 * periodMs)
  expect(await syncs()).toBe(3)
})

it('waits minSyncPeriod between syncs, and reads the kernel every hour', async () => {
  const {
    slices,
    kernels: [kernel],
    clock,
  } = await running()
  for (const address of ['10.244.1.6', '10.244.1.7']) {
    slices.modify(teaAt(address))
    await clock.advance(400)
  }
  expect(kernel.written).not.toContain('10.244.1.7')
  await clock.advance(3_602_000)
  expect(kernel.reads).toBe(2)
})
