// What scrapes cost while requests and endpoint changes go on. Prints one row as JSON.

import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Agent, createServer, request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { ingressEnv } from '../../test/harness/ingress-launch.ts'
import { pollUntil } from '../../test/harness/poll.ts'
import { runProgram, startProgram } from '../../test/harness/process.ts'
import { serviceAt, settingsOf, site } from '../../test/ingress/sites.ts'
import { cpuMs } from '../process-usage.ts'
import { ingressTsCommand } from './peer-measures.ts'

const [, labelSetCount, image = ''] = process.argv.slice(2)
/** Each Ingress gets one label set for each of these. */
const requestKinds = ['GET 200', 'GET 304', 'GET 404', 'POST 200', 'POST 401'].map((kind) => kind.split(' '))
const names = Array.from({ length: Math.ceil(Number(labelSetCount) / requestKinds.length) }, (_, at) => `shop-${at}`)
const addresses = ['10.244.1.5', '10.244.1.6']
const scrapeCount = 3
const agent = new Agent({ keepAlive: true, maxSockets: 8 })
const dir = mkdtempSync(join(tmpdir(), 'kubewire-scrapes-'))

/** Resolves to the body, which from a backend is its address. */
function ask(port: number, name: string, path: string, method = 'GET'): Promise<string> {
  return new Promise((resolve) => {
    request({ host: '127.0.0.1', port, path, method, headers: { host: `${name}.test` }, agent }, (response) =>
      resolve(text(response)),
    )
      .on('error', () => resolve(''))
      .end()
  })
}

/** Repeats `step` until `until` settles, and returns the longest time that one took. */
async function longestMs(until: Promise<unknown>, pauseMs: number, step: () => Promise<unknown>): Promise<number> {
  let [isDone, longest] = [false, 0]
  void until.finally(() => {
    isDone = true
  })
  while (!isDone) {
    const startMs = performance.now()
    await step()
    longest = Math.max(longest, performance.now() - startMs)
    await sleep(pauseMs)
  }
  return Math.round(longest)
}

let changes = 0
function changeEndpoint(): Promise<number> {
  const address = addresses[++changes % 2] ?? ''
  api.apply(...serviceAt('moving', address))
  return pollUntil(() => ask(80, 'moving', '/200'), address, { limitMs: 120_000, intervalMs: 5 })
}

let requests = 0
/** The longest waits of `/healthz` and of an endpoint change. */
async function waitsDuring(work: Promise<unknown>): Promise<readonly number[]> {
  const [health, change] = await Promise.all([
    longestMs(work, 20, () => ask(10_254, 'health', '/healthz')),
    longestMs(work, 200, changeEndpoint),
    longestMs(work, 5, () => ask(80, names[requests++ % names.length] ?? '', '/200')),
  ])
  return [health, change]
}

/** Scrapes as Prometheus does, and returns the status and the bytes received. */
async function scrape(): Promise<readonly string[]> {
  const args = ['-s', '-H', 'Accept-Encoding: gzip', '-o', '/dev/null', '-w', '%{http_code} %{size_download}']
  const url = 'http://127.0.0.1:10254/metrics'
  return (await runProgram({ program: 'curl', args: [...args, url], timeoutMs: 300_000 })).stdout.split(' ')
}

function memoryMiB(field: string): number {
  const status = readFileSync(`/proc/${controller.pid}/status`, 'utf8')
  return Math.round(Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1]) / 1024)
}

chmodSync(dir, 0o755)
await runProgram({ program: 'ip', args: ['address', 'add', `${addresses[1]}/32`, 'dev', 'lo'] })
const backend = createServer({ keepAliveTimeout: 600_000 }, ({ url = '', socket }, response) =>
  response.writeHead(Number(url.slice(1))).end(socket.localAddress),
).listen(8080, '0.0.0.0')
const api = await createMiniApiServer({ isPlainHttp: true })
api.apply(settingsOf({ 'disable-access-log': 'true' }), ...serviceAt('web', addresses[0] ?? ''))
api.apply(site('moving', {}, { service: 'moving' }))
for (const name of names) api.put(site(name))
const [program, ...args] = [...ingressTsCommand(image, api.url, `${dir}/run`), '--enable-metrics']
const controller = startProgram({ program, args, env: ingressEnv('shop', 'bench') })
try {
  await changeEndpoint()
  for (const [method, status] of requestKinds)
    await Promise.all(names.map((name) => ask(80, name, `/${status}`, method)))
  // The workers send their last batch, and the controller writes its Events.
  await sleep(15_000)
  const [quietHealth, quietChange] = await waitsDuring(sleep(10_000))

  const [residentMiB, cpuBeforeMs, startMs] = [memoryMiB('VmRSS'), cpuMs(controller.pid), performance.now()]
  // Resets the peak of the resident memory (proc(5)).
  writeFileSync(`/proc/${controller.pid}/clear_refs`, '5')
  const scrapes = (async () => {
    for (let left = scrapeCount - 1; left > 0; left--) await scrape()
    return scrape()
  })()
  const [health, change] = await waitsDuring(scrapes)
  const [status, bytes] = await scrapes
  const row = {
    status: Number(status),
    '/healthz, ms': `${health} (${quietHealth} without scrapes)`,
    'endpoint change, ms': `${change} (${quietChange} without scrapes)`,
    'memory, MiB': `${residentMiB} + ${memoryMiB('VmHWM') - residentMiB}`,
    'CPU, s': Number(((cpuMs(controller.pid) - cpuBeforeMs) / scrapeCount / 1000).toFixed(2)),
    'duration, s': Number(((performance.now() - startMs) / scrapeCount / 1000).toFixed(2)),
    MB: Number((Number(bytes) / 1e6).toFixed(1)),
  }
  console.log(JSON.stringify(row))
} finally {
  await controller.stop('SIGTERM')
  await api.close()
  backend.close().closeAllConnections()
  agent.destroy()
  rmSync(dir, { recursive: true })
}
