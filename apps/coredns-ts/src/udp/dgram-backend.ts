// The `dgram` UDP backend, which uses Node's own sockets and makes one system call per datagram. It is always
// available, so `chooseUdpBackend` falls back to it.

import { createSocket } from 'node:dgram'
import type { PeerAddress } from '@kubewire/dns-core'
import type { UpstreamEvents, UpstreamSocket } from '@kubewire/dns-core/internal'
import { copyOf } from '../sockets/copy-of.ts'
import { bindDatagramSocket } from './datagram-socket.ts'
import { reportIcmpErrors } from './report-icmp-errors.ts'
import type { UdpBackend } from './udp-backend.ts'

/** The backend that does not need `node:ffi`. */
export const dgramBackend: UdpBackend = {
  description: 'dgram (Node.js sockets)',
  dial,
  // `node:dgram` does not report which local address a datagram was sent to.
  knowsLocalAddress: false,
  open: bindDatagramSocket,
}

/**
 * Opens a connected socket to an upstream DNS server. A message that is sent while the socket is still connecting is
 * held back until it has connected. Only the latest such message is kept.
 */
function dial(
  { address, port }: PeerAddress,
  sourceAddress: string | undefined,
  { onMessage, onError }: UpstreamEvents,
): UpstreamSocket {
  const family = address.includes(':') ? 6 : 4
  const socket = createSocket({
    type: family === 6 ? 'udp6' : 'udp4',
    // The addresses are already IP addresses, so skip Node's asynchronous name lookup.
    lookup: (host, _options, callback) => callback(null, host, family),
  })
  reportIcmpErrors(socket)
  let isConnected = false
  let heldMessage: Buffer | undefined
  const onSent = (error: Error | null): void => {
    if (error) onError(error)
  }
  // Node passes a failure to connect to this callback, not to the `error` event.
  const onConnect = (error?: Error): void => {
    isConnected = !error
    if (error) onError(error)
    else if (heldMessage !== undefined) socket.send(heldMessage, onSent)
    heldMessage = undefined
  }
  socket.on('message', onMessage)
  // A bind error is emitted synchronously, so defer it until the caller has received the socket.
  socket.on('error', (error) => process.nextTick(onError, error))
  socket.on('listening', () => socket.connect(port, address, onConnect))
  // Without `exclusive`, all `node:cluster` workers would share one socket.
  socket.bind({ port: 0, address: sourceAddress, exclusive: true })
  return {
    send(message) {
      // Copy the message, because it may be sent after the caller has reused its buffer.
      if (isConnected) socket.send(copyOf(message), onSent)
      else heldMessage = copyOf(message)
    },
    localAddress: () => (isConnected ? socket.address() : undefined),
    close() {
      heldMessage = undefined
      socket.close()
    },
  }
}
