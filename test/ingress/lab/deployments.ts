// What one team's everyday edits do to the sessions of another. The tests and `pnpm bench:ingress deployments` share this.

import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { connect as connectHttp2, createServer as createHttp2Server } from 'node:http2'
import { setTimeout as sleep } from 'node:timers/promises'
import { makePair } from '../../deploy/canaries.ts'
import { exchange, open, podPort, reloads, startBackends, streamService } from './gateways.ts'
import { get, type Lab, until } from './lab.ts'
import { addresses, configMap, gateway, ingress, route, service, times } from './objects.ts'
import { pairSecret, withTls } from './victim.ts'

const backendRefs = [{ name: 'web', port: 80 }]
const app = (name, annotations = {}, options = {}) => ingress('tenant', name, annotations, options)
const users = (text) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace: 'tenant', name: 'users' },
  data: { auth: btoa(text) },
})
const pair = (name) => pairSecret('tenant', name, makePair('main.tenant.test'))
const authUrl = (path) => ({ 'auth-url': `http://${addresses.victim}:8080/${path}` })
const origins = (list) => ({ 'enable-cors': 'true', 'cors-allow-origin': list })
const mutual = { 'auth-tls-secret': 'tenant/ca' }
const asks = {
  type: 'ExternalAuth',
  externalAuth: { protocol: 'HTTP', backendRef: backendRefs[0], http: { allowedHeaders: ['Cookie'] } },
}

const editsOf = (lab: Lab, { apply, remove, configure } = lab) => ({
  'new application': () => apply(app('plain')),
  'new path': () => apply(app('plain', {}, { paths: ['/', '/api'] })),
  'new endpoints': () => apply(...service('tenant', 'next', [addresses.victim])),
  'renewed certificate': () => apply(pair('tls')),
  canary: () =>
    apply(app('canary', { canary: 'true', 'canary-weight': '10' }, { host: 'main.tenant.test', service: 'next' })),
  'sticky sessions': () => apply(app('plain', { affinity: 'cookie' })),
  'changed rewrite-target': () => apply(app('rewrite', { 'rewrite-target': '/b' })),
  'new HTTPRoute with a timeout': () =>
    apply(route('tenant', 'new', { rules: [{ backendRefs, timeouts: { request: '30s' } }] })),
  'new application with a body size': () =>
    apply(app('files', { 'proxy-body-size': '100m', 'proxy-read-timeout': '600', 'proxy-send-timeout': '600' })),
  'changed body size': () => apply(app('body', { 'proxy-body-size': '16m' })),
  'changed timeout': () => apply(app('time', { 'proxy-read-timeout': '180' })),
  'longer allow list': () => apply(app('allow', { 'allowlist-source-range': '10.1.0.0/16,192.0.2.7/32' })),
  'changed auth-url': () => apply(app('sso', authUrl('b'))),
  'another CORS origin': () => apply(app('cors', origins('https://a.test, https://b.test'))),
  'changed rate limit': () => apply(app('rate', { 'limit-rps': '20' })),
  'copy with that rate limit': () => apply(app('preview', { 'limit-rps': '20' })),
  'another basic auth user': () => apply(users('a:{PLAIN}a\nb:{PLAIN}b')),
  'new path with client certificates': () => apply(app('mutual', mutual, { paths: ['/', '/v2'] })),
  'deleted application': () => remove(app('basic')),
  'ExternalAuth on a route': () => apply(route('tenant', 'new', { rules: [{ backendRefs, filters: [asks] }] })),
  'use-gzip': () => configure({ 'use-gzip': 'true' }),
  'error-log-level': () => configure({ 'use-gzip': 'true', 'error-log-level': 'warn' }),
  'new TCP port': () => apply(configMap('ingress', 'tcp', { 9000: 'victim/db:80', 9001: 'tenant/db:80' })),
  'deleted Service of that port': () => remove(...streamService('db', [], 'tenant')),
  'new Gateway with a Service': () => {
    apply(gateway('victim', 'own'), route('victim', 'own', { parentRefs: [{ name: 'own' }] }))
    return podPort(lab, 'own', 'http-80')
  },
})

let marks = 0

/** Waits for the changes so far, by a route that follows them and needs no reload. */
async function applied(lab: Lab): Promise<void> {
  const host = `mark-${++marks}.victim.test`
  lab.apply(route('victim', 'mark', { hostnames: [host] }), configMap('victim', 'mark', { host }))
  await until(() => get(host), '200 victim', 90_000)
  await lab.synced()
}

/** Starts the backends of the sessions, and the applications that are edited. */
export async function prepareDeployments(lab: Lab): Promise<void> {
  const answer = (stream) => stream.on('error', () => {}).on('data', () => stream.write('victim'))
  startBackends()
  createServer()
    .on('upgrade', (_, socket) =>
      answer(socket).write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: upgrade\r\n\r\n'),
    )
    .listen(8090, addresses.victim)
  createHttp2Server()
    .on('stream', (stream) => answer(stream).respond({ ':status': 200, 'content-type': 'application/grpc' }))
    .listen(8091, addresses.victim)
  lab.apply(
    ...service('victim', 'chat', [addresses.victim], 8090),
    ...service('victim', 'grpc', [addresses.victim], 8091),
    ...service('tenant', 'next', [addresses.tenant]),
    ...Object.entries(addresses).flatMap(([namespace, address]) => streamService('db', [address], namespace)),
    ...[pair('tls'), pair('ca'), users('a:{PLAIN}a'), configMap('ingress', 'tcp', { 9000: 'victim/db:80' })],
    ingress('victim', 'chat', { 'proxy-read-timeout': '3600' }, { service: 'chat' }),
    ingress('victim', 'grpc', { 'backend-protocol': 'GRPC' }, { service: 'grpc' }),
    withTls(app('main'), 'tls'),
    app('body', { 'proxy-body-size': '8m' }),
    app('time', { 'proxy-read-timeout': '120' }),
    app('allow', { 'allowlist-source-range': '10.1.0.0/16' }),
    app('sso', authUrl('a')),
    app('cors', origins('https://a.test')),
    app('rate', { 'limit-rps': '10' }),
    app('basic', { 'auth-type': 'basic', 'auth-secret': 'users' }),
    app('mutual', mutual),
    app('rewrite', { 'rewrite-target': '/a' }),
  )
  await until(() => get('basic.tenant.test'), '401', 90_000)
  await until(() => get('mutual.tenant.test'), '200 tenant', 90_000)
  await applied(lab)
}

/** A WebSocket of the neighbour. */
export async function openWebSocket() {
  const headers = { host: 'chat.victim.test', connection: 'Upgrade', upgrade: 'websocket' }
  const [, socket] = await once(request({ host: '127.0.0.1', agent: false, headers }).end(), 'upgrade', {
    signal: AbortSignal.timeout(30_000),
  })
  return socket
    .on('error', () => {})
    .on('end', () => socket.destroy())
    .resume()
}

/** Makes the 25 edits beside a WebSocket, a gRPC stream and a TCP session, and keeps those for some more seconds. */
export async function makeEdits(lab: Lab, seconds: number) {
  const client = connectHttp2('https://127.0.0.1', { servername: 'grpc.victim.test', rejectUnauthorized: false }).on(
    'error',
    () => {},
  )
  const call = {
    ':method': 'POST',
    ':path': '/a.B/Watch',
    ':authority': 'grpc.victim.test',
    'content-type': 'application/grpc',
  }
  const sessions = [await openWebSocket(), client.request(call).on('error', () => {}), open(9000)]
  const countOpen = async () =>
    (await Promise.all(sessions.map(exchange))).filter((answer) => answer === 'victim').length
  const [reloading, ending]: string[][] = [[], []]
  for (const [name, edit] of Object.entries(editsOf(lab))) {
    const before = [await reloads(lab), await countOpen()]
    await edit()
    await applied(lab)
    if ((await reloads(lab)) > before[0]) reloading.push(name)
    if ((await countOpen()) < before[1]) ending.push(name)
  }
  for (let waited = 0; waited < seconds; waited += 10) await sleep(10_000).then(countOpen)
  const stillOpen = await countOpen()
  for (const one of [...sessions, client]) one.destroy()
  return { reloading, ending, stillOpen }
}

/** The annotations of an application with its own allow list, origin and auth URL. */
export function ownSettings(at: number) {
  return {
    'allowlist-source-range': `127.0.0.1,10.${at}.0.0/16`,
    ...origins(`https://ui${at}.test`),
    ...authUrl(at),
    'limit-rps': '1000000',
  }
}

/** Deploys such applications one after the other, and counts the reloads. */
export async function addApplications(lab: Lab, count: number): Promise<number> {
  const before = await reloads(lab)
  for (const at of times(count, Number)) {
    lab.apply(app(`app${at}`, ownSettings(at)))
    await until(() => get(`app${at}.tenant.test`), '200 tenant')
  }
  await applied(lab)
  return (await reloads(lab)) - before
}
