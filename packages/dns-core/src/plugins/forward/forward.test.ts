// Tests which queries share an upstream exchange, and what happens at the memory limit.

import { expect, it, vi } from 'vitest'
import type { Ports } from '../../chain/ports.ts'
import { queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { ByteBudget } from '../../limits/memory-limits.ts'
import type { Query } from '../../message/query.ts'
import { emptyReply } from '../../message/reply.ts'

const corefile = '. {\nforward . 192.0.2.53\n}'
const edns = { udpSize: 1232, version: 0, dnssecOk: false, options: [] }
const answering: Ports['exchange'] = async (_upstream, question) => ({ kind: 'reply', reply: emptyReply, question })

it.each<[string, Partial<Query>, Partial<Query>, number]>([
  ['identical queries', { id: 1 }, { id: 2 }, 1],
  ['different types', {}, { type: 28 }, 2],
  ['different transports', {}, { transport: 'tcp' }, 2],
  ['different CD bits', {}, { checkingDisabled: true }, 2],
  ['different DO bits', { edns }, { edns: { ...edns, dnssecOk: true } }, 2],
  ['a query with a cookie', { edns }, { edns: { ...edns, options: [{ code: 10, data: new Uint8Array(8) }] } }, 2],
  ['loop probes', { type: 13 }, { type: 13 }, 2],
])('shares an exchange between concurrent queries only if it is safe: %s', async (_name, first, second, count) => {
  const exchange = vi.fn(answering)
  const server = testServer(corefile, { ports: { exchange } })
  expect(await Promise.all([first, second].map((extra) => queryServer(server, 'a.test.', extra)))).toEqual([
    'NOERROR',
    'NOERROR',
  ])
  expect(exchange).toHaveBeenCalledTimes(count)
  await queryServer(server, 'a.test.', first)
  expect(exchange).toHaveBeenCalledTimes(count + 1)
})

it('answers REFUSED beyond the memory budget, and frees the memory of a failed exchange', async () => {
  const exchange = vi.fn(answering).mockRejectedValueOnce(new Error('boom'))
  const server = testServer(corefile, { ports: { exchange, pendingQueries: new ByteBudget(10_000) } })
  expect(await Promise.all([queryServer(server, 'a.test.'), queryServer(server, 'b.test.')])).toEqual([
    'SERVFAIL',
    'REFUSED',
  ])
  expect(await queryServer(server, 'a.test.')).toBe('NOERROR')
})

it('does not start with a resolv.conf that has no name servers', () => {
  const server = testServer('. {\nforward . /run/empty.conf\n}', { files: { '/run/empty.conf': 'search test\n' } })
  expect(server.blocks[0]?.plugins[0]?.plugin.startError).toMatch(
    /^no valid upstream addresses found: add a nameserver line to \S+$/,
  )
})

it.each([
  [2, []],
  [6, ['warning', 'info']],
])('after %i failed health checks and a recovery, logs %j', async (failures, levels) => {
  let probes = 0
  const lost = { kind: 'error', error: 'i/o timeout', isTimeout: true, wasCached: false }
  const exchange = async (upstream, question) => {
    if (question.type === 2) probes++
    return probes <= failures ? lost : answering(upstream, question)
  }
  const [log, timers] = [vi.fn(), []]
  const schedule = (_delayMs, callback) => {
    timers.push(callback)
    return () => {}
  }
  const server = testServer('. {\nforward . 192.0.2.53 {\nmax_connect_attempts 1\n}\n}', {
    ports: { exchange, log, schedule },
  })
  await queryServer(server, 'a.test.')
  while (timers.length > 0) {
    timers.pop()()
    await new Promise(setImmediate)
  }
  expect([probes, log.mock.calls.map(([level]) => level)]).toEqual([failures + 1, levels])
})

it('tries 4 upstreams in each of the 24 orders once with policy random, given evenly spread random numbers', async () => {
  const upstreams = '192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4'
  const orders = new Set<string>()
  for (let i = 0; i < 24; i++) {
    // Every combination of one choice among 4, one among 3 and one among 2.
    const draws = [((i % 4) + 0.5) / 4, ((i % 3) + 0.5) / 3, (Math.floor(i / 12) + 0.5) / 2]
    const exchange = vi.fn(async (_upstream, question) => ({
      kind: 'reply',
      reply: { ...emptyReply, rcode: 2 },
      question,
    }))
    const server = testServer(`. {\nforward . ${upstreams} {\npolicy random\nfailover SERVFAIL\n}\n}`, {
      ports: { exchange, random: () => draws.shift() ?? 0 },
    })
    await queryServer(server, 'a.test.')
    orders.add(JSON.stringify(exchange.mock.calls.map(([upstream]) => upstream)))
  }
  expect(orders.size).toBe(24)
})

it('with policy round_robin, fails over to the other upstreams in the order of the Corefile', async () => {
  const exchange = vi.fn(async (_upstream, question) => ({
    kind: 'reply',
    reply: { ...emptyReply, rcode: 2 },
    question,
  }))
  const forward = 'forward . 192.0.2.1 192.0.2.2 192.0.2.3 {\npolicy round_robin\nfailover SERVFAIL\n}'
  const server = testServer(`. {\n${forward}\n}`, { ports: { exchange } })
  for (let i = 0; i < 3; i++) await queryServer(server, 'a.test.')
  expect(exchange.mock.calls.map(([{ address }]) => address.at(-1)).join('')).toBe('123213312')
})

it.each([
  ['https', '500ms', 2000],
  ['https', '3s', 3000],
  ['tls', '500ms', 500],
])('over %s with read_timeout %s, waits %i ms', async (scheme, timeout, timeoutMs) => {
  const exchange = vi.fn(answering)
  const forward = `forward . ${scheme}://192.0.2.1 {\nread_timeout ${timeout}\n}`
  await queryServer(testServer(`. {\n${forward}\n}`, { ports: { exchange } }), 'a.test.')
  expect(exchange.mock.lastCall[2]).toMatchObject({ timeoutMs })
})
