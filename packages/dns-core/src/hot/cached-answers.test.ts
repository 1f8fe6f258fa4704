// A pre-encoded response from the cache must equal, byte for byte, what the plugin chain would send at that moment.
// There must be none if the chain would do more than send it.

import { namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { testServer } from '../fixtures/ask-corefile.ts'
import { type Query, queryOf } from '../message/query.ts'
import { addressRecord, type DnsRecord, nameRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { emptyReply, type Reply } from '../message/reply.ts'
import { isKubernetes } from '../plugins/kubernetes/kubernetes.ts'
import { decodeMessage } from '../wire/decode-message.ts'
import { encodeQuery } from '../wire/encode-query.ts'
import { encodeReply } from '../wire/writer.ts'
import { printRecord } from '../zone/print-record.ts'
import { HotAnswers } from './hot-answers.ts'

const name = 'a.example.org.'
const addresses = (count: number, owner = name): DnsRecord[] =>
  Array.from({ length: count }, (_, i) => addressRecord(owner, 300, `192.0.2.${i + 1}`))
const edns = { udpSize: 1232, version: 0, dnssecOk: false, options: [] }

/**
 * Starts a cache in front of an upstream that returns `answer`. It can be queried through the chain or the pre-encoded
 * responses.
 */
function setUp(answer: readonly DnsRecord[], lines = 'cache 30', extra: Partial<Reply> = {}) {
  const world = { nowMs: 1_000_000, hits: 0, refreshes: 0 }
  const reply: Reply = { ...emptyReply, recursionAvailable: true, answer, ...extra }
  const server = testServer(`.:53 {\n${lines}\nkubernetes cluster.local\nforward . 192.0.2.53\n}`, {
    objects: [namespace('shop'), service('shop/tea', { clusterIPs: ['10.96.4.4'] })],
    ports: {
      nowMs: () => world.nowMs,
      metrics: {
        add: () => {},
        set: () => {},
        observe: () => {},
        counter: (metric) => ({
          get value() {
            return 0
          },
          set value(_) {
            if (metric === 'coredns_cache_hits_total') world.hits++
          },
        }),
      },
      schedule: () => {
        world.refreshes++
        return () => {}
      },
      exchange: (_upstream, query) => Promise.resolve({ kind: 'reply', reply, question: query }),
    },
  })
  const [listener] = server.listeners
  const hot = new HotAnswers()
  /** Queries the plugin chain, and offers the result to the pre-encoded responses. */
  const slowly = async (query: Query): Promise<string> => {
    const asked = await listener?.answer(query)
    if (asked?.kind !== 'reply') throw new Error('expected a reply')
    hot.learn(query, asked)
    return hex(encodeReply(query, asked.reply))
  }
  const quickly = (query: Query): string | undefined => {
    const bytes = encodeQuery(query)
    const out = new Uint8Array(4096)
    const length = hot.answer(bytes, bytes.length, { isDatagram: query.transport === 'udp', family: 4 }, out)
    return length === 0 ? undefined : hex(out.subarray(0, length))
  }
  const plugin = server.blocks.flatMap(({ plugins }) => plugins).find((one) => isKubernetes(one.plugin))?.plugin
  if (plugin === undefined || !isKubernetes(plugin)) throw new Error('no kubernetes plugin')
  return { world, slowly, quickly, index: plugin.index }
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const ask = (extra: Partial<Query> = {}, asked = name, type: number = rrType.A): Query =>
  queryOf(asked, type, { id: 7, ...extra })

describe('a pre-encoded response from the cache', () => {
  const chain = [nameRecord(name, rrType.CNAME, 60, 'b.example.net.'), ...addresses(2, 'b.example.net.')]
  const rows: readonly (readonly [string, readonly DnsRecord[], Partial<Query>, string?, Partial<Reply>?])[] = [
    ['has the remaining TTL', addresses(1), {}],
    ['keeps the letter case of the question', addresses(1), { name: 'A.ExamplE.org.' }],
    ['has an OPT record if the query has one', addresses(2), { edns }],
    ['is used over TCP', addresses(2), { transport: 'tcp' }],
    ['updates the TTL of every record in a CNAME chain', chain, {}],
    ['keeps its TTL with keepttl', addresses(1), {}, 'cache 30 {\nkeepttl\n}'],
    ['is used when errors and loop are enabled', addresses(1), {}, 'errors\nloop\ncache 30'],
    ['has AD if the query has AD', addresses(1), { authenticData: true }, 'cache', { authenticData: true }],
    ['has no AD if the query has neither AD nor DO', addresses(1), {}, 'cache', { authenticData: true }],
    [
      'has AD if the query has DO',
      addresses(1),
      { edns: { ...edns, dnssecOk: true } },
      'cache',
      { authenticData: true },
    ],
    ['echoes CD', addresses(1), { checkingDisabled: true }],
    ['echoes a cleared RD', addresses(1), { recursionDesired: false }],
  ]
  it.each(rows.map((row) => ({ says: row[0], row })))(
    '$says',
    async ({ row: [_says, answer, extra, lines, reply] }) => {
      const { world, slowly, quickly } = setUp(answer, lines, reply)
      const query = ask(extra)
      await slowly(query)
      expect(quickly(query)).toBeUndefined()
      await slowly(query)
      for (const seconds of [0, 1, 11, 12]) {
        world.nowMs = 1_000_000 + seconds * 1000
        expect(quickly(query)).toBe(await slowly(query))
      }
    },
  )

  it('is stored separately for the CD, AD and DO bits', async () => {
    const { slowly, quickly } = setUp(addresses(1))
    const queries = [
      {},
      { checkingDisabled: true },
      { authenticData: true },
      { edns: { ...edns, dnssecOk: true } },
    ].map((extra) => ask(extra))
    for (const query of queries) {
      expect(quickly(query)).toBeUndefined()
      await slowly(query)
      await slowly(query)
      expect(quickly(query)).toBe(await slowly(query))
    }
  })

  it('counts as a cache hit each time it is sent', async () => {
    const { world, slowly, quickly } = setUp(addresses(1))
    await slowly(ask())
    await slowly(ask())
    world.hits = 0
    for (let i = 0; i < 3; i++) quickly(ask())
    expect(world.hits).toBe(3)
  })

  it('is not used if the plugin chain would compress the response', async () => {
    const { slowly, quickly } = setUp(addresses(20))
    for (const query of [ask(), ask(), ask({ edns }), ask({ edns })]) await slowly(query)
    expect([quickly(ask()), quickly(ask({ edns }))?.length]).toEqual([undefined, 2 * (12 + 19 + 20 * 29 + 11)])
  })

  it('expires with its cache entry, and is not used again', async () => {
    const { world, slowly, quickly } = setUp(addresses(1))
    await slowly(ask())
    await slowly(ask())
    world.nowMs += 30_000
    expect(quickly(ask())).toBeUndefined()
    world.nowMs -= 1000
    expect(quickly(ask())).toBeUndefined()
  })

  it('is not used in the prefetch window, so that popular names are refreshed', async () => {
    const { world, slowly, quickly } = setUp(addresses(1), 'cache 30 {\nprefetch 3 1m 20%\n}')
    await slowly(ask())
    await slowly(ask())
    world.nowMs += 20_000
    expect([quickly(ask()) !== undefined, world.refreshes]).toEqual([true, 0])
    world.nowMs += 4000
    expect(quickly(ask())).toBeUndefined()
    await slowly(ask())
    expect(world.refreshes).toBe(1)
  })

  it('is evicted as soon as its Service changes', async () => {
    const { slowly, quickly, index } = setUp([])
    const tea = ask({}, 'tea.shop.svc.cluster.local.')
    await slowly(tea)
    await slowly(tea)
    expect(quickly(tea)).toBe(await slowly(tea))
    const moved = service('shop/tea', { clusterIPs: ['10.96.4.5'] })
    index.apply({ kind: 'Service', namespace: 'shop', name: 'tea', object: moved }, 5000)
    expect(quickly(tea)).toBeUndefined()
    expect(await slowly(tea)).toContain(Buffer.from([10, 96, 4, 5]).toString('hex'))
  })

  it('rotates its addresses with loadbalance, and keeps the CNAME first', async () => {
    const { slowly, quickly } = setUp(
      [nameRecord(name, rrType.CNAME, 60, 'b.example.net.'), ...addresses(3, 'b.example.net.')],
      'loadbalance\ncache',
    )
    await slowly(ask())
    await slowly(ask())
    const orders = [1, 2, 3].map(() => {
      const message = decodeMessage(Buffer.from(quickly(ask()) ?? '', 'hex'))
      return (message?.answer ?? []).map((record) => printRecord(record).split(' ').pop() ?? '')
    })
    expect(new Set(orders.map(([alias]) => alias))).toEqual(new Set(['b.example.net.']))
    expect(new Set(orders.map(([, first]) => first)).size).toBe(3)
    for (const [, ...rest] of orders) expect(rest.sort()).toEqual(['192.0.2.1', '192.0.2.2', '192.0.2.3'])
  })

  it.each([
    ['loadbalance {\nprefer 192.0.2.0/31\n}\ncache', 'loadbalance prefers a subnet'],
    ['rewrite continue ttl regex (.*) 7-40\ncache', 'rewrite changes the answer'],
    ['log\ncache', 'log must see every query'],
    ["view v {\nexpr type() == 'A'\n}\ncache", 'a view limits the server block to some queries'],
  ])('is not stored with %s (%s)', async (lines) => {
    const { slowly, quickly } = setUp(addresses(3), lines)
    await slowly(ask())
    await slowly(ask())
    expect(quickly(ask())).toBeUndefined()
  })
})
