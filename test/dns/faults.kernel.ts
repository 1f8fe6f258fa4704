// The daemon with misbehaving upstreams and clients, and with listeners that change.

import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { queryOf } from '@kubewire/dns-core'
import { readReply } from '@kubewire/dns-core/cases'
import { encodeQuery } from '@kubewire/dns-core/internal'
import { namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { askOverTcp, askOverUdp } from '../conformance/dns/ask.ts'
import { startDaemon } from '../harness/daemon.ts'
import { createNetns, whyNoNetns } from '../harness/netns.ts'
import { type DaemonWorld, startDaemonWorld } from './daemon-world.ts'
import { frame, readIds } from './frames.ts'
import { questionEnd, replyTo, startMockUpstream, type UpstreamScript, wireAddresses } from './mock-upstream.ts'
import { makeCertificate } from './other-servers.ts'

const block = (lines: string, zone = '.') => `${zone}:{{port}} {\n${lines}\n}\n`
const query = (name: string, id = 1) => encodeQuery(queryOf(name, 1, { id }))
const range = (length: number) => Array.from({ length }, (_, i) => i)
const patiently = { timeout: 20_000 }

async function serve(corefile: string, script?: UpstreamScript, options?: Parameters<typeof startDaemonWorld>[1]) {
  const upstream = await startMockUpstream(script)
  onTestFinished(upstream.close)
  const world = await startDaemonWorld(corefile.replaceAll('UPSTREAM', upstream.address), options)
  onTestFinished(world.close)
  return world
}

async function reload({ daemon, writeCorefile }: DaemonWorld, corefile: string, outcome = 'Reloading complete') {
  const before = daemon.output().length
  writeCorefile(corefile)
  process.kill(daemon.pid, 'SIGUSR1')
  await daemon.waitUntil(() => daemon.output().includes(outcome, before))
}

describe.each(['dgram', 'batched'])('forwarding with the %s backend', (backend) => {
  const args = ['-udp-backend', backend]

  it('copes with odd responses, queries and ExternalNames', async () => {
    const script: UpstreamScript = (asked, send) => {
      send(Buffer.of(0))
      send(replyTo(asked, [], 0x8185).with(0, ~(asked[0] ?? 0)))
      if (asked.includes('cut')) send(replyTo(asked, wireAddresses(60), 0x8380).subarray(0, 512))
      else send(asked.includes('class') ? replyTo(asked).with(questionEnd(asked) - 1, 3) : replyTo(asked))
    }
    const far = service('shop/far', { type: 'ExternalName', externalName: `${'a'.repeat(64)}.test` })
    const world = await serve(
      block('kubernetes cluster.local {\nkubeconfig {{kubeconfig}}\n}\nforward . UPSTREAM'),
      script,
      { args, prepare: (api) => [namespace('shop'), far].map((object) => api.put(object)) },
    )
    const edns = { udpSize: 1232, version: 0, dnssecOk: false, options: [{ code: 12, data: new Uint8Array(1000) }] }
    expect((await world.ask('padded.test.', 'udp', { edns }))?.answer).toHaveLength(1)
    expect(await world.ask('cut.test.')).toMatchObject({ rcode: 'NOERROR', tc: true })
    expect(await world.ask('class.test.')).toMatchObject({ rcode: 'FORMERR' })
    expect(await world.ask('far.shop.svc.cluster.local.')).toMatchObject({ rcode: 'NOERROR', answer: [] })
    // An option longer than its OPT record, for a name whose response is pre-encoded by now.
    for (const _ of range(3)) await world.ask('x.cluster.local.')
    const malformed = encodeQuery(queryOf('x.cluster.local.', 1, { edns })).with(-1002, 9)
    expect(readReply(await askOverUdp(malformed, { address: '127.0.0.1', port: world.port }))?.rcode).toBe('FORMERR')
    expect(world.daemon.output()).not.toContain('panic')
  })

  it('fails over from a closed port at once, with a source port for each query', async () => {
    const held = new Map<number, () => void>()
    const script: UpstreamScript = (asked, send, { port }) => {
      held.set(port, () => send(replyTo(asked)))
      if (held.size === 100) for (const release of held.values()) release()
    }
    const world = await serve(
      block('forward . 127.0.0.1:{{other0}} UPSTREAM {\npolicy sequential\nmax_fails 0\nread_timeout 5s\n}'),
      script,
      { args },
    )
    const replies = await Promise.all(range(100).map((i) => world.ask(`n${i}.test.`)))
    expect(replies.filter((reply) => reply?.answer.length === 1)).toHaveLength(100)
  })

  it.skipIf(whyNoNetns() !== undefined)(
    'skips unreachable upstreams, and answers on addresses added later',
    async () => {
      const netns = await createNetns('dns')
      const corefile =
        '. {\nforward . 2001:db8::53 127.0.0.2 {\npolicy sequential\n}\n}\ntest {\nbind 127.0.0.2\nerratic {\ndrop 0\n}\n}\n'
      const path = join(tmpdir(), `${netns.name}.Corefile`)
      writeFileSync(path, corefile)
      onTestFinished(() => netns.close().then(() => rmSync(path)))
      await startDaemon({
        daemon: 'coredns-ts',
        netns,
        args: ['-conf', path, ...args],
        isReady: ({ output }) => output().includes('CoreDNS-'),
      })
      await netns.mustRun('ip', ['link', 'add', 'down0', 'type', 'veth', 'peer', 'name', 'down1'])
      await netns.addAddresses(['192.0.2.1'])
      await netns.addAddresses(['192.0.2.2'], 'down0')
      for (const server of ['@192.0.2.1', '@192.0.2.2']) {
        const dig = async () =>
          (await netns.run('dig', [server, '-b', '127.0.0.1', '+short', '+tries=1', '+time=1', 'a.test'])).stdout
        await expect.poll(dig, patiently).toBe('192.0.2.53\n')
      }
    },
  )
})

describe('TCP', () => {
  it('answers a long pipeline after a half-close, over few upstream connections', async () => {
    const ports = new Set<number>()
    const world = await serve(block('forward . UPSTREAM'), (asked, send, { port }) => {
      ports.add(port)
      setTimeout(send, 5, replyTo(asked))
    })
    const socket = connect(world.port, '127.0.0.1').end(
      Buffer.concat(range(400).map((i) => frame(query(`n${i}.test.`, i)))),
    )
    const [ids] = await Promise.all([readIds(socket, 400), once(socket, 'close')])
    expect(ids).toEqual(range(400))
    expect(ports.size).toBeLessThanOrEqual(32)
  })

  it('answers every pipelined query when responses are huge or never come', async () => {
    const world = await serve(block('cache\nforward . UPSTREAM {\nread_timeout 500ms\n}'), (asked, send) => {
      if (asked.includes('huge')) send(replyTo(asked, wireAddresses(3000)))
    })
    const socket = connect(world.port, '127.0.0.1')
    socket.write(Buffer.concat(range(40).map((i) => frame(query(i % 2 === 0 ? 'huge.test.' : `n${i}.test.`, i)))))
    expect(await readIds(socket, 40)).toEqual(range(40))
    socket.destroy()
    for (const _ of range(3))
      await expect.poll(async () => (await world.ask('huge.test.', 'tcp'))?.answer.length, patiently).toBe(3000)
  })

  it('closes after maxtcpqueries, and when a query trickles in', async () => {
    const world = await serve(block('timeouts {\nread 1s\nidle 1h\nmaxtcpqueries 2\n}\nwhoami'))
    const eager = connect(world.port, '127.0.0.1')
    eager.write(Buffer.concat(range(5).map((i) => frame(query('a.test.', i)))))
    expect((await Promise.all([readIds(eager, 2), once(eager, 'close')]))[0]).toEqual([0, 1])
    const slow = connect(world.port, '127.0.0.1')
      .on('error', () => {})
      .resume()
    await expect.poll(() => !slow.write('a') && slow.destroyed, patiently).toBe(true)
  })
})

describe('listeners', () => {
  const says = (rcode: string) => `template ANY ANY {\nrcode ${rcode}\n}`

  it('follow bind through reloads: overlapping, beside the wildcard, and failing', async () => {
    const world = await serve(block(says('NOERROR')))
    const expectRcodes = async (name: string, ...rcodes: string[]) => {
      for (const [i, rcode] of rcodes.entries()) {
        const target = { address: `127.0.0.${10 + i}`, port: world.port }
        const replies = [await askOverUdp(query(name), target), await askOverTcp(query(name), target, undefined, false)]
        expect(replies.map((reply) => readReply(reply)?.rcode)).toEqual([rcode, rcode])
      }
    }
    await reload(
      world,
      block(`bind 127.0.0.10 127.0.0.11\n${says('NXDOMAIN')}`, 'test') + block(`bind 127.0.0.10\n${says('NOERROR')}`),
    )
    await expectRcodes('a.test.', 'NXDOMAIN', 'NXDOMAIN')
    await expectRcodes('a.example.', 'NOERROR', 'REFUSED')
    await reload(world, block(`bind 127.0.0.10\n${says('NXDOMAIN')}`, 'test') + block(says('NOERROR')))
    await expectRcodes('a.test.', 'NXDOMAIN', 'NOERROR')
    await reload(world, block('bind 127.0.0.10 203.0.113.99\nwhoami'), 'Restart failed')
    await expectRcodes('a.test.', 'NXDOMAIN', 'NOERROR')
  })

  it('require client certificates after a reload, also of open connections', async () => {
    const corefile = (more: string) =>
      block(`tls {{dir}}/cert {{dir}}/key {{dir}}/cert ${more}\ntimeouts {\nidle 1h\n}\nwhoami`, 'tls://.')
    const world = await serve(corefile(''), undefined, { files: { ...makeCertificate() } })
    const dial = () => {
      const socket = connectTls({ port: world.port, host: '127.0.0.1', rejectUnauthorized: false }).on(
        'error',
        () => {},
      )
      socket.write(frame(query('a.test.')))
      const closed = new Promise((resolve) => socket.on('close', () => resolve('closed')))
      return { closed, outcome: Promise.race([readIds(socket, 1), closed]) }
    }
    const before = dial()
    expect(await before.outcome).toEqual([1])
    await reload(world, corefile('{\nclient_auth require_and_verify\n}'))
    expect([await before.closed, await dial().outcome]).toEqual(['closed', 'closed'])
  })

  it('find a loop in an imported block on another port', async () => {
    const world = await serve(block('whoami'))
    mkdirSync(`${world.dir}/teams/one`, { recursive: true })
    writeFileSync(
      `${world.dir}/teams/one/dns.conf`,
      `.:${world.others[0]} {\nloop\nforward . 127.0.0.1:${world.others[0]}\n}\n`,
    )
    world.writeCorefile(`${block('whoami')}import teams/*/dns.conf\n`)
    process.kill(world.daemon.pid, 'SIGUSR1')
    await expect.poll(world.daemon.output, patiently).toContain('detected for zone "."')
  })
})

it('writes every line as JSON, with the fields of CoreDNS and the upstream', async () => {
  const world = await serve(block('metadata\nlog . "via {/forward/upstream}"\nforward . UPSTREAM'), undefined, {
    args: ['-log-format', 'json'],
  })
  await world.ask('A.test.')
  await expect.poll(world.daemon.output, patiently).toContain('qname')
  const lines = world.daemon
    .output()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(lines.at(-1)).toMatchObject({
    time: expect.any(String),
    ts: expect.any(String),
    level: 'INFO',
    plugin: 'log',
    msg: expect.stringMatching(/^via 127.0.0.1:\d+$/),
    qname: 'a.test.',
    qtype: 'A',
    rcode: 'NOERROR',
  })
})
