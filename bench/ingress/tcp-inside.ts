// A TCPRoute on ingress-ts and on Traefik, in alternating rounds. Prints rows as JSON.

import { chmodSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gatewayGroup } from '@kubewire/kube-model/gateway'
import { gateway, gatewayObject } from '@kubewire/kube-model/testing'
import { createMiniApiServer, gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { ingressEnv } from '../../test/harness/ingress-launch.ts'
import { mustRun, runProgram, startProgram } from '../../test/harness/process.ts'
import { serviceAt, settingsOf } from '../../test/ingress/sites.ts'
import { cpuMs } from '../process-usage.ts'
import { cpuPerRequest, ingressTsCommand, median, startBackend, traefikCommand } from './peer-measures.ts'

const [, , image = '', traefik = ''] = process.argv.slice(2)
const dir = mkdtempSync(join(tmpdir(), 'kubewire-tcp-'))
chmodSync(dir, 0o755)
writeFileSync(`${dir}/gigabyte`, '')
truncateSync(`${dir}/gigabyte`, 1e9)

const sides = [
  {
    controllerName: 'kubewire/ingress-ts',
    port: 20_000,
    command: (url: string): readonly [string, ...string[]] => [
      ...ingressTsCommand(image, url, `${dir}/run`),
      ...['--enable-gateway-api', '--gateway-service-type=ClusterIP', '--gateway-endpoints-service=shop/web'],
      ...['--disable-leader-election', '--publish-status-address=192.0.2.1', '--http-port=7000'],
    ],
  },
  {
    controllerName: 'traefik.io/gateway-controller',
    port: 5432,
    command: (url: string): readonly [string, ...string[]] => [
      ...traefikCommand(traefik, 'kubernetesgateway', url),
      ...['--providers.kubernetesgateway.experimentalchannel=true', '--entrypoints.db.address=127.0.0.1:5432'],
    ],
  },
]

async function start({ controllerName, port, command }: (typeof sides)[number]) {
  const api = await createMiniApiServer({ isPlainHttp: true })
  // Traefik reads TCPRoutes as v1alpha2.
  const definitions = gatewayApiDefinitions().map((one) =>
    one.metadata?.name?.startsWith('tcproutes') ? JSON.parse(JSON.stringify(one).replace('v1beta1', 'v1alpha2')) : one,
  )
  api.apply(...definitions, settingsOf({ 'disable-access-log': 'true' }), ...serviceAt('web', '10.244.1.5'))
  api.apply(
    gatewayObject('GatewayClass', 'kubewire', { controllerName }),
    gateway('shop/edge', [{ protocol: 'TCP', port: 5432, allowedRoutes: { namespaces: { from: 'Same' } } }]),
    gatewayObject('TCPRoute', 'shop/db', {
      parentRefs: [{ group: gatewayGroup, kind: 'Gateway', name: 'edge' }],
      rules: [{ backendRefs: [{ group: '', kind: 'Service', name: 'web', port: 80, weight: 1 }] }],
    }),
  )
  const [program, ...args] = command(api.url)
  const running = startProgram({ program, args, env: ingressEnv('shop', 'bench') })
  const stop = (): Promise<void> => running.stop('SIGTERM').then(() => api.close())
  const isServed = async (): Promise<boolean> =>
    (await runProgram({ program: 'curl', args: ['-fsm1', `127.0.0.1:${port}`] })).exitCode === 0
  const served = (): Promise<void> => running.waitUntil(isServed, 60_000)
  return { port, pid: running.pid, served, stop, connections: [] as number[], gigabytes: [] as number[] }
}

async function cpuPerGigabyte(pid: number, port: number): Promise<number> {
  const beforeMs = cpuMs(pid)
  await mustRun({
    program: 'curl',
    args: ['-fso', '/dev/null', `http://127.0.0.1:${port}/gigabyte`],
    timeoutMs: 120_000,
  })
  return cpuMs(pid) - beforeMs
}

const backend = startBackend(dir)
const running = await Promise.all(sides.map(start))
try {
  for (const { served } of running) await served()
  for (let round = 0; round < 7; round++)
    for (const { pid, port, connections, gigabytes } of running) {
      // Each request is a connection of its own.
      connections.push(await cpuPerRequest(pid, 'any', 2, port, ['Connection: close']))
      gigabytes.push(await cpuPerGigabyte(pid, port))
    }
  const row = (name: 'connections' | 'gigabytes'): object => {
    const [own = 0, peer = 0] = running.map((side) => median(side[name]))
    return { 'ingress-ts': own, Traefik: peer, ratio: Number((own / peer).toPrecision(2)) }
  }
  console.log(
    JSON.stringify({ 'TCP connection, CPU µs': row('connections'), 'TCP gigabyte, CPU ms': row('gigabytes') }),
  )
} finally {
  await Promise.all([backend, ...running].map((one) => one.stop()))
  rmSync(dir, { recursive: true })
}
