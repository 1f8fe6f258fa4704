// The subset of `node:net` that the DNS server uses for TCP, TLS and HTTPS. It has two implementations: Node's sockets,
// and cheaper ones that call libc on raw file descriptors, which `-udp-backend batched` also uses for TCP.

import type { Socket } from 'node:net'
import type { PeerAddress } from '@kubewire/dns-core'

export type StreamEvent = 'data' | 'timeout' | 'error' | 'drain' | 'end' | 'close'

type SocketState = 'destroyed' | 'writable' | 'writableLength' | 'readableEnded' | 'allowHalfOpen'

/** An accepted connection. The members have the same meaning as in `net.Socket`. */
export interface StreamSocket
  extends Pick<Socket, SocketState | 'remoteAddress' | 'remotePort' | 'localAddress' | 'localPort'> {
  /** Adds an event listener. Only the `data` event passes a chunk. */
  on(event: StreamEvent, listener: (chunk: Buffer) => void): unknown
  setTimeout(idleMs: number): unknown
  write(bytes: Buffer): unknown
  pause(): unknown
  resume(): unknown
  end(): unknown
  destroy(): unknown
  /**
   * Wraps a raw descriptor in a `net.Socket`, and must be called before the first read. Closing either one closes both.
   * The method is absent if the connection already is a `net.Socket`.
   */
  toNodeSocket?(): Socket
}

/** Returns the connection as a `net.Socket`, which Node's TLS and HTTP servers require. */
export function nodeSocketOf(socket: StreamSocket): Socket {
  return socket.toNodeSocket?.() ?? (socket as Socket)
}

/** A listening TCP socket. */
export interface StreamListener {
  readonly port: number
  close(): void
}

/** The callbacks of a listening socket. The socket keeps listening after an error. */
export interface StreamListenerEvents {
  onConnection(socket: StreamSocket): void
  onError(error: Error): void
}

/**
 * Opens a listening TCP socket. The address `::` accepts both IP families. Rejects with a Node-style error if the bind
 * fails.
 */
export type ListenTcp = (bindAddress: PeerAddress, events: StreamListenerEvents) => Promise<StreamListener>

/** The listen backlog: how many connections the kernel queues until they are accepted. */
export const listenBacklog = 1024
