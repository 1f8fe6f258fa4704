// Tests which messages end an exchange, and which show that the upstream is alive.

import { expect, it } from 'vitest'
import { queryOf } from '../message/query.ts'
import { ConnectionPool } from './connection-pool.ts'
import { sawHeader } from './exchange-result.ts'

const reply = (query) => query.with(2, 0x80)
const undecodable = (query) => reply(query).with(12, 0xc0).with(13, 12)
const messages = {
  'a reply': reply,
  'the query itself': (query) => query.slice(),
  'an undecodable reply': undecodable,
  'a reply with another ID': (query) => reply(query).with(1, 8),
  'an undecodable reply with another ID': (query) => undecodable(query).with(1, 8),
  'an undecodable update': (query) => undecodable(query).with(2, 0x28),
  'less than a header': (query) => reply(query).slice(0, 11),
}

it.each([
  ['udp', 'a reply', 'answer'],
  ['udp', 'the query itself', 'no question'],
  ['udp', 'an undecodable reply', 'error, alive'],
  ['udp', 'a reply with another ID', 'timeout'],
  ['udp', 'an undecodable reply with another ID', 'timeout, alive'],
  ['udp', 'an undecodable update', 'error'],
  ['udp', 'less than a header', 'timeout'],
  ['tcp', 'a reply', 'answer'],
  ['tcp', 'a reply with another ID', 'timeout, alive'],
  ['tcp', 'an undecodable reply with another ID', 'error, alive'],
  ['tcp', 'less than a header', 'error'],
])('over %s, %s gives: %s', async (network, sent, expected) => {
  const timers = new Set()
  const pool = new ConnectionPool(
    {
      network,
      remote: '192.0.2.53:53',
      maxConnections: 1,
      nowMs: () => 0,
      randomId: () => 7,
      countUse: () => {},
      schedule(_delayMs, callback) {
        timers.add(callback)
        return () => timers.delete(callback)
      },
      dial: ({ onMessage }) => ({
        send: (query) => onMessage(messages[sent](query)),
        localAddress: () => undefined,
        close: () => {},
      }),
    },
    { useTcp: network === 'tcp', timeoutMs: 100, expireMs: 1000, maxIdle: 0 },
  )
  const pending = pool.exchange(queryOf('a.test.', 1), 100)
  for (const callback of [...timers]) callback()
  expect(describe(await pending)).toBe(expected)
})

function describe(result) {
  if (result.kind === 'reply') return result.question === undefined ? 'no question' : 'answer'
  return `${result.isTimeout ? 'timeout' : 'error'}${sawHeader(result) ? ', alive' : ''}`
}
