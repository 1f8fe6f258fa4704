// `pnpm differential upstreams`: coredns-ts beside CoreDNS, in front of upstreams that fail and recover. All traffic
// stays on loopback. Schedules mostly wait for timeouts, so one process of each program serves many side by side.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts } from '../../dns/daemon-world.ts'
import { makeCertificate } from '../../dns/other-servers.ts'
import { originalBinary } from '../../harness/api-server.ts'
import { startDaemon } from '../../harness/daemon.ts'
import { type RunningProgram, startProgram } from '../../harness/process.ts'
import type { DifferentialOptions } from '../dns.ts'
import { compareSchedule } from './compare.ts'
import { upstreamAddress } from './failing-upstream.ts'
import { Observer } from './observer.ts'
import { printBlock, type Schedule, scheduleOf } from './schedule.ts'

const schedulesPerBatch = 30

/** Compares new seeds until the time is up, and returns how many had a difference. */
export async function runDifferential({ minutes, seed }: DifferentialOptions): Promise<number> {
  const endMs = Date.now() + minutes * 60_000
  let [compared, differing] = [0, 0]
  while (Date.now() < endMs) {
    const seeds = Array.from({ length: schedulesPerBatch }, (_, at) => seed + compared + at)
    const reports = await compareSchedules(seeds.map(scheduleOf))
    for (const report of reports) console.log(report)
    compared += seeds.length
    differing += reports.length
  }
  console.log(`${compared} schedules, ${differing} with differences`)
  return differing
}

/** Returns a report for each schedule on which the programs differ. */
export async function compareSchedules(schedules: readonly Schedule[]): Promise<string[]> {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-upstreams-'))
  const certificate = makeCertificate(`IP:${upstreamAddress}`)
  const caFile = join(directory, 'ca.crt')
  writeFileSync(caFile, certificate.cert)
  const ports = await freePorts(2 * schedules.reduce((sum, { upstreamCount }) => sum + 1 + upstreamCount, 1))
  const takePort = (): number => ports.pop() as number
  const cleanUps: (() => Promise<unknown>)[] = []
  const start = async (launch: Launch): Promise<Observer[]> => {
    const blocks = schedules.map((schedule) => ({
      schedule,
      port: takePort(),
      upstreamPorts: Array.from({ length: schedule.upstreamCount }, takePort),
    }))
    const metricsPort = takePort()
    const corefile = join(directory, `Corefile.${metricsPort}`)
    const text = blocks.map(({ schedule, port, upstreamPorts }) => printBlock(schedule, port, upstreamPorts, caFile))
    const metricsBlock = `metrics.invalid:${blocks[0]?.port} {\n bind 127.0.0.1\n prometheus 127.0.0.1:${metricsPort}\n}\n`
    writeFileSync(corefile, [...text, metricsBlock].join(''))
    const program = await launch(['-conf', corefile])
    cleanUps.push(() => program.stop('SIGKILL'))
    await program.waitUntil(() => program.output().includes('CoreDNS-'), 60_000)
    const failures = followFailedChecks(program, metricsPort)
    const observers = blocks.map(
      (block) => new Observer(block.schedule, block, certificate, (port) => failures.get(port) ?? 0),
    )
    cleanUps.push(...observers.map((observer) => () => observer.behave([])))
    return observers
  }
  try {
    const theirs = await start(async (args) => startProgram({ program: originalBinary('coredns'), args }))
    const ours = await start((args) => startDaemon({ daemon: 'coredns-ts', args }))
    const reports = schedules.map(async (schedule, at) => {
      // Spreads the bursts of queries and handshakes.
      await sleep(200 * at)
      const lines = await compareSchedule(schedule, [theirs[at], ours[at]] as [Observer, Observer]).catch((error) => [
        String(error),
      ])
      return lines.length === 0 ? [] : [printReport(schedule, lines)]
    })
    return (await Promise.all(reports)).flat()
  } finally {
    for (const cleanUp of cleanUps) await cleanUp()
    rmSync(directory, { recursive: true, force: true })
  }
}

type Launch = (args: readonly string[]) => Promise<RunningProgram>

/** Keeps the number of failed health checks for each upstream's port current, while the program runs. */
function followFailedChecks(program: RunningProgram, metricsPort: number): ReadonlyMap<number, number> {
  const counts = new Map<number, number>()
  const sample = /^coredns_proxy_healthcheck_failures_total\{.*to="[^"]*:([0-9]+)".*\} ([0-9]+)$/gm
  const follow = async (): Promise<void> => {
    while (program.isRunning()) {
      const response = await fetch(`http://127.0.0.1:${metricsPort}/metrics`, {
        headers: { 'accept-encoding': 'identity' },
      })
      for (const [, port, count] of (await response.text()).matchAll(sample)) counts.set(Number(port), Number(count))
      await sleep(250)
    }
  }
  // The last request fails when the program is stopped.
  follow().catch(async (error) => {
    await sleep(1000)
    if (program.isRunning()) throw error
  })
  return counts
}

function printReport(schedule: Schedule, lines: readonly string[]): string {
  const { seed, transport, client, upstreamCount } = schedule
  const upstreamPorts = Array.from({ length: upstreamCount }, (_, at) => at + 1)
  const block = printBlock(schedule, 53, upstreamPorts, 'ca.crt')
  return `seed ${seed}: upstreams over ${transport}, client over ${client.transport}\n${block}${lines.join('\n')}\n`
}
