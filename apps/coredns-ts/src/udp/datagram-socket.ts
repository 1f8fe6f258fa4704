// A listening `dgram` socket.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { PeerAddress } from '@kubewire/dns-core'
import { socketBufferBytes } from '../sockets/bind-descriptor.ts'
import { copyOf } from '../sockets/copy-of.ts'
import { hasReusePort } from '../sockets/reuse-port.ts'
import type { DatagramOptions, DatagramReceiver, DatagramSocket } from './udp-backend.ts'

/** Answers that are longer cannot be sent in a datagram (65,535 without the headers of UDP and IPv4). */
const maxDatagramBytes = 65_507

/** Responses that wait for the kernel beyond this many bytes are dropped, as a full network would drop them. */
const maxQueuedBytes = 64 * 1024

const response = Buffer.alloc(maxDatagramBytes)

/** Binds a socket and answers what it receives. Rejects when it cannot be bound. */
export async function bindDatagramSocket(
  { address, port, family, isShared }: DatagramOptions,
  receiver: DatagramReceiver,
): Promise<DatagramSocket> {
  const socket = createSocket({
    type: family === 6 ? 'udp6' : 'udp4',
    ipv6Only: family === 6,
    // Either lets the sockets of single addresses share the port of the wildcard.
    ...(hasReusePort ? { reusePort: true } : { reuseAddr: isShared }),
    recvBufferSize: socketBufferBytes,
    // The default goes through the resolver and a tick for every datagram.
    lookup: (host, _options, callback) => callback(null, host, family),
  })
  let isOpen = true
  // Sent without a callback: that would cost a third more, and nobody could do anything about a failure.
  const send = (bytes: Uint8Array, to: PeerAddress): void => {
    // Node throws for port 0, which a datagram may come from.
    if (!isOpen || to.port === 0 || bytes.length > maxDatagramBytes) return
    if (socket.getSendQueueSize() <= maxQueuedBytes) socket.send(copyOf(bytes), to.port, to.address)
  }
  const localAddress = (): string => address
  socket.on('message', (message, remote) => {
    try {
      const ends = { client: () => remote, localAddress }
      const length = receiver.answerNow(message, message.length, response, false, ends)
      if (length > 0) send(response.subarray(0, length), remote)
      else receiver.answer(message, ends, { send: (reply) => send(reply, remote) })
    } catch (cause) {
      receiver.onError(cause)
    }
  })
  // The lookup above is synchronous, and so is the event.
  const isListening = once(socket, 'listening')
  socket.bind({ port, address })
  await isListening.catch((error: unknown) => {
    socket.close()
    throw error
  })
  // What goes wrong from now on concerns single datagrams, which may be lost anyway.
  socket.on('error', () => {})
  return {
    close() {
      isOpen = false
      return new Promise((resolve) => socket.close(() => resolve()))
    },
  }
}
