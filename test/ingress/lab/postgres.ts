// One PostgreSQL transaction stays open on a TCPRoute and one on a tcp-services port, while everything around them changes.

import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { podPort, reloads, streamRoute, streamService, tcp } from './gateways.ts'
import { settle } from './isolation.ts'
import { get, type Lab, until } from './lab.ts'
import { addresses, configMap, gateway, route, times } from './objects.ts'

const nobody = { uid: 65534, gid: 65534, cwd: '/', stdio: 'ignore' }

/** `bin` is the directory of PostgreSQL's programs. */
export async function postgres(lab: Lab, bin: string) {
  const dir = mkdtempSync(join(tmpdir(), 'kw-postgres-'))
  chownSync(dir, nobody.uid, nobody.gid)
  execFileSync(`${bin}/initdb`, ['-D', dir, '-U', 'shop', '-A', 'trust', '--no-sync'], nobody)
  execFileSync('sh', ['-c', 'echo host all all all trust >> "$0/pg_hba.conf"', dir])
  const server = spawn(`${bin}/postgres`, ['-D', dir, '-k', dir, '-h', addresses.victim], nobody)
  try {
    await until(() => spawnSync(`${bin}/pg_isready`, ['-h', addresses.victim]).status, 0)
    return await holdSessions(lab, bin)
  } finally {
    server.kill('SIGINT')
    await once(server, 'exit')
    rmSync(dir, { recursive: true })
  }
}

async function holdSessions(lab: Lab, bin: string) {
  const pods = times(6, (at) => `198.51.100.${20 + at}`)
  for (const pod of pods) {
    execFileSync('ip', ['address', 'add', pod, 'dev', 'lo'])
    createServer((socket) => socket.on('error', () => {}).on('data', () => socket.write(pod))).listen(5432, pod)
  }
  const names = ['db', 'cache']
  // A reload would end the sessions within a second.
  lab.configure({ 'worker-shutdown-timeout': '1s' })
  lab.apply(
    gateway(
      'victim',
      'streams',
      names.map((name, at) => ({ name, protocol: 'TCP', port: 5432 + at })),
    ),
    ...names.map((name) => streamRoute('TCPRoute', name, name, [{ name }])),
    ...streamService('db', [addresses.victim]),
    ...streamService('cache', pods.slice(0, 3)),
    configMap('ingress', 'tcp', { 9000: 'victim/db:80', 9001: 'victim/cache:80' }),
  )
  const [db, cache] = [await podPort(lab, 'streams', 'tcp-5432'), await podPort(lab, 'streams', 'tcp-5433')]
  await settle(lab)
  const sessions = [db, 9000].map((port) => {
    const psql = spawn(`${bin}/psql`, ['-XqAt', '-h', '127.0.0.1', '-p', String(port), '-U', 'shop', 'postgres'])
    const lines = createInterface({ input: psql.stdout })[Symbol.asyncIterator]()
    psql.stdin.on('error', () => {}).write('begin; create temporary table steps (step serial);\n')
    return async () => {
      psql.stdin.write('insert into steps default values returning pg_backend_pid(), step;\n')
      return (await lines.next()).value ?? 'closed'
    }
  })
  const step = () => Promise.all(sessions.map((ask) => ask()))
  const [first, before] = [await step(), await reloads(lab)]
  for (let at = 1; at <= 3; at++) {
    lab.apply(...streamService('cache', pods.slice(at, at + 3)))
    for (const port of [cache, 9001]) await until(() => tcp(port), pods[at + 2])
    await step()
  }
  for (let at = 0; at < 100; at++) {
    lab.apply(route('victim', 'moving', { hostnames: [`host-${at}.victim.test`] }))
    await until(() => get(`host-${at}.victim.test`), '200 victim')
    await step()
  }
  const [last, reloaded] = [await step(), (await reloads(lab)) - before]
  assert.deepEqual([last, reloaded], [first.map((row) => row.replace(/\|1$/, '|105')), 0])
  // The control: the sessions do notice a reload.
  await settle(lab)
  await until(async () => (await step()).join(), 'closed,closed')
  return { 'first PID|row': first.join(', '), 'last PID|row': last.join(', '), reloads: reloaded }
}
