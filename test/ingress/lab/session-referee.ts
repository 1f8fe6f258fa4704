// Real nginx decides which sessions must stay. After random edits, each client connects again: if it reaches its Service, its
// old session must be open, and otherwise it must end. Nothing here predicts the effect of an edit.
//
// The edits avoid the cases that docs/reference/ingress-sessions.md states: a rule keeps its Service, a client has only the
// credentials that it needed, and no condition is added on a header that was not recorded.

import assert from 'node:assert/strict'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createRandom } from '../random-world.ts'
import { podPort } from './gateways.ts'
import { settle } from './isolation.ts'
import { get, type Lab, until } from './lab.ts'
import { addresses, configMap, gateway, ingress, route } from './objects.ts'
import {
  eventStream,
  grpcCall,
  sessionPorts,
  tcpSession,
  tlsSession,
  udpSession,
  upload,
  webSocket,
} from './session-clients.ts'
import { relay, startRelay } from './session-relay.ts'
import { clientPair } from './sessions.ts'
import { withTls } from './victim.ts'

const clients = ['127.0.0.2', '127.0.0.3']
const paths = ['/a', '/b']
const password = { 'auth-type': 'basic', 'auth-secret': 'users' }
const sso = { 'auth-url': `http://${addresses.victim}:${sessionPorts.http}/token` }
const withPassword = { authorization: `Basic ${btoa('a:a')}` }
const office = { 'allowlist-source-range': '192.0.2.0/24' }
const snippet = (text, more = {}) => ({ kinds: ['Ingress'], settings: { 'configuration-snippet': text, ...more } })
const serverSnippet = (text) => ({ kinds: ['Ingress'], settings: { 'server-snippet': text } })
const conditions = (value) => ({ headers: [{ name: 'x-key', value }], queryParams: [{ name: 'q', value }] })
const stream = (kind, protocol, service, open) => ({ kinds: [kind], protocol, service, open, isStream: true })
const either = { settings: { ...password, ...sso, satisfy: 'any' }, bars: [{ settings: sso }, { settings: password }] }

/** What differs from a WebSocket of an Ingress or HTTPRoute. `bars` are further edits that may take access away. */
const applications = {
  socket: { bars: [{ settings: password }, { settings: sso }] },
  events: { open: ({ host, from, path }) => eventStream(host, from, `${path}/events`) },
  upload: { open: upload },
  grpc: { kinds: ['Ingress', 'GRPCRoute'], service: 'grpc', open: grpcCall, ofIngress: { 'backend-protocol': 'GRPC' } },
  block: { ofIngress: { 'ssl-ciphers': 'HIGH', 'rewrite-target': '/other' } },
  password: { ...either, headers: withPassword },
  token: { ...either, headers: { 'x-token': 'good' } },
  matched: {
    kinds: ['HTTPRoute'],
    match: { method: 'GET', ...conditions('1') },
    headers: { 'x-key': '1' },
    bars: [{ method: 'POST' }, { headers: conditions('2').headers }, { queryParams: conditions('2').queryParams }].map(
      (match) => ({ match }),
    ),
  },
  subject: {
    kinds: ['Ingress'],
    settings: { 'auth-tls-secret': 'victim/client' },
    open: (client) => webSocket(client.host, { ...client, port: 443, pair: clientPair() }),
    bars: ['ann', 'bob'].map((name) => ({
      settings: { 'auth-tls-secret': 'victim/client', 'auth-tls-match-cn': `CN=${name}` },
    })),
  },
  satisfy: { ...snippet('satisfy any;', { ...password, ...office }), headers: withPassword },
  renames: snippet('set $namespace x; set $ingress_name y; set $kubewire_session z; more_set_input_headers "Host: z";'),
  rewrites: { ...serverSnippet('rewrite ^/old(/.*) $1 last;'), prefix: '/old' },
  named: { ...serverSnippet('server_name added.test;'), askedHost: 'added.test' },
  tcp: stream('TCPRoute', 'TCP', 'db', ({ port, from }) => tcpSession(port, from)),
  udp: stream('UDPRoute', 'UDP', 'db', ({ port, from }) => udpSession(port, from)),
  tls: stream('TLSRoute', 'TLS', 'tls', ({ port, host, from }) => tlsSession(port, host, from)),
  passed: {
    ...{ kinds: ['Ingress', 'TLSRoute'], service: 'tls', isStream: true, ofIngress: { 'ssl-passthrough': 'true' } },
    open: ({ host, from }) => tlsSession(443, host, from),
  },
}

const usual = {
  ...{ kinds: ['Ingress', 'HTTPRoute'], service: 'long', prefix: '', bars: [] },
  open: (client) => webSocket(client.host, client),
}

function objectsOf(app) {
  const {
    name,
    host,
    kind,
    generation,
    isSplit,
    service,
    settings,
    ranges,
    match,
    served = paths,
  } = { ...app, ...app.bar }
  const parametersRef = { group: '', kind: 'ConfigMap', name: `of-${name}` }
  const backendRefs = [{ name: service, port: 80 }]
  const ruleOf = (path) => ({
    backendRefs,
    filters: [{ type: 'ExtensionRef', extensionRef: parametersRef }],
    matches: [kind === 'GRPCRoute' ? { method: { service: path.slice(1) } } : { path: { value: path }, ...match }],
  })
  const objectOf = (some, at) => {
    const id = `${name}-${generation}-${at}`
    const annotations = { ...settings, ...ranges, ...app.ofIngress, 'ssl-redirect': 'false' }
    if (kind === 'Ingress')
      return withTls(ingress('victim', id, annotations, { host, service, paths: app.isStream ? ['/'] : some }), 'pair')
    const parentRefs = [
      app.protocol ? { name } : kind === 'HTTPRoute' ? { namespace: 'ingress', name: 'edge' } : { name: 'shared' },
    ]
    const hostnames = /TCP|UDP/.test(kind) ? undefined : [host]
    return {
      ...route('victim', id, { parentRefs, hostnames, rules: app.isStream ? [{ backendRefs }] : some.map(ruleOf) }),
      kind,
    }
  }
  const groups = isSplit && !app.isStream ? served.map((path) => [path]) : [served]
  const own = gateway('victim', name, [{ protocol: app.protocol, port: 7000, ...(app.protocol === 'TLS' && passing) }])
  return [
    configMap('victim', parametersRef.name, { 'denylist-source-range': '192.0.2.1', ...settings, ...ranges }),
    ...(app.protocol ? [{ ...own, spec: { ...own.spec, infrastructure: { parametersRef } } }] : []),
    ...(served.length > 0 ? groups.map(objectOf) : []),
  ]
}

const passing = { tls: { mode: 'Passthrough' } }
const shared = gateway('victim', 'shared', [
  { protocol: 'HTTPS', port: 443, hostname: 'grpc.referee.test', tls: { certificateRefs: [{ name: 'pair' }] } },
  { protocol: 'TLS', port: 443, hostname: 'passed.referee.test', ...passing },
])

/** Half of the edits rename, split, merge or move. The others last for one round. */
function edit(app, random) {
  const pick = (list) => list[random(list.length)]
  const generation = app.generation + 1
  const harmless = [
    { generation },
    { isSplit: !app.isSplit },
    { generation, kind: app.kinds.find((one) => one !== app.kind) ?? app.kind },
  ]
  const ranges = { 'denylist-source-range': pick(clients) }
  const bars = [
    { ranges },
    { ranges, generation },
    { served: [] },
    { served: [pick(paths)] },
    { generation: 'other', service: 'web' },
  ]
  const change = random(2) === 0 ? pick(harmless) : { bar: pick(app.bars.length > 0 && random(2) ? app.bars : bars) }
  Object.assign(app, { bar: undefined }, change)
  app.edits.push(JSON.stringify(change))
}

async function connect(app, client) {
  const session = await Promise.resolve(app.open(client)).catch(() => undefined)
  // Only the application's own Service answers more than once.
  if (typeof session === 'function' && (await session()) && (await session())) return session
  session?.close?.()
  return undefined
}

/** Unlike `settle`, it reloads only if the objects need that. */
async function replaceObjects(lab: Lab, before, after, mark: string) {
  const keyOf = ({ kind, metadata }) => `${kind} ${metadata.name}`
  lab.apply(...after)
  lab.remove(...before.filter((one) => !after.map(keyOf).includes(keyOf(one))))
  lab.apply(ingress('victim', 'mark', {}, { host: `i.${mark}` }), route('victim', 'mark', { hostnames: [`r.${mark}`] }))
  for (const host of [`i.${mark}`, `r.${mark}`]) await until(() => get(host), '200 victim', 60_000)
  await until(async () => (await lab.health('/syncz')).includes('"isSettled":true'), true, 60_000)
  await lab.synced()
}

async function startRelease(lab: Lab, file: string) {
  await lab.controller.stop('SIGTERM', 60_000)
  for (const name of readdirSync(lab.runDir)) rmSync(join(lab.runDir, name), { recursive: true })
  lab.controller = lab.start(file)
  await settle(lab)
  if (existsSync(join(lab.runDir, 'sessions.sock'))) await startRelay(lab)
}

/** Plays at least `rounds` rounds, and for at least `seconds`. `file` is another controller to referee. */
export async function sessionReferee(lab: Lab, { seed, rounds, seconds, file }) {
  if (file) await startRelease(lab, file)
  const random = createRandom(seed)
  const apps = Object.entries(applications).map(([name, own]) => {
    const app = { ...usual, ...own, name, host: `${name}.referee.test`, generation: 0, edits: [] }
    return { ...app, kind: app.kinds[random(app.kinds.length)], isSplit: random(2) === 0 }
  })
  let objects = apps.flatMap(objectsOf)
  lab.configure({
    'allow-snippet-annotations': 'true',
    'annotations-risk-level': 'Critical',
    'proxy-read-timeout': '600',
  })
  lab.apply(shared, ...objects)
  const seats = []
  for (const app of apps) {
    const port = app.protocol && (await podPort(lab, app.name, `${app.protocol.toLowerCase()}-7000`))
    const { askedHost: host = app.host, headers, prefix } = app
    for (const from of clients)
      for (const path of paths)
        seats.push({ app, client: { host, port, from, headers, path: `${prefix}${path}/x?q=1&` } })
  }
  await settle(lab)
  const nameOf = ({ app, client }) =>
    `${app.name} ${client.from} ${client.path}, now ${app.kind}, after ${app.edits.slice(-3)}`
  const namesOf = async (some, isAlive: boolean) => {
    const states = await Promise.all(some.map(({ session }) => session()))
    return some.filter((_, at) => states[at] === isAlive).map(nameOf)
  }
  for (const seat of seats)
    await until(async () => {
      seat.session = await connect(seat.app, seat.client)
      return seat.session !== undefined || nameOf(seat)
    })

  const counts = { rounds: 0, stayed: 0, ended: 0 }
  for (const endMs = Date.now() + 1000 * seconds; counts.rounds < rounds || Date.now() < endMs; counts.rounds++) {
    for (const app of apps) edit(app, random)
    const before = objects
    objects = apps.flatMap(objectsOf)
    // The edits arrive one by one, which is what the grace period is for.
    relay.changes = {}
    await replaceObjects(lab, before, objects, `round-${counts.rounds}.test`)
    relay.changes = { graceSeconds: 1 }
    const wrongEndsAreOver = sleep(5000)
    await Promise.all(seats.map(async (seat) => Object.assign(seat, { again: await connect(seat.app, seat.client) })))
    const entitled = seats.filter(({ session, again }) => session && again)
    const barred = seats.filter(({ session, again }) => session && !again)
    let spared = await namesOf(barred, true)
    for (const limitMs = Date.now() + 30_000; spared.length > 0 && Date.now() < limitMs; await sleep(200))
      spared = await namesOf(barred, true)
    await wrongEndsAreOver
    const wrong = { cut: await namesOf(entitled, false), spared }
    assert.deepEqual(
      wrong,
      { cut: [], spared: [] },
      `seed ${seed}, round ${counts.rounds}: ${JSON.stringify(wrong, null, 1)}`,
    )
    counts.stayed += entitled.length
    counts.ended += barred.length
    for (const seat of seats) {
      const keepsOld = entitled.includes(seat) && random(4) > 0
      const [kept, closed] = keepsOld ? [seat.session, seat.again] : [seat.again, seat.session]
      closed?.close()
      seat.session = kept
    }
  }
  for (const { session } of seats) session?.close()
  return counts
}
