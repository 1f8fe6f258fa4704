// Tests when connections are opened, reused and closed, with fake timers.

import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { queryOf } from '../message/query.ts'
import { ConnectionPool } from './connection-pool.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** Every reply takes 10 ms, unless its socket is marked dead. */
function setUp({ maxConnections = 100, maxAgeMs = 0, connectMs = 0 } = {}) {
  const sockets: { isOpen: boolean; isDead: boolean }[] = []
  const pool = new ConnectionPool(
    {
      network: 'udp',
      remote: '192.0.2.53:53',
      maxConnections,
      nowMs: () => Date.now(),
      randomId: () => 7,
      countUse: () => {},
      schedule(delayMs, callback) {
        const timer = setTimeout(callback, delayMs)
        return () => clearTimeout(timer)
      },
      dial({ onMessage, onConnected }) {
        if (connectMs > 0) setTimeout(onConnected, connectMs)
        const socket = { isOpen: true, isDead: false }
        sockets.push(socket)
        return {
          send: (query) => socket.isDead || setTimeout(onMessage, connectMs + 10, query.with(2, 0x80)),
          localAddress: () => undefined,
          close: () => Object.assign(socket, { isOpen: false }),
        }
      },
    },
    { useTcp: false, timeoutMs: 100, expireMs: 10_000, maxIdle: 0, maxAgeMs },
  )
  const ask = async (count = 1, name = 'a.test.') => {
    const results = Array.from({ length: count }, () => pool.exchange(queryOf(name, 1), 100))
    await vi.advanceTimersByTimeAsync(100)
    return [...new Set((await Promise.all(results)).map(({ kind }) => kind))].join()
  }
  return { pool, sockets, ask, openCount: () => sockets.filter(({ isOpen }) => isOpen).length }
}

it('closes all stale idle connections after one timeout', async () => {
  const { ask, sockets, openCount } = setUp()
  await ask(8)
  for (const socket of sockets) socket.isDead = true
  expect([await ask(), await ask(), openCount()]).toEqual(['error', 'reply', 1])
})

it.each([
  [0, 2],
  [2000, 15],
])('with max_age %i ms, 30 s of steady queries use %i source ports', async (maxAgeMs, ports) => {
  const { ask, sockets } = setUp({ maxAgeMs })
  for (let i = 0; i < 300; i++) await ask()
  expect(sockets).toHaveLength(ports)
})

it('queues queries beyond maxConnections, and closes idle connections after expireMs', async () => {
  const { ask, openCount } = setUp({ maxConnections: 2 })
  expect([await ask(9), openCount()]).toEqual(['reply', 2])
  await vi.advanceTimersByTimeAsync(12_000)
  expect(openCount()).toBe(0)
})

it('does not count the time to connect against the response timeout', async () => {
  const asked = setUp({ connectMs: 95 }).ask()
  await vi.advanceTimersByTimeAsync(200)
  expect(await asked).toBe('reply')
})

it('finishes queries in flight when it is closed', async () => {
  const { ask, pool, openCount } = setUp()
  const asked = ask(3)
  pool.close()
  expect([await asked, openCount()]).toEqual(['reply', 0])
})

it('returns an error for a name that cannot be encoded', async () => {
  expect(await setUp().ask(1, `${'a'.repeat(64)}.test.`)).toBe('error')
})
