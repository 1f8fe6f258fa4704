// What the comparisons with other controllers share. All of it runs inside their network namespace.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { ingressFlags } from '@kubewire/nginx-gen'
import { ingressArgs } from '../../test/harness/ingress-launch.ts'
import { mustRun, type RunningProgram, startProgram } from '../../test/harness/process.ts'

export const median = (values: number[]): number => Number(values.sort((a, b) => a - b)[values.length >> 1]?.toFixed(1))

export async function msUntilServed(name: string, pollMs: number, port = 80): Promise<number> {
  const startMs = performance.now()
  const status = (): Promise<number | undefined> =>
    new Promise((resolve) =>
      get(`http://127.0.0.1:${port}/`, { agent: false, headers: { host: `${name}.test` } }, (response) =>
        resolve(response.resume().statusCode),
      ).on('error', () => resolve(0)),
    )
  while ((await status()) !== 200) {
    const waitedMs = performance.now() - startMs
    if (waitedMs > 600_000) throw new Error(`${name}.test was not served within ten minutes`)
    await sleep(Math.max(pollMs, waitedMs / 50))
  }
  return performance.now() - startMs
}

export function sumOverTree(pid: number, of: (pid: number) => number): number {
  const children = readdirSync(`/proc/${pid}/task`).flatMap((task) =>
    readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').split(' ').filter(Boolean),
  )
  return children.reduce((sum, child) => sum + sumOverTree(Number(child), of), of(pid))
}

/** User and system time, with that of children which have exited. */
export function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
  return 10 * fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0)
}

/** The run time of all threads, which is finer than the ticks of `stat`. */
export const runTimeMs = (pid: number): number =>
  readdirSync(`/proc/${pid}/task`)
    .map((task) => Number.parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'utf8'), 10) / 1e6)
    .reduce((sum, ms) => sum + ms, 0)

export const pssMiB = (pid: number): number =>
  Number(/Pss:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]) / 1024

/** Microseconds of CPU that a process and its children spend on one request. */
export async function cpuPerRequest(
  pid: number,
  host: string,
  seconds: number,
  port = 80,
  headers: readonly string[] = [],
): Promise<number> {
  const beforeMs = sumOverTree(pid, cpuMs)
  const report = await mustRun({
    program: 'wrk',
    args: [
      '-t1',
      '-c16',
      `-d${seconds}s`,
      ...[`Host: ${host}`, ...headers].flatMap((one) => ['-H', one]),
      `http://127.0.0.1:${port}/`,
    ],
  })
  if (report.includes('Non-2xx')) throw new Error(report)
  return (1000 * (sumOverTree(pid, cpuMs) - beforeMs)) / Number(/(\d+) requests in/.exec(report)?.[1])
}

/** An nginx that answers 200 on a port, and serves the file `gigabyte` of `dir`. */
export function startBackend(dir: string, port = 8080): RunningProgram {
  writeFileSync(
    `${dir}/backend.conf`,
    `daemon off; pid ${dir}/backend.pid; error_log stderr; events {}
  http { access_log off; keepalive_requests 1000000; sendfile on;
    server { listen ${port}; location / { return 200 ok; } location = /gigabyte { root ${dir}; } } }`,
  )
  return startProgram({ program: 'nginx', args: ['-c', `${dir}/backend.conf`] })
}

export const ingressTsCommand = (bundle: string, apiUrl: string, runDir: string): readonly [string, ...string[]] => [
  process.execPath,
  bundle,
  ...ingressArgs(apiUrl, runDir),
  '--configmap=shop/settings',
  '--disable-sync-events',
  `--sync-rate-limit=${ingressFlags['sync-rate-limit'].default}`,
]

export const traefikCommand = (program: string, provider: string, apiUrl: string): readonly [string, ...string[]] => [
  program,
  `--providers.${provider}.endpoint=${apiUrl}`,
  '--providers.providersthrottleduration=1ms',
  '--global.checknewversion=false',
  '--global.sendanonymoususage=false',
  '--entrypoints.web.address=127.0.0.1:80',
]
