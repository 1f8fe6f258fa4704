// What one change costs in a large cluster and in one of 100 hosts. Prints rows as JSON.

import { randomUUID } from 'node:crypto'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { Agent, request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import type { KubeObject } from '@kubewire/kube-model'
import type { RuleMatch } from '@kubewire/kube-model/gateway'
import { gateway, gatewayObject, httpRoute } from '@kubewire/kube-model/testing'
import { createMiniApiServer, gatewayApiDefinitions, type MiniApiServer } from '@kubewire/mini-apiserver'
import { ingressEnv } from '../../test/harness/ingress-launch.ts'
import { startProgram } from '../../test/harness/process.ts'
import { serviceAt, settingsOf, site } from '../../test/ingress/sites.ts'
import { cpuMs } from '../process-usage.ts'
import { makePair } from './objects.ts'
import { cpuPerRequest, ingressTsCommand, msUntilServed, roundedMedian, startBackend } from './peer-measures.ts'

const [, hostCount, image = ''] = process.argv.slice(2)
const count = Number(hostCount)
const dir = mkdtempSync(join(tmpdir(), 'kubewire-changes-'))
const changes = 60
const agent = new Agent({ keepAlive: true, rejectUnauthorized: false })

type Row = Record<string, number>
type Make = (name: string, path?: string) => KubeObject

const ingressAt: Make = (name, path = '/') => site(name, {}, { paths: [[path, 'Prefix']] })

function routeWith(name: string, host: string, matches: readonly RuleMatch[]): KubeObject {
  const rule = { matches, backendRefs: [{ name: 'web', port: 80 }] }
  return httpRoute(`shop/${name}`, [rule], { parentRefs: [{ name: 'edge' }], hostnames: [`${host}.test`] })
}

const prefix = (value: string): readonly RuleMatch[] => [{ path: { type: 'PathPrefix', value } }]
const routeAt: Make = (name, path = '/') => routeWith(name, name, prefix(path))
const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at))

/** Waits until a second passes with less than 2% of a core. */
async function untilIdle(pid: number): Promise<void> {
  for (let before = 0, left = 120; cpuMs(pid) - before > 20; left--) {
    if (left === 0) throw new Error('the controller is still busy after two minutes')
    before = cpuMs(pid)
    await sleep(1000)
  }
}

async function withCluster(
  objects: readonly KubeObject[],
  measure: (api: MiniApiServer, pid: number) => Promise<Row>,
): Promise<Row> {
  const api = await createMiniApiServer({ isPlainHttp: true })
  api.apply(...gatewayApiDefinitions(), settingsOf({ 'disable-access-log': 'true' }), ...serviceAt('web', '10.244.1.5'))
  api.apply(gatewayObject('GatewayClass', 'kubewire', { controllerName: 'kubewire/ingress-ts' }))
  api.apply(gateway('shop/edge', [{}]), routeAt('plain'), ingressAt('first'))
  for (const one of objects) api.put(one)
  const [program, ...args] = [
    ...ingressTsCommand(image, api.url, `${dir}/run`),
    ...['--enable-gateway-api', '--disable-leader-election', '--publish-status-address=192.0.2.1'],
    ...[
      '--validating-webhook=:8443',
      `--validating-webhook-certificate=${dir}/crt`,
      `--validating-webhook-key=${dir}/key`,
    ],
  ]
  const running = startProgram({ program, args, env: ingressEnv('shop', 'bench') })
  try {
    await msUntilServed('plain', 20)
    await untilIdle(running.pid)
    return await measure(api, running.pid)
  } finally {
    await running.stop('SIGTERM')
    await api.close()
  }
}

async function msUntil(status: number, name: string, path: string): Promise<number> {
  const startMs = performance.now()
  const ask = (): Promise<number | undefined> =>
    new Promise((resolve, reject) =>
      get(`http://127.0.0.1${path}`, { headers: { host: `${name}.test` } }, (response) =>
        resolve(response.resume().statusCode),
      ).on('error', reject),
    )
  for (let found = await ask(); found !== status; found = await ask()) {
    if (performance.now() - startMs > 60_000) throw new Error(`${name}.test${path} answers ${found}, not ${status}`)
    await sleep(2)
  }
  return performance.now() - startMs
}

/** The CPU of the controller and nginx for each change, until both are idle again. */
async function cpuPerChange(pid: number, change: (name: string) => Promise<unknown>): Promise<number> {
  const beforeMs = cpuMs(pid)
  for (let at = 0; at < changes; at++) await change(`new${at}`)
  await untilIdle(pid)
  return (cpuMs(pid) - beforeMs) / changes
}

/** Changes are 120 ms apart, so each has a sync of its own. */
async function lifeCycle(api: MiniApiServer, pid: number, kind: string, make: Make): Promise<Row> {
  const step = (change: (name: string) => unknown, status: number, path: string): Promise<number> =>
    cpuPerChange(pid, async (name) => {
      change(name)
      await sleep(120)
      await msUntil(status, name, path)
    })
  return {
    [`create ${kind}, CPU ms`]: await step((name) => api.apply(make(name, '/a')), 200, '/a'),
    [`update ${kind}, CPU ms`]: await step((name) => api.apply(make(name, '/b')), 200, '/b'),
    [`delete ${kind}, CPU ms`]: await step((name) => api.delete(kind, name, 'shop'), 404, '/b'),
  }
}

async function review(name: string): Promise<void> {
  const kind = { group: 'networking.k8s.io', version: 'v1', kind: 'Ingress' }
  const { metadata, ...rest } = ingressAt(name)
  const object = { ...rest, metadata: { ...metadata, uid: randomUUID() } }
  const body = {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: { uid: name, kind, object },
  }
  const answer = await new Promise<string>((resolve, reject) =>
    request('https://127.0.0.1:8443/', { agent, method: 'POST' }, (response) => resolve(text(response)))
      .on('error', reject)
      .end(JSON.stringify(body)),
  )
  if (!answer.includes('"allowed":true')) throw new Error(answer)
}

async function timeToUpdate(api: MiniApiServer): Promise<Row> {
  const waits: number[] = []
  for (let at = 0; at < 21; at++) {
    await sleep(400)
    api.apply(routeWith('h0', 'h0', prefix(`/v${at}`)))
    waits.push(await msUntil(200, 'h0', `/v${at}`))
  }
  return { 'serve an update, all routes on one hostname, ms': roundedMedian(waits) }
}

async function measure(hosts: number): Promise<Row> {
  const isLarge = hosts === count
  const ingresses = times(hosts, (at) => ingressAt(`h${at}`))
  const routes = times(hosts, (at) => routeAt(`h${at}`, '/p'))
  const onOneHost = times(hosts, (at) => routeWith(`h${at}`, 'h0', prefix(`/p${at}`)))
  return {
    ...(await withCluster(ingresses, async (api, pid) => ({
      ...(await lifeCycle(api, pid, 'Ingress', ingressAt)),
      'admission review, CPU ms': await cpuPerChange(pid, review),
    }))),
    ...(await withCluster(routes, async (api, pid) => ({
      ...(await lifeCycle(api, pid, 'HTTPRoute', routeAt)),
      ...(isLarge ? {} : await timeToUpdate(api)),
    }))),
    ...(isLarge ? await withCluster(onOneHost, timeToUpdate) : {}),
  }
}

/** Routes are tried by name, so `m999` is the last. */
function headerMatches(): Promise<Row> {
  const routes = times(1000, (at) =>
    routeWith(`m${String(at).padStart(3, '0')}`, 'many', [{ headers: [{ name: 'x-tenant', value: `t${at}` }] }]),
  )
  return withCluster(routes, async (_, pid) => {
    const [last, plain]: [number[], number[]] = [[], []]
    for (let round = 0; round < 5; round++) {
      last.push(await cpuPerRequest(pid, 'many.test', 2, 80, ['X-Tenant: t999']))
      plain.push(await cpuPerRequest(pid, 'plain.test', 2))
    }
    return { large: roundedMedian(last), small: roundedMedian(plain) }
  })
}

chmodSync(dir, 0o755)
const { cert, key } = makePair()
writeFileSync(`${dir}/crt`, cert)
writeFileSync(`${dir}/key`, key)
const backend = startBackend(dir)
try {
  const [small, large, headers] = [await measure(100), await measure(count), await headerMatches()]
  const row = (ours = 0, base = 0): Row => ({
    large: Number(ours.toFixed(1)),
    small: Number(base.toFixed(1)),
    ratio: Number((ours / base).toFixed(2)),
  })
  const rows = Object.fromEntries(Object.keys(large).map((name) => [name, row(large[name], small[name])]))
  rows['request to the last of 1,000 header matches, CPU µs'] = row(headers['large'], headers['small'])
  console.log(JSON.stringify(rows))
} finally {
  agent.destroy()
  await backend.stop()
  rmSync(dir, { recursive: true })
}
