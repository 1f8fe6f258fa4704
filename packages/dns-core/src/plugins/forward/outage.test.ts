// Tests how many attempts a query makes once health checks have judged its upstreams.

import { expect, it, vi } from 'vitest'
import { queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { emptyReply } from '../../message/reply.ts'
import { readResponse } from '../../upstream/exchange-result.ts'

const timeout = () => ({ kind: 'error', error: 'i/o timeout', isTimeout: true, wasCached: false })
const answer = (question) => ({ kind: 'reply', reply: emptyReply, question })
/** The header of a response, and a question whose name points to itself. */
const undecodable = () =>
  readResponse(Uint8Array.of(0, 0, 0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0, 0xc0, 12, 0, 1, 0, 1), true)
const tooShort = () => readResponse(Uint8Array.of(0, 0, 0x81), false)

/** `react` gives the result of a query to an address. The returned function lets health settle, and sends a query. */
function setUp(to, options, react) {
  const timers = []
  const exchange = vi.fn(async ({ address }, query) => react(query, address))
  const schedule = (_delayMs, callback) => {
    timers.push(callback)
    return () => {}
  }
  const server = testServer(`. {\nforward . ${to} {\npolicy sequential\n${options}\n}\n}`, {
    ports: { exchange, schedule },
  })
  return async () => {
    await queryServer(server, 'first.test.')
    for (let round = 0; round < 5; round++) {
      for (const callback of timers.splice(0)) callback()
      await new Promise(setImmediate)
    }
    exchange.mockClear()
    const reply = await queryServer(server, 'a.test.')
    return [reply, exchange.mock.calls.filter(([, { name }]) => name === 'a.test.').length]
  }
}

it.each([
  ['192.0.2.1', '', 1],
  ['192.0.2.1 192.0.2.2 192.0.2.3', '', 1],
  ['192.0.2.1 192.0.2.2', 'force_tcp', 1],
  ['192.0.2.1 192.0.2.2', 'max_connect_attempts 3', 1],
  ['192.0.2.1 192.0.2.2', 'failfast_all_unhealthy_upstreams', 0],
  ['192.0.2.1 192.0.2.2', 'max_fails 0', 4],
  ['192.0.2.1 192.0.2.2 192.0.2.1:53', 'max_fails 0', 4],
  ['192.0.2.1 192.0.2.2 192.0.2.1:54', 'max_fails 0', 6],
])('with the silent upstreams %s and "%s", makes %i attempts', async (to, options, attempts) => {
  expect(await setUp(to, options, timeout)()).toEqual(['SERVFAIL', attempts])
})

it('retries while one upstream passes its health checks', async () => {
  const react = (query, address) => (address === '192.0.2.2' && query.name === '.' ? answer(query) : timeout())
  expect(await setUp('192.0.2.1 192.0.2.2', '', react)()).toEqual(['SERVFAIL', 4])
})

it('answers from a sole upstream that ignores health checks', async () => {
  const react = (query) => (query.name === 'a.test.' ? answer(query) : timeout())
  expect(await setUp('192.0.2.1', '', react)()).toEqual(['NOERROR', 1])
})

it('fails over again after a recovery', async () => {
  let isDown = true
  const react = (query, address) =>
    isDown || (address === '192.0.2.1' && query.name !== '.') ? timeout() : answer(query)
  const ask = setUp('192.0.2.1 192.0.2.2', '', react)
  expect(await ask()).toEqual(['SERVFAIL', 1])
  isDown = false
  expect(await ask()).toEqual(['NOERROR', 2])
})

it.each([
  ['healthy', 'an undecodable reply', '192.0.2.1', undecodable, 2],
  ['healthy', 'an undecodable reply over TLS', 'tls://192.0.2.1', undecodable, 2],
  ['unhealthy', 'an undecodable reply over HTTPS', 'https://192.0.2.1', undecodable, 1],
  ['unhealthy', 'less than a header', '192.0.2.1', tooShort, 1],
])('takes an upstream for %s if it sends %s', async (_verdict, _sent, to, react, attempts) => {
  expect(await setUp(to, '', react)()).toEqual(['SERVFAIL', attempts])
})
