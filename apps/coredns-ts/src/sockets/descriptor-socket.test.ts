import { constants } from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { DescriptorSocket } from './descriptor-socket.ts'
import { linux } from './libc.ts'

/** Creates a socket over a fake kernel that accepts `room` bytes, and then fails. */
function start() {
  const kernel = { room: 0, errno: linux.EAGAIN, received: [], watched: 0, log: [] }
  const libc = {
    errno: () => kernel.errno,
    shutdown: () => kernel.log.push('FIN'),
    read: (_fd, into) => (kernel.received.length === 0 ? -1 : Buffer.from(kernel.received.shift()).copy(into)),
    write(_fd, bytes) {
      const taken = bytes.subarray(0, kernel.room)
      kernel.room -= taken.length
      return taken.length === 0 ? -1 : kernel.log.push(`sent ${taken}`) && taken.length
    },
  }
  const polls = {
    watch: (_fd, watched, wake) => Object.assign(kernel, { watched, wake }),
    closeDescriptor: () => kernel.log.push('closed'),
  }
  const socket = new DescriptorSocket(libc, polls, 7, {}, {})
  for (const event of ['data', 'drain', 'end']) socket.on(event, (chunk) => kernel.log.push(`${event} ${chunk}`.trim()))
  socket.resume()
  return { kernel, socket }
}

it('buffers unsent bytes, sends them in order, and sends FIN only afterwards', () => {
  const { kernel, socket } = start()
  kernel.room = 2
  for (const text of ['abc', 'de']) socket.write(Buffer.from(text))
  socket.end()
  socket.write(Buffer.from('late'))
  expect([socket.writableLength, kernel.watched]).toEqual([3, linux.EPOLLIN | linux.EPOLLOUT])
  kernel.room = 99
  kernel.wake(linux.EPOLLOUT)
  expect(kernel.watched).toBe(linux.EPOLLIN)
  kernel.received.push('')
  kernel.wake(linux.EPOLLIN)
  expect(kernel.log).toEqual(['sent ab', 'sent c', 'sent de', 'FIN', 'drain', 'end', 'closed'])
})

it('still answers a client that has closed its sending side', () => {
  const { kernel, socket } = start()
  Object.assign(kernel, { room: 99, received: ['query', ''] })
  for (let turn = 0; turn < 2; turn++) kernel.wake(linux.EPOLLIN)
  expect(kernel.watched).toBe(0)
  socket.write(Buffer.from('reply'))
  socket.end()
  expect(kernel.log).toEqual(['data query', 'end', 'sent reply', 'closed'])
})

it('keeps the connection if errno claims a reset after a read and a write that would block', () => {
  const { kernel, socket } = start()
  kernel.errno = constants.errno.ECONNRESET
  kernel.wake(linux.EPOLLIN)
  socket.write(Buffer.from('reply'))
  kernel.room = 99
  kernel.wake(linux.EPOLLOUT)
  expect(kernel.log).toEqual(['sent reply', 'drain'])
})

it('reads the last data of a connection that both sides have shut down', () => {
  const { kernel, socket } = start()
  socket.end()
  kernel.received.push('last', '')
  for (let turn = 0; turn < 2; turn++) kernel.wake(linux.EPOLLIN | linux.EPOLLHUP)
  expect(kernel.log).toEqual(['FIN', 'data last', 'end', 'closed'])
})

const reset = linux.EPOLLIN | linux.EPOLLOUT | linux.EPOLLERR | linux.EPOLLHUP

it.each([
  ['a read', ({ kernel }) => kernel.wake(reset)],
  [
    'a write',
    ({ kernel, socket }) => [socket.write(Buffer.from('a')), kernel.received.push('unread'), kernel.wake(reset)],
  ],
  [
    'the time that reading is paused',
    ({ kernel, socket }) => [socket.pause(), kernel.received.push('unread'), kernel.wake(linux.EPOLLHUP)],
  ],
])('closes its descriptor once after a reset during %s, although errno is EAGAIN', (_name, act) => {
  const { kernel, socket } = start()
  act({ kernel, socket })
  expect(socket.destroyed).toBe(true)
  socket.destroy()
  expect(kernel.log).toEqual(['closed'])
})

it('emits timeout after a period without reads or writes, but not after destroy', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const [{ kernel, socket }, onTimeout] = [start(), vi.fn()]
  Object.assign(kernel, { room: 99, received: ['query'] })
  socket.on('timeout', onTimeout)
  const steps = [
    () => socket.setTimeout(10),
    () => kernel.wake(linux.EPOLLIN),
    () => socket.write(Buffer.of(1)),
    () => {},
    () => socket.setTimeout(10),
    () => socket.destroy(),
  ]
  const timeouts = steps.map((step) => {
    step()
    vi.advanceTimersByTime(9)
    return onTimeout.mock.calls.length
  })
  expect(timeouts).toEqual([0, 0, 0, 1, 1, 1])
})
