// What the comparisons with other controllers share. All of it runs inside their network namespace.

import { writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { ingressFlags } from '@kubewire/nginx-gen/internal'
import { ingressArgs } from '../../test/harness/ingress-launch.ts'
import { mustRun, type RunningProgram, startProgram } from '../../test/harness/process.ts'
import { median } from '../median.ts'
import { cpuMs } from '../process-usage.ts'

export const roundedMedian = (values: number[]): number => Number(median(values).toFixed(1))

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

/** Microseconds of CPU that a process and its children spend on one request. */
export async function cpuPerRequest(
  pid: number,
  host: string,
  seconds: number,
  port = 80,
  headers: readonly string[] = [],
): Promise<number> {
  const beforeMs = cpuMs(pid)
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
  return (1000 * (cpuMs(pid) - beforeMs)) / Number(/(\d+) requests in/.exec(report)?.[1])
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

/** `image` is the result of `imageCommand`, as JSON. */
export const ingressTsCommand = (image: string, apiUrl: string, runDir: string): readonly [string, ...string[]] => [
  ...(JSON.parse(image) as [string, ...string[]]),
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
