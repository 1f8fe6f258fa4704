// Relaying a response as bytes gives clients the same records as decoding it.

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { testServer } from '../../fixtures/ask-corefile.ts'
import { queryOf } from '../../message/query.ts'
import { emptyReply } from '../../message/reply.ts'
import { readResponse } from '../../upstream/exchange-result.ts'
import { decodeMessage } from '../../wire/decode-message.ts'
import { scanResponse } from '../../wire/scan-response.ts'
import { encodeReply } from '../../wire/writer.ts'

const name = 'www.example.test.'
const edns = { udpSize: 1232, version: 0, dnssecOk: true, options: [] }
const record = (owner, type, ttlSeconds, data) => ({ name: owner, type, class: 1, ttlSeconds, data })
const addresses = (owner, length) =>
  Array.from({ length }, (_, i) => record(owner, 1, 300 - i, { kind: 'address', address: `192.0.2.${i}` }))
const alias = (owner, target) => record(owner, 5, 20, { kind: 'name', target })
const timers = { serial: 1, refreshSeconds: 2, retrySeconds: 3, expireSeconds: 4, minimumSeconds: 5 }
const authority = [record('test.', 6, 25, { kind: 'soa', mname: 'ns.test.', rname: 'admin.ns.test.', ...timers })]
const exchangeOf = (reply, type = 1, extra = {}) => {
  const query = queryOf(name, type, extra)
  return { query, bytes: encodeReply({ ...query, transport: 'tcp' }, { ...emptyReply, ...reply }, 'compressed') }
}

const samples = {
  addresses: exchangeOf({ answer: addresses(name, 3), authenticData: true }),
  'IPv6 with EDNS': exchangeOf({ answer: [record(name, 28, 9, { kind: 'address', address: '2001:db8::1' })] }, 28, {
    edns,
  }),
  'a CNAME chain': exchangeOf({
    answer: [alias(name, 'example.test.'), alias('example.test.', 'cdn.test.'), ...addresses('cdn.test.', 2)],
  }),
  NXDOMAIN: exchangeOf({ rcode: 3, authority }),
  NODATA: exchangeOf({ authority }, 28, { edns }),
  'NODATA after a CNAME': exchangeOf({ answer: [alias(name, 'cdn.test.')], authority }),
  'more than the client takes': exchangeOf({ answer: addresses(name, 40) }),
}

/** Queries twice, so that the second response may come from the cache. */
async function serve(directives, { query, bytes }, acceptsEncoded, random = acceptsEncoded ? 0 : 0.999) {
  let exchanges = 0
  const exchange = async (_upstream, _query, options) => {
    exchanges++
    return readResponse(bytes, true, options.acceptsEncoded)
  }
  // The default of `random` keeps the order of addresses, whether they are rotated or shuffled.
  const ports = { exchange, random: () => (messages.length === 0 ? random : 0) }
  const messages = []
  const [listener] = testServer(`. {\n${directives}\nforward . 192.0.2.53\n}`, { ports }).listeners
  const { reply } = await listener.answer(query, undefined, acceptsEncoded)
  messages.push(decodeMessage(encodeReply(query, reply)))
  messages.push(decodeMessage(encodeReply(query, (await listener.answer(query)).reply)))
  return { isRelayed: reply.encoded !== undefined, messages, exchanges }
}

const stock = 'errors\ncache 30\nloadbalance'

describe.each([
  ['', true],
  [stock, true],
  ['cache {\nsuccess 10 12\ndenial 10 7\n}', true],
  ['cache\nrewrite ttl www.example.test 3', false],
  ['loadbalance {\nprefer 192.0.2.1/32\n}', false],
])('with %j', (directives, isRelayed) => {
  it.each(Object.entries(samples))('sends the same response whether relayed or decoded: %s', async (_name, sample) => {
    const decoded = await serve(directives, sample, false)
    expect(decoded.isRelayed).toBe(false)
    expect(await serve(directives, sample, true, isRelayed ? 0 : 0.999)).toEqual({ ...decoded, isRelayed })
  })
})

it('loadbalance rotates the addresses after the CNAME chain', async () => {
  const { messages } = await serve(stock, samples['a CNAME chain'], true, 0.5)
  expect(messages[0].answer.map(({ data }) => data.target ?? data.address)).toEqual([
    'example.test.',
    'cdn.test.',
    '192.0.2.1',
    '192.0.2.0',
  ])
})

it.each([
  ['WWW.example.test.', 0],
  ['ftp.example.test.', 1],
])('does not relay the bytes of a response whose question differs from %s', async (asked, rcode) => {
  const { isRelayed, messages } = await serve(stock, { ...samples.addresses, query: queryOf(asked, 1) }, true)
  expect([isRelayed, messages[0].questions[0].name, messages[0].flags & 15]).toEqual([false, asked, rcode])
})

it('relays a corrupted response only if decoding it gives the same result', async () => {
  const edit = fc.tuple(fc.nat(130), fc.oneof(fc.nat(255), fc.nat(60), fc.constant(0xc0)))
  const property = fc.property(
    fc.constantFrom(...Object.values(samples)),
    fc.array(edit, { minLength: 1, maxLength: 3 }),
    fc.constantFrom(0, 0, 0, 1, 11),
    async ({ query, bytes: intact }, edits, cut) => {
      const bytes = intact.slice(0, intact.length - cut)
      for (const [at, value] of edits) bytes[at % bytes.length] = value
      fc.pre(scanResponse(bytes) !== undefined)
      const { isRelayed, ...relayed } = await serve('cache 30', { query, bytes }, true)
      expect(await serve('cache 30', { query, bytes }, false)).toMatchObject(relayed)
    },
  )
  await fc.assert(property, { seed: 1, numRuns: process.env.KUBEWIRE_THOROUGH ? 1500 : 250 })
})
