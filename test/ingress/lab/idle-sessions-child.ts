// What idle sessions cost, and how long a change waits while they are judged. It runs in the network namespace of
// bench/ingress/deployments.ts, and prints rows as JSON.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { cpuMs, ownCpuMs } from '../../../bench/process-usage.ts'
import { startProgram } from '../../harness/process.ts'
import { settle } from './isolation.ts'
import { get, startLab, until } from './lab.ts'
import { addresses, ingress, service, times } from './objects.ts'
import { webSocket } from './session-clients.ts'

// nginx opens 50,000 connections to one backend within a minute, which would use up the ephemeral ports while closed
// ones are in TIME_WAIT. The setting belongs to this network namespace.
writeFileSync('/proc/sys/net/ipv4/tcp_tw_reuse', '1')

const data = { 'worker-processes': '2', 'proxy-read-timeout': '3600', 'disable-access-log': 'true' }
const lab = await startLab(process.argv[3], [], { name: 'settings', data })
// One process may not have the descriptors for both ends.
const echo = `require('http').createServer((_, response) => response.end('ok')).on('upgrade', (_, socket) => {
  socket.on('error', () => {}).pipe(socket).write('HTTP/1.1 101 OK\\r\\nUpgrade: websocket\\r\\nConnection: upgrade\\r\\n\\r\\n')
}).listen(8091)`
const backend = startProgram({ program: process.execPath, args: ['-e', echo] })
const host = 'chat.victim.test'
const chat = (annotations = {}) => ingress('victim', 'chat', annotations, { service: 'echo' })
const rows = {}

async function open(path: string) {
  const session = await webSocket(host, { path })
  if (typeof session === 'number')
    throw new Error(`the handshake for ${path} got status ${session}: ${lab.controller.output().slice(-1000)}`)
  return session
}

async function openMany() {
  const all = []
  while (all.length < 10_000) all.push(...(await Promise.all(times(100, (at) => open(`/room/${all.length + at}`)))))
  return all
}

async function measure(name: string) {
  await lab.synced()
  await sleep(15_000)
  const { pid } = lab.controller
  const read = () => [ownCpuMs(pid), cpuMs(pid) - ownCpuMs(pid), performance.now()]
  const before = read()
  await sleep(30_000)
  const [controller, nginx, ms] = read().map((value, at) => value - before[at])
  rows[name] = { 'controller, %': ((100 * controller) / ms).toFixed(2), 'nginx, %': ((100 * nginx) / ms).toFixed(2) }
}

let changes = 0

/** The longest that a new host takes to be served, for eight seconds and until so many sessions are refused. */
async function measureChanges(name: string, refused: number) {
  const isJudged = async () => new RegExp(`in_grace_period\\{.*\\} ${refused}$`, 'm').test(await lab.health('/metrics'))
  const waits = []
  for (const startMs = Date.now(); Date.now() < startMs + 8000 || !(await isJudged()); await sleep(100)) {
    assert.ok(Date.now() < startMs + 120_000)
    const other = `other-${changes++}.victim.test`
    lab.apply(ingress('victim', 'other', {}, { host: other }))
    waits.push(await until(() => get(other), '200 victim'))
  }
  rows[name] = { 'slowest change, ms': Math.max(...waits) }
}

async function measureAll() {
  await settle(lab, ...service('victim', 'echo', [addresses.victim], 8091), chat())
  await measure('no session')
  let sessions = await openMany()
  await measure('10,000 idle WebSockets')
  const [rule] = chat().spec.rules
  lab.apply({ ...chat(), spec: { rules: [rule, ...times(300, (at) => ({ ...rule, host: `customer-${at}.test` }))] } })
  await measure('their Ingress has 300 hosts')
  lab.apply(
    chat({ 'denylist-source-range': times(5000, (at) => `100.${64 + (at >> 7)}.${(at & 127) * 2}.0/24`).join() }),
  )
  await measure('it denies 5,000 ranges')
  const paths = times(200, (at) => `/svc${at}(/|$)(.*)`)
  lab.apply(chat(), ingress('victim', 'api', { 'use-regex': 'true' }, { host, paths }))
  await measure('their host has 200 regex paths')

  const barred = await webSocket(host, { from: '127.0.0.2' })
  await measureChanges('nobody is barred', 0)
  lab.apply(chat({ 'denylist-source-range': '127.0.0.2' }))
  await measureChanges('one client is barred', 1)
  barred.close()
  lab.configure({ 'end-refused-sessions': 'false' })
  await measure('end-refused-sessions is off')

  lab.configure({})
  const left = []
  for (let reload = 1; reload <= 5; reload++) {
    await settle(lab)
    for (const [at, one] of sessions.entries())
      if (at % 2500 === 2499) left.push(one)
      else one.close()
    sessions = reload < 5 ? await openMany() : []
  }
  await measure('20 sessions in the old workers of five reloads')
  for (const one of left) {
    assert.ok(await one())
    one.close()
  }
}

try {
  await measureAll()
} finally {
  await Promise.all([backend.stop(), lab.close()])
}
console.log(JSON.stringify(rows))
process.exit()
