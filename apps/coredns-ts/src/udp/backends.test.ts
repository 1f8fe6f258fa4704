// Tests the behaviour that both UDP backends share, on loopback.

import { createSocket, Socket } from 'node:dgram'
import { once } from 'node:events'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { chooseUdpBackend } from './choose-udp-backend.ts'
import { listenUdp } from './listen-udp.ts'

// Use a port below the ephemeral range, so that the kernel does not assign it to another socket.
const where = { address: '127.0.0.1', port: 25_000 + (process.pid % 500), family: 4, isWildcardListener: false }

/** Opens a socket that echoes JSON. The datagram `null` is held for the test to answer, and invalid JSON throws. */
async function open(backend) {
  const [held, onError] = [[], vi.fn()]
  const answer = (bytes, _ends, target) => (JSON.parse(bytes) === null ? held.push(target) : target.sendMessage(bytes))
  const socket = await chooseUdpBackend(backend).open(where, { answerPreEncoded: () => 0, answer, onError })
  let closing: Promise<void> | undefined
  const close = () => (closing ??= socket.close())
  onTestFinished(close)
  return { held, onError, close }
}

/** Returns a function that sends datagrams, and resolves to the next reply. */
function client() {
  const socket = createSocket('udp4')
  onTestFinished(() => void socket.close())
  return (...texts) => {
    for (const text of texts) socket.send(text, where.port, where.address)
    return once(socket, 'message').then(([bytes]) => String(bytes))
  }
}

describe.each(['auto', 'dgram'])('the backend %s', (backend) => {
  it('keeps serving after an exception, and sends a late reply to the right client', async () => {
    const [{ held, onError }, first, second] = [await open(backend), client(), client()]
    expect([await first('{', 'null', '1'), await second('2'), onError.mock.calls.length]).toEqual(['1', '2', 1])
    held[0].sendMessage(Buffer.from('late'))
    expect(await first('3')).toBe('late')
  })

  it('drops a late reply after its socket is closed, even if a new socket reuses the descriptor', async () => {
    const [{ held, close }, ask] = [await open(backend), client()]
    await ask('null', '1')
    await close()
    await open(backend)
    held[0].sendMessage(Buffer.from('late'))
    expect(await ask('2')).toBe('2')
  })

  it('rejects with EADDRINUSE if another program listens on the wildcard address', async () => {
    const other = createSocket('udp4')
    await once(other.bind(where.port), 'listening')
    onTestFinished(() => void other.close())
    const endpoint = { address: '', port: where.port, handlersByAddress: new Map([['', {}]]) }
    await expect(listenUdp({ backend: chooseUdpBackend(backend), checksPortIsUnused: true }, endpoint)).rejects.toThrow(
      'EADDRINUSE',
    )
  })
})

it('the dgram backend drops a reply while more than 64 KiB are queued', async () => {
  await open('dgram')
  const queued = vi.spyOn(Socket.prototype, 'getSendQueueSize').mockReturnValueOnce(65_537)
  onTestFinished(() => queued.mockRestore())
  expect(await client()('1', '2')).toBe('2')
})
