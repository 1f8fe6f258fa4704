// A TCPRoute, or a terminated TLSRoute, on ingress-ts and on Traefik, in alternating rounds. Prints rows as JSON.

import { chmodSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect, createSecureContext } from 'node:tls'
import { gatewayGroup } from '@kubewire/kube-model/gateway'
import { gateway, gatewayObject } from '@kubewire/kube-model/testing'
import { createMiniApiServer, gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { makeCertificates } from '../../test/conformance/ingress/certificates.ts'
import { ingressEnv } from '../../test/harness/ingress-launch.ts'
import { mustRun, runProgram, startProgram } from '../../test/harness/process.ts'
import { serviceAt, settingsOf, tlsSecret } from '../../test/ingress/sites.ts'
import { cpuMs } from '../process-usage.ts'
import { cpuPerRequest, ingressTsCommand, roundedMedian, startBackend, traefikCommand } from './peer-measures.ts'

const [, , image = '', traefik = '', ...words] = process.argv.slice(2)
const protocol = words.includes('tls') ? 'TLS' : 'TCP'
const hostname = 'db.test'
const dir = mkdtempSync(join(tmpdir(), 'kubewire-tcp-'))
chmodSync(dir, 0o755)
writeFileSync(`${dir}/gigabyte`, '')
truncateSync(`${dir}/gigabyte`, 1e9)

const keyPairs = await makeCertificates([{ name: 'db', cn: hostname, dns: [hostname] }])
const listener = { protocol, port: 5432, allowedRoutes: { namespaces: { from: 'Same' } } }
const terminate = { mode: 'Terminate', certificateRefs: [{ group: '', kind: 'Secret', name: 'db' }] }
const listeners = [
  protocol === 'TLS' ? { ...listener, hostname, tls: terminate } : listener,
  ...(words.includes('mixed')
    ? [{ ...listener, name: 'other', hostname: 'other.test', tls: { mode: 'Passthrough' } }]
    : []),
]

const curlArgs = (port: number, path: string): readonly string[] => [
  ...['-fsko', '/dev/null', '--noproxy', '*', '--http1.1', '--resolve', `${hostname}:${port}:127.0.0.1`],
  `${protocol === 'TLS' ? 'https' : 'http'}://${hostname}:${port}${path}`,
]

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
    ...[...keyPairs].map(([name, pair]) => tlsSecret(name, pair)),
    gateway('shop/edge', listeners),
    gatewayObject(`${protocol}Route`, 'shop/db', {
      ...(protocol === 'TLS' && { hostnames: [hostname] }),
      parentRefs: [{ group: gatewayGroup, kind: 'Gateway', name: 'edge' }],
      rules: [{ backendRefs: [{ group: '', kind: 'Service', name: 'web', port: 80, weight: 1 }] }],
    }),
  )
  const [program, ...args] = command(api.url)
  const running = startProgram({ program, args, env: ingressEnv('shop', 'bench') })
  const stop = (): Promise<void> => running.stop('SIGTERM').then(() => api.close())
  const isServed = async (): Promise<boolean> =>
    (await runProgram({ program: 'curl', args: ['-m1', ...curlArgs(port, '/')] })).exitCode === 0
  const served = (): Promise<void> => running.waitUntil(isServed, 60_000)
  return { port, pid: running.pid, served, stop, connections: [] as number[], gigabytes: [] as number[] }
}

async function cpuPerGigabyte(pid: number, port: number): Promise<number> {
  const beforeMs = cpuMs(pid)
  await mustRun({
    program: 'curl',
    args: curlArgs(port, '/gigabyte'),
    timeoutMs: 120_000,
  })
  return cpuMs(pid) - beforeMs
}

/** Microseconds of CPU for a connection with a full handshake. wrk would resume sessions. */
async function cpuPerTlsConnection(pid: number, port: number): Promise<number> {
  const count = 300
  // The group sets much of the cost, and the default depends on the server's OpenSSL and openssl.cnf.
  const secureContext = createSecureContext({ ecdhCurve: 'X25519' })
  const options = { servername: hostname, secureContext, rejectUnauthorized: false }
  const beforeMs = cpuMs(pid)
  for (let done = 0; done < count; done++) {
    const socket = connect(port, '127.0.0.1', options)
    socket.write('GET / HTTP/1.0\r\n\r\n')
    const response = await text(socket)
    if (!response.endsWith('ok')) throw new Error(`unexpected response on port ${port}: ${response}`)
  }
  return (1000 * (cpuMs(pid) - beforeMs)) / count
}

const backend = startBackend(dir)
const running = await Promise.all(sides.map(start))
try {
  for (const { served } of running) await served()
  for (let round = 0; round < (protocol === 'TLS' ? 3 : 7); round++)
    for (const { pid, port, connections, gigabytes } of running) {
      // Each request is a connection of its own.
      connections.push(
        protocol === 'TLS'
          ? await cpuPerTlsConnection(pid, port)
          : await cpuPerRequest(pid, 'any', 2, port, ['Connection: close']),
      )
      gigabytes.push(await cpuPerGigabyte(pid, port))
    }
  const row = (name: 'connections' | 'gigabytes'): object => {
    const [own = 0, peer = 0] = running.map((side) => roundedMedian(side[name]))
    return { 'ingress-ts': own, Traefik: peer, ratio: Number((own / peer).toPrecision(2)) }
  }
  console.log(
    JSON.stringify({
      [`${protocol} connection, CPU µs`]: row('connections'),
      [`${protocol} gigabyte, CPU ms`]: row('gigabytes'),
    }),
  )
} finally {
  await Promise.all([backend, ...running].map((one) => one.stop()))
  rmSync(dir, { recursive: true })
}
