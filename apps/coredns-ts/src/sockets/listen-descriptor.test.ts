// Tests listening descriptors against a mock libc.

import { constants } from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { bindTcpDescriptor, bindUdpDescriptor } from './bind-descriptor.ts'
import { linux } from './libc.ts'
import { listenDescriptor } from './listen-descriptor.ts'

const where = { address: '::', port: 53 }
const unshared = linux.SOCK_NONBLOCK | linux.SOCK_CLOEXEC

function createLibc() {
  const calls = ['socket', 'setsockopt', 'bind', 'listen', 'accept', 'getsockname', 'close']
  const libc = Object.fromEntries(calls.map((name) => [name, vi.fn(() => 7)]))
  const onReadable = (_fd, wake) => {
    libc.wake = wake
    return () => Object.assign(libc, { wake: undefined })
  }
  return Object.assign(libc, { errno: vi.fn(() => constants.errno.EMFILE), onReadable })
}

it.each([
  ['TCP', bindTcpDescriptor, { IPV6_V6ONLY: 0, SO_REUSEADDR: 1, TCP_NODELAY: 1 }],
  ['UDP', bindUdpDescriptor, { IPV6_V6ONLY: 1, IPV6_RECVPKTINFO: 1, SO_RCVBUF: 2 ** 22, SO_SNDBUF: 2 ** 22 }],
])('creates a %s socket with SO_REUSEPORT, SOCK_NONBLOCK and SOCK_CLOEXEC', (_, bind, options) => {
  const libc = createLibc()
  bind(libc, where, true)
  const set = new Map(libc.setsockopt.mock.calls.map(([, , name, [value]]) => [name, value]))
  for (const [name, value] of Object.entries({ ...options, SO_REUSEPORT: 1 }))
    expect(set.get(linux[name]), name).toBe(value)
  expect(libc.socket.mock.lastCall[1] & unshared).toBe(unshared)
})

it.each(['setsockopt', 'bind', 'listen'])('closes the descriptor if %s fails', async (syscall) => {
  const libc = createLibc()
  libc[syscall].mockReturnValue(-1)
  await expect(listenDescriptor(libc, {}, where, {})).rejects.toMatchObject({ syscall, code: 'EMFILE' })
  expect(libc.close.mock.calls).toEqual([[7]])
})

it.each([
  [['EAGAIN', 'EADDRINUSE', 'EADDRINUSE'], 'EADDRINUSE'],
  [['EADDRINUSE', 'EAGAIN', 'EADDRINUSE'], 'EADDRINUSE'],
  [['EADDRINUSE', 'EACCES', 'EACCES'], 'EACCES'],
  [['EADDRINUSE', 'EADDRINUSE', 'EAGAIN'], 'EADDRINUSE'],
  [['EAGAIN', 'EINTR', 'EACCES'], 'EACCES'],
])('if errno reads %j after failed binds, throws %s', (readings, code) => {
  const libc = createLibc()
  libc.bind.mockReturnValue(-1)
  for (const name of readings) libc.errno.mockReturnValueOnce(constants.errno[name])
  expect(() => bindTcpDescriptor(libc, where)).toThrow(`bind ${code}`)
})

it.each([0, linux.EAGAIN, constants.errno.EMFILE])('still accepts after errno has wrongly read %i', async (errno) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const [libc, onConnection] = [createLibc(), vi.fn()]
  await listenDescriptor(libc, {}, where, { onConnection, onError() {} })
  libc.errno.mockReturnValue(errno)
  libc.accept.mockReturnValue(-1).mockReturnValueOnce(-1).mockReturnValueOnce(8)
  libc.wake()
  vi.advanceTimersByTime(100)
  libc.wake()
  expect(onConnection).toHaveBeenCalledOnce()
})

it('accepts at most 32 connections per turn, and pauses for 100 ms after EMFILE', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const [libc, onConnection, onError] = [createLibc(), vi.fn(), vi.fn()]
  const listener = await listenDescriptor(libc, {}, where, { onConnection, onError })
  libc.accept.mockImplementation(() => (onConnection.mock.calls.length < 40 ? 8 : -1))
  libc.wake()
  expect([onConnection.mock.calls.length, libc.accept.mock.lastCall[3]]).toEqual([32, unshared])
  libc.wake()
  expect([onConnection.mock.calls.length, onError.mock.calls.length]).toEqual([40, 0])
  libc.wake()
  expect([libc.wake, onError.mock.calls.length]).toEqual([undefined, 1])
  vi.advanceTimersByTime(100)
  libc.wake()
  listener.close()
  vi.advanceTimersByTime(100)
  expect([libc.wake, onError.mock.calls.length]).toEqual([undefined, 2])
})
