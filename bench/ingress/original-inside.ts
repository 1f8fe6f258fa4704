// ingress-nginx and ingress-ts on the same objects, each from the root file system of its image. Prints rows as JSON.

import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { KubeObject } from '@kubewire/kube-model'
import { createMiniApiServer, type MiniApiServer } from '@kubewire/mini-apiserver'
import { mustRun, startProgram } from '../../test/harness/process.ts'
import { serviceAt, settingsOf, site } from '../../test/ingress/sites.ts'
import { ownCpuMs, processTree, pssMiB } from '../process-usage.ts'
import { cpuPerRequest, msUntilServed, roundedMedian, startBackend } from './peer-measures.ts'

const [, largest, , , ourRoot = '', theirRoot = '', only] = process.argv.slice(2)
const roots = [ourRoot, theirRoot]
const dir = mkdtempSync(join(tmpdir(), 'kubewire-original-'))
const port = 8000
/** ingress-nginx syncs at most 0.3 times a second. */
const betweenChangesMs = 4000

type Row = Record<string, number>

/** Runs `/nginx-ingress-controller` as in a Pod. Changes to the root file system go to memory, and access logs nowhere. */
const container = `root=$1; work=$2; shift 2
mount -t tmpfs tmpfs "$work/layers"; cd "$work/layers"; mkdir upper work root
mount -t overlay overlay -o "lowerdir=$root,upperdir=upper,workdir=work" root
mount --rbind /dev root/dev; mount --rbind /sys root/sys; mount -t proc proc root/proc
echo 'nameserver 127.0.0.1' > root/etc/resolv.conf
# This shell stays process 1, because a change of user would cancel --kill-child.
chroot --userspec=www-data root env -i $(cat "$work/environment") /usr/bin/dumb-init -- /nginx-ingress-controller "$@" \\
  >/dev/null 2>>"$work/log" &
wait $!`

const podObjects: readonly KubeObject[] = [
  { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node' } },
  {
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'bench', namespace: 'shop' } },
    spec: { nodeName: 'node', containers: [{ name: 'controller', image: 'controller' }] },
  } as KubeObject,
]

/** A Service whose endpoints are `count` consecutive addresses of 10.245.0.0/16. */
function largeService(first: number, count: number): readonly KubeObject[] {
  const [service = {}, slice = {}] = serviceAt('large', '')
  const endpoints = Array.from({ length: count }, (_, at) => ({
    addresses: [`10.245.${(first + at) >> 7}.${((first + at) & 127) + 1}`],
    conditions: { ready: true },
  }))
  return [service, { ...slice, endpoints } as KubeObject]
}

async function withController(
  root: string,
  { hosts, flags = [] }: { readonly hosts: number; readonly flags?: readonly string[] },
  measure: (pid: number, api: MiniApiServer) => Promise<Row>,
): Promise<Row> {
  const api = await createMiniApiServer({ isPlainHttp: true })
  api.apply(...podObjects, settingsOf({}), ...serviceAt('web', '10.244.1.5'))
  for (let at = 0; at < hosts; at++) api.put(site(`h${at}`))
  writeFileSync(`${dir}/log`, '')
  chmodSync(`${dir}/log`, 0o666)
  const args = [
    ...['--mount', '--pid', '--fork', '--kill-child', 'sh', '-ec', container, 'sh', root, dir],
    ...[`--apiserver-host=${api.url}`, '--configmap=shop/settings', '--update-status=false'],
    ...[`--http-port=${port}`, '--https-port=8443', ...flags],
  ]
  const running = startProgram({ program: 'unshare', args })
  try {
    await Promise.race([msUntilServed(`h${hosts - 1}`, 50, port), running.ended])
    await sleep(betweenChangesMs)
    return await measure(running.pid, api)
  } catch (cause) {
    throw new Error(`${root}: ${running.output()}${readFileSync(`${dir}/log`, 'utf8').slice(-4000)}`, { cause })
  } finally {
    await running.stop('SIGKILL')
    await api.close()
    await sleep(1000)
  }
}

async function requestCost(pid: number): Promise<number> {
  const rounds: number[] = []
  for (let round = 0; round < 4; round++) rounds.push(await cpuPerRequest(pid, 'h0.test', 2, port))
  return roundedMedian(rounds.slice(1))
}

async function p99Ms(): Promise<number> {
  const rounds: number[] = []
  for (let round = 0; round < 3; round++) {
    const args = ['-t1', '-c32', '-d3s', '--latency', '-H', 'Host: h0.test', `http://127.0.0.1:${port}/`]
    const [, value, unit] = /99%\s+([\d.]+)(\w+)/.exec(await mustRun({ program: 'wrk', args })) ?? []
    rounds.push(Number(value) * (unit === 'us' ? 0.001 : unit === 's' ? 1000 : 1))
  }
  return roundedMedian(rounds)
}

/** The workers' CPU time for one replaced endpoint, with the requests that make each worker use the new ones. */
async function endpointChangeMs(pid: number, api: MiniApiServer): Promise<number> {
  const isWorker = (one: number): boolean => readFileSync(`/proc/${one}/cmdline`, 'utf8').includes('worker process')
  const workersMs = (): number =>
    processTree(pid)
      .filter(isWorker)
      .reduce((total, worker) => total + ownCpuMs(worker), 0)
  api.apply(...largeService(0, 500), site('sticky', { affinity: 'cookie' }, { service: 'large' }))
  await msUntilServed('sticky', 50, port)
  const rounds: number[] = []
  for (let round = 1; round <= 6; round++) {
    const beforeMs = workersMs()
    api.apply(...largeService(round, 500))
    await sleep(betweenChangesMs)
    await Promise.all(Array.from({ length: 8 }, () => msUntilServed('sticky', 1, port)))
    rounds.push(workersMs() - beforeMs)
  }
  return roundedMedian(rounds.slice(1))
}

async function changeMs(api: MiniApiServer): Promise<number> {
  const rounds: number[] = []
  for (let round = 0; round < 3; round++) {
    api.apply(site('h1', {}, { host: `changed${round}.test` }))
    rounds.push(await msUntilServed(`changed${round}`, 1, port))
    await sleep(betweenChangesMs)
  }
  return roundedMedian(rounds)
}

function measureMetrics(root: string): Promise<Row> {
  return withController(root, { hosts: 100, flags: ['--enable-metrics'] }, async (pid) => ({
    'CPU per request with metrics, µs': await requestCost(pid),
    'p99 with metrics, ms': await p99Ms(),
  }))
}

async function measure(root: string): Promise<Row> {
  const memory = (pid: number): number => Math.round(pssMiB(pid))
  const atSize = (hosts: number): Promise<Row> =>
    withController(root, { hosts }, async (pid, api) => ({
      [`PSS at ${hosts} hosts, MiB`]: memory(pid),
      [`changed Ingress served at ${hosts} hosts, ms`]: await changeMs(api),
    }))
  return {
    ...(await withController(root, { hosts: 100 }, async (pid, api) => ({
      'CPU per request, µs': await requestCost(pid),
      'PSS at 100 hosts, MiB': memory(pid),
      'endpoint change among 500, worker CPU ms': await endpointChangeMs(pid, api),
    }))),
    ...(await measureMetrics(root)),
    ...(await atSize(1000)),
    ...(Number(largest) > 1000 && (await atSize(Number(largest)))),
  }
}

chmodSync(dir, 0o755)
await mustRun({ program: 'sh', args: ['-ec', `mkdir ${dir}/layers; ip route add local 10.245.0.0/16 dev lo`] })
const path = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/nginx/sbin'
const backend = startBackend(dir)
try {
  const results: Row[] = []
  for (const root of roots) {
    // `pnpm image build` records the image's environment beside its root.
    const { environment = {} } = existsSync(`${root}.json`) ? JSON.parse(readFileSync(`${root}.json`, 'utf8')) : {}
    const words = Object.entries(environment).map((pair) => pair.join('='))
    writeFileSync(`${dir}/environment`, [path, 'POD_NAME=bench', 'POD_NAMESPACE=shop', ...words].join(' '))
    results.push(await (only === 'metrics' ? measureMetrics : measure)(root))
  }
  const [ours = {}, original = {}] = results
  const rows = Object.entries(ours).map(([name, value]) => [
    name,
    { ours: value, original: original[name], ratio: Number((value / (original[name] ?? 0)).toPrecision(2)) },
  ])
  console.log(JSON.stringify(Object.fromEntries(rows)))
} finally {
  await backend.stop()
  rmSync(dir, { recursive: true })
}
