// The subset of `node:net` that the TCP, TLS and HTTPS listeners use. Node's sockets implement it, and so do the raw
// file descriptors of the batched backend, which calls libc through FFI.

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
export type ListenStreams = (where: PeerAddress, events: StreamListenerEvents) => Promise<StreamListener>

/** The listen backlog: how many connections the kernel queues until they are accepted. */
export const backlog = 1024
