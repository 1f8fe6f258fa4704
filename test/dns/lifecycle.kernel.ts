// The daemon as a process: shutdown, the system clock, shared ports, large transfers and extension files.

import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { queryOf, rrType } from '@kubewire/dns-core'
import { encodeQuery, printRecord } from '@kubewire/dns-core/internal'
import { describe, expect, it, onTestFinished } from 'vitest'
import { askOverTcp, askOverUdp } from '../conformance/dns/ask.ts'
import { startDaemon } from '../harness/daemon.ts'
import { createNetns, whyNoNetns } from '../harness/netns.ts'
import { startDaemonWorld } from './daemon-world.ts'
import { frame } from './frames.ts'
import { replyTo, startMockUpstream, wireAddresses } from './mock-upstream.ts'
import { makeCertificate } from './other-servers.ts'

const patiently = { timeout: 20_000 }
const range = (length: number) => Array.from({ length }, (_, i) => i)

async function serve(lines: string, options = {}, script = undefined) {
  const upstream = await startMockUpstream(script)
  onTestFinished(upstream.close)
  const world = await startDaemonWorld(`.:{{port}} {\n${lines.replace('UPSTREAM', upstream.address)}\n}`, options)
  onTestFinished(world.close)
  return world
}

describe.each(['dgram', 'batched'])('with the %s backend', (backend) => {
  const args = ['-udp-backend', backend]

  it('answers the queries in flight before it exits', async () => {
    const held = []
    const world = await serve('forward . UPSTREAM', { args }, (query, send) => held.push(() => send(replyTo(query))))
    const replies = Promise.all(range(10).map((i) => world.ask(`n${i}.test.`, i % 2 === 0 ? 'udp' : 'tcp')))
    await expect.poll(() => held.length, patiently).toBe(10)
    process.kill(world.daemon.pid, 'SIGTERM')
    await world.daemon.waitUntil(() => world.daemon.output().includes('Shutting down'))
    for (const send of held) send()
    expect((await replies).map((reply) => reply?.rcode)).toEqual(range(10).map(() => 'NOERROR'))
    expect((await world.daemon.ended).exitCode).toBe(0)
  })

  it('takes a wildcard address as both families, in every listener', async () => {
    const lines = ['health', 'ready', 'prometheus'].map((name, i) => `${name} 0.0.0.0:{{other${i}}}`)
    const { port, others } = await serve(`bind 0.0.0.0\nwhoami\n${lines.join('\n')}`, { args })
    for (const address of ['127.0.0.1', '::1']) {
      const query = encodeQuery(queryOf('a.test.', 1))
      expect(await askOverUdp(query, { address, port })).toHaveLength(1)
      expect(await askOverTcp(query, { address, port }, undefined, false)).toHaveLength(1)
      for (const [i, path] of ['health', 'ready', 'metrics'].entries()) {
        expect((await fetch(`http://${address === '::1' ? '[::1]' : address}:${others[i]}/${path}`)).status).toBe(200)
      }
    }
  })

  it('streams a transfer that is larger than every buffer, beside a client that does not read its own', async () => {
    const head = '@ 60 SOA ns admin 1 1 1 1 1\n@ NS ns\n'
    const zone =
      head +
      range(12_000)
        .map((i) => `n${i} TXT${` "${'x'.repeat(250)}"`.repeat(4)}\n`)
        .join('')
    const limit = `process.constrainedMemory=()=>${170 * 2 ** 20}`
    const env = { NODE_OPTIONS: `--import=data:text/javascript,${limit}` }
    const world = await serve('file {{dir}}/zone big.test\ntransfer {\nto *\n}', { args, env, files: { zone } })
    const query = encodeQuery(queryOf('big.test.', rrType.AXFR))
    const stalled = connect(world.port, '127.0.0.1').on('error', () => {})
    onTestFinished(() => void stalled.destroy())
    stalled.write(frame(query))
    const reader = connect(world.port, '127.0.0.1').end(frame(query))
    let bytes = Buffer.concat(await reader.toArray())
    let records = 0
    for (; bytes.length > 0; bytes = bytes.subarray(2 + bytes.readUInt16BE(0))) records += bytes.readUInt16BE(8)
    expect(records).toBe(12_003)
  })
})

it('expires cached answers although the system clock runs backwards', async () => {
  let count = 1
  const env = { NODE_OPTIONS: '--import=data:text/javascript,{const{now}=Date,start=now();Date.now=()=>2*start-now()}' }
  const world = await serve('forward . UPSTREAM\ncache 1', { env }, (query, send) =>
    send(replyTo(query, wireAddresses(count))),
  )
  for (const _ of range(4)) await world.ask('a.test.')
  count = 2
  await expect.poll(async () => (await world.ask('a.test.'))?.answer.length, patiently).toBe(2)
})

it('shares its port with a second server', async () => {
  const first = await serve('whoami')
  const second = await startDaemonWorld(`.:${first.port} {\nwhoami\n}`)
  onTestFinished(second.close)
  await first.daemon.stop('SIGTERM')
  expect([(await first.ask('a.test.'))?.rcode, (await first.ask('a.test.', 'tcp'))?.rcode]).toEqual([
    'NOERROR',
    'NOERROR',
  ])
})

it.skipIf(whyNoNetns() !== undefined)('binds to an interface that is down', async () => {
  const netns = await createNetns('down')
  onTestFinished(() => netns.close())
  await netns.mustRun('ip', 'link add nodelocal type veth peer name unused'.split(' '))
  await netns.addAddresses(['192.0.2.10'], 'nodelocal')
  const daemon = await startDaemon({
    daemon: 'coredns-ts',
    netns,
    args: ['-conf', join((await serve('whoami', { files: { down: '. {\nbind nodelocal\nwhoami\n}' } })).dir, 'down')],
    isReady: ({ output }) => output().includes('CoreDNS-'),
  })
  onTestFinished(() => daemon.stop('SIGKILL'))
  expect(daemon.output()).toContain('.:53 on 192.0.2.10')
})

it('writes the TLS key log', async () => {
  const corefile = 'tls://.:{{port}} {\ntls {{dir}}/cert {{dir}}/key {\nkeylog {{dir}}/keys\n}\nwhoami\n}'
  const world = await startDaemonWorld(corefile, { files: { ...makeCertificate() } })
  onTestFinished(world.close)
  const socket = connectTls({ port: world.port, host: '127.0.0.1', rejectUnauthorized: false })
  onTestFinished(() => void socket.destroy())
  const [line] = await once(socket, 'keylog')
  await expect.poll(() => readFileSync(join(world.dir, 'keys'), 'utf8'), patiently).toContain(String(line))
})

it('loads plugins from a file, follows its changes, and keeps the last version that worked', async () => {
  const module = (label: string) => `export default (dns) => dns.definePlugin({ name: 'counter', create() {
    let count = 0
    return { handle: (query) => dns.reply({ answer: [dns.textRecord(query.name, 30, ['${label}' + ++count])] }) }
  } })`
  const file = join((await serve('whoami', { files: { 'a.mjs': module('a') } })).dir, 'a.mjs')
  const world = await serve('counter\ncache\nreload 2s 1s', { args: ['-extension', file] })
  const ask = async () => printRecord((await world.ask('a.test. TXT')).answer[0]).split('"')[1]
  expect([await ask(), await ask(), await ask(), await ask(), await ask()]).toEqual(['a1', 'a2', 'a3', 'a4', 'a5'])
  writeFileSync(file, module('b'))
  await expect.poll(ask, patiently).toMatch(/^b/)
  writeFileSync(file, 'export default {')
  await world.daemon.waitUntil(() => world.daemon.output().includes('failed to load the extension'))
  expect(await ask()).toMatch(/^b/)
})
