// A faulty custom plugin must affect only its own queries.

import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { queryServer, testServer } from '../fixtures/ask-corefile.ts'
import { ByteBudget, definePlugin, pluginKit as dns, queryDns } from '../index.ts'
import { emptyReply } from '../message/reply.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const own = (handle) => [definePlugin({ name: 'own', create: () => ({ handle }) })]
const ask = (handle, type = 'A') => queryDns({ corefile: '. {\nown\n}', name: 'a.test', type, plugins: own(handle) })
const answering = (record) => () => dns.reply({ answer: [record] })
const address = dns.addressRecord('a.test', 5, '192.0.2.1')
const never = () => new Promise(() => {})
const after = (delayMs, value) => new Promise((resolve) => setTimeout(resolve, delayMs, value))

function start(plugins, { lines = 'forward . 192.0.2.53', ...more } = {}) {
  const log = []
  const schedule = (delayMs, callback) => {
    const timer = setTimeout(callback, delayMs)
    return () => clearTimeout(timer)
  }
  const exchange = (_upstream, question) => after(10, { kind: 'reply', reply: emptyReply, question })
  const ports = { schedule, exchange, nowMs: Date.now, log: (_level, line) => log.push(line), ...more }
  const files = { '/etc/zone': '@ 60 IN SOA ns admin 1 2 3 4 5\na 60 IN A 192.0.2.1\n' }
  return { server: testServer(`. {\nown\n${lines}\n}`, { plugins, ports, files }), log }
}

it.each([
  ['k'.repeat(403), `"${'k'.repeat(255)}" "${'k'.repeat(148)}"`],
  ['東', '"\\230\\157\\177"'],
  ['', '""'],
])('encodes TXT value %# as UTF-8, in strings of at most 255 bytes', async (text, printed) => {
  const { answer } = await ask(answering(dns.textRecord('a.test', 5, [text])), 'TXT')
  expect(answer).toEqual([`a.test. 5 IN TXT ${printed}`])
})

it('returns a fractional TTL from queryDns as the integer that is sent on the wire', async () => {
  expect((await ask(answering({ ...address, ttlSeconds: 1.5 }))).answer).toEqual(['a.test. 1 IN A 192.0.2.1'])
})

it.each([
  [() => dns.fail('REFUSED'), 'a response code'],
  [() => dns.fail(12), 'a response code'],
  [async () => dns.reply({ rcode: dns.rcode.NXDOMIAN }), 'a response code'],
  [() => dns.reply({ answer: address }), 'a list of records as answer'],
  [answering('192.0.2.1'), 'a record'],
  [answering({ ...address, ttlSeconds: -1 }), 'a TTL'],
  [answering({ ...address, type: undefined }), 'a record type'],
  [answering({ ...address, type: dns.rrType.AAAA }), 'an IP address that fits'],
  [answering({ ...address, name: 'a..test.' }), 'a DNS name'],
  [answering(dns.nameRecord('a.test', dns.rrType.CNAME, 5, '東京.test')), 'a DNS name in ASCII'],
  [answering(dns.nameRecord('a.test', dns.rrType.A, 5, 'b.test')), 'an IP address in the record'],
  [answering({ ...address, type: 16, data: { kind: 'text', strings: ['k'.repeat(256)] } }), 'strings of at most'],
  [answering({ ...address, type: 33, data: { kind: 'srv', port: 70_000, target: 'b.' } }), 'a priority'],
  [answering({ ...address, type: 16, data: { kind: 'txt' } }), 'a known kind'],
])('rejects invalid plugin result %# with an error that names the plugin', async (handle, message) => {
  await expect(ask(handle)).rejects.toThrow(`plugin/own: expected ${message}`)
})

it("relays an upstream's unassigned response code", async () => {
  const exchange = async (_upstream, question) => ({ kind: 'reply', reply: { ...emptyReply, rcode: 12 }, question })
  const { server } = start(
    own((query, { next }) => next(query)),
    { exchange },
  )
  expect(await queryServer(server, 'a.test.')).toMatch(/12$/)
})

it('gives a plugin copies of replies, so that modifying one does not affect later queries', async () => {
  dns.reply().reply.answer.push(address)
  expect([dns.reply().reply.answer, emptyReply.answer]).toEqual([[], []])
  const edit = (query, { next }) => {
    const result = next(query)
    result.reply.answer[0].ttlSeconds++
    result.reply.additional.push(address)
    return result
  }
  const { server } = start(own(edit), { lines: 'file zone test' })
  const first = await queryServer(server, 'a.test.')
  expect([first, await queryServer(server, 'a.test.')]).toEqual([expect.stringContaining(' 61 A'), first])
})

it('answers SERVFAIL and logs when handle never settles', async () => {
  const { server, log } = start(own(never))
  const reply = queryServer(server, 'a.test.')
  await vi.advanceTimersByTimeAsync(5000)
  expect([await reply, log]).toEqual(['SERVFAIL', [expect.stringContaining('plugin/own: handle returned no result')]])
})

it('extends the deadline of a plugin that is waiting for a slow upstream', async () => {
  const exchange = (_upstream, question) => after(7000, { kind: 'reply', reply: emptyReply, question })
  const { server } = start(
    own(async (query, { next }) => next(query)),
    { exchange },
  )
  const reply = queryServer(server, 'a.test.')
  await vi.advanceTimersByTimeAsync(7000)
  expect(await reply).toBe('NOERROR')
})

it('refuses queries for a stuck plugin beyond the memory budget, and still forwards others', async () => {
  const pendingQueries = new ByteBudget(10 * 8192)
  const { server } = start(
    own((query) => (query.name === 'a.test.' ? never() : dns.next)),
    { pendingQueries },
  )
  const waiting = Array.from({ length: 30 }, () => queryServer(server, 'a.test.'))
  const forwarded = queryServer(server, 'b.test.')
  await vi.advanceTimersByTimeAsync(5000)
  expect(await forwarded).toBe('NOERROR')
  expect((await Promise.all(waiting)).filter((text) => text === 'REFUSED')).toHaveLength(21)
  expect(pendingQueries.take(10 * 8192)).toBe(true)
})

it('stops calling a stuck plugin for ever larger domains, and resumes when its calls settle', async () => {
  const queue = []
  const handle = ({ name }) => (name.includes('stuck') ? new Promise((resolve) => queue.push(resolve)) : dns.reply())
  const plugin = definePlugin({ name: 'own', create: () => ({ handle, ignores: ({ name }) => name === 'ignored.' }) })
  const { server } = start([plugin], { pendingQueries: new ByteBudget(16 * 8192) })
  const answer = async (name) => {
    const reply = queryServer(server, name)
    await vi.advanceTimersByTimeAsync(5000)
    return reply
  }
  for (const [pattern, calls, neighbour] of [
    ['stuck.a.test.', 2, 'b.a.test.'],
    ['stuck#.a.test.', 4, 'b.test.'],
    ['stuck#.test.', 8, 'b.example.'],
    ['stuck#.', 16, 'ignored.'],
  ]) {
    for (let at = 0; at < 20; at++) await answer(pattern.replace('#', at))
    expect([queue.length, await answer(neighbour)]).toEqual([calls, expect.stringMatching(/^NOERROR/)])
  }
  expect(await answer('b.a.test.')).toBe('REFUSED')
  for (const resolve of queue) resolve(dns.next)
  await vi.advanceTimersByTimeAsync(0)
  expect(await answer('b.a.test.')).toBe('NOERROR aa')
})

it.each(['is closed', 'fails to start'])('stops the timers of a plugin that %s', (end) => {
  const create = (_config, ports) => {
    const tick = () => ports.schedule(1000, tick)
    tick()
    return end === 'is closed' ? { handle: () => dns.next, close: tick } : undefined
  }
  const { server } = start([definePlugin({ name: 'own', create })], { lines: '' })
  vi.advanceTimersByTime(2500)
  server.close()
  expect(vi.getTimerCount()).toBe(0)
})

it('logs the failure of an async timer callback', async () => {
  const create = (_config, ports) => {
    ports.schedule(1000, () => Promise.reject(new Error('refresh failed')))
    return { handle: () => dns.next }
  }
  const { log } = start([definePlugin({ name: 'own', create })], { lines: '' })
  await vi.advanceTimersByTimeAsync(1000)
  expect(log).toEqual([expect.stringContaining('refresh failed')])
})

it('logs the failure of an async close', async () => {
  const create = () => ({ handle: () => dns.next, close: () => Promise.reject(new Error('flush failed')) })
  const { server, log } = start([definePlugin({ name: 'own', create })], { lines: '' })
  server.close()
  await vi.advanceTimersByTimeAsync(0)
  expect(log).toEqual([expect.stringContaining('flush failed')])
})
