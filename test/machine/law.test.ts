// The law of all three daemons. While the machine fails, a daemon keeps serving what it last confirmed, and says so. A minute
// after the failure it has the state of an undisturbed run. Here ports fail at random moments, in virtual time.
// That of the ingress is in packages/nginx-gen/src/control/sync/law.test.ts.

import { Resolver } from 'node:dns/promises'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createInformer } from '@kubewire/informer'
import { fakeClock, scriptedSource } from '@kubewire/informer/testing'
import { detectNodeIps, withDefaults } from '@kubewire/iptables-gen/config'
import { endpointSlice, node, service } from '@kubewire/kube-model/testing'
import * as fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import { createDaemonLog } from '../../apps/coredns-ts/src/process/daemon-log.ts'
import { serve } from '../../apps/coredns-ts/src/serve.ts'
import { initialHealth, isHealthy } from '../../apps/kube-proxy-ts/src/health/proxy-health.ts'
import { IptablesError } from '../../apps/kube-proxy-ts/src/kernel/iptables-errors.ts'
import { createProxyMetrics } from '../../apps/kube-proxy-ts/src/metrics/metrics.ts'
import { startProxying } from '../../apps/kube-proxy-ts/src/startup/start-proxying.ts'
import { metricSum } from '../conformance/proxy/read-metrics.ts'
import { createMemoryIptables } from '../conformance/proxy/words/memory-iptables.ts'

const runs = { numRuns: 12, endOnFailure: true }
const version = fc.integer({ min: 1, max: 9 })

/** Three times: changes, then an outage with more changes. Each change is followed by a pause of some quarter seconds. */
function histories(outage, change, maxPauseSeconds) {
  const quarters = fc.oneof(fc.nat(8), fc.nat(4 * maxPauseSeconds))
  const changes = (minLength) =>
    fc.array(
      fc.tuple(
        change,
        quarters.map((count) => count / 4),
      ),
      { minLength, maxLength: 3 },
    )
  return fc
    .array(fc.tuple(changes(0), outage, changes(1)), { minLength: 3, maxLength: 3 })
    .map((rounds) =>
      rounds.flatMap(([before, failing, during]) => [
        ...before.map(([change, seconds]) => ({ change, seconds })),
        ...during.map(([change, seconds]) => ({ change, seconds, failing })),
      ]),
    )
}

// No program of this machine can run, also not for a case that is still under way when its time is up.
vi.stubEnv('PATH', '/does/not/exist')
afterEach(() => void vi.useRealTimers())

/** An IPv4 cluster on a node with both families. `failing` is `FAMILY CALL`, or a family for all of its calls. */
async function startProxy(slices) {
  const [clock, stop, closers, memory] = [fakeClock(), new AbortController(), [], createMemoryIptables()]
  const services = [0, 1, 2].map((n) => service(`shop/s${n}`, { clusterIP: `10.96.4.${n + 1}` }))
  const sources = {
    services: scriptedSource(services),
    slices: scriptedSource(slices),
    nodes: scriptedSource([node('edge', ['192.0.2.1'])]),
  }
  const informers = Object.fromEntries(Object.entries(sources).map(([name, source]) => [name, createInformer(source)]))
  const [healthState, metrics] = [{ health: initialHealth }, createProxyMetrics(['IPv4', 'IPv6'])]
  const proxy = {
    clock,
    failing: undefined,
    put: (slice) => sources.slices.modify(slice),
    rules: () =>
      [...memory.tables.values()]
        .flatMap((chains) => [...chains.values()].flat())
        .sort()
        .join('\n'),
    isHealthy: () => isHealthy(healthState.health, clock.nowMs(), 30_000),
    failures: async () =>
      metricSum(await metrics.registry.text(), 'kubeproxy_sync_proxy_rules_iptables_restore_failures_total'),
    close() {
      stop.abort()
      return Promise.all([...closers.map((close) => close()), ...Object.values(informers).map((one) => one.close())])
    },
  }
  const usable = (family, kernel) => {
    const call =
      (name) =>
      async (...args) => {
        if (`${family} ${name}`.startsWith(proxy.failing)) throw new IptablesError('IPT_COMMAND', 'no fork')
        return kernel[name](...args)
      }
    const names = ['save', 'restore', 'listChain', 'ensureChain', 'hasChain', 'hasRule']
    return {
      kind: 'iptables',
      family,
      variant: 'nft',
      iptables: Object.fromEntries(names.map((name) => [name, call(name)])),
    }
  }
  for (const informer of Object.values(informers)) informer.start()
  const shutdown = { signal: stop.signal, defer: (_, close) => closers.push(close) }
  const options = { configuration: withDefaults(new Map()), log: createDaemonLog(false, () => {}), shutdown }
  const edge = { nodeName: 'edge', nodeIps: detectNodeIps([], '192.0.2.1'), nodeInformer: informers.nodes }
  const shared = { ...edge, clock, healthState, metrics, options, cluster: { request: async () => {} } }
  const ipv6 = { ...createMemoryIptables(), restore: async () => {} }
  await startProxying(shared, [usable(4, memory), usable(6, ipv6)], informers, false)
  return proxy
}

it('holds for kube-proxy-ts', async () => {
  const sliceOf = (at, n) => endpointSlice(`shop/s${at}`, [`10.244.${at}.${n}`])
  const history = histories(
    fc.constantFrom('4', '4 restore', '4 save', '4 has', '4 list', '6', '6 restore'),
    fc.tuple(fc.nat(2), version),
    100,
  )
  const property = fc.property(history, async (steps) => {
    const slices = [0, 1, 2].map((at) => sliceOf(at, 1))
    const proxy = await startProxy(slices)
    for (const {
      change: [at, n],
      seconds,
      failing,
    } of steps) {
      const [rules, failures] = [proxy.rules(), await proxy.failures()]
      proxy.failing = failing
      slices[at] = sliceOf(at, n)
      proxy.put(slices[at])
      await proxy.clock.advance(1000 * seconds)
      const isApplied = proxy.rules().includes(`10.244.${at}.${n}`)
      if (!isApplied && seconds > 31)
        expect([proxy.rules(), (await proxy.failures()) > failures]).toEqual([rules, true])
      if (seconds > 60 && (!isApplied || !failing?.startsWith('4'))) expect(proxy.isHealthy()).toBe(isApplied)
    }
    proxy.failing = undefined
    await proxy.clock.advance(60_000)
    const undisturbed = await startProxy(slices)
    expect([proxy.rules(), proxy.isHealthy()]).toEqual([undisturbed.rules(), true])
    await Promise.all([proxy.close(), undisturbed.close()])
  })
  await fc.assert(property, runs)
})

it('holds for coredns-ts', async () => {
  // Below the ephemeral range.
  const port = 14_500 + (process.pid % 500)
  const directory = fs.mkdtempSync(join(tmpdir(), 'law-'))
  const at = (name) => join(directory, name)
  const block = (zone, lines) => `${zone}.test {\nbind 127.0.0.1\n${lines}\n}\n`
  const inline = (zone, n) => block(zone, `reload 2s 0\nhosts /dev/null {\n10.0.0.${n} ${zone}.test\n}`)
  const zone = (n) => `@ 60 IN SOA ns admin ${n} 60 60 60 60\n@ 60 IN A 10.0.0.${n}\n`
  const rest = [
    'import custom/*.server\n',
    block('hosts', `hosts ${at('hosts')} {\nreload 2s\n}`),
    block('zone', `file ${at('zone')} {\nreload 2s\n}`),
    block('auto', `auto {\ndirectory ${at('auto')}\nreload 2s\n}`),
    block('forward', `forward . ${at('resolv.conf')}`),
  ].join('')
  const files = {
    corefile: ['Corefile', (n) => inline('corefile', n) + rest],
    import: ['custom/a.server', (n) => inline('import', n)],
    hosts: ['hosts', (n) => `10.0.0.${n} hosts.test\n`],
    zone: ['included', zone],
    auto: ['auto/db.auto.test', zone],
  }
  const names = Object.keys(files)
  let [failing, output, edits] = [undefined, '', 0]
  const write = (name, n) => {
    fs.writeFileSync(at(files[name][0]), files[name][1](n))
    fs.utimesSync(at(files[name][0]), ++edits, edits)
  }
  for (const name of ['custom', 'auto']) fs.mkdirSync(at(name))
  fs.writeFileSync(at('zone'), `$INCLUDE ${at('included')}\n`)
  fs.writeFileSync(at('resolv.conf'), 'nameserver 127.0.0.1\n')
  const real = { readFileSync: fs.readFileSync, readdirSync: fs.readdirSync }
  for (const [name, read] of Object.entries(real))
    fs[name] = (path, ...more) => {
      if (failing && String(path).startsWith(at(failing))) throw Object.assign(new Error('EIO'), { code: 'EIO' })
      return read(path, ...more)
    }
  syncBuiltinESMExports()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] })
  const log = createDaemonLog(false, (lines) => (output += lines))
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${port}`])
  const ask = (name) =>
    resolver.resolve4(`${name}.test`).then(
      ([address]) => Number(address.split('.')[3]),
      ({ code }) => code,
    )
  const pass = async (seconds) => {
    for (let left = seconds; left > 0; left--) {
      await vi.advanceTimersByTimeAsync(1000 * Math.min(left, 1))
      do await nextTurn()
      while (/Reloading\n(?![\s\S]*(?:Reloading complete|Restart failed))/.test(output))
    }
  }
  const outage = fc.constantFrom(
    '.',
    'custom',
    'auto',
    'zone',
    'resolv.conf',
    ...Object.values(files).map(([path]) => path),
  )
  const property = fc.property(histories(outage, fc.constantFrom(...names), 10), async (steps) => {
    const [written, confirmed] = [0, 1].map(() => Object.fromEntries(names.map((name) => [name, 1])))
    for (const name of names) write(name, 1)
    const serving = await serve({
      conf: at('Corefile'),
      defaultPort: port,
      extensionPath: '',
      udpBackendName: 'dgram',
      workerCount: 1,
      log,
    })
    try {
      for (const step of steps) {
        failing = step.failing
        output = ''
        write(step.change, ++written[step.change])
        await pass(step.seconds)
        for (const name of names) {
          const answer = await ask(name)
          expect(answer >= confirmed[name], `${name}: ${answer}`).toBe(true)
          confirmed[name] = answer
        }
        if (step.seconds > 4 && confirmed[step.change] < written[step.change]) expect(output).toMatch(/ERROR|WARNING/)
      }
      failing = undefined
      await pass(60)
      expect(await Promise.all(names.map(ask))).toEqual(Object.values(written))
    } finally {
      vi.useRealTimers()
      await serving.shutDown()
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] })
    }
  })
  await fc.assert(property, runs).finally(() => {
    Object.assign(fs, real)
    syncBuiltinESMExports()
    fs.rmSync(directory, { recursive: true })
  })
})
