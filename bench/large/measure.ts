// One program on the large cluster: from its start to the last object served, then single changes of an endpoint, from the
// API server to the answer, and what it holds in memory.

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { bundleDaemon } from '../../test/harness/daemon.ts'
import { createNetns, type Netns } from '../../test/harness/netns.ts'
import { poll } from '../../test/harness/poll.ts'
import type { RunningProgram } from '../../test/harness/process.ts'
import { median } from '../median.ts'
import { cpuMs, residentMiB } from '../process-usage.ts'
import { type ClusterSize, lastObjectsOf, probeAddresses } from './objects.ts'
import type { LargeScene, LargeSubject } from './subjects.ts'

/** What one program took; CPU and memory with its children. */
export interface LargeCosts {
  readonly name: string
  readonly readySeconds: number
  readonly readyCpuSeconds: number
  readonly residentMiB: number
  /** From the write at the API server until the new address is reached; the median. */
  readonly changeSeconds: number
  /** CPU of a change and of the second after it, on average. */
  readonly changeCpuSeconds: number
}

const restMs = 15_000
const pollMs = 25
const readyLimitMs = 600_000

/** Runs one program in a namespace of its own. */
export async function measureLarge(subject: LargeSubject, size: ClusterSize, changes: number): Promise<LargeCosts> {
  const netns = await createNetns('large')
  const dir = mkdtempSync(join(tmpdir(), 'kw-large-'))
  try {
    await prepareNode(netns, dir)
    const kubeconfig = join(dir, 'kubeconfig')
    const api = await startApi(netns, kubeconfig, size)
    const scene = { netns, dir, kubeconfig, last: lastObjectsOf(size) }
    return await measure(subject, scene, api, changes)
  } finally {
    await netns.close()
    rmSync(dir, { recursive: true, force: true })
  }
}

async function measure(
  subject: LargeSubject,
  scene: LargeScene,
  api: RunningProgram,
  changes: number,
): Promise<LargeCosts> {
  const command = subject.command(scene)
  const startMs = Date.now()
  const running = scene.netns.start(command)
  await waitUntilServing(running, subject, scene)
  const readySeconds = (Date.now() - startMs) / 1000
  const readyCpuSeconds = cpuMs(running.pid) / 1000
  await delay(restMs)
  const resident = residentMiB(running.pid)
  const walls: number[] = []
  const cpuBeforeMs = cpuMs(running.pid)
  for (let round = 1; round <= changes; round++) {
    const address = probeAddresses[round % 2] ?? ''
    const changedMs = Date.now()
    api.write(`${address}\n`)
    await waitFor(running, async () => (await subject.ask(scene)) === address, 120_000)
    walls.push((Date.now() - changedMs) / 1000)
    await delay(1000)
  }
  const changeCpuSeconds = (cpuMs(running.pid) - cpuBeforeMs) / 1000 / changes
  await running.stop('SIGTERM', 20_000)
  return {
    ...{ name: subject.name, readySeconds, readyCpuSeconds, residentMiB: resident },
    ...{ changeSeconds: median(walls), changeCpuSeconds },
  }
}

/** Waits until the program serves the last object of the cluster, and the probe. */
export async function waitUntilServing(
  running: RunningProgram,
  subject: LargeSubject,
  scene: LargeScene,
): Promise<void> {
  const isServing = async (): Promise<boolean> =>
    (await subject.isComplete(scene)) && (await subject.ask(scene)) === probeAddresses[0]
  await waitFor(running, isServing, readyLimitMs)
}

async function waitFor(running: RunningProgram, isTrue: () => Promise<boolean>, limitMs: number): Promise<void> {
  if (await poll(isTrue, (isDone) => isDone || !running.isRunning(), { limitMs, intervalMs: pollMs })) return
  const reason = running.isRunning() ? `not in ${limitMs / 1000} s` : 'it ended'
  throw new Error(`${reason}: ${running.output().slice(-500)}`)
}

async function startApi(netns: Netns, kubeconfig: string, size: ClusterSize): Promise<RunningProgram> {
  const { services, endpoints, ingresses } = size
  const main = await bundleDaemon('bench/large/cluster-process.ts')
  const words = [main, kubeconfig, String(services), String(endpoints), String(ingresses)]
  const api = netns.start({ program: process.execPath, args: ['--max-old-space-size=6000', ...words] })
  await api.waitUntil(() => existsSync(kubeconfig) && api.output().includes('ready'), 300_000)
  return api
}

/** Adds the node's addresses, and starts the probe's backend: an nginx that responds with its own address. */
export async function prepareNode(netns: Netns, dir: string): Promise<void> {
  await netns.addAddresses(['192.0.2.11', ...probeAddresses])
  await netns.addRoute('10.96.0.0/12', 'dev', 'lo')
  const file = join(dir, 'backend.conf')
  const listen = probeAddresses.map((address) => `listen ${address}:8080;`).join(' ')
  writeFileSync(
    file,
    `daemon off; pid ${join(dir, 'backend.pid')}; worker_processes 1; events {}
http { access_log off; server { ${listen} location / { return 200 $server_addr; } } }`,
  )
  netns.start({ program: 'nginx', args: ['-p', dir, '-c', file, '-e', 'stderr'] })
}
