// The server inside another program.

import { Resolver } from 'node:dns/promises'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startDnsServer } from '@kubewire/coredns-ts'
import { definePlugin, pluginKit as dns } from '@kubewire/dns-core'
import { namespace, service } from '@kubewire/kube-model/testing'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, it, onTestFinished } from 'vitest'
import { startMockUpstream } from './mock-upstream.ts'

const patiently = { timeout: 30_000 }

async function start(lines, options = {}) {
  const log = []
  const server = await startDnsServer({
    corefile: `. {\n${lines}\n}`,
    port: 0,
    log: (text) => log.push(text),
    ...options,
  })
  onTestFinished(server.close)
  const resolver = new Resolver(lines.startsWith('loop') ? { timeout: 200, tries: 1 } : {})
  resolver.setServers([`127.0.0.1:${server.addresses[0].port}`])
  return { ...server, log, ask: (name) => resolver.resolve4(name).then(String, ({ code }) => code) }
}

const hostMaps = definePlugin({
  name: 'host_maps',
  watch: [{ kind: 'ConfigMap', namespace: 'shop' }],
  create: (_config, { cluster }) => ({
    handle({ name }) {
      const address = cluster.get('ConfigMap', 'hosts', 'shop')?.data[name.toLowerCase()]
      return address === undefined ? dns.next : dns.reply({ answer: [dns.addressRecord(name, 0, address)] })
    },
  }),
})

it.each(['kubeconfig', 'server'])('answers from a plugin, a cluster given by its %s, and an upstream', async (way) => {
  const api = await createMiniApiServer({ isPlainHttp: true })
  const upstream = await startMockUpstream()
  const dir = mkdtempSync(join(tmpdir(), 'kwtest-embedded-'))
  onTestFinished(() => Promise.all([api.close(), upstream.close(), rmSync(dir, { recursive: true })]))
  writeFileSync(join(dir, 'kubeconfig'), api.kubeconfig())
  api.apply(namespace('shop'))
  api.apply(service('shop/tea', { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] }))
  const cluster = way === 'server' ? { server: api.url } : { kubeconfig: join(dir, 'kubeconfig') }
  const lines = `host_maps\nkubernetes cluster.local\nforward . ${upstream.address}`
  const { ask } = await start(lines, { cluster, plugins: [hostMaps] })
  await expect.poll(() => ask('tea.shop.svc.cluster.local'), patiently).toBe('10.96.4.4')
  await expect.poll(() => ask('nas.test'), patiently).toBe('192.0.2.1')
  const metadata = { name: 'hosts', namespace: 'shop' }
  api.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'nas.test.': '192.0.2.7' } })
  await expect.poll(() => ask('nas.test'), patiently).toBe('192.0.2.7')
})

it('leaves the process alone, and frees its port', async () => {
  const handlers = () =>
    ['uncaughtException', 'unhandledRejection', 'SIGUSR1'].map((name) => process.listenerCount(name))
  const before = handlers()
  const { addresses, ask, close } = await start('bind 127.0.0.1\nreload\nhosts {\n192.0.2.7 a.test\n}')
  expect(addresses).toEqual([{ scheme: 'dns', address: '127.0.0.1', port: expect.any(Number) }])
  expect([await ask('a.test'), handlers()]).toEqual(['192.0.2.7', before])
  await close()
  expect(await ask('b.test')).toBe('ECONNREFUSED')
})

it('leaves no more descriptors open after ten servers than after one', async () => {
  const open = () => readdirSync('/proc/self/fd').length
  await (await start('whoami')).close()
  const afterOne = open()
  for (let i = 0; i < 9; i++) await (await start('whoami')).close()
  await expect.poll(open, patiently).toBeLessThanOrEqual(afterOne)
})

it('closes the server, not the program, on a forwarding loop', async () => {
  const { addresses, close } = await start('whoami')
  const [{ port }] = addresses
  await close()
  const { log, ask } = await start(`loop\nforward . 127.0.0.1:${port}`, { port })
  await expect.poll(() => log.join(''), patiently).toContain('[FATAL] plugin/loop')
  await expect.poll(() => ask('a.test'), patiently).toBe('ECONNREFUSED')
})

it.each([
  [{ corefile: '. {\nnope\n}' }, "Unknown directive 'nope'"],
  [{ corefile: undefined }, 'expected the text of a Corefile'],
  [{ cluster: 'kubeconfig' }, 'expected { kubeconfig'],
  [{ cluster: { kubeconfig: '/absent' }, corefile: '. {\nk8s_gateway a\n}' }, 'plugin/k8s_gateway: stat /absent'],
])('rejects %j', async (options, message) => {
  await expect(start('whoami', options)).rejects.toThrow(message)
})

it('gives a port to only one of two servers, and starts a third afterwards', async () => {
  const { addresses, close } = await start('whoami')
  await close()
  const both = await Promise.allSettled([1, 2].map(() => start('whoami', { port: addresses[0].port })))
  expect(both.map(({ reason }) => reason?.code ?? 'started').sort()).toEqual(['EADDRINUSE', 'started'])
  expect((await start('whoami')).isReady()).toBe(true)
})

it('is ready only while its plugins are, and until it closes', async () => {
  let isLoaded = false
  const slow = definePlugin({ name: 'slow', create: () => ({ handle: () => dns.next, isReady: () => isLoaded }) })
  const { isReady, close } = await start('slow', { plugins: [slow] })
  expect(isReady()).toBe(false)
  isLoaded = true
  expect(isReady()).toBe(true)
  await close()
  expect(isReady()).toBe(false)
})
