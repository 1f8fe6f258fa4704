// HTTPRoutes on ingress-ts and on Traefik, one after the other. Prints rows as JSON.

import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { KubeObject } from '@kubewire/kube-model'
import { gatewayGroup, type RouteFilter } from '@kubewire/kube-model/gateway'
import { gateway, gatewayObject, httpRoute, namespace } from '@kubewire/kube-model/testing'
import { createMiniApiServer, gatewayApiDefinitions, type MiniApiServer } from '@kubewire/mini-apiserver'
import { ingressEnv } from '../../test/harness/ingress-launch.ts'
import { type RunningProgram, startProgram } from '../../test/harness/process.ts'
import { serviceAt, settingsOf, site } from '../../test/ingress/sites.ts'
import { cpuMs, pssMiB } from '../process-usage.ts'
import {
  cpuPerRequest,
  ingressTsCommand,
  msUntilServed,
  roundedMedian,
  startBackend,
  traefikCommand,
} from './peer-measures.ts'

const [, routeCount, image = '', traefik = ''] = process.argv.slice(2)
const count = Number(routeCount)
const dir = mkdtempSync(join(tmpdir(), 'kubewire-gateway-'))
chmodSync(dir, 0o755)

type Row = Record<string, number>
type Command = readonly [string, ...string[]]

const controllers = {
  'kubewire/ingress-ts': (url: string): Command => [
    ...ingressTsCommand(image, url, `${dir}/run`),
    '--enable-gateway-api',
    '--disable-leader-election',
    '--publish-status-address=192.0.2.1',
  ],
  'traefik.io/gateway-controller': (url: string): Command => traefikCommand(traefik, 'kubernetesgateway', url),
}

/** With the defaults that the official CRDs would fill in. */
function route(name: string, service = 'web', filters: readonly RouteFilter[] = []): KubeObject {
  const rule = {
    matches: [{ path: { type: 'PathPrefix', value: '/' } }],
    filters,
    backendRefs: [{ group: '', kind: 'Service', name: service, port: 80, weight: 1 }],
  }
  return httpRoute(`shop/${name}`, [rule], { parentRefs: [{ group: gatewayGroup, kind: 'Gateway', name: 'edge' }] })
}

async function whileRunning<T>([program, ...args]: Command, use: (running: RunningProgram) => Promise<T>): Promise<T> {
  const running = startProgram({ program, args, env: ingressEnv('shop', 'bench') })
  return use(running).finally(() => running.stop('SIGTERM'))
}

let statusWrites = 0

async function withApi<T>(use: (api: MiniApiServer) => Promise<T>): Promise<T> {
  const api = await createMiniApiServer({
    isPlainHttp: true,
    onRequest: ({ path }) => {
      if (path.endsWith('/status')) statusWrites++
    },
  })
  api.apply(
    settingsOf({ 'disable-access-log': 'true' }),
    ...['web', 'blue', 'green'].flatMap((name) => serviceAt(name, '10.244.1.5')),
  )
  return use(api).finally(() => api.close())
}

function withRoutes(
  controllerName: keyof typeof controllers,
  routes: number,
  measure: (api: MiniApiServer, pid: number) => Promise<Row>,
): Promise<Row> {
  return withApi(async (api) => {
    api.apply(...gatewayApiDefinitions())
    api.apply(
      gatewayObject('GatewayClass', 'kubewire', { controllerName }),
      gateway('shop/edge', [{ allowedRoutes: { namespaces: { from: 'Same' } } }]),
      route('first'),
    )
    // Traefik writes five statuses a second before it serves, so all routes start with the status of the first.
    const first = (): (KubeObject & { readonly status?: object }) | undefined => api.get('HTTPRoute', 'first', 'shop')
    const command = controllers[controllerName](api.url)
    await whileRunning(command, (running) => running.waitUntil(() => first()?.status !== undefined, 60_000))
    for (let at = 1; at < routes; at++)
      api.put({ ...first(), ...route(`h${at}`), metadata: { ...first()?.metadata, name: `h${at}`, uid: `h${at}` } })
    return whileRunning(command, async ({ pid }) => {
      await msUntilServed('h1', 20)
      return measure(api, pid)
    })
  })
}

async function untilIdle(pid: number): Promise<void> {
  for (let before = 0, left = 60; left > 0 && cpuMs(pid) - before > 20; left--) {
    before = cpuMs(pid)
    await sleep(300)
  }
}

/** Up to nine routes, or three if they are slow. Each finds the controller idle, with the status of the last one written. */
async function newRoutes(api: MiniApiServer, pid: number): Promise<Row> {
  const times: number[] = []
  for (const untilMs = performance.now() + 20_000; times.length < (performance.now() < untilMs ? 9 : 3);) {
    const name = `new${times.length}`
    await untilIdle(pid)
    api.apply(route(name))
    times.push(await msUntilServed(name, 1))
    while (!('status' in (api.get('HTTPRoute', name, 'shop') ?? {}))) await sleep(20)
  }
  return { 'new route, ms': roundedMedian(times), 'PSS, MiB': Math.round(pssMiB(pid)) }
}

/** Alternates with a second controller that has as many Ingresses and no Gateway API. Each round changes an unrelated object. */
function requests(routesApi: MiniApiServer, pid: number): Promise<Row> {
  return withApi((api) => {
    for (let at = 0; at < count; at++) api.put(site(`h${at}`))
    const ports = ['http', 'https', 'healthz', 'status', 'stream', 'profiler', 'default-server'].map(
      (name, at) => `--${name}-port=${7000 + at}`,
    )
    return whileRunning(
      [...ingressTsCommand(image, api.url, `${dir}/ingress`), '--update-status=false', ...ports],
      async (other) => {
        await msUntilServed('h1', 20, 7000)
        const writesBefore = statusWrites
        const pairs: (readonly [route: number, ingress: number])[] = []
        for (let round = 1; round <= 7; round++) {
          routesApi.apply(namespace(`unrelated-${round}`))
          await Promise.all([pid, other.pid].map(untilIdle))
          pairs.push([
            await cpuPerRequest(pid, `h${round}.test`, 2),
            await cpuPerRequest(other.pid, `h${round}.test`, 2, 7000),
          ])
        }
        return {
          'request, CPU µs': roundedMedian(pairs.map(([ofRoute]) => ofRoute)),
          'request, % of an Ingress': roundedMedian(pairs.map(([ofRoute, ofIngress]) => (100 * ofRoute) / ofIngress)),
          'status writes without a change': statusWrites - writesBefore,
        }
      },
    )
  })
}

/** Switches a route between two Services under load. Each change is seen in a response before the next is made. */
function changes(api: MiniApiServer): Promise<Row> {
  const servedChange = (): Promise<unknown> =>
    new Promise((resolve, reject) =>
      get('http://127.0.0.1/', { headers: { host: 'first.test' } }, (response) =>
        resolve(response.resume().headers['change']),
      ).on('error', reject),
    )
  return whileRunning(['wrk', '-t1', '-c4', '-d600s', '-H', 'Host: first.test', 'http://127.0.0.1/'], async (load) => {
    for (let change = 0; change < 1000; change++) {
      const set = [{ name: 'change', value: String(change) }]
      api.apply(
        route('first', change % 2 === 0 ? 'blue' : 'green', [
          { type: 'ResponseHeaderModifier', responseHeaderModifier: { set } },
        ]),
      )
      while ((await servedChange()) !== String(change)) await sleep(5)
    }
    await load.stop('SIGINT')
    const report = load.output()
    const failures = [...report.matchAll(/(?:connect|read|write|timeout|responses:) (\d+)/g)]
    return {
      'requests during 1,000 changes': Number(/(\d+) requests in/.exec(report)?.[1]),
      'of those, failed': failures.reduce((sum, [, number]) => sum + Number(number), 0),
    }
  })
}

const backend = startBackend(dir)
try {
  const small = await withRoutes('kubewire/ingress-ts', 100, newRoutes)
  const peer = await withRoutes('traefik.io/gateway-controller', count, newRoutes)
  const large = await withRoutes('kubewire/ingress-ts', count, async (api, pid) => ({
    ...(await newRoutes(api, pid)),
    ...(await requests(api, pid)),
    ...(await changes(api)),
  }))
  const rows = Object.entries(large).map(([name, value]) => {
    const ratio = (base: number | undefined): number | undefined => base && Number((value / base).toPrecision(2))
    return [
      name,
      {
        'ingress-ts': value,
        Traefik: peer[name],
        ratio: ratio(peer[name]),
        'at 100 routes': small[name],
        growth: ratio(small[name]),
      },
    ]
  })
  console.log(JSON.stringify(Object.fromEntries(rows)))
} finally {
  await backend.stop()
  rmSync(dir, { recursive: true })
}
