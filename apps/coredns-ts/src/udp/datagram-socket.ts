// Receives DNS queries and sends their responses on a UDP socket of Node's `dgram` module. This is the portable
// alternative to the `batched` UDP backend, which calls libc directly.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { PeerAddress } from '@kubewire/dns-core'
import { socketBufferBytes } from '../sockets/bind-descriptor.ts'
import { copyOf } from '../sockets/copy-of.ts'
import { hasReusePort } from '../sockets/reuse-port.ts'
import type { DatagramOptions, DatagramReceiver, DatagramSocket } from './udp-backend.ts'

/** The largest UDP payload: 65,535 bytes minus the UDP and IPv4 headers. */
const maxDatagramBytes = 65_507

/**
 * Responses are dropped while more than this many bytes are queued for sending, as they would be on a congested
 * network.
 */
const maxQueuedBytes = 64 * 1024

/** A scratch buffer that is reused for every query. `send` copies its bytes, because Node may send them later. */
const responseBuffer = Buffer.alloc(maxDatagramBytes)

/** Binds a socket and passes each datagram to `receiver`. Rejects if the bind fails. */
export async function bindDatagramSocket(
  { address, port, family, isWildcardListener }: DatagramOptions,
  receiver: DatagramReceiver,
): Promise<DatagramSocket> {
  const socket = createSocket({
    type: family === 6 ? 'udp6' : 'udp4',
    ipv6Only: family === 6,
    // SO_REUSEPORT, or SO_REUSEADDR outside Linux, lets sockets on specific addresses share the port with the
    // wildcard socket.
    ...(hasReusePort ? { reusePort: true } : { reuseAddr: isWildcardListener }),
    recvBufferSize: socketBufferBytes,
    // The default lookup would call the resolver and wait a tick for every datagram sent.
    lookup: (host, _options, callback) => callback(null, host, family),
  })
  let isOpen = true
  // No callback is passed to `socket.send`: it would make each send a third more expensive, and a failed send cannot be
  // handled anyway.
  const send = (bytes: Uint8Array, to: PeerAddress): void => {
    // A datagram can have source port 0, but Node throws when sending to it.
    if (!isOpen || to.port === 0 || bytes.length > maxDatagramBytes) return
    if (socket.getSendQueueSize() <= maxQueuedBytes) socket.send(copyOf(bytes), to.port, to.address)
  }
  const localAddress = (): string => address
  socket.on('message', (message, remote) => {
    try {
      const addresses = { client: () => remote, localAddress }
      // Try the fast path, which copies the cached bytes of an earlier reply into `responseBuffer` and returns their
      // length. If it returns 0, `receiver.answer` runs the plugins instead. The argument `false` makes it read the
      // clock for the query's start time, instead of reusing the end time of the previous query in a batch.
      const length = receiver.answerPreEncoded(message, message.length, responseBuffer, false, addresses)
      if (length > 0) send(responseBuffer.subarray(0, length), remote)
      else receiver.answer(message, addresses, { sendMessage: (reply) => send(reply, remote) })
    } catch (cause) {
      receiver.onError(cause)
    }
  })
  // Subscribe before `bind`: the synchronous lookup above makes it emit `listening` synchronously.
  const listeningEvent = once(socket, 'listening')
  socket.bind({ port, address })
  await listeningEvent.catch((error: unknown) => {
    socket.close()
    throw error
  })
  // Later errors affect only single datagrams, which UDP may lose anyway.
  socket.on('error', () => {})
  return {
    close() {
      isOpen = false
      return new Promise((resolve) => socket.close(() => resolve()))
    },
  }
}
