// A scripted upstream on loopback, over UDP and TCP. It builds its bytes without the codec under test.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { freePorts } from './daemon-world.ts'
import { frame, onFrames } from './frames.ts'

/** Decides what is sent for a query. `socket` is present over TCP. */
export type UpstreamScript = (
  query: Buffer,
  send: (reply: Uint8Array) => void,
  from: { port: number; socket?: Socket },
) => void

/** A running mock. */
export interface MockUpstream {
  /** `127.0.0.1:PORT` */
  readonly address: string
  close(): void
}

/** Starts a mock; by default it answers every query with one address. */
export async function startMockUpstream(
  script: UpstreamScript = (query, send) => send(replyTo(query)),
): Promise<MockUpstream> {
  const [port] = await freePorts(1)
  let isOpen = true
  const udp = createSocket({
    type: 'udp4',
    recvBufferSize: 2 ** 22,
    lookup: (host, _options, found) => found(null, host, 4),
  })
  udp.on('message', (query, from) => script(query, (reply) => isOpen && udp.send(reply, from.port, from.address), from))
  const tcp = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    onFrames(socket, (query) =>
      script(query, (reply) => socket.write(frame(reply)), { port: socket.remotePort ?? 0, socket }),
    )
  })
  udp.bind(port, '127.0.0.1')
  await once(tcp.listen(port, '127.0.0.1'), 'listening')
  return {
    address: `127.0.0.1:${port}`,
    close() {
      isOpen = false
      udp.close()
      tcp.close()
    },
  }
}

/** A record owned by the query name, with a TTL of 300. */
export function wireRecord(type: number, data: ArrayLike<number>): Buffer {
  return Buffer.concat([Buffer.of(0xc0, 12, type >> 8, type, 0, 1, 0, 0, 1, 44), frame(Uint8Array.from(data))])
}

/** A records. */
export function wireAddresses(count: number): Buffer[] {
  return Array.from({ length: count }, (_, i) => wireRecord(1, [192, 0, 2, 1 + i]))
}

/** An SOA record for denials. */
export const wireSoa: Buffer = wireRecord(6, [
  2,
  110,
  115,
  0xc0,
  12,
  1,
  97,
  0xc0,
  12,
  ...Buffer.alloc(20, '0000012c', 'hex'),
])

/** The offset after the question of a well-formed query. */
export function questionEnd(query: Buffer): number {
  let at = 12
  while ((query[at] ?? 0) > 0) at += (query[at] ?? 0) + 1
  return at + 5
}

/** A response to a query. */
export function replyTo(
  query: Buffer,
  answer: readonly Buffer[] = wireAddresses(1),
  flags = 0x8180,
  authority: readonly Buffer[] = [],
): Buffer {
  const reply = Buffer.concat([query.subarray(0, questionEnd(query)), ...answer, ...authority])
  reply.writeUInt16BE(flags, 2)
  reply.writeUInt16BE(answer.length, 6)
  reply.writeUInt32BE(authority.length << 16, 8)
  return reply
}
