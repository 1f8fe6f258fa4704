// What a real API server pays for one proxy that signs in with its service account, beside kube-proxy. Needs root.
// `pnpm bench:api [--idle] [--also CHECKOUT]`: `--idle` adds three minutes of silence, and `--also` another version.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { originalBinary, startRealApiServer } from '../test/harness/api-server.ts'
import { keyPair, servingFlags } from '../test/harness/cluster-pki.ts'
import { createNetns } from '../test/harness/netns.ts'
import { changeSlice, fillCluster } from './api/objects.ts'
import { createProxyNode, type ProxyNode } from './api/proxy-node.ts'
import { imageCommand } from './image-command.ts'
import { median } from './median.ts'
import { cpuMs, residentMiB } from './process-usage.ts'

const services = 300
const rounds = 5
const updates = 200

const { values } = parseArgs({ options: { idle: { type: 'boolean' }, also: { type: 'string' } } })
const directory = mkdtempSync(join(tmpdir(), 'kwtest-api-cost-'))
const controlPlane = await createNetns('api')
const server = await startRealApiServer(controlPlane, servingFlags(directory))
writeFileSync(join(directory, 'token'), await fillCluster(server, services))
writeFileSync(join(directory, 'ca.crt'), keyPair('ca').cert + keyPair('root').cert)
const commands = {
  'kube-proxy': [originalBinary('kube-proxy')],
  'kube-proxy-ts': imageCommand('kube-proxy-ts'),
  ...(values.also ? { also: imageCommand('kube-proxy-ts', values.also) } : {}),
}
const nodes: ProxyNode[] = []
for (const [name, command] of Object.entries(commands))
  nodes.push(await createProxyNode(name, command, server, directory))

/** Measure → program → samples. */
const samples = new Map<string, Map<string, number[]>>()
for (let round = 0; round < rounds; round++) for (const node of nodes) await measureStart(node, round)
if (values.idle) await measureSilence()
console.log((await controlPlane.mustRun(originalBinary('kube-apiserver'), ['--version'])).trim())
console.table(Object.fromEntries([...samples].map(([measure, byName]) => [measure, medians(byName)])))
for (const part of [...nodes, server, controlPlane]) await part.close()
rmSync(directory, { recursive: true })

async function measureStart(node: ProxyNode, round: number): Promise<void> {
  const { balancer } = node
  const before = { bytes: balancer.bytes, cpuMs: cpuMs(server.pid), atMs: performance.now() }
  const proxy = await node.start()
  const after = { bytes: balancer.bytes, cpuMs: cpuMs(server.pid), atMs: performance.now() }
  // The server's own work over as long a time is subtracted.
  await sleep(after.atMs - before.atMs)
  const backgroundMs = cpuMs(server.pid) - after.cpuMs
  const startCpuMs = cpuMs(proxy.pid)
  record(node, {
    connections: balancer.open(),
    'start: kB': (after.bytes - before.bytes) / 1000,
    'start: server CPU, ms': after.cpuMs - before.cpuMs - backgroundMs,
    'start: CPU, ms': startCpuMs,
    'resident MiB': residentMiB(proxy.pid),
  })
  if (round % 2 === 0) {
    for (let at = 0; at < updates; at++) await changeSlice(server, at)
    await sleep(1500)
    record(node, {
      'update: kB': (balancer.bytes - after.bytes) / 1000 / updates,
      'update: CPU, ms': (cpuMs(proxy.pid) - startCpuMs) / updates,
    })
  }
  await proxy.stop()
}

async function measureSilence(): Promise<void> {
  for (const node of nodes) await node.start()
  await sleep(120_000)
  for (const node of nodes) record(node, { 'connections cut in 120 s': node.balancer.cut })
  await changeSlice(server, 0)
  await sleep(500)
  const atMs = performance.now()
  const notice = async (node: ProxyNode): Promise<void> => {
    await node.balancer.goSilent()
    record(node, { 'seconds to notice silence': (performance.now() - atMs) / 1000 })
  }
  await Promise.all(nodes.map(notice))
}

function record({ name }: ProxyNode, measured: Readonly<Record<string, number>>): void {
  for (const [measure, value] of Object.entries(measured)) {
    const byName = samples.get(measure) ?? new Map<string, number[]>()
    samples.set(measure, byName.set(name, [...(byName.get(name) ?? []), value]))
  }
}

function medians(byName: ReadonlyMap<string, readonly number[]>): Readonly<Record<string, number>> {
  return Object.fromEntries([...byName].map(([name, all]) => [name, Number(median(all).toFixed(2))]))
}
