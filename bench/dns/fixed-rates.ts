// The main table: CPU time and latency at the query rates of real clusters, beside CoreDNS and a C echo server.

import { readFileSync } from 'node:fs'
import { availableParallelism, loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { seeded } from '../../test/differential/seeded.ts'
import { questionEnd, replyTo, startMockUpstream, wireRecord } from '../../test/dns/mock-upstream.ts'
import { mustRun } from '../../test/harness/process.ts'
import { daemonNode } from '../image-command.ts'
import { cpuMs } from '../process-usage.ts'
import {
  compilePrograms,
  type RateLoad,
  type RateResult,
  type RateScene,
  type RateServer,
  sendLoad,
  startEcho,
  startServer,
} from './fixed-rate-servers.ts'
import type { Platform } from './platform-corefiles.ts'

interface Row extends RateLoad {
  readonly name: string
  /** The default is kubeadm. */
  readonly platform?: Platform
  /** CoreDNS's CPU time divided by that of coredns-ts. */
  readonly goal?: number
  /** Both servers are loaded at the same time, and not one after the other. */
  readonly isTogether?: boolean
  readonly hasFloor?: boolean
  /** A command for the API server. */
  readonly cluster?: string
  readonly delayMs?: number
  readonly loss?: number
}

const usual = { perSecond: 2000, seconds: 8 }
const together = { ...usual, isTogether: true }
const rows: readonly Row[] = [
  { name: '10,000/s', perSecond: 10_000, seconds: 6, goal: 2.2, hasFloor: true },
  { name: '2,000/s', perSecond: 2000, seconds: 10, goal: 2.2, hasFloor: true },
  { name: '200/s', perSecond: 200, seconds: 25, goal: 2.2, hasFloor: true, isTogether: true },
  { name: 'TCP, a connection per query, 1,000/s', perSecond: 1000, seconds: 5, mode: 'tcp', goal: 1, hasFloor: true },
  { name: 'TCP, kept connections, 2,000/s', perSecond: 2000, seconds: 4, mode: 'kept' },
  {
    name: '100 EndpointSlice changes a second, 1,000/s',
    ...together,
    perSecond: 1000,
    cluster: 'churn 100',
    goal: 1.5,
  },
  { name: 'relist, 2,000/s', ...together, cluster: 'relist' },
  { name: 'upstream takes 300 ms, 2,000/s', ...together, seconds: 6, delayMs: 300 },
  { name: 'upstream loses 2%, 2,000/s', ...together, seconds: 6, loss: 0.02 },
  { name: 'upstream is silent, 2,000/s', ...together, seconds: 6, loss: 1 },
  ...(['EKS', 'k3s', 'OpenShift'] as const).map((platform) => ({ name: '2,000/s', ...usual, platform, goal: 2 })),
  { name: '2,000/s', ...usual, platform: 'autopath', mode: 'autopath', goal: 2 },
  { name: '2,000/s', perSecond: 2000, seconds: 10, platform: 'k8s_gateway', goal: 2.2 },
]
/** On servers of its own, without a warm-up. */
const newServerRow: Row = {
  name: 'a new server, 2,000/s',
  ...usual,
  platform: 'autopath',
  mode: 'autopath',
  goal: 1.43,
}
const warmUp: RateLoad = { perSecond: 10_000, seconds: 5 }
/** As many lookups a second as `warmUp`, each with a third of the queries. */
const autopathWarmUp: RateLoad = { perSecond: 3300, seconds: 5, mode: 'autopath' }

const pair = (values: readonly number[], digits = 0): string => values.map((value) => value.toFixed(digits)).join(' / ')
const titleOf = ({ platform = 'kubeadm', name }: Row): string => `${platform}, ${name}`

/** Prints the rows whose title matches. `command` sends a line to the API server. */
export async function compareRates(scene: RateScene, only: RegExp, command: (line: string) => void): Promise<void> {
  await printHead(scene)
  console.log('| load | µs of CPU per query | ratio | goal | C echo, µs | p50, ms | p99, ms | queries | failed |')
  console.log(`|${' --- |'.repeat(9)}`)
  const wanted = rows.filter((row) => only.test(titleOf(row)))
  const showsIdle = only.test('idle')
  const notes: string[] = []
  for (const platform of new Set([
    ...(showsIdle ? ['kubeadm' as const] : []),
    ...wanted.map((row) => row.platform ?? 'kubeadm'),
  ])) {
    await withServers(scene, platform, async (servers, upstream) => {
      if (platform === 'kubeadm' && showsIdle) notes.push(await measureIdle(servers))
      const own = wanted.filter((row) => (row.platform ?? 'kubeadm') === platform)
      const firstLoad: RateLoad = platform === 'autopath' ? autopathWarmUp : warmUp
      // Together, so that the entries of both caches expire at the same time.
      if (own.length > 0) await Promise.all(servers.map((server) => sendLoad(server, firstLoad, 0, scene)))
      for (const row of own) {
        Object.assign(upstream, { delayMs: row.delayMs ?? 1, loss: row.loss ?? 0 })
        if (row.cluster !== undefined) command(row.cluster)
        console.log(await measureRow(row, servers, scene))
        command('churn 0')
      }
      notes.push(`${platform}: peak resident memory ${pair(servers.map((server) => statusMiB(server, 'VmHWM')))} MiB.`)
    })
  }
  if (only.test(titleOf(newServerRow)))
    await withServers(scene, 'autopath', async (servers) => console.log(await measureRow(newServerRow, servers, scene)))
  console.log(`\n${notes.join('\n')}\nLoad average at the end: ${loadavg()[0]?.toFixed(1)}.`)
}

/**
 * Starts both servers under the scene's CPU and memory limits, and prints how they cope with rising rates. The long form
 * stays at the lowest rate for four minutes, in which V8's rare bursts show, and does the same with `autopath`.
 */
export async function compareUnderLimits(scene: RateScene, isLong: boolean, only: RegExp): Promise<void> {
  await printHead(scene)
  const platforms: Platform[] = isLong ? ['EKS', 'autopath'] : ['EKS']
  for (const platform of platforms.filter((name) => only.test(name))) {
    const mode = platform === 'autopath' ? 'autopath' : 'udp'
    const firstLoad: RateLoad = { perSecond: 100, seconds: 15, mode }
    const laterLoads = [100, 250, 500].map((perSecond) => ({ ...firstLoad, perSecond }))
    if (isLong) laterLoads[0] = { ...firstLoad, seconds: 240 }
    const first: RateResult[] = []
    const loadAtOnce = async (server: RateServer): Promise<void> => {
      first.push(await sendLoad(server, firstLoad, 0, scene))
    }
    const loadLater = async (servers: readonly RateServer[]): Promise<void> => {
      const seconds = servers.map(({ startSeconds }) => startSeconds)
      const [own = 0, peer = 0] = seconds
      const ratio = (own / peer).toFixed(2)
      console.log(`${platform}: Ready after ${pair(seconds, 1)} s under ${scene.millicores}m, ${ratio} times as long.`)
      printLatencies('First', firstLoad, first)
      for (const [i, load] of laterLoads.entries())
        printLatencies('Next', load, await Promise.all(servers.map((server) => sendLoad(server, load, i + 1, scene))))
      const memory = (key: string): string => pair(servers.map((server) => statusMiB(server, key)))
      console.log(`Anonymous memory ${memory('RssAnon')} MiB, peak resident memory ${memory('VmHWM')} MiB.`)
    }
    await withServers(scene, platform, loadLater, loadAtOnce)
  }
}

function printLatencies(when: string, { seconds, perSecond }: RateLoad, results: readonly RateResult[]): void {
  const cell = cellsOf(results)
  const figures = [
    `p50 ${cell('p50', 2)} ms`,
    `p99 ${cell('p99', 1)} ms`,
    `${cell('slowPercent', 2)}% over 10 ms`,
    `${cell('microseconds')} µs of CPU per query`,
    `${cell('failed')} failed of ${cell('sent')}`,
  ]
  console.log(`${when} ${seconds} s, ${perSecond}/s: ${figures.join(', ')}`)
}

function cellsOf(results: readonly RateResult[]): (key: keyof RateResult, digits?: number) => string {
  return (key, digits) =>
    pair(
      results.map((result) => result[key]),
      digits,
    )
}

async function printHead({ dir, services, limitMiB }: RateScene): Promise<void> {
  await compilePrograms(dir)
  const version = (await mustRun({ program: daemonNode, args: ['-v'] })).trim()
  const machine = `${availableParallelism()} cores, load average ${loadavg()[0]?.toFixed(1)}`
  console.log(
    `${services} Services, Node ${version}, limit ${limitMiB} MiB, ${machine}. Pairs are coredns-ts / CoreDNS.\n`,
  )
}

async function withServers(
  scene: RateScene,
  platform: Platform,
  use: (servers: readonly RateServer[], upstream: { delayMs: number; loss: number }) => Promise<void>,
  onReady?: (server: RateServer) => Promise<void>,
): Promise<void> {
  const behaviour = { delayMs: 1, loss: 0 }
  const random = seeded(1).next
  const upstream = await startMockUpstream((query, send) => {
    if (random() >= behaviour.loss) setTimeout(send, behaviour.delayMs, aliasReply(query))
  })
  const servers: RateServer[] = []
  try {
    for (const which of ['coredns-ts', 'CoreDNS'] as const) {
      const server = await startServer(which, platform, upstream.address, scene)
      servers.push(server)
      await onReady?.(server)
    }
    await use(servers, behaviour)
  } finally {
    for (const server of servers) await server.stop()
    upstream.close()
  }
}

const alias = wireRecord(5, Buffer.from('\x04edge\x03cdn\x04test\x00', 'latin1'))

/** An alias with two addresses, as for a name behind a CDN. */
function aliasReply(query: Buffer): Buffer {
  const end = questionEnd(query)
  const type = query[end - 3] ?? 0
  if (type !== 1 && type !== 28) return replyTo(query, [])
  const addresses = [1, 2].map((last) => {
    const record = wireRecord(type, type === 1 ? [192, 0, 2, last] : [0x20, 1, 0x0d, 0xb8, ...new Uint8Array(11), last])
    // The owner is the target of the alias.
    record.writeUInt16BE(0xc000 | (end + 12))
    return record
  })
  return replyTo(query, [alias, ...addresses])
}

async function measureIdle(servers: readonly RateServer[]): Promise<string> {
  const used = (): number[] => servers.map(({ program }) => 1000 * cpuMs(program.pid))
  const started = used()
  await sleep(8000)
  const before = used()
  await sleep(10_000)
  const millicores = used().map((after, i) => (after - (before[i] ?? 0)) / 10_000)
  const memory = pair(servers.map((server) => statusMiB(server, 'RssAnon')))
  return `CPU until ready: ${pair(
    started.map((value) => value / 1e6),
    1,
  )} s. Idle: ${pair(millicores, 1)} millicores, ${memory} MiB anonymous.`
}

async function measureRow(row: Row, servers: readonly RateServer[], scene: RateScene): Promise<string> {
  const seed = rows.indexOf(row) + 1
  const results: RateResult[] = []
  if (row.isTogether) results.push(...(await Promise.all(servers.map((server) => sendLoad(server, row, seed, scene)))))
  else for (const server of servers) results.push(await sendLoad(server, row, seed, scene))
  let floor = ''
  if (row.hasFloor) {
    const echo = await startEcho(scene.dir, row)
    floor = (await sendLoad(echo, { ...row, seconds: 3 }, seed, scene).finally(echo.stop)).microseconds.toFixed(1)
  }
  const [own = 0, peer = 0] = results.map(({ microseconds }) => microseconds)
  const goal = row.goal === undefined ? '' : `${row.goal} ${peer / own >= row.goal ? 'ok' : 'MISSED'}`
  const cell = cellsOf(results)
  const cells = [
    cell('microseconds', 1),
    (peer / own).toFixed(2),
    goal,
    floor,
    cell('p50', 2),
    cell('p99', 2),
    cell('sent'),
    cell('failed'),
  ]
  return `| ${titleOf(row)} | ${cells.join(' | ')} |`
}

function statusMiB({ program }: RateServer, key: string): number {
  return Number(new RegExp(`${key}:\\s+(\\d+)`).exec(readFileSync(`/proc/${program.pid}/status`, 'utf8'))?.[1]) / 1024
}
