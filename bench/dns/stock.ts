// kubeadm's Corefile under its memory limit: CPU time and memory beside CoreDNS, and a soak test of the same loads.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../test/dns/daemon-world.ts'
import { startMockUpstream } from '../../test/dns/mock-upstream.ts'
import { stockCorefile } from '../../test/dns/stock-corefile.ts'
import { mustRun, type RunningProgram, startProgram } from '../../test/harness/process.ts'
import { coreDnsBinary } from '../coredns-binary.ts'
import { daemonNode, imageCommand } from '../image-command.ts'
import { median } from '../median.ts'
import { cpuMs } from '../process-usage.ts'
import { createMemoryCgroup } from './memory-cgroup.ts'
import { overloads, type StockLoad, stockLoads, stockUpstream } from './stock-loads.ts'

/** Where and how the servers run. */
export interface StockScene {
  readonly dir: string
  readonly kubeconfig: string
  /** 0 for no limit. */
  readonly limitMiB: number
}

interface Server {
  readonly port: number
  readonly program: RunningProgram
}

/** Prints a row for each load whose name matches. Loads share the servers, so memory adds up as it does in a cluster. */
export async function compareStock(scene: StockScene, rounds: number, only: RegExp): Promise<void> {
  const commands = [imageCommand('coredns-ts'), [coreDnsBinary()]]
  const loads = stockLoads.filter(({ name }) => only.test(name))
  const version = (await mustRun({ program: daemonNode, args: ['-v'] })).trim()
  console.log(`kubeadm's Corefile, Node ${version}, limit ${scene.limitMiB} MiB. Pairs are coredns-ts / CoreDNS.`)
  console.log(
    '| load | µs of CPU a query | ratio | goal | peak RSS so far, MiB | lost or wrong |\n|---|---|---|---|---|---|',
  )
  for (const directive of new Set(loads.map((load) => load.directive))) {
    await withServers(scene, commands, directive, async (servers) => {
      for (const load of loads)
        if (load.directive === directive) console.log(await measureRow(scene, load, servers, rounds))
    })
  }
}

/** Cycles through every load against one coredns-ts; throws when it exits. */
export async function soakStock(scene: StockScene, minutes: number): Promise<void> {
  const directives = stockLoads.map(({ directive = '' }) => directive).join('\n')
  const loads = [...stockLoads, ...overloads]
  await withServers(scene, [imageCommand('coredns-ts')], directives, async ([server]) => {
    const endMs = Date.now() + minutes * 60_000
    while (server !== undefined && Date.now() < endMs) {
      for (const load of loads) {
        const { sent, bad } = await runLoad(
          server,
          { ...load, flags: `-Q 15000 ${load.flags ?? ''}` },
          writeQueries(scene, load),
        )
        console.log(`${load.name}: ${sent} queries, ${bad} lost or wrong, peak RSS ${peakMiB(server)} MiB`)
      }
    }
  })
  console.log(`passed: still serving after ${minutes} minutes under ${scene.limitMiB} MiB`)
}

async function withServers(
  { dir, kubeconfig, limitMiB }: StockScene,
  commands: readonly string[][],
  directive: string | undefined,
  use: (servers: readonly Server[]) => Promise<void>,
): Promise<void> {
  const upstream = await startMockUpstream(stockUpstream)
  const cleanUps: (() => unknown)[] = [upstream.close]
  const servers: Server[] = []
  try {
    for (const command of commands) {
      const [port = 0, other0, other1, other2] = await freePorts(4)
      const values: Record<string, unknown> = { port, other0, other1, other2, kubeconfig }
      const corefile = join(dir, `Corefile-${port}`)
      writeFileSync(
        corefile,
        stockCorefile(upstream.address, directive).replaceAll(/\{\{(\w+)\}\}/g, (_, key: string) => `${values[key]}`),
      )
      const cgroup = limitMiB === 0 ? undefined : createMemoryCgroup(`kubewire-bench-${port}`, limitMiB)
      const [file = '', ...args] = [...(cgroup?.prefix ?? []), ...command, '-conf', corefile]
      const program = startProgram({ program: file, args, env: { GOMAXPROCS: '1' } })
      cleanUps.push(() => program.stop('SIGKILL').then(cgroup?.remove))
      const isReady = async (): Promise<boolean> =>
        program.output().includes('CoreDNS-') && (await fetch(`http://127.0.0.1:${other2}/ready`)).ok
      await program.waitUntil(isReady, 60_000)
      servers.push({ port, program })
    }
    await use(servers)
  } finally {
    for (const cleanUp of cleanUps) await cleanUp()
  }
}

async function measureRow(
  scene: StockScene,
  load: StockLoad,
  servers: readonly Server[],
  rounds: number,
): Promise<string> {
  const results = servers.map((server) => ({ server, costs: [] as number[], bad: 0 }))
  // Round 0 warms up.
  for (let round = 0; round <= rounds; round++) {
    const file = writeQueries(scene, load)
    for (const result of round % 2 === 0 ? results : results.toReversed()) {
      const { microseconds, bad } = await runLoad(result.server, load, file)
      result.bad += bad
      if (round > 0) result.costs.push(microseconds)
    }
  }
  const [own = 0, peer = 0] = results.map(({ costs }) => median(costs))
  const goal = load.goal === undefined ? '' : `${load.goal} ${peer / own >= load.goal ? 'ok' : 'MISSED'}`
  const cells = [
    load.name,
    `${own.toFixed(1)} / ${peer.toFixed(1)}`,
    (peer / own).toFixed(2),
    goal,
    servers.map(peakMiB).join(' / '),
    results.map(({ bad }) => bad).join(' / '),
  ]
  return `| ${cells.join(' | ')} |`
}

let lookups = 0

function writeQueries({ dir }: StockScene, { lookup, queries = 40_000 }: StockLoad): string {
  const lines: string[] = []
  while (lines.length < queries) lines.push(...[lookup(lookups++)].flat())
  const file = join(dir, 'queries')
  writeFileSync(file, `${lines.join('\n')}\n`)
  return file
}

async function runLoad(
  { port, program }: Server,
  { name, flags = '', rcodes = 'NOERROR' }: StockLoad,
  file: string,
): Promise<{ microseconds: number; sent: number; bad: number }> {
  const beforeMs = cpuMs(program.pid)
  const args = ['-d', file, ...`-s 127.0.0.1 -p ${port} -l 20 -c 8 -q 100 -t 2 -n 1 ${flags}`.trim().split(' ')]
  const text = await mustRun({ program: 'dnsperf', args, timeoutMs: 60_000 })
  if (!program.isRunning())
    throw new Error(`the server exited during "${name}": ${JSON.stringify(await program.ended)}`)
  const total = (label: string): number =>
    [...text.matchAll(new RegExp(`(?:${label}) +(\\d+)`, 'g'))].reduce((sum, [, count]) => sum + Number(count), 0)
  const sent = total('Queries sent:')
  return {
    microseconds: (1000 * (cpuMs(program.pid) - beforeMs)) / total('Queries completed:'),
    sent,
    bad: sent - total(rcodes),
  }
}

function peakMiB({ program }: Server): number {
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${program.pid}/status`, 'utf8'))?.[1]) / 1024)
}
