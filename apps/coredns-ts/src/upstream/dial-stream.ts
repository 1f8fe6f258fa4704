// Opens TCP and TLS connections to upstream servers, for the connection pools in upstream.ts.

import { connect as connectTcp } from 'node:net'
import type { ExchangeOptions, Upstream } from '@kubewire/dns-core'
import type { UpstreamEvents, UpstreamSocket } from '@kubewire/dns-core/internal'
import type { UpstreamTlsCache } from './upstream-tls-cache.ts'

/**
 * Connects to an upstream, and adds and removes the two-byte length prefix of DNS messages. Whenever the connection
 * closes, even through `close()` or after another error, `onError` is called with `EOF`.
 */
export function dialStream(
  tlsCache: UpstreamTlsCache,
  upstream: Upstream,
  options: ExchangeOptions,
  { onMessage, onError, onConnected }: UpstreamEvents,
): UpstreamSocket {
  const socket =
    upstream.transport === 'tls'
      ? // The ALPN list is empty, as in CoreDNS. A proxy that terminates TLS may reject `dot`, the ID of DNS over TLS.
        tlsCache.connect(upstream, options, [])
      : connectTcp({ host: upstream.address, port: upstream.port, localAddress: options.sourceAddress })
  let local: ReturnType<UpstreamSocket['localAddress']>
  let partialMessage: Buffer | undefined
  socket.setNoDelay()
  socket.on('connect', () => {
    local = { address: socket.localAddress ?? '', port: socket.localPort ?? 0 }
  })
  socket.on(upstream.transport === 'tls' ? 'secureConnect' : 'connect', () => onConnected?.())
  socket.on('error', onError)
  socket.on('close', () => onError('EOF'))
  socket.on('data', (chunk: Buffer) => {
    let input = partialMessage === undefined ? chunk : Buffer.concat([partialMessage, chunk])
    while (input.length >= 2 && input.length >= 2 + input.readUInt16BE(0)) {
      const end = 2 + input.readUInt16BE(0)
      onMessage(input.subarray(2, end))
      input = input.subarray(end)
    }
    partialMessage = input.length === 0 ? undefined : input
  })
  return {
    send(message) {
      const frame = Buffer.allocUnsafe(message.length + 2)
      frame.writeUInt16BE(message.length)
      frame.set(message, 2)
      socket.write(frame)
    },
    localAddress: () => local,
    close: () => void socket.destroy(),
  }
}
