import { getEventListeners, once } from 'node:events'
import { PassThrough } from 'node:stream'
import { expect, it, onTestFinished, vi } from 'vitest'
import { superseded } from '../../api/superseded.ts'
import { connectionError } from './connection.ts'
import { HttpConnectionPool } from './pool.ts'

/** Creates a pool of fake connections. `states` records whether each is `open`, `retired` or `destroyed`. */
function poolOf(overrides = {}) {
  const states = []
  const pool = new HttpConnectionPool(async () => {
    const index = states.push('open') - 1
    const socket = new PassThrough()
    const become = (state) => () => {
      states[index] = state
      socket.destroy()
    }
    return {
      isMultiplexed: true,
      closed: once(socket, 'close'),
      canSend: () => states[index] === 'open',
      send: async () => ({ body: new PassThrough() }),
      closeWhenIdle: become('retired'),
      destroy: become('destroyed'),
      ...overrides,
    }
  })
  return { pool, states }
}
const get = (signal = new AbortController().signal) => ({ method: 'GET', signal })

it('is empty only without connections and connection attempts, and rejects requests after close()', async () => {
  const { pool, states } = poolOf()
  expect(pool.isEmpty).toBe(true)
  const sent = pool.send(get())
  expect(pool.isEmpty).toBe(false)
  await sent
  expect(pool.isEmpty).toBe(false)
  await pool.close()
  expect(pool.isEmpty).toBe(true)
  await expect(pool.send(get())).rejects.toThrow('aborted')
  expect(states).toEqual(['destroyed'])
})

it('closes a connection that opens after close()', async () => {
  const { pool, states } = poolOf()
  const sent = expect(pool.send(get())).rejects.toHaveProperty('code', 'ECONNRESET')
  await Promise.all([pool.close(), sent])
  expect(states).toEqual(['destroyed'])
})

it('serves a request that was waiting at retire(), and retires its connection', async () => {
  const { pool, states } = poolOf()
  await Promise.all([pool.send(get()), pool.closeWhenIdle()])
  expect(states).toEqual(['retired'])
})

it.each([
  ['ECONNRESET', 1],
  ['ETIMEDOUT', 1],
  ['REFUSED_STREAM', 4],
])('after %s on a new connection, sends the request %i times in total', async (code, times) => {
  const send = vi.fn().mockRejectedValue(connectionError(code, 'lost'))
  await expect(poolOf({ send }).pool.send(get())).rejects.toHaveProperty('code', code)
  expect(send).toHaveBeenCalledTimes(times)
})

it.each([
  ['GET', 'ECONNRESET', 2],
  ['GET', 'ETIMEDOUT', 1],
  // The server may have applied a write whose connection was lost.
  ...['POST', 'PUT', 'PATCH', 'DELETE'].flatMap((method) => [
    [method, 'ECONNRESET', 1],
    [method, 'REFUSED_STREAM', 2],
  ]),
])('sends a %s that fails with %s on a reused connection %i times in total', async (method, code, times) => {
  const send = vi.fn().mockResolvedValue({ body: new PassThrough() })
  const { pool } = poolOf({ send })
  await pool.send(get())
  send.mockClear().mockRejectedValueOnce(connectionError(code, 'lost'))
  const [{ status }] = await Promise.allSettled([pool.send({ ...get(), method })])
  expect([send.mock.calls.length, status]).toEqual([times, times === 1 ? 'rejected' : 'fulfilled'])
})

it('rejects an already aborted request although a connection is open', async () => {
  const { pool } = poolOf()
  await pool.send(get())
  await expect(pool.send(get(AbortSignal.abort()))).rejects.toThrow('aborted')
})

it.each([
  ['a timeout', 'retired', new DOMException('the request timed out', 'TimeoutError')],
  ['no reason', 'retired', undefined],
  ['the success of another request', 'open', superseded],
])('after an abort for %s, a connection that was silent for 3 s is %s', async (_, state, reason) => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => now.mockRestore())
  const { pool, states } = poolOf({ send: ({ signal }) => once(signal, 'abort') })
  const stop = new AbortController()
  const sent = pool.send(get(stop.signal))
  await new Promise(setImmediate)
  now.mockReturnValue(3000)
  stop.abort(reason)
  await sent
  expect(states).toEqual([state])
})

it.each([
  [true, 'open', undefined],
  [false, 'retired', undefined],
  [false, 'open', superseded],
])('after an aborted response, isMultiplexed %s leaves a connection %s (%s)', async (isMultiplexed, state, reason) => {
  const { pool, states } = poolOf({ isMultiplexed })
  const stop = new AbortController()
  const { body } = await pool.send(get(stop.signal))
  stop.abort(reason)
  await once(body.destroy(), 'close')
  expect([states, getEventListeners(stop.signal, 'abort')]).toEqual([[state], []])
})

it.each([
  ['when its last request is aborted', (_pool, stop) => stop.abort()],
  ['at close()', (pool) => pool.close()],
])('aborts a connection attempt %s', async (_when, act) => {
  const dial = vi.fn((signal) => once(signal, 'abort').then(() => Promise.reject(signal.reason)))
  const [pool, stop] = [new HttpConnectionPool(dial), new AbortController()]
  const sent = pool.send(get(stop.signal)).catch((error) => error.message)
  const [signal] = dial.mock.lastCall
  expect(signal.aborted).toBe(false)
  act(pool, stop)
  await new Promise(setImmediate)
  expect(signal.aborted).toBe(true)
  expect(await sent).toContain('aborted')
})

it.each([
  ['later', 0, 1, ['open', 'retired']],
  ['earlier', 1, 0, ['open', 'open']],
])(
  'retires the other idle HTTP/1.1 connections only if a later request overtook one: %s',
  async (_, loser, winner, expected) => {
    const now = vi.spyOn(performance, 'now').mockReturnValue(0)
    onTestFinished(() => now.mockRestore())
    const connections = []
    const pool = new HttpConnectionPool(async () => {
      const connection = {
        state: 'open',
        isMultiplexed: false,
        closed: new Promise(() => {}),
        canSend: () => connection.state === 'open',
        send: () =>
          new Promise((resolve) => {
            connection.state = 'busy'
            connection.answer = () => {
              connection.state = 'open'
              resolve({ body: new PassThrough() })
            }
          }),
        closeWhenIdle: () => Object.assign(connection, { state: 'retired' }),
      }
      connections.push(connection)
      return connection
    })
    const sendAt = (ms, signal) => {
      now.mockReturnValue(ms)
      void pool.send(get(signal))
      return new Promise(setImmediate)
    }
    for (let i = 0; i < 3; i++) await sendAt(0)
    for (const { answer } of connections) answer()
    const attempts = new AbortController()
    for (const ms of [2000, 4000]) await sendAt(ms, attempts.signal)
    connections[winner].answer()
    await new Promise(setImmediate)
    now.mockReturnValue(6000)
    attempts.abort(superseded)
    expect([winner, 2, loser].map((at) => connections[at].state)).toEqual([...expected, 'busy'])
  },
)
