import { expect, it, onTestFinished, vi } from 'vitest'
import { queryOf } from '../message/query.ts'
import { ConnectionPool } from './connection-pool.ts'

it('at maxHandshakes, starts another handshake only when one has finished or failed', () => {
  const dialed = []
  const dial = (events) => {
    dialed.push(events)
    return { send() {}, close() {}, localAddress() {} }
  }
  const ports = { nowMs: () => 0, schedule: () => () => {}, randomId: () => 1, countUse() {}, dial }
  const pool = new ConnectionPool({ ...ports, network: 'tcp', remote: '', maxConnections: 9, maxHandshakes: 2 }, {})
  for (let i = 0; i < 9; i++) void pool.exchange(queryOf('a.test.', 1), 1000)
  expect(dialed).toHaveLength(2)
  dialed[0].onConnected()
  expect(dialed).toHaveLength(3)
  dialed[1].onError('EOF')
  expect(dialed).toHaveLength(4)
})

/** Creates a pool with fake timers, whose handshakes finish only when the test says so. */
function distantPool() {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const dialed = []
  const dial = (events) => {
    const socket = { ...events, send() {}, close: vi.fn(), localAddress() {} }
    dialed.push(socket)
    return socket
  }
  const schedule = (delayMs, callback) => {
    const timer = setTimeout(callback, delayMs)
    return () => clearTimeout(timer)
  }
  const ports = { nowMs: Date.now, schedule, randomId: () => 1, countUse() {}, dial, network: 'tcp', remote: '' }
  return {
    dialed,
    pool: new ConnectionPool({ ...ports, maxConnections: 99, maxHandshakes: 2 }, { handshakeTimeoutMs: 2500 }),
  }
}

it('does not delay a burst of queries behind slow handshakes', async () => {
  const { pool, dialed } = distantPool()
  for (let i = 0; i < 9; i++) void pool.exchange(queryOf('a.test.', 1), 1000)
  await vi.advanceTimersByTimeAsync(100)
  expect(dialed).toHaveLength(9)
})

it.each([
  ['a handshake that never ends', false, 2500],
  ['the response after a slow handshake', true, 3200],
])('gives %s its own timeout', async (_name, connects, failsAtMs) => {
  const { pool, dialed } = distantPool()
  const startMs = Date.now()
  const ended = pool.exchange(queryOf('a.test.', 1), 1000).then(() => Date.now() - startMs)
  await vi.advanceTimersByTimeAsync(2200)
  if (connects) dialed[0].onConnected()
  await vi.advanceTimersByTimeAsync(5000)
  expect(await ended).toBe(failsAtMs)
})

it('closes the connection of an abandoned query, and never sends one that was still waiting', async () => {
  const { pool, dialed } = distantPool()
  const queries = ['a.', 'b.', 'c.'].map((name) => queryOf(name, 1))
  for (const query of queries) void pool.exchange(query, 1000)
  pool.abandon(queries[2])
  pool.abandon(queries[1])
  await vi.advanceTimersByTimeAsync(100)
  expect(dialed.map(({ close }) => close.mock.calls.length)).toEqual([0, 1])
})
