// Tests the cache with a fake clock: what is stored, for how long, what clients receive, and what a cluster change
// evicts.

import { namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { queryServer, type TestFixture, testServer } from '../../fixtures/ask-corefile.ts'
import { queryOf } from '../../message/query.ts'
import { addressRecord, type DnsRecord } from '../../message/record.ts'
import { rcode, rrType } from '../../message/record-types.ts'
import { emptyReply, type Reply } from '../../message/reply.ts'
import { isKubernetes } from '../kubernetes/kubernetes.ts'

const soa = (minimum: number): DnsRecord => ({
  name: 'example.org.',
  type: 6,
  class: 1,
  ttlSeconds: minimum,
  data: {
    kind: 'soa',
    mname: 'ns.example.org.',
    rname: 'a.example.org.',
    serial: 1,
    refreshSeconds: 2,
    retrySeconds: 3,
    expireSeconds: 4,
    minimumSeconds: minimum,
  },
})

/** Starts a cache in front of a fake upstream. The test controls its reply and the clock. */
function setUp(lines: string, first: Partial<Reply>) {
  const transports: string[] = []
  const world = { nowMs: 1_000_000, asked: 0, transports, reply: { ...emptyReply, ...first } as Reply | undefined }
  const delayed: (() => void)[] = []
  const ports: TestFixture['ports'] = {
    nowMs: () => world.nowMs,
    schedule: (_delayMs, callback) => {
      delayed.push(callback)
      return () => {}
    },
    exchange: (_upstream, query) => {
      world.asked++
      world.transports.push(query.transport)
      return Promise.resolve(
        world.reply === undefined
          ? { kind: 'error', error: 'i/o timeout', isTimeout: true, wasCached: false }
          : { kind: 'reply', reply: world.reply, question: query },
      )
    },
  }
  const server = testServer(`.:53 {\n${lines}\nforward . 192.0.2.53 {\n max_connect_attempts 1\n max_fails 0\n}\n}`, {
    ports,
  })
  const ask = (question = 'a.example.org. A'): Promise<string> => queryServer(server, question)
  const runDelayed = async (): Promise<void> => {
    for (const callback of delayed.splice(0)) callback()
    await new Promise((resolve) => setImmediate(resolve))
  }
  return { world, ask, runDelayed }
}

const address = (ttl: number): Partial<Reply> => ({ answer: [addressRecord('a.example.org.', ttl, '192.0.2.1')] })

describe('the cache', () => {
  it('counts TTLs down, and queries the upstream again when they expire', async () => {
    const { world, ask } = setUp('cache 30', address(300))
    expect(await ask()).toBe('NOERROR | a.example.org. 30 A 192.0.2.1')
    world.nowMs += 12_000
    expect(await ask()).toBe('NOERROR | a.example.org. 18 A 192.0.2.1')
    world.nowMs += 18_000
    expect(await ask()).toBe('NOERROR | a.example.org. 30 A 192.0.2.1')
    expect(world.asked).toBe(2)
  })

  it.each([
    ['cache', address(0), 'NOERROR | a.example.org. 5 A 192.0.2.1', 2, 'raises a TTL of 0 to five seconds'],
    [
      'cache {\nkeepttl\n}',
      address(60),
      'NOERROR | a.example.org. 60 A 192.0.2.1',
      1,
      'does not count TTLs down with keepttl',
    ],
    [
      'cache',
      { rcode: 3, authority: [soa(60)] },
      'NXDOMAIN | authority: example.org. 53 SOA ns.example.org. a.example.org. 1 2 3 4 60',
      1,
      'caches NXDOMAIN with a SOA',
    ],
    ['cache', { rcode: 3 }, 'NXDOMAIN', 2, 'does not cache NXDOMAIN without a SOA'],
    [
      'cache',
      { ...address(60), truncated: true },
      'NOERROR tc | a.example.org. 60 A 192.0.2.1',
      2,
      'does not cache a truncated reply',
    ],
    ['cache', { rcode: 5 }, 'REFUSED', 2, 'does not cache REFUSED'],
    [
      'cache example.net',
      address(60),
      'NOERROR | a.example.org. 60 A 192.0.2.1',
      2,
      'does not cache names outside its zones',
    ],
    [
      'cache {\ndisable success example.org\n}',
      address(60),
      'NOERROR | a.example.org. 60 A 192.0.2.1',
      2,
      'does not cache in a disabled zone',
    ],
    [
      'cache',
      { ...address(60), authoritative: true, recursionAvailable: true },
      'NOERROR aa ra | a.example.org. 53 A 192.0.2.1',
      1,
      'preserves the AA and RA flags',
    ],
  ])(
    'with %j, answers a repeated query correctly after the upstream reply %j',
    async (lines, reply, expected, asked, says) => {
      const { world, ask } = setUp(lines, reply as Partial<Reply>)
      await ask()
      world.nowMs += 7000
      expect([says, await ask(), world.asked]).toEqual([says, expected, asked])
    },
  )

  it('caches SERVFAIL for five seconds when the upstream does not reply', async () => {
    const { world, ask } = setUp('cache', {})
    world.reply = undefined
    expect(await ask()).toBe('SERVFAIL')
    world.reply = { ...emptyReply, ...address(60) }
    expect(await ask()).toBe('SERVFAIL')
    world.nowMs += 5000
    expect(await ask()).toBe('NOERROR | a.example.org. 60 A 192.0.2.1')
  })

  it('keys entries by type and class, and ignores letter case', async () => {
    const { world, ask } = setUp('cache', address(60))
    for (const question of ['a.example.org. A', 'A.Example.ORG. A', 'a.example.org. AAAA', 'a.example.org. A CH'])
      await ask(question)
    expect(world.asked).toBe(3)
  })
})

describe('prefetch and serve_stale', () => {
  it('prefetches a popular entry when a tenth of its TTL is left', async () => {
    const { world, ask, runDelayed } = setUp('cache 100 {\nprefetch 2\n}', address(100))
    await ask()
    world.nowMs += 50_000
    await ask()
    world.nowMs += 41_000
    expect(await ask()).toBe('NOERROR | a.example.org. 9 A 192.0.2.1')
    await runDelayed()
    expect([await ask(), world.asked]).toEqual(['NOERROR | a.example.org. 100 A 192.0.2.1', 2])
  })

  it('serves a stale answer at once with TTL 0, and refreshes it in the background', async () => {
    const { world, ask, runDelayed } = setUp('cache 30 {\nserve_stale 1h\n}', address(30))
    await ask()
    world.nowMs += 60_000
    expect(await ask()).toBe('NOERROR | a.example.org. 0 A 192.0.2.1')
    await runDelayed()
    expect([await ask(), world.asked]).toEqual(['NOERROR | a.example.org. 30 A 192.0.2.1', 2])
    world.nowMs += 4_000_000
    await ask()
    expect(world.asked).toBe(3)
  })

  it('uses TCP for a background refresh', async () => {
    const { world, ask, runDelayed } = setUp('cache 30 {\nserve_stale 1h\n}', address(30))
    await ask()
    world.nowMs += 60_000
    await ask()
    await runDelayed()
    expect(world.transports).toEqual(['udp', 'tcp'])
  })

  it('keeps a stale NXDOMAIN while refreshes fail, and replaces it with a positive answer', async () => {
    const denial = { rcode: rcode.NXDOMAIN, authority: [soa(30)] }
    const { world, ask, runDelayed } = setUp('cache 30 {\nserve_stale 1h\n}', denial)
    await ask()
    world.nowMs += 60_000
    const failures = [{ ...emptyReply, rcode: rcode.SERVFAIL }, { ...emptyReply, rcode: rcode.REFUSED }, undefined]
    for (const failure of failures) {
      world.reply = failure
      expect(await ask()).toMatch(/^NXDOMAIN \| authority: example\.org\. 0 SOA/)
      await runDelayed()
    }
    world.reply = { ...emptyReply, ...address(30) }
    await ask()
    await runDelayed()
    expect(await ask()).toBe('NOERROR | a.example.org. 30 A 192.0.2.1')
  })

  it('serves a stale positive answer instead of a new NXDOMAIN with prefer_positive', async () => {
    const { world, ask, runDelayed } = setUp(
      'cache 30 {\nserve_stale 1h\nserve_stale_policy prefer_positive\n}',
      address(30),
    )
    await ask()
    world.nowMs += 60_000
    world.reply = { ...emptyReply, rcode: rcode.NXDOMAIN, authority: [soa(30)] }
    await ask()
    await runDelayed()
    expect(await ask()).toBe('NOERROR | a.example.org. 0 A 192.0.2.1')
  })

  it('queries the upstream first with verify, and serves the stale answer if that fails', async () => {
    const { world, ask } = setUp('cache 30 {\nserve_stale 1h verify\nservfail 0s\n}', address(30))
    await ask()
    world.nowMs += 60_000
    world.reply = undefined
    expect(await ask()).toBe('NOERROR | a.example.org. 0 A 192.0.2.1')
    world.reply = { ...emptyReply, answer: [addressRecord('a.example.org.', 30, '192.0.2.2')] }
    expect(await ask()).toBe('NOERROR | a.example.org. 30 A 192.0.2.2')
  })
})

describe('cached cluster records', () => {
  it('are evicted as soon as their Service changes, and others are kept', async () => {
    const dropped: number[] = []
    const objects = [
      namespace('shop'),
      service('shop/tea', { clusterIPs: ['10.96.4.4'] }),
      service('shop/rum', { clusterIPs: ['10.96.4.5'] }),
    ]
    const metrics = {
      add: (name: string, _labels: readonly string[], amount = 1) => {
        if (name === 'kubewire_cache_changes_total') dropped.push(amount)
      },
      counter: () => ({ value: 0 }),
      set: () => {},
      observe: () => {},
    }
    const server = testServer('.:53 {\ncache 300\nkubernetes cluster.local\n}', { objects, ports: { metrics } })
    const plugin = server.blocks.flatMap((block) => block.plugins).find((named) => isKubernetes(named.plugin))?.plugin
    if (plugin === undefined || !isKubernetes(plugin)) throw new Error('no kubernetes plugin')
    const ask = (name: string): Promise<string> => queryServer(server, `${name}.shop.svc.cluster.local. A`)
    for (const name of ['tea', 'rum', 'new']) await ask(name)
    const moved = service('shop/tea', { clusterIPs: ['10.96.4.9'] })
    plugin.index.apply({ kind: 'Service', namespace: 'shop', name: 'tea', object: moved }, 0)
    plugin.index.apply(
      { kind: 'Service', namespace: 'shop', name: 'new', object: service('shop/new', { clusterIPs: ['10.96.4.7'] }) },
      0,
    )
    expect([await ask('tea'), await ask('new'), dropped]).toEqual([
      'NOERROR aa | tea.shop.svc.cluster.local. 5 A 10.96.4.9',
      'NOERROR aa | new.shop.svc.cluster.local. 5 A 10.96.4.7',
      [1, 1],
    ])
  })
})

it("ignores a later plugin's change to RD in cached replies and failures", async () => {
  const server = testServer(
    '.:53 {\ncache\nheader {\n query clear rd\n}\nhosts /dev/null {\n 192.0.2.1 a.example\n}\n}',
  )
  const recursionDesired = async (name: string): Promise<unknown> => {
    const answer = await server.listeners[0]?.answer(queryOf(name, rrType.A))
    return answer?.kind === 'reply' ? answer.reply.recursionDesired : 'no reply'
  }
  expect(await recursionDesired('a.example.')).toBe(false)
  expect(await recursionDesired('a.example.')).toBeUndefined()
  expect(await recursionDesired('b.example.')).toBeUndefined()
})
