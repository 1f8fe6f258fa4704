// The second nginx, which serves TCP and UDP. The scenarios build on each other.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { readProc } from '../../harness/pids.ts'
import {
  exchange,
  open,
  podPort,
  progress,
  startBackends,
  streamRoute,
  streamService,
  streams,
  tcp,
  udp,
} from './gateways.ts'
import { settle } from './isolation.ts'
import { get, type Lab, until } from './lab.ts'
import { addresses, configMap, service, times } from './objects.ts'

const exposed = { 9000: 'victim/db:80', 9001: 'victim/other:80' }
const isRunning = (pid: number) => readProc(pid, 'cmdline') !== ''
const streamPid = async (lab: Lab) => (await progress(lab)).streams.pid

async function whileStopped(pid: number, work: () => Promise<void>) {
  process.kill(pid, 'SIGSTOP')
  await work().finally(() => process.kill(pid, 'SIGCONT'))
}

/** A Service `name` whose UDP server calls `onMessage`, as a UDPRoute and as a UDP service. Resolves with both ports. */
async function exposeUdp(lab: Lab, name: string, port: number, onMessage) {
  const socket = createSocket({ type: 'udp4', recvBufferSize: 1 << 20 }).bind(port, addresses.victim)
  socket.on('message', (_, from) => onMessage(socket, from))
  const [one, slice] = streamService(name, [addresses.victim])
  const route = streamRoute('UDPRoute', 'udp', 'udp', [{ name }])
  const listed = configMap('ingress', 'udp', { ...exposed, 9002: `victim/${name}:80` })
  await settle(lab, streams, one, { ...slice, ports: slice.ports.map((each) => ({ ...each, port })) }, route, listed)
  const local = await podPort(lab, 'streams', 'udp-5432')
  // The Gateway's ports open only once they are recorded.
  await settle(lab)
  return [local, 9002]
}

/** Two UDP sessions, which are kept if the backend sees the same source ports, and a TCP session. */
let sessions: { assertKept(): Promise<void>; close(): void }

export const streamNginxScenarios = {
  'the nginx for streams starts with the first stream, without a reload of the other': async (lab: Lab) => {
    startBackends()
    await settle(lab, ...streamService('db', [addresses.victim]), ...streamService('other', [addresses.victim]))
    const before = await progress(lab)
    assert.equal(before.streams.pid, undefined)
    lab.apply(configMap('ingress', 'tcp', exposed))
    await until(() => tcp(9000), 'victim')
    assert.equal((await progress(lab)).reloads, before.reloads)
  },

  'no HTTP change ends a session': async (lab: Lab) => {
    lab.configure({ 'worker-shutdown-timeout': '1s', 'proxy-stream-responses': '1000' })
    const ports = await exposeUdp(lab, 'turn', 5441, (socket, from) =>
      socket.send(String(from.port), from.port, from.address),
    )
    const [client, connection] = [createSocket('udp4'), open(9000)]
    const probe = async () => {
      const seen = [await exchange(connection)]
      for (const port of ports) {
        client.send('?', port, '127.0.0.1')
        seen.push(String((await once(client, 'message', { signal: AbortSignal.timeout(20_000) }))[0]))
      }
      return seen
    }
    const first = await probe()
    sessions = { assertKept: async () => assert.deepEqual(await probe(), first), close: () => connection.destroy() }
    assert.equal(first[0], 'victim')
    const { pid } = await progress(lab)
    lab.configure({ 'worker-shutdown-timeout': '1s', 'proxy-stream-responses': '1000', 'use-gzip': 'true' })
    await settle(lab)
    await until(() => !execFileSync('ps', ['-o', 'args=', '--ppid', String(pid)]).includes('shutting down'))
    await sessions.assertKept()
  },

  'new endpoints and routes of one stream end no session of another': async (lab: Lab) => {
    const port = await podPort(lab, 'streams', 'tcp-5433')
    lab.apply(
      ...streamService('other', [addresses.tenant]),
      streamRoute('TCPRoute', 'split', 'split', [{ name: 'other' }]),
    )
    for (const ask of [() => tcp(9001), () => udp(9001), () => tcp(port)]) await until(ask, 'tenant')
    await sessions.assertKept()
  },

  'a crash of the nginx for HTTP ends no session': async (lab: Lab) => {
    const { pid } = await progress(lab)
    process.kill(pid, 'SIGKILL')
    await until(async () => ![pid, undefined].includes((await progress(lab)).pid))
    await until(() => lab.health(), '200 ok')
    await sessions.assertKept()
  },

  'a controller takes over the nginx for streams, and starts although the other one exits meanwhile': async (
    lab: Lab,
  ) => {
    const before = await progress(lab)
    process.kill(lab.controller.pid, 'SIGKILL')
    await until(() => isRunning(lab.controller.pid), false)
    // The controller has found both nginx when it first asks the API server.
    const proxy = createServer().listen(6443, '127.0.0.1')
    const asked = once(proxy, 'connection')
    const exited = asked.then(() => process.kill(before.pid, 'SIGTERM') && until(() => isRunning(before.pid), false))
    proxy.on('connection', async (socket) => {
      await exited
      pipeline(socket, open(Number(new URL(lab.api.url).port)), socket, () => {})
    })
    lab.controller = lab.start(undefined, undefined, ['--apiserver-host=http://127.0.0.1:6443'])
    await until(() => lab.health(), '200 ok', 90_000)
    assert.deepEqual((await progress(lab)).streams, { pid: before.streams.pid, reloads: 0, isSettled: true })
    await sessions.assertKept()
  },

  'a deleted Service or listener ends no session of another': async (lab: Lab) => {
    const port = await podPort(lab, 'streams', 'tcp-5433')
    lab.apply({
      ...streams,
      spec: { ...streams.spec, listeners: streams.spec.listeners.filter((one) => one.port !== 5433) },
    })
    await until(() => tcp(port), 'closed')
    lab.remove(...streamService('other', []))
    await until(() => tcp(9001), 'closed')
    await settle(lab, ...streamService('other', [addresses.tenant]))
    await sessions.assertKept()
    sessions.close()
  },

  'a crash of the nginx for streams fails /healthz, spares HTTP and is repaired': async (lab: Lab) => {
    const before = await progress(lab)
    const blocker = createServer()
    await whileStopped(lab.controller.pid, async () => {
      process.kill(-before.streams.pid, 'SIGKILL')
      await until(() => once(blocker.listen(9000), 'listening').then(Boolean, () => false))
    })
    await until(async () => /^500 .*nginx for streams is not running/.test(await lab.health()))
    assert.equal(await get('shop.victim.test'), '200 victim')
    blocker.close()
    await until(() => lab.health(), '200 ok')
    await until(() => tcp(9000), 'victim')
    assert.equal((await progress(lab)).pid, before.pid)
  },

  'new sessions need no controller, and lose no datagram': async (lab: Lab) => {
    let count = 0
    const ports = await exposeUdp(lab, 'logs', 5442, () => count++)
    await whileStopped(lab.controller.pid, async () => {
      for (const port of ports) {
        count = 0
        const client = createSocket('udp4')
        for (let at = 0; at < 100; at++)
          await new Promise((sent) => client.send(Buffer.alloc(400), port, '127.0.0.1', sent))
        await until(() => count, 100)
        client.close()
      }
      assert.equal(await tcp(9000), 'victim')
    })
  },

  'connections reach all of 40 endpoints, and pass over one that is down': async (lab: Lab) => {
    execFileSync('ip', ['route', 'add', 'local', '198.51.100.0/24', 'dev', 'lo'])
    const pods = times(40, (at) => `198.51.100.${at + 1}`)
    for (const pod of pods) createServer((socket) => socket.on('error', () => {}).end(pod)).listen(5443, pod)
    const route = streamRoute('TCPRoute', 'db', 'db', [{ name: 'broker' }])
    await settle(lab, ...service('victim', 'broker', [...pods, '198.51.100.200'], 5443), route)
    const port = await podPort(lab, 'streams', 'tcp-5432')
    const reached = new Set()
    await whileStopped(lab.controller.pid, async () => {
      for (let round = 0; round < 4; round++)
        for (const pod of await Promise.all(times(200, () => tcp(port)))) reached.add(pod)
    })
    assert.deepEqual([...reached].sort(), pods.toSorted())
  },

  'an ExternalName follows its name': async (lab: Lab) => {
    const spec = { type: 'ExternalName', externalName: 'db.partner.example.', ports: [{ port: 5432 }] }
    lab.dns.records.set('db.partner.example', [addresses.victim])
    lab.apply(
      { apiVersion: 'v1', kind: 'Service', metadata: { namespace: 'victim', name: 'partner' }, spec },
      configMap('ingress', 'tcp', { ...exposed, 9003: 'victim/partner:5432' }),
    )
    await until(() => tcp(9003), 'victim')
    lab.dns.records.set('db.partner.example', [addresses.tenant])
    await until(() => tcp(9003), 'tenant')
  },

  'a loop ends, and leaves connections to other ports': async (lab: Lab) => {
    lab.configure({ 'max-worker-connections': '256' })
    const loop = service('tenant', 'loop', [addresses.tenant], 9004)
    await settle(lab, ...loop, configMap('ingress', 'tcp', { ...exposed, 9004: 'tenant/loop:80' }))
    const looping = open(9004)
    await until(() => /limiting connections by zone "port_sessions"/.test(lab.controller.output()))
    assert.deepEqual([await tcp(9000), await lab.health()], ['victim', '200 ok'])
    looping.destroy()
  },

  'a port that is in use is reported and skipped, also by a new controller': async (lab: Lab) => {
    const blocker = createServer().listen(9005)
    lab.apply(configMap('ingress', 'tcp', { ...exposed, 9005: 'victim/db:80', 9006: 'victim/db:80' }))
    await until(() => /bind\(\) to .*9005 failed/.test(lab.controller.output()))
    lab.apply(...streamService('other', [addresses.victim]), ...service('victim', 'web', [addresses.tenant]))
    await until(() => tcp(9001), 'victim')
    await until(() => get('shop.victim.test'), '200 tenant')
    await until(() => tcp(9006), 'victim')
    await until(() => lab.controller.output().includes('cannot open the port TCP 9005'))
    await lab.controller.stop()
    lab.controller = lab.start()
    await until(() => lab.health(), '200 ok', 90_000)
    assert.equal(await tcp(9006), 'victim')
    blocker.close()
    lab.apply(...service('victim', 'web', [addresses.victim]))
    await until(() => tcp(9005), 'victim')
  },

  'a stream snippet has its servers once, and its other directives apply to all streams': async (lab: Lab) => {
    lab.configure({ 'stream-snippet': 'deny 127.0.0.1; server { listen 9010; allow all; return snippet; }' })
    await settle(lab)
    assert.deepEqual([await tcp(9010), await tcp(9000)], ['snippet', 'closed'])
    lab.configure({ 'log-format-stream': '$no_such_variable' })
    await until(() => /rejected a ConfigMap value.*log-format-stream/.test(lab.controller.output()))
    await until(() => tcp(9000), 'victim')
    lab.configure({})
  },

  'logs and metrics cover the nginx for streams': async (lab: Lab) => {
    await settle(lab)
    const held = times(20, () => open(9000))
    await Promise.all(held.map(exchange))
    const metrics = await lab.health('/metrics')
    assert.ok(Number(/process_connections\{.*state="active".*\} (\d+)/.exec(metrics)[1]) >= 20)
    assert.ok(Number(/process_num_procs\{.*\} (\d+)/.exec(metrics)[1]) >= 4)
    for (const socket of held) socket.destroy()
    assert.match(lab.controller.output(), /\] TCP 200 /)
  },

  'the nginx for streams stops after the last session of the last stream': async (lab: Lab) => {
    const [pid, session] = [await streamPid(lab), open(9000)]
    await exchange(session)
    lab.remove(streams)
    lab.apply(configMap('ingress', 'tcp', {}), configMap('ingress', 'udp', {}))
    await until(() => tcp(9000), 'closed')
    await settle(lab)
    assert.equal(await exchange(session), 'victim')
    session.destroy()
    await until(() => isRunning(pid), false)
    assert.equal(await lab.health(), '200 ok')
  },

  'a shutdown lets TCP sessions finish, and ends both nginx': async (lab: Lab) => {
    lab.apply(configMap('ingress', 'tcp', exposed))
    await until(() => tcp(9000), 'victim')
    const [before, session] = [await progress(lab), open(9000)]
    await exchange(session)
    process.kill(lab.controller.pid, 'SIGTERM')
    await until(() => isRunning(before.pid), false)
    assert.equal(await exchange(session), 'victim')
    session.destroy()
    for (const pid of [before.streams.pid, lab.controller.pid]) await until(() => isRunning(pid), false)
  },
}

/** For a controller with other flags or modules. */
export async function servesStreams(lab: Lab, flags: readonly string[]) {
  await lab.controller.stop()
  lab.apply(configMap('ingress', 'udp', exposed), ...streamService('db', [addresses.victim]))
  lab.controller = lab.start(undefined, (flag) => !flag.includes('gateway'), flags)
  await until(() => lab.health(), '200 ok', 90_000)
  assert.deepEqual([await tcp(9000), await udp(9000)], ['victim', 'victim'])
  for (const [endpoints, wanted] of [
    [[], 'closed'],
    [[addresses.tenant], 'tenant'],
  ]) {
    lab.apply(...streamService('db', endpoints))
    await until(() => tcp(9000), wanted)
  }
  await until(async () => (await progress(lab)).streams.isSettled)
  const { reloads, streams } = await progress(lab)
  return { http: reloads, streams: streams.reloads }
}
