// The flat layout beside kube-proxy's nftables mode, among 1,000 Services: the kernel's time for the first packet of a flow
// at several numbers of endpoints, and the cost of removing one endpoint of 3,000.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { endpointSlice, service } from '@kubewire/kube-model/testing'
import { connectNetns, createNetns, type Netns } from '../../test/harness/netns.ts'
import { median } from '../median.ts'
import { clusterOf } from './objects.ts'
import { type ProxyScene, startProxyScene, until } from './scene.ts'

const counts = [1, 4, 5, 16, 17, 100, 2049, 3000]
const ports = [{ name: 'udp', port: 80, protocol: 'UDP' as const }]
const packets = 10_000
const rounds = 15

const podAt = (i: number): string => `10.244.${1 + (i >> 7)}.${1 + (i & 127)}`
const addressOf = (count: number): string => `10.97.0.${counts.indexOf(count) + 1}`

function sliceOf(count: number, part: number, removed = 0): object {
  const pods = Array.from({ length: Math.min(100, count - part * 100) }, (_, i) => podAt(part * 100 + i))
  return endpointSlice(`bench/s-${count}`, pods.slice(removed), { ports, suffix: String(part) })
}

/** Prints both tables. */
export async function compareLargeServices(): Promise<void> {
  const objects = counts.flatMap((count) => [
    service(`bench/s-${count}`, { clusterIP: addressOf(count), ports }),
    ...Array.from({ length: Math.ceil(count / 100) }, (_, part) => sliceOf(count, part)),
  ])
  const nodes: { readonly scene: ProxyScene; readonly client: Netns }[] = []
  const directory = mkdtempSync(join(tmpdir(), 'kwbench-'))
  try {
    const sender = join(directory, 'first-packets')
    execFileSync('cc', ['-O2', '-o', sender, join(import.meta.dirname, 'first-packets.c')])
    const removals: Record<string, object> = {}
    for (const program of ['kube-proxy-ts', 'kube-proxy'] as const) {
      const flags = ['--proxy-mode=nftables', ...(program === 'kube-proxy' ? [] : ['--nftables-layout=flat'])]
      const scene = await startProxyScene(program, flags, [...clusterOf(1000, 3), ...objects])
      nodes.push({ scene, client: await connectClient(scene.netns) })
      removals[program] = await measureRemoval(scene)
      await scene.proxy.stop('SIGKILL')
    }
    console.log('removing the lowest of 3,000 endpoints, medians, ms')
    console.table(removals)
    const rows: object[] = []
    for (const count of counts) {
      const best = nodes.map(() => Number.POSITIVE_INFINITY)
      for (let round = 0; round < rounds; round++)
        for (const [at, { scene, client }] of nodes.entries()) {
          await scene.netns.mustRun('conntrack', ['-F'])
          const ns = Number(await client.mustRun(sender, [addressOf(count), '80', String(packets)]))
          if (Number(await scene.netns.mustRun('conntrack', ['-C'])) < packets * 0.99)
            throw new Error('packets were not forwarded')
          best[at] = Math.min(best[at] ?? ns, ns)
        }
      const [flat = 0, theirs = 0] = best
      rows.push({ endpoints: count, 'flat, ns': flat, 'kube-proxy, ns': theirs, ratio: (flat / theirs).toFixed(2) })
    }
    console.log(`first packet of a flow, best of ${rounds} rounds`)
    console.table(rows)
  } finally {
    for (const { scene, client } of nodes) await Promise.all([scene.close(), client.close()])
    rmSync(directory, { recursive: true })
  }
}

/** The client's namespace is also the route to the Pods, and drops what comes back to it. */
async function connectClient(node: Netns): Promise<Netns> {
  const client = await createNetns('client')
  await connectNetns(
    { netns: node, device: 'eth0', addresses: ['192.0.2.11/24'] },
    { netns: client, device: 'eth0', addresses: ['192.0.2.12/24'] },
  )
  await node.setSysctl('net.ipv4.ip_forward', 1)
  for (const device of ['all', 'eth0']) await node.setSysctl(`net.ipv4.conf.${device}.send_redirects`, 0)
  await node.addRoute('default', 'via', '192.0.2.12')
  await client.addRoute('default', 'via', '192.0.2.11')
  await client.setSysctl('net.ipv4.ip_forward', 0)
  return client
}

async function measureRemoval(scene: ProxyScene): Promise<object> {
  const costs: { readonly cpuMs: number; readonly syncMs: number }[] = []
  await until(async () => (await scene.syncs()).count > 0)
  await delay(3000)
  for (let removed = 1; removed <= 9; removed++) {
    const before = await scene.syncs()
    const cpuMs = scene.cpuMs()
    await scene.put(sliceOf(3000, 0, removed))
    // Asking for metrics costs CPU, so the wait comes first.
    await delay(1000)
    const spentMs = scene.cpuMs() - cpuMs
    await until(async () => (await scene.syncs()).count > before.count)
    costs.push({ cpuMs: spentMs, syncMs: (await scene.syncs()).ms - before.ms })
  }
  return {
    CPU: Math.round(median(costs.map((one) => one.cpuMs))),
    sync: Math.round(median(costs.map((one) => one.syncMs))),
  }
}
