// The cost of a start in a small cluster: CPU time until everything is served, and memory both then and after the load
// of large/fixed-load.ts. Child processes count. The programs start in turn, against a real API server. Needs root and dnsperf.
// `pnpm bench:start [--rounds N] [--baseline CHECKOUT] [PROGRAM...]`; a baseline adds the daemons of another version.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { KubeObject } from '@kubewire/kube-model'
import { startRealApiServer } from '../test/harness/api-server.ts'
import { bundleDaemon } from '../test/harness/daemon.ts'
import { createNetns } from '../test/harness/netns.ts'
import { prepareNode, waitUntilServing } from './large/measure.ts'
import { clusterOf, lastObjectsOf } from './large/objects.ts'
import { type LargeSubject, subjects } from './large/subjects.ts'
import { median } from './median.ts'
import { anonymousMiB, cpuMs, pssMiB, residentMiB } from './process-usage.ts'

interface Contender {
  readonly subject: LargeSubject
  readonly checkout?: string
  readonly samples: Record<string, number>[]
}

const size = { services: 50, endpoints: 3, ingresses: 100 }
const idleMs = 2000
const upstreamPort = 5353
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '5' }, baseline: { type: 'string' } },
})
const names = positionals.length > 0 ? positionals : Object.keys(subjects).filter((name) => !name.endsWith('-legacy'))
const contenders = names.flatMap(contendersOf)

const netns = await createNetns('start')
const directory = mkdtempSync(join(tmpdir(), 'kubewire-start-'))
await prepareNode(netns, directory)
netns.start({
  program: process.execPath,
  args: [await bundleDaemon('bench/dns/upstream-process.ts'), String(upstreamPort)],
})
const server = await startRealApiServer(netns)
try {
  for (const object of clusterOf(size)) await write('POST', object)
  for (let round = 0; round < Number(values.rounds); round++) for (const contender of contenders) await start(contender)
  console.table(contenders.map(rowOf))
} finally {
  await server.close()
  await netns.close()
  rmSync(directory, { recursive: true })
}

function contendersOf(name: string): Contender[] {
  const subject = subjects[name]
  if (subject === undefined) throw new Error(`expected one of ${Object.keys(subjects).join(', ')}, found ${name}`)
  const current = { subject, samples: [] }
  if (values.baseline === undefined || !name.includes('-ts')) return [current]
  return [current, { subject, checkout: values.baseline, samples: [] }]
}

async function write(method: 'POST' | 'PUT', object: KubeObject): Promise<void> {
  const { apiVersion = '', kind = '', metadata } = object
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
  const namespace = metadata?.namespace === undefined ? '' : `/namespaces/${metadata.namespace}`
  const resource = kind === 'Ingress' ? 'ingresses' : `${kind.toLowerCase()}s`
  const name = method === 'PUT' ? `/${metadata?.name}` : ''
  const { status, body } = await server.request(method, `${group}${namespace}/${resource}${name}`, { body: object })
  if (status >= 300) throw new Error(`failed to write ${kind} ${metadata?.name}: ${JSON.stringify(body)}`)
}

async function start({ subject, checkout, samples }: Contender): Promise<void> {
  await netns.mustRun('nft', ['flush', 'ruleset'])
  const scene = {
    netns,
    dir: mkdtempSync(join(directory, 'run-')),
    kubeconfig: server.kubeconfig,
    hasProtobuf: true,
    dnsUpstream: `127.0.0.1:${upstreamPort}`,
    last: lastObjectsOf(size),
    ...(checkout === undefined ? {} : { checkout }),
  }
  const running = netns.start(subject.command(scene))
  await waitUntilServing(running, subject, scene)
  const startCpuMs = cpuMs(running.pid)
  await sleep(idleMs)
  const atStart = { 'CPU until ready, ms': startCpuMs, 'PSS, MiB': pssMiB(running.pid) }
  await subject.load({ ...scene, ask: () => subject.ask(scene), replace: (object) => write('PUT', object) })
  await sleep(idleMs)
  samples.push({
    ...atStart,
    'resident after load': residentMiB(running.pid),
    'anonymous after load': anonymousMiB(running.pid),
  })
  await running.stop('SIGTERM', 20_000)
}

function rowOf({ subject, checkout, samples }: Contender): Record<string, string | number> {
  const medianOf = (column: string): number => Math.round(median(samples.map((sample) => sample[column] ?? Number.NaN)))
  return {
    program: checkout === undefined ? subject.name : `${subject.name}, baseline`,
    ...Object.fromEntries(Object.keys(samples[0] ?? {}).map((column) => [column, medianOf(column)])),
  }
}
