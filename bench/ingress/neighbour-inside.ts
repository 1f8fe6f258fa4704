// How long a namespace waits for a new path or certificate: on a quiet controller, and while another namespace keeps nginx
// reloading with as many server blocks as its budget allows. Prints rows as JSON.

import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { get } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TLSSocket } from 'node:tls'
import type { Ingress, KubeObject, Secret } from '@kubewire/kube-model'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { makePair } from '../../test/deploy/canaries.ts'
import { ingressEnv } from '../../test/harness/ingress-launch.ts'
import { pollUntil } from '../../test/harness/poll.ts'
import { startProgram } from '../../test/harness/process.ts'
import { serviceAt, settingsOf, site } from '../../test/ingress/sites.ts'
import { ingressTsCommand, roundedMedian, startBackend } from './peer-measures.ts'

const [, blockCount, image = ''] = process.argv.slice(2)
const dir = mkdtempSync(join(tmpdir(), 'kubewire-neighbour-'))
const host = 'shop.test'
const api = await createMiniApiServer({ isPlainHttp: true })
let changes = 0

function pairIn(namespace: string): KubeObject {
  const { cert, key } = makePair(host)
  const data = { 'tls.crt': btoa(cert), 'tls.key': btoa(key), 'ca.crt': btoa(cert) }
  return { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name: 'pair' }, data } as Secret
}

function ofTenant(one: Ingress, spec: Ingress['spec'] = {}): Ingress {
  return { ...one, metadata: { ...one.metadata, namespace: 'tenant' }, spec: { ...one.spec, ...spec } }
}

function ask(path: string): Promise<{ readonly status?: number | undefined; readonly serial?: string }> {
  return new Promise((resolve) => {
    const options = { servername: host, headers: { host }, agent: false, rejectUnauthorized: false }
    get(`https://127.0.0.1${path}`, options, (response) => {
      const serial = (response.socket as TLSSocket).getPeerCertificate().serialNumber
      resolve({ status: response.resume().statusCode, serial })
    }).on('error', () => resolve({}))
  })
}

async function msUntil(isServed: () => Promise<boolean>): Promise<number> {
  return pollUntil(isServed, true, { limitMs: 180_000, intervalMs: 5 })
}

function newPath(): Promise<number> {
  const path = `/p${++changes}`
  const one: Ingress = site('shop', {}, { paths: [[path, 'Prefix']] })
  api.apply({ ...one, spec: { ...one.spec, tls: [{ hosts: [host], secretName: 'pair' }] } } as Ingress)
  return msUntil(async () => (await ask(path)).status === 200)
}

async function newCertificate(): Promise<number> {
  const before = (await ask('/')).serial
  api.apply(pairIn('shop'))
  return msUntil(async () => ![before, undefined].includes((await ask('/')).serial))
}

/** Hosts with client certificates cost nginx most. Each Ingress stays below the budget of size. */
function blocks(): readonly KubeObject[] {
  return Array.from({ length: Math.ceil(Number(blockCount) / 100) }, (_, part) => {
    const one: Ingress = site(`blocks-${part}`, { 'auth-tls-secret': 'tenant/pair' })
    const rules = Array.from({ length: 100 }, (_, at) => ({
      ...one.spec?.rules?.[0],
      host: `h${part}-${at}.tenant.test`,
    }))
    return ofTenant(one, { rules })
  })
}

async function reloads(): Promise<number> {
  return ((await (await fetch('http://127.0.0.1:10254/syncz')).json()) as { reloads: number }).reloads
}

function forceReload(): void {
  api.apply(ofTenant(site('small', { 'proxy-next-upstream-timeout': String(100 + ++changes) })))
}

/** Each change comes at another moment after `before`. */
async function waits(change: () => Promise<number>, before: () => void): Promise<number[]> {
  const all: number[] = []
  for (let at = 0; at < 15; at++) {
    before()
    await sleep(100 + 70 * at)
    all.push(await change())
  }
  return all
}

chmodSync(dir, 0o755)
const backend = startBackend(dir)
api.apply(settingsOf({ 'disable-access-log': 'true' }), ...serviceAt('web', '10.244.1.5'))
api.apply(pairIn('shop'), pairIn('tenant'))
const [program, ...args] = [
  ...ingressTsCommand(image, api.url, `${dir}/run`),
  '--sync-rate-limit=100',
  `--max-server-blocks=${blockCount}`,
]
const running = startProgram({ program, args, env: ingressEnv('shop', 'bench') })
try {
  await newPath()
  const usual = [await waits(newPath, () => {}), await waits(newCertificate, () => {})]
  const untilReloaded = async (change: () => void): Promise<number> => {
    const before = await reloads()
    change()
    return msUntil(async () => (await reloads()) > before)
  }
  await untilReloaded(() => api.apply(...blocks()))
  const reloadMs = await untilReloaded(forceReload)
  const beside = [await waits(newPath, forceReload), await waits(newCertificate, forceReload)]
  const row = (at: number): object => {
    const [quiet = [], busy = []] = [usual[at], beside[at]]
    const figures = {
      usual: roundedMedian(quiet),
      median: roundedMedian(busy),
      slowest: Math.max(...busy),
      limit: 2 * roundedMedian(quiet) + 1000,
    }
    return Object.fromEntries(Object.entries(figures).map(([name, ms]) => [`${name}, ms`, Math.round(ms)]))
  }
  console.log(
    JSON.stringify({
      'new path': row(0),
      'new certificate': row(1),
      'the reload': { 'median, ms': Math.round(reloadMs) },
    }),
  )
} finally {
  await running.stop('SIGTERM')
  await api.close()
  await backend.stop()
  rmSync(dir, { recursive: true })
}
