// Tests the sockets to an upstream on loopback.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, Socket } from 'node:net'
import { queryOf, rrType } from '@kubewire/dns-core'
import { divideMemory } from '@kubewire/dns-core/internal'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { chooseUdpBackend } from '../udp/choose-udp-backend.ts'
import { createUpstreamClient } from './upstream.ts'

// Use a port below the ephemeral range, so that the kernel does not assign it to another socket.
const [address, port] = ['127.0.0.1', 24_500 + (process.pid % 500)]
const sourceAddress = '127.0.0.5'

function createClient({ backend, transport = 'dns', useTcp = false, memoryLimits: limits }) {
  const client = createUpstreamClient({
    errorBoundary: { guard: (_, call) => call },
    memoryLimits: { ...divideMemory(), ...limits },
    schedule: (ms, callback) => clearTimeout.bind(undefined, setTimeout(callback, ms)),
    udpBackend: () => chooseUdpBackend(backend),
  })
  onTestFinished(client.close)
  const upstream = { address, port, transport }
  const options = { useTcp, sourceAddress, timeoutMs: 600_000, expireMs: 600_000, maxIdle: 1 }
  return { close: client.close, ask: () => client.exchange(upstream, queryOf('a.test.', rrType.A), options) }
}

/** Sets the QR bit of the message at an offset. */
const asReply = (bytes, at = 0) => bytes.fill(0x81, at + 2, at + 3)

// Only Linux has all of 127.0.0.0/8 on its loopback interface.
describe.runIf(process.platform === 'linux')('an upstream', () => {
  it.each(['auto', 'dgram'])(
    'is queried over UDP (%s) with random IDs from the source address, and fails without a timeout while it is down',
    async (backend) => {
      const { ask } = createClient({ backend })
      expect(await ask()).toMatchObject({ kind: 'error', isTimeout: false })
      const [ids, senders] = [[], new Set()]
      const server = createSocket('udp4', (bytes, from) => {
        ids.push(bytes.readUInt16BE())
        senders.add(from.address)
        server.send(asReply(bytes), from.port, from.address)
      })
      await once(server.bind(port, address), 'listening')
      onTestFinished(() => void server.close())
      for (let count = 0; count < 40; count++) expect((await ask()).kind).toBe('reply')
      expect([...senders]).toEqual([sourceAddress])
      expect(Math.max(...ids) - Math.min(...ids)).toBeGreaterThan(2 ** 15)
    },
  )

  it('is queried over TCP from the source address, and is disconnected when the client closes', async () => {
    const server = createServer((socket) => socket.on('data', (bytes) => socket.write(asReply(bytes, 2))))
    await once(server.listen(port, address), 'listening')
    onTestFinished(() => void server.close())
    const { ask, close } = createClient({ useTcp: true })
    const [[socket], { kind }] = await Promise.all([once(server, 'connection'), ask()])
    expect([kind, socket.remoteAddress]).toEqual(['reply', sourceAddress])
    close()
    await vi.waitUntil(() => socket.destroyed, 60_000)
  })

  it.each([
    ['dns', 3, 3],
    ['tls', 100, 8],
  ])(
    'over %s, with a limit of %i connections, is dialled %i times concurrently',
    async (transport, upstreamConnections, dials) => {
      const connect = vi.spyOn(Socket.prototype, 'connect')
      vi.stubEnv('SSL_CERT_FILE', '/none').stubEnv('SSL_CERT_DIR', '/none')
      onTestFinished(() => void vi.restoreAllMocks().unstubAllEnvs())
      const { ask } = createClient({ transport, useTcp: true, memoryLimits: { upstreamConnections } })
      const asked = Array.from({ length: 12 }, () => ask())
      expect(connect).toHaveBeenCalledTimes(dials)
      expect(connect.mock.lastCall.flat()[0].localAddress).toBe(sourceAddress)
      await Promise.all(asked)
    },
  )
})
