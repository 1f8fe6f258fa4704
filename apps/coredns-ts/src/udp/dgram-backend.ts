// Plain `dgram` sockets: one system call for each datagram in and one for each out. Always there.

import { createSocket } from 'node:dgram'
import type { PeerAddress, UpstreamEvents, UpstreamSocket } from '@kubewire/dns-core'
import { copyOf } from '../sockets/copy-of.ts'
import { bindDatagramSocket } from './datagram-socket.ts'
import { reportIcmpErrors } from './report-icmp-errors.ts'
import type { UdpBackend } from './udp-backend.ts'

/** The back end that needs nothing but Node.js. */
export const dgramBackend: UdpBackend = {
  name: 'dgram',
  dial,
  knowsLocalAddress: false,
  open: bindDatagramSocket,
}

function dial(
  { address, port }: PeerAddress,
  sourceAddress: string | undefined,
  { onMessage, onError }: UpstreamEvents,
): UpstreamSocket {
  const family = address.includes(':') ? 6 : 4
  const socket = createSocket({
    type: family === 6 ? 'udp6' : 'udp4',
    lookup: (host, _options, callback) => callback(null, host, family),
  })
  reportIcmpErrors(socket)
  let isConnected = false
  let first: Buffer | undefined
  const onSent = (error: Error | null): void => {
    if (error) onError(error)
  }
  // Node passes a failure to connect to this callback, not to the `error` event.
  const onConnect = (error?: Error): void => {
    isConnected = !error
    if (error) onError(error)
    else if (first !== undefined) socket.send(first, onSent)
    first = undefined
  }
  socket.on('message', onMessage)
  // A failure to bind is emitted before this function returns.
  socket.on('error', (error) => process.nextTick(onError, error))
  socket.on('listening', () => socket.connect(port, address, onConnect))
  // Without `exclusive`, the workers of a cluster would share one socket.
  socket.bind({ port: 0, address: sourceAddress, exclusive: true })
  return {
    send(message) {
      if (isConnected) socket.send(copyOf(message), onSent)
      else first = copyOf(message)
    },
    localAddress: () => (isConnected ? socket.address() : undefined),
    close() {
      first = undefined
      socket.close()
    },
  }
}
