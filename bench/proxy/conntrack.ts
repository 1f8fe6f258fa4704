// The deletion of stale UDP conntrack entries: very many flows to one endpoint, and many endpoints among other flows.

import { setTimeout as delay } from 'node:timers/promises'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { type ProxyProgram, type ProxyScene, startProxyScene, until } from './scene.ts'

type Row = Readonly<Record<string, number>>

const ports = [{ name: 'dns', port: 53, protocol: 'UDP' as const }]
const services = [
  service('shop/web', { clusterIP: '10.96.4.4' }),
  service('shop/dns', { clusterIP: '10.96.0.10', ports }),
  service('shop/logs', { clusterIP: '10.96.0.20', ports }),
]

/** Milliseconds from each API write to its effect in the kernel. `flows` has to be below `nf_conntrack_max`. */
export function measureManyFlows(program: ProxyProgram, flows: number): Promise<Row> {
  return withScene(program, async (scene) => {
    const idle = await move(scene, 'shop/web', ['10.244.2.2'])
    await insert(scene, flows, '10.96.0.10', ['10.244.1.5'])
    const startMs = Date.now()
    await move(scene, 'shop/dns', ['10.244.1.6'])
    const busy = await move(scene, 'shop/web', ['10.244.2.3'])
    await until(async () => (await entries(scene)) < fewEntries)
    return { 'change without flows': idle, 'change with flows': busy, 'flows deleted': Date.now() - startMs }
  })
}

/** Replaces 200 endpoints with five flows each, among 20,000 unrelated flows, and then the endpoint of another Service. */
export function measureManyEndpoints(program: ProxyProgram): Promise<Row> {
  const pods = (network: number): string[] => Array.from({ length: 200 }, (_, i) => `10.244.${network}.${i + 1}`)
  return withScene(program, async (scene) => {
    await move(scene, 'shop/logs', pods(10))
    await delay(1000)
    await insert(scene, 20_000, '198.51.100.1', ['198.51.100.1'])
    await insert(scene, 1000, '10.96.0.20', pods(10))
    await insert(scene, 100, '10.96.0.10', ['10.244.1.5'])
    const [startMs, cpuMs] = [Date.now(), scene.cpuMs()]
    await move(scene, 'shop/logs', pods(11))
    await move(scene, 'shop/dns', ['10.244.1.6'])
    await until(async () => (await entries(scene)) < 20_000 + fewEntries)
    const deletedMs = Date.now() - startMs
    await delay(1000)
    return { 'flows deleted': deletedMs, CPU: scene.cpuMs() - cpuMs }
  })
}

// More than the TCP connections to the API server.
const fewEntries = 50

async function withScene(program: ProxyProgram, measure: (scene: ProxyScene) => Promise<Row>): Promise<Row> {
  const scene = await startProxyScene(program, ['--proxy-mode=iptables'], services)
  try {
    await move(scene, 'shop/web', ['10.244.2.1'])
    await move(scene, 'shop/dns', ['10.244.1.4'])
    await move(scene, 'shop/dns', ['10.244.1.5'])
    await delay(2000)
    return await measure(scene)
  } finally {
    await scene.close()
  }
}

async function move({ netns, put }: ProxyScene, name: string, addresses: string[]): Promise<number> {
  const startMs = Date.now()
  await put(endpointSlice(name, addresses, name === 'shop/web' ? {} : { ports }))
  await until(async () => (await netns.mustRun('iptables-save', ['-t', 'nat'])).includes(`${addresses[0]}:`))
  return Date.now() - startMs
}

async function entries({ netns }: ProxyScene): Promise<number> {
  return Number(await netns.mustRun('conntrack', ['-C']))
}

async function insert(
  scene: ProxyScene,
  flows: number,
  destination: string,
  endpoints: readonly string[],
): Promise<void> {
  const before = await entries(scene)
  const lines = Array.from({ length: flows }, (_, i) => {
    const [client, port] = [`10.245.0.${1 + (i >> 15)}`, 1024 + (i % 32_768)]
    const reply = `-r ${endpoints[i % endpoints.length]} -q ${client} --reply-port-src 53 --reply-port-dst ${port}`
    return `-I -p udp -t 1200 -s ${client} -d ${destination} --sport ${port} --dport 53 ${reply}\n`
  })
  // conntrack opens /dev/stdin, which fails on the socket that Node.js gives it.
  await scene.netns.mustRun('sh', ['-c', 'cat | conntrack -R -'], { input: lines.join(''), timeoutMs: 300_000 })
  if ((await entries(scene)) < before + flows - fewEntries)
    throw new Error(`the kernel did not take ${flows} entries; see nf_conntrack_max`)
}
