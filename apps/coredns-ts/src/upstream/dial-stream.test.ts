import { EventEmitter } from 'node:events'
import { expect, it, vi } from 'vitest'
import { dialStream } from './dial-stream.ts'

function dial() {
  const socket = Object.assign(new EventEmitter(), { setNoDelay() {}, write: vi.fn(), destroy: vi.fn() })
  const events = { onMessage: vi.fn(), onError: vi.fn(), onConnected: vi.fn() }
  return { socket, ...events, dialed: dialStream({ connect: () => socket }, { transport: 'tls' }, {}, events) }
}

it.each([1, 2, 3, 6, 100])('reassembles length-prefixed messages from chunks of %i bytes', (size) => {
  const { socket, dialed, onMessage } = dial()
  for (const text of ['one', 'second']) dialed.send(Buffer.from(text))
  const bytes = Buffer.concat(socket.write.mock.calls.flat())
  expect(String(bytes)).toBe('\0\x03one\0\x06second')
  for (let at = 0; at < bytes.length; at += size) socket.emit('data', bytes.subarray(at, at + size))
  expect(onMessage.mock.calls.map(String)).toEqual(['one', 'second'])
})

it('calls onConnected only after the TLS handshake, and onError when the connection closes', () => {
  const { socket, dialed, onConnected, onError } = dial()
  socket.emit('connect')
  expect(onConnected).not.toHaveBeenCalled()
  for (const event of ['secureConnect', 'close']) socket.emit(event)
  dialed.close()
  for (const called of [onConnected, onError, socket.destroy]) expect(called).toHaveBeenCalledOnce()
})
