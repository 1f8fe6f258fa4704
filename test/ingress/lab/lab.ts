// The controller with its nginx, an API server, a name server and backends. It must run inside a network namespace whose
// resolv.conf names 127.0.0.1. The workers run as the controller's user, as in a Pod.

import { hash } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { cpus, tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { createMiniApiServer, gatewayApiDefinitions } from '@kubewire/mini-apiserver'
import { decode, encode } from 'dns-packet'
import { ingressArgs, ingressEnv } from '../../harness/ingress-launch.ts'
import { waitForOldWorkers } from '../../harness/nginx-workers.ts'
import { pollUntil } from '../../harness/poll.ts'
import { startProgram } from '../../harness/process.ts'
import { addresses, configMap, gateway, gatewayApi, ingress, route, service } from './objects.ts'

/** Sends a request; the status and body, or the error's code. */
export function ask(options, body?: string): Promise<string> {
  return new Promise((resolve) => {
    const sent = request({ host: '127.0.0.1', agent: false, timeout: 10_000, ...options }, async (response) => {
      const answer = await text(response).catch(() => 'truncated')
      resolve(`${response.statusCode} ${answer.startsWith('<html') ? '' : answer}`.trim())
    })
    sent.on('timeout', () => sent.destroy(new Error('timeout')))
    sent.on('error', (error) => resolve(error.code ?? error.message)).end(body)
  })
}

export const get = (host, path = '/', headers = {}) => ask({ port: 80, path, headers: { host, ...headers } })

/** Resolves with the milliseconds until `read` gives `wanted`. */
export async function until(read, wanted: unknown = true, limitMs = 30_000): Promise<number> {
  return Math.round(await pollUntil(read, wanted, { limitMs }))
}

/** Answers from `records`: name → addresses, or `silent`. Every other name does not exist. */
function startNameServer() {
  const dns = { records: new Map(), queries: [], ttl: 1 }
  const socket = createSocket('udp4').on('message', (message, { port, address }) => {
    const { id, questions } = decode(message)
    const [{ name, type }] = questions
    const found = dns.records.get(name)
    dns.queries.push(name)
    if (found === 'silent') return
    const answers = (found ?? [])
      .filter((data) => data.includes(':') === (type === 'AAAA'))
      .map((data) => ({ name, type, ttl: dns.ttl, data }))
    socket.send(encode({ id, type: 'response', flags: 0x180 | (found ? 0 : 3), questions, answers }), port, address)
  })
  socket.bind(53, '127.0.0.1')
  return dns
}

/** Completes the handshake of RFC 6455, and closes. */
function acceptWebSocket({ headers }, socket) {
  const accept = hash('sha1', `${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`, 'base64')
  const fields = `Upgrade: websocket\r\nConnection: upgrade\r\nSec-WebSocket-Accept: ${accept}`
  socket.on('error', () => {}).end(`HTTP/1.1 101 Switching Protocols\r\n${fields}\r\n\r\n`)
}

/** The main ConfigMap, before `configure` adds to it. */
const oneWorker = { name: 'settings', data: { 'worker-processes': '1' } }

/** The names in `/syncz` → their kinds. */
const watchedKinds = {
  backendtlspolicies: 'BackendTLSPolicy',
  configmaps: 'ConfigMap',
  endpointslices: 'EndpointSlice',
  gateways: 'Gateway',
  grpcroutes: 'GRPCRoute',
  httproutes: 'HTTPRoute',
  ingresses: 'Ingress',
  listenersets: 'ListenerSet',
  referencegrants: 'ReferenceGrant',
  secrets: 'Secret',
  services: 'Service',
  tcproutes: 'TCPRoute',
  tlsroutes: 'TLSRoute',
  udproutes: 'UDPRoute',
}

const gatewayFlags = [
  ...['--enable-gateway-api', '--shared-gateways=ingress/edge,victim/shared,tenant/shared'],
  ...['--gateway-service-type=ClusterIP', '--gateway-endpoints-service=ingress/controller'],
]

export type Lab = Awaited<ReturnType<typeof startLab>>

/** Starts it. `shop.victim.test` is an Ingress, and `menu.victim.test` a route of the shared Gateway. */
export async function startLab(controllerFile: string, flags: readonly string[] = [], settings = oneWorker) {
  const runDir = mkdtempSync(join(tmpdir(), 'kw-lab-'))
  /** The latest requests that each backend got. `sidecar` listens on loopback. */
  const seen = { victim: [], tenant: [], sidecar: [] }
  for (const [name, address] of Object.entries({ ...addresses, sidecar: '127.0.0.1' }))
    createServer((received, response) => {
      if (seen[name].push({ url: received.url, headers: received.headers }) > 100) seen[name].shift()
      response.end(name)
    })
      .on('upgrade', acceptWebSocket)
      .listen(8080, address)
  const dns = startNameServer()
  /** The paths of the requests that the API server answered with 403. */
  const forbidden = []
  const onRequest = ({ status, path }) => {
    if (status === 403) forbidden.push(path)
  }
  const api = await createMiniApiServer({ isPlainHttp: true, onRequest })
  const apply = (...objects) => {
    for (const object of objects) api.apply(object)
  }
  const configure = (data) => apply(configMap('ingress', settings.name, { ...settings.data, ...data }))
  apply(
    ...gatewayApiDefinitions(),
    ...['ingress', 'victim', 'tenant'].map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
    {
      apiVersion: gatewayApi,
      kind: 'GatewayClass',
      metadata: { name: 'kubewire' },
      spec: { controllerName: 'kubewire/ingress-ts' },
    },
    gateway('ingress', 'edge', [{ allowedRoutes: { namespaces: { from: 'All' } } }]),
    ...service('ingress', 'controller', ['192.0.2.100']),
    ...Object.entries(addresses).flatMap(([namespace, address]) => service(namespace, 'web', [address])),
    ingress('victim', 'shop'),
    route('victim', 'menu'),
  )
  configure({})
  const hasGateways = !flags.includes('--dynamic=false')
  const start = (file = controllerFile, isKnown = (_flag: string) => true, more: readonly string[] = []) =>
    startProgram({
      program: process.execPath,
      args: [
        file,
        ...ingressArgs(api.url, runDir),
        `--configmap=ingress/${settings.name}`,
        ...['--nginx-user=root', '--enable-metrics'],
        ...(hasGateways ? gatewayFlags : []),
        ...['--publish-status-address=192.0.2.9', '--tcp-services-configmap=ingress/tcp'],
        ...['--udp-services-configmap=ingress/udp', ...flags, ...more],
      ].filter(isKnown),
      env: ingressEnv(),
    })
  /** Kind → the resource version of its latest deletion. */
  const deletedAt = new Map()
  const socketPath = join(runDir, 'control/control.sock')
  const lab = {
    api,
    apply,
    configure,
    dns,
    forbidden,
    seen,
    runDir,
    socketPath,
    controller: start(),
    start,
    token: () => readFileSync(join(runDir, 'control/token'), 'utf8'),
    /** The body of an authenticated GET on the control socket. */
    control: async (path) =>
      (await ask({ socketPath, path, headers: { authorization: `Bearer ${lab.token()}` } })).slice(4),
    health: (path = '/healthz') => ask({ port: 10254, path }),
    /** Waits until nginx has every change that was made so far. It sends no request, and causes no reload. */
    synced: async () => {
      // Each kind has its own watch, so a later object of one kind says nothing about the others.
      const wanted = Object.entries(watchedKinds).map(([plural, kind]) => {
        const versions = api.list(kind).map(({ metadata }) => Number(metadata.resourceVersion))
        return [plural, Math.max(deletedAt.get(kind) ?? 0, ...versions)]
      })
      const kindsBehind = async () => {
        const { versions } = JSON.parse((await lab.health('/syncz')).slice(4))
        const isBehind = ([plural, version]) =>
          // Releases report no Gateway API kinds, and no controller reports anything before its first sync.
          versions[plural] === undefined ? plural === 'ingresses' : Number(versions[plural]) < version
        return wanted.filter(isBehind).join(' ')
      }
      await until(kindsBehind, '', 90_000)
      await waitForOldWorkers(runDir)
    },
    workerCount: () => Number(settings.data['worker-processes'] ?? cpus().length),
    /** A field of the controller's /proc/PID/status, in MiB. */
    memory: (field = 'VmRSS') =>
      Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${lab.controller.pid}/status`, 'utf8'))[1]) /
      1024,
    remove: (...objects) => {
      for (const { kind, metadata } of objects)
        if (api.get(kind, metadata.name, metadata.namespace)) {
          api.delete(kind, metadata.name, metadata.namespace)
          if (!api.get(kind, metadata.name, metadata.namespace)) deletedAt.set(kind, Number(api.resourceVersion()))
        }
    },
    close: async () => {
      await lab.controller.stop()
      rmSync(runDir, { recursive: true, force: true })
    },
  }
  const host = hasGateways ? 'menu.victim.test' : 'shop.victim.test'
  await until(() => get(host), '200 victim', 90_000).catch((error) => {
    throw new Error(`${error}\n${lab.controller.output()}`)
  })
  return lab
}
