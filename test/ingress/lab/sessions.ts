// A session that would now be refused ends, and no other does. What a worker held is released, however it ends.

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { listWorkers } from '../../../apps/ingress-ts/src/nginx/nginx-proc.ts'
import { makePair } from '../../deploy/canaries.ts'
import { podPort, streamService } from './gateways.ts'
import { settle } from './isolation.ts'
import { get, type Lab, until } from './lab.ts'
import { addresses, configMap, gateway, gatewayApi, ingress, route, service } from './objects.ts'
import { openRequestScenarios } from './open-requests.ts'
import {
  eventStream,
  grpcConnection,
  sessionPorts,
  startSessionBackends,
  tcpSession,
  tlsSession,
  udpSession,
  webSocket,
} from './session-clients.ts'
import { afterMoreChecks, relay, startRelay } from './session-relay.ts'
import { pairSecret, withTls } from './victim.ts'

const [stays, leaves] = ['127.0.0.1', '127.0.0.2']
const app = (name, annotations = {}, more = {}) => ingress('victim', name, annotations, { service: 'long', ...more })
const to = (name, more = {}) => [{ backendRefs: [{ name, port: 80, ...more }] }]
const login = { authorization: `Basic ${btoa('a:a')}` }
const basic = { 'auth-type': 'basic', 'auth-secret': 'users' }

let pair: ReturnType<typeof makePair>

/** The certificate of a client, which the Secret `client` has as its CA. */
export function clientPair() {
  pair ??= makePair('ann')
  return pair
}

function streamBackend(namespace, name, port) {
  const [one, slice] = streamService(name, [addresses.victim], namespace)
  return [one, { ...slice, ports: slice.ports.map((each) => ({ ...each, port })) }]
}

export async function prepareSessions(lab: Lab) {
  startSessionBackends()
  await startRelay(lab)
  await settle(
    lab,
    ...['victim', 'tenant'].flatMap((namespace) => service(namespace, 'long', [addresses.victim], sessionPorts.http)),
    ...service('victim', 'next', [addresses.victim], sessionPorts.http),
    ...service('victim', 'grpc', [addresses.victim], sessionPorts.grpc),
    ...['victim', 'tenant'].flatMap((namespace) => streamBackend(namespace, 'db', sessionPorts.stream)),
    ...streamBackend('victim', 'tls', sessionPorts.tls),
    ...streamBackend('victim', 'other-tls', sessionPorts.tls),
    pairSecret('victim', 'client', clientPair()),
    pairSecret('victim', 'pair', makePair('*.victim.test')),
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: 'victim', name: 'users' },
      data: { auth: btoa('a:{PLAIN}a') },
    },
  )
}

const parametersRef = { group: '', kind: 'ConfigMap', name: 'ranges' }
const passthrough = { protocol: 'TLS', tls: { mode: 'Passthrough' } }
const listeners = gateway('victim', 'long', [
  ...[7001, 7002, 7003].map((port) => ({ protocol: 'TCP', port })),
  { protocol: 'UDP', port: 7001 },
  { ...passthrough, port: 7004 },
  { ...passthrough, port: 443, hostname: '*.passed.test' },
  { protocol: 'HTTPS', port: 443, hostname: 'a.victim.test', tls: { certificateRefs: [{ name: 'pair' }] } },
])
const streamRoute = (kind, name, sectionName, rules, hostnames?) => ({
  apiVersion: gatewayApi,
  kind,
  metadata: { namespace: 'victim', name },
  spec: { parentRefs: [{ name: 'long', sectionName }], rules, ...(hostnames && { hostnames }) },
})
const grant = {
  apiVersion: 'gateway.networking.k8s.io/v1beta1',
  kind: 'ReferenceGrant',
  metadata: { namespace: 'tenant', name: 'victim' },
  spec: {
    from: ['HTTPRoute', 'TCPRoute'].map((kind) => ({ group: 'gateway.networking.k8s.io', kind, namespace: 'victim' })),
    to: [{ group: '', kind: 'Service' }],
  },
}
const filters = [{ type: 'ExtensionRef', extensionRef: parametersRef }]
const asks = [
  { type: 'ExternalAuth', externalAuth: { protocol: 'HTTP', backendRef: { name: 'long', port: 80 }, http: {} } },
]
const byHeader = { matches: [{ headers: [{ name: 'x-team', type: 'RegularExpression', value: 'b.*' }] }], filters }

/** The objects whose edits take access away, before or after those. */
function edited(isAfter: boolean) {
  const list = { 'allowlist-source-range': isAfter ? stays : `${stays},${leaves}` }
  const sso = { 'auth-url': `http://${addresses.victim}:${sessionPorts.http}/auth` }
  return [
    configMap('victim', 'ranges', list),
    app('listed', list),
    app('block', { ...list, 'ssl-ciphers': 'HIGH', 'rewrite-target': '/other' }),
    withTls(app('grpc', { ...list, 'backend-protocol': 'GRPC' }, { service: 'grpc' }), 'pair'),
    app('basic', isAfter ? basic : {}),
    app('sso', isAfter ? sso : {}),
    app('any', { ...list, ...basic, satisfy: 'any' }),
    app(
      'tuned',
      { ...basic, ...sso, 'proxy-read-timeout': isAfter ? '70' : '60' },
      { service: isAfter ? 'next' : 'long' },
    ),
    route('victim', 'listed-route', { rules: [{ ...to('long')[0], filters }] }),
    route('victim', 'by-header', { rules: [{ ...to('long')[0], ...byHeader }, ...to('long')] }),
    route('victim', 'asks', { rules: [{ ...to('long')[0], filters: isAfter ? asks : [] }] }),
    route('victim', 'asked', { rules: [{ ...to(isAfter ? 'next' : 'long')[0], filters: asks }] }),
  ]
}

const deleted = [
  app('gone'),
  app('passed', { 'ssl-passthrough': 'true' }, { service: 'tls' }),
  route('victim', 'gone-route', { rules: to('long') }),
  streamRoute('TCPRoute', 'gone', 'l1', to('db')),
  streamRoute('TLSRoute', 'gone', 'l4', to('other-tls'), ['gone.passed.test']),
  streamRoute('TLSRoute', 'gone-beside', 'l5', to('other-tls'), ['gone.passed.test']),
  grant,
]
const kept = [
  { ...listeners, spec: { ...listeners.spec, infrastructure: { parametersRef } } },
  app('plain'),
  configMap('ingress', 'tcp', { 9000: 'victim/db:80', 9001: 'victim/db:80' }),
  app('root', {}, { host: 'split.victim.test' }),
  app('passes', { 'ssl-passthrough': 'true' }, { service: 'tls' }),
  route('victim', 'granted', { rules: to('long', { namespace: 'tenant' }) }),
  streamRoute('TCPRoute', 'db', 'l0', to('db')),
  streamRoute('TCPRoute', 'granted', 'l2', to('db', { namespace: 'tenant' })),
  streamRoute('UDPRoute', 'db', 'l3', to('db')),
  ...['l4', 'l5'].map((section) => streamRoute('TLSRoute', section, section, to('tls'), ['*.passed.test'])),
]
const added = app('admin', { 'allowlist-source-range': stays }, { host: 'split.victim.test', paths: ['/admin'] })

/** The sessions that must end after the edits, and those that must go on. */
async function openSessions(lab: Lab) {
  const names = ['tcp-7001', 'tcp-7002', 'tcp-7003', 'udp-7001', 'tls-7004', 'https-443']
  const [db, gone, granted, udp, tls, beside] = await Promise.all(names.map((name) => podPort(lab, 'long', name)))
  await settle(lab)
  const socket = (name, options?) => webSocket(`${name}.victim.test`, options)
  const byAddress = async (from) => ({
    'a WebSocket': await socket('listed', { from }),
    'a WebSocket of a server block': await socket('block', { from }),
    'a WebSocket of a route': await socket('listed-route', { from }),
    'a WebSocket that a header routes': await socket('by-header', { from, headers: { 'x-team': 'blue' } }),
    'a WebSocket below a new Ingress': await socket('split', { from, path: '/x/../%61dmin/ws?a=b' }),
    'a WebSocket with satisfy: any': await socket('any', { from }),
    'an event stream': await eventStream('listed.victim.test', from),
    'a gRPC call': grpcConnection('grpc.victim.test', from)(),
    TCP: tcpSession(db, from),
    UDP: udpSession(udp, from),
    TLS: tlsSession(tls, 'a.passed.test', from),
    'TLS beside HTTPS': tlsSession(beside, 'a.passed.test', from),
  })
  const ending = {
    ...(await byAddress(leaves)),
    'a password is added': await socket('basic', { headers: login }),
    'auth-url is added': await socket('sso'),
    'ExternalAuth is added': await socket('asks'),
    'the Ingress is gone': await socket('gone'),
    'the passthrough Ingress is gone': tlsSession(443, 'passed.victim.test'),
    'the route is gone': await socket('gone-route'),
    'the grant of a route is gone': await socket('granted'),
    'the TCPRoute is gone': tcpSession(gone),
    'the grant of a TCPRoute is gone': tcpSession(granted),
    'a broader TLSRoute to another Service is left': tlsSession(tls, 'gone.passed.test'),
    'a broader TLSRoute to another Service is left beside HTTPS': tlsSession(beside, 'gone.passed.test'),
  }
  const staying = {
    ...(await byAddress(stays)),
    'a neighbour': await socket('plain', { from: leaves }),
    'another path': await socket('split', { from: leaves }),
    'another rule of the route': await socket('by-header', { from: leaves }),
    'a password in place of the address': await socket('any', { from: '127.0.0.3', headers: login }),
    'another timeout and Service': await socket('tuned', { headers: login }),
    'another Service of a route': await socket('asked'),
    passthrough: tlsSession(443, 'passes.victim.test'),
    'tcp-services': tcpSession(9000),
  }
  return { ending, staying }
}

async function namesOf(sessions, isAlive: boolean) {
  const states = await Promise.all(Object.values(sessions).map((one) => (typeof one === 'function' ? one() : false)))
  return Object.keys(sessions)
    .filter((_, at) => states[at] === isAlive)
    .join(', ')
}

async function takeAccessAway(lab: Lab, inOldWorkers: boolean) {
  lab.remove(added)
  await settle(lab, ...kept, ...deleted, ...edited(false))
  const { ending, staying } = await openSessions(lab)
  await afterMoreChecks()
  assert.deepEqual([await namesOf(ending, false), await namesOf(staying, false)], ['', ''])
  if (inOldWorkers) {
    const unlisted = tcpSession(9001)
    assert.ok(await unlisted())
    ending['the port of tcp-services is gone'] = unlisted
    // This reloads both nginx, which no UDP session survives.
    await settle(lab, configMap('ingress', 'tcp', { 9000: 'victim/db:80' }))
    delete staying.UDP
  }
  lab.apply(...edited(true), added)
  lab.remove(...deleted)
  await until(() => namesOf(ending, true), '', 90_000)
  await afterMoreChecks()
  assert.equal(await namesOf(staying, false), '')
  // An earlier scenario has killed a worker, and nginx finds the socket of an ended UDP session without a peer.
  assert.equal(
    lab.controller.output().match(/.*(?:\[alert\](?!.*(?:signal 9|sendmsg.*udp client))|failed to (?:check|note)).*/g),
    null,
  )
}

const masterOf = (lab: Lab) => Number(readFileSync(join(lab.runDir, 'nginx.pid'), 'utf8'))
const events = (lab: Lab) => lab.api.list('Event').filter(({ reason }) => reason === 'SessionsNotEnded')

async function activeConnections(lab: Lab) {
  return Number(/nginx_process_connections\{.*state="active"\} (\d+)/.exec(await lab.health('/metrics'))[1])
}

/** Fills the limit of two connections, with one in an old worker. Resolves with that worker and both sessions. */
async function fillLimit(lab: Lab, name: string) {
  const host = `${name}.victim.test`
  await settle(lab, app(name, { 'limit-connections': '2' }))
  const [{ pid }] = listWorkers(masterOf(lab)).filter(({ isExiting }) => !isExiting)
  const old = await webSocket(host)
  await settle(lab)
  const current = await webSocket(host)
  assert.deepEqual([await old(), await current(), await get(host)], [true, true, '503'])
  const other = await webSocket(host, { from: leaves })
  assert.ok(await other())
  other.close()
  return { host, pid, old, current }
}

async function assertOnePlaceIsFree(host: string, current) {
  await until(() => get(host), '200 ok')
  const second = await webSocket(host)
  assert.deepEqual([await current(), await second(), await get(host)], [true, true, '503'])
  for (const one of [current, second]) one.close()
}

export const sessionScenarios = {
  'a worker that crashes leaves no count and no gauge, and the counts of the others stay': async (lab: Lab) => {
    const { host, pid, current } = await fillLimit(lab, 'crash')
    process.kill(pid, 'SIGKILL')
    await assertOnePlaceIsFree(host, current)
    await until(() => listWorkers(masterOf(lab)).length, 1)
    // The request for the status page.
    await until(() => activeConnections(lab), 1)
  },

  'a worker that is told to stop logs its sessions and releases their counts': async (lab: Lab) => {
    const { host, old, current } = await fillLimit(lab, 'stop')
    const logged = () => lab.controller.output().match(/" 101 /g)?.length ?? 0
    await until(async () => logged() > 0 && (await activeConnections(lab)) === 3)
    const before = logged()
    relay.changes = { graceSeconds: 1, stop: true }
    await until(old, false)
    relay.changes = { graceSeconds: 1 }
    await until(() => logged() > before)
    await assertOnePlaceIsFree(host, current)
  },

  ...openRequestScenarios,

  'an Event and a gauge tell of a grace period in time to undo the change, and a counter of its end': async (
    lab: Lab,
  ) => {
    const metric = async (name) =>
      Number(new RegExp(`_sessions_${name}.*\\} (\\d+)`).exec(await lab.health('/metrics'))[1])
    const told = () => lab.api.list('Event').filter(({ reason }) => reason === 'SessionsEnding')
    relay.changes = {}
    await settle(lab, app('seen'))
    const sessions = [await webSocket('seen.victim.test'), await webSocket('seen.victim.test', { from: leaves })]
    lab.remove(app('seen'))
    await until(() => metric('in_grace_period'), 2)
    await until(() => told().length, 1)
    assert.match(told()[0].message, /^2 sessions will end at .*: Ingress victim\/seen no longer serves it \(2\)$/)
    lab.apply(app('seen', { 'denylist-source-range': leaves }))
    await until(() => metric('in_grace_period'), 1)
    relay.changes = { graceSeconds: 1 }
    await until(() => metric('ended_total.*reason="address"'), 1)
    assert.deepEqual([await sessions[0](), await sessions[1](), await metric('in_grace_period')], [true, false, 0])
    sessions[0].close()
  },

  'a refused stream spares the others on its HTTP/2 connection, until /dbg end-sessions': async (lab: Lab) => {
    const grpc = (name, list = {}) =>
      withTls(app(name, { 'backend-protocol': 'GRPC', ...list }, { service: 'grpc' }), 'pair')
    await settle(lab, grpc('first'), grpc('second'))
    const call = grpcConnection('first.victim.test')
    const [first, second] = [call(), call('second.victim.test')]
    assert.deepEqual([await first(), await second()], [true, true])
    lab.apply(grpc('first', { 'denylist-source-range': stays }))
    await until(() => events(lab).length > 0)
    assert.match(
      events(lab)[0].message,
      /Ingress victim\/first.*: kubectl exec -n ingress controller-0 -- \/dbg end-sessions$/,
    )
    assert.ok(await second())
    await promisify(execFile)(process.execPath, [
      process.argv[2],
      'dbg',
      `--run-directory=${lab.runDir}`,
      'end-sessions',
    ])
    await until(first, false)
  },

  'sessions that would now be refused end, and no others': (lab: Lab) => takeAccessAway(lab, false),

  'they also end in old workers': (lab: Lab) => takeAccessAway(lab, true),

  'with worker-shutdown-timeout, a refused session ends after that time, unless end-refused-sessions is off': async (
    lab: Lab,
  ) => {
    relay.changes = {}
    lab.configure({ 'worker-shutdown-timeout': '1s', 'end-refused-sessions': 'false' })
    await settle(lab, app('timed'))
    const session = await webSocket('timed.victim.test')
    lab.apply(app('timed', { 'denylist-source-range': stays }))
    await until(() => get('timed.victim.test'), '403')
    await until(() => listWorkers(masterOf(lab)).length, 1)
    await afterMoreChecks()
    assert.ok(await session())
    lab.configure({ 'worker-shutdown-timeout': '1s' })
    await until(session, false)
    assert.match(lab.controller.output(), /would now be refused: client 127.0.0.1 to timed.victim.test/)
  },

  'what a snippet let past a list stays after a restart of the controller, but not past a new list': async (
    lab: Lab,
  ) => {
    relay.changes = { graceSeconds: 1 }
    const snippets = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
    lab.configure({ ...snippets, 'block-cidrs': '127.0.0.9' })
    await settle(lab, app('exempt', { 'configuration-snippet': 'allow all;' }))
    const session = await webSocket('exempt.victim.test', { from: '127.0.0.9' })
    process.kill(lab.controller.pid, 'SIGKILL')
    lab.controller = lab.start()
    await settle(lab)
    await startRelay(lab)
    await afterMoreChecks()
    assert.ok(await session())
    lab.apply(app('exempt', { 'denylist-source-range': '127.0.0.9' }))
    await until(session, false)
  },
}
