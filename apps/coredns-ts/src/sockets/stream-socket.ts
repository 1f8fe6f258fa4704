// The part of `node:net` that listeners use, so that plain descriptors can take its place.

import type { Socket } from 'node:net'
import type { PeerAddress } from '@kubewire/dns-core'

export type StreamEvent = 'data' | 'timeout' | 'error' | 'drain' | 'end' | 'close'

type SocketState = 'destroyed' | 'writable' | 'writableLength' | 'readableEnded' | 'allowHalfOpen'

/** An accepted connection. Members mean what they mean in `net.Socket`. */
export interface StreamSocket
  extends Pick<Socket, SocketState | 'remoteAddress' | 'remotePort' | 'localAddress' | 'localPort'> {
  /** Only `data` has a chunk. */
  on(event: StreamEvent, listener: (chunk: Buffer) => void): unknown
  setTimeout(idleMs: number): unknown
  write(bytes: Buffer): unknown
  pause(): unknown
  resume(): unknown
  end(): unknown
  destroy(): unknown
  /** Hands a connection that is not a `net.Socket`, and was not read yet, to one. Closing either closes both. */
  toNodeSocket?(): Socket
}

/** The connection as Node's TLS and HTTP servers need it. */
export function nodeSocketOf(socket: StreamSocket): Socket {
  return socket.toNodeSocket?.() ?? (socket as Socket)
}

/** A listening TCP socket. */
export interface StreamListener {
  readonly port: number
  close(): void
}

/** What a listening socket reports. It keeps listening after an error. */
export interface StreamListenerEvents {
  onConnection(socket: StreamSocket): void
  onError(error: Error): void
}

/** Opens a listening socket; `::` takes both families. Rejects with Node's error when it cannot be bound. */
export type ListenStreams = (where: PeerAddress, events: StreamListenerEvents) => Promise<StreamListener>

/** Connections that the kernel holds until they are accepted. */
export const backlog = 1024
