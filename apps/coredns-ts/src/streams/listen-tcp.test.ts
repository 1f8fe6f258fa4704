// Tests the limits of one connection, using a fake socket and fake timers.

import { EventEmitter } from 'node:events'
import { ByteBudget, pluginKit, queryOf, rcode, rrType } from '@kubewire/dns-core'
import { emptyReply, encodeQuery } from '@kubewire/dns-core/internal'
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { InFlightQueries } from '../query/in-flight.ts'
import { createTcpAcceptor } from './listen-tcp.ts'

beforeEach(() => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
})

const query = encodeQuery(queryOf('a.test.', rrType.A))
const frames = (count) => Buffer.alloc(count * (query.length + 2), Buffer.from([0, query.length, ...query]))
const reply = { ...emptyReply, answer: [pluginKit.addressRecord('a.test.', 5, '192.0.2.1')] }
const answered = { kind: 'reply', reply }
const slowly = () => new Promise((resolve) => setTimeout(resolve, 60_000, answered))
const after = (ms) => vi.advanceTimersByTimeAsync(ms)

function connect({
  answer = () => answered,
  timeouts = {},
  bufferBudget = new ByteBudget(1e6),
  inFlight = new InFlightQueries(0, () => {}),
} = {}) {
  const [codes, asked, onBudgetExceeded, report] = [[], vi.fn(answer), vi.fn(), vi.fn()]
  const enter = (state) => () => Object.assign(socket, { state })
  const socket = Object.assign(new EventEmitter(), {
    remoteAddress: '::ffff:192.0.2.9',
    writable: true,
    writableLength: 0,
    setTimeout: (ms) => setTimeout(() => socket.emit('timeout'), ms),
    write(bytes) {
      for (let at = 0; at < bytes.length; at += 2 + bytes.readUInt16BE(at)) codes.push(bytes[at + 5] & 15)
    },
    pause: enter('paused'),
    resume: enter('reading'),
    end: enter('ended'),
    destroy: () => Object.assign(socket, { state: 'closed', destroyed: true, writable: false }).emit('close'),
  })
  const fallbackQueryHandler = {
    listener: { answer: asked },
    preEncodedCache: { answer: () => 0, learn() {} },
    requestCounter: { countFinished() {} },
    errorBoundary: { guard: (_, call) => call, report },
    inFlight,
  }
  createTcpAcceptor({ fallbackQueryHandler, queryHandlerAt() {}, timeouts, bufferBudget, onBudgetExceeded })(socket)
  return {
    socket,
    codes,
    asked,
    onBudgetExceeded,
    report,
    inFlight,
    sendMessage: (bytes) => socket.emit('data', bytes),
  }
}

it.each([
  ['is idle', {}, 0, 10_000],
  ['is idle', { idleMs: 2000 }, 0, 2000],
  ['sends byte by byte', {}, 1, 3000],
  ['sends byte by byte', { readMs: 500 }, 1, 500],
])('closes a connection that %s, with the timeouts %j', async (_, timeouts, bytes, limitMs) => {
  const { socket, sendMessage: send } = connect({ timeouts })
  send(frames(1).subarray(0, bytes))
  await after(limitMs - 1)
  send(frames(1).subarray(bytes, 2 * bytes))
  expect(socket.state).toBe('reading')
  await after(1)
  expect(socket.state).toBe('closed')
})

it('answers a slow query that arrived in pieces, even after the client has closed its sending side', async () => {
  const { socket, sendMessage: send, codes, asked } = connect({ answer: slowly })
  for (const piece of [frames(1).subarray(0, 5), frames(1).subarray(5)]) send(piece)
  Object.assign(socket, { readableEnded: true }).emit('end')
  await after(59_999)
  expect(socket).toMatchObject({ state: 'reading', allowHalfOpen: true })
  await after(1)
  expect([codes, asked.mock.lastCall[0].client.address]).toEqual([[0], '192.0.2.9'])
})

it('ends the connection when the client does, or after maxQueries queries', () => {
  const [limited, leaving] = [connect({ timeouts: { maxQueries: 2 } }), connect()]
  limited.sendMessage(frames(3))
  Object.assign(leaving.socket, { readableEnded: true }).emit('end')
  expect([limited.codes, limited.socket.state, leaving.socket.state]).toEqual([[0, 0], 'ended', 'ended'])
})

it('pauses at 32 pending queries, and reads the rest as they finish', async () => {
  const { socket, sendMessage: send, codes, inFlight } = connect({ answer: slowly })
  send(frames(40))
  expect([inFlight.queryCount, socket.state]).toEqual([32, 'paused'])
  await after(120_000)
  expect([inFlight.queryCount, codes.length]).toEqual([0, 40])
})

it('stops answering while the client does not read, and closes the connection at the idle timeout', async () => {
  const { socket, sendMessage: send, asked } = connect({ answer: slowly })
  socket.writableLength = 65_537
  send(frames(1))
  expect([asked.mock.calls.length, socket.state]).toEqual([0, 'paused'])
  Object.assign(socket, { writableLength: 1 }).emit('drain')
  await after(10_000)
  expect([asked.mock.calls.length, socket.state]).toEqual([1, 'closed'])
})

it.each([
  [600, 0],
  [1, 600],
])(
  'closes a connection whose %i unread and %i unsent bytes exceed the budget, until another one frees memory',
  (unread, unsent) => {
    const buffers = new ByteBudget(1000)
    const hold = () => {
      const one = connect({ bufferBudget: buffers })
      one.socket.writableLength = unsent
      one.sendMessage(Buffer.alloc(unread, 255))
      return one
    }
    const [first, second] = [hold(), hold()]
    expect([first.socket.state, second.socket.state, second.onBudgetExceeded.mock.calls.length]).toEqual([
      'reading',
      'closed',
      1,
    ])
    first.socket.emit('error')
    expect(hold().socket.state).toBe('reading')
  },
)

it.each([
  ['throws', () => JSON.parse('{')],
  ['rejects', () => Promise.reject(new Error('bug'))],
  ['cannot be encoded', () => ({ kind: 'reply', reply: {} })],
])('sends SERVFAIL for an answer that %s', async (_, answer) => {
  const { sendMessage: send, codes, report, inFlight } = connect({ answer })
  send(frames(1))
  await after(0)
  expect([codes, report.mock.calls.length, inFlight.queryCount]).toEqual([[rcode.SERVFAIL], 1, 0])
})

it('does not count malformed messages against the limit of pending queries', () => {
  const { sendMessage: send, codes } = connect()
  for (let count = 0; count < 40; count++) send(Buffer.of(0, 1, 7))
  send(frames(1))
  expect(codes).toEqual([0])
})

it.each([
  ['resumes reading', (socket) => Object.assign(socket, { writableLength: 0 }).emit('drain'), [0, 0]],
  ['disconnects', (socket) => socket.destroy(), [0]],
])('pauses a zone transfer and keeps its memory reserved until the client %s', async (_, act, codes) => {
  const answer = () => ({ kind: 'stream', replies: [reply, reply], facts: {} })
  const first = connect({ answer })
  const second = connect({ answer, inFlight: first.inFlight })
  for (const { sendMessage: send } of [first, second]) send(frames(1))
  first.socket.writableLength = 65_537
  await after(10)
  expect([first.codes, second.codes.splice(0)]).toEqual([[0], [rcode.SERVFAIL]])
  act(first.socket)
  await after(10)
  second.sendMessage(frames(1))
  await after(10)
  expect([first.codes, second.codes, first.inFlight.queryCount]).toEqual([codes, [0, 0], 0])
})

it.each([
  [0, true],
  [1, false],
])("behind %i unsent bytes, a reply uses Node's buffer pool: %s", (writableLength, isPooled) => {
  const { socket, sendMessage: send } = connect()
  const write = vi.spyOn(Object.assign(socket, { writableLength }), 'write')
  send(frames(1))
  const [[bytes]] = write.mock.calls
  expect(bytes.buffer.byteLength > bytes.length).toBe(isPooled)
})
