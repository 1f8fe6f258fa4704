// Tests upstream sockets against a mock libc.

import { constants } from 'node:os'
import { expect, it, vi } from 'vitest'
import { linux } from '../sockets/libc.ts'
import { createBatchedDialer } from './batched-dialer.ts'

function create(failing, errno = 'EPERM') {
  const results = { socket: 7, setsockopt: 0, bind: 0, connect: 0, write: 1, takeQueuedError: 0, [failing]: -1 }
  const libc = Object.fromEntries(Object.entries(results).map(([name, result]) => [name, vi.fn(() => result)]))
  const [polls, onError] = [{ watch: vi.fn(() => failing !== 'watch'), closeDescriptor: vi.fn() }, vi.fn()]
  const dialer = createBatchedDialer({ ...libc, errno: () => constants.errno[errno] }, polls)
  return { libc, polls, onError, dial: (address = '::1') => dialer({ address, port: 53 }, address, { onError }) }
}

it.each([
  ['127.0.0.1', linux.IPPROTO_IP, linux.IP_RECVERR],
  ['::1', linux.IPPROTO_IPV6, linux.IPV6_RECVERR],
])('enables ICMP errors on a socket to %s', (address, level, name) => {
  const { libc, dial } = create()
  dial(address)
  expect(libc.setsockopt.mock.calls).toEqual([[7, level, name, Int32Array.of(1), 4]])
})

it.each([
  ['socket', []],
  ['bind', [7]],
  ['connect', [7]],
  ['watch', [7]],
  ['write', []],
])('throws if %s fails, and closes the descriptors %j', (call, closed) => {
  const { polls, dial } = create(call)
  expect(() => dial().send(Uint8Array.of(0))).toThrow('EPERM')
  expect(polls.closeDescriptor.mock.calls.flat()).toEqual(closed)
})

it.each([
  ['ECONNREFUSED', 1],
  ['EAGAIN', 1],
  ['ECONNREFUSED', 0],
  ['EAGAIN', 0],
])('when a read fails with %s and %i errors are queued, calls onError for each', (errno, count) => {
  const { libc, polls, dial, onError } = create('read', errno)
  libc.takeQueuedError.mockReturnValue(count - 1)
  dial()
  const [, , onReadable] = polls.watch.mock.lastCall
  onReadable()
  expect(onError).toHaveBeenCalledTimes(count)
})
