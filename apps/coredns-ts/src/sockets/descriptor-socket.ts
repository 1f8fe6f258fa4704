// An accepted TCP connection that reads and writes its file descriptor through libc, and waits with epoll. It replaces
// `net.Socket`, which costs more to open and close than a DNS query costs to answer.
//
// It never reads `errno`, which may be wrong. After a failed read or write it waits for epoll, which reports either
// that the socket is ready or that the connection is broken.

import { Socket } from 'node:net'
import type { PeerAddress } from '@kubewire/dns-core'
import { copyOf } from './copy-of.ts'
import { type Libc, linux } from './libc.ts'
import type { EpollSet } from './poll-set.ts'
import type { StreamEvent, StreamSocket } from './stream-socket.ts'

/** The read buffer that all connections share. */
const readBuffer = new Uint8Array(65_536)

type Listener = (chunk: Buffer) => void
/** The argument for every event other than `data`, so that all listeners have one type. */
const noChunk = Buffer.alloc(0)

/**
 * Implements the part of `net.Socket` that the DNS server uses, with these differences:
 *
 * - Reading starts at the first `resume`.
 * - The socket always allows half-open connections.
 * - An error destroys it without an `error` event.
 * - `close` is emitted before `destroy` returns.
 */
export class DescriptorSocket implements StreamSocket {
  readonly remoteAddress: string
  readonly remotePort: number
  readonly localAddress: string
  readonly localPort: number
  allowHalfOpen = true
  destroyed = false
  writable = true
  writableLength = 0
  readableEnded = false
  private readonly libc: Libc
  /** The epoll instance that reports when `fd` is ready. */
  private readonly epollSet: EpollSet
  private readonly fd: number
  private readonly unsentChunks: Buffer[] = []
  private readonly onReady = (events: number): void => this.handleEpollEvents(events)
  private readonly listeners: { [event in StreamEvent]: Listener | undefined } = {
    data: undefined,
    timeout: undefined,
    error: undefined,
    drain: undefined,
    end: undefined,
    close: undefined,
  }
  private isPaused = true
  /** The epoll events that the descriptor is currently registered for. */
  private watchedEvents = 0
  private idleTimer: NodeJS.Timeout | undefined
  /** The `net.Socket` that owns the descriptor after `toNodeSocket`. */
  private nodeSocket: Socket | undefined

  constructor(libc: Libc, epollSet: EpollSet, fd: number, remote: PeerAddress, local: PeerAddress) {
    this.libc = libc
    this.epollSet = epollSet
    this.fd = fd
    this.remoteAddress = remote.address
    this.remotePort = remote.port
    this.localAddress = local.address
    this.localPort = local.port
  }

  on(event: StreamEvent, listener: Listener): void {
    const earlier = this.listeners[event]
    this.listeners[event] =
      earlier === undefined
        ? listener
        : (chunk) => {
            earlier(chunk)
            listener(chunk)
          }
  }

  setTimeout(idleMs: number): void {
    clearTimeout(this.idleTimer)
    this.idleTimer = setTimeout(() => this.listeners.timeout?.(noChunk), idleMs)
  }

  write(bytes: Buffer): void {
    if (!this.writable) return
    this.writableLength += bytes.length
    // If earlier data is still queued, this data is sent after it, once the socket is writable.
    this.unsentChunks.push(bytes)
    if (this.unsentChunks.length === 1) this.sendUnsent()
  }

  pause(): void {
    this.isPaused = true
    this.updateEpollEvents()
  }

  resume(): void {
    this.isPaused = false
    this.updateEpollEvents()
  }

  end(): void {
    if (!this.writable) return
    this.writable = false
    if (this.unsentChunks.length === 0) this.finishWriting()
  }

  destroy(): void {
    if (this.destroyed) return
    this.destroyed = true
    this.writable = false
    this.unsentChunks.length = 0
    clearTimeout(this.idleTimer)
    if (this.nodeSocket === undefined) this.epollSet.closeDescriptor(this.fd)
    else this.nodeSocket.destroy()
    this.listeners.close?.(noChunk)
  }

  /** Hands the descriptor to a `net.Socket`, which Node's TLS and HTTP servers need. Call it before the first read. */
  toNodeSocket(): Socket {
    this.nodeSocket = new Socket({ fd: this.fd, readable: true, writable: true })
    return this.nodeSocket.on('error', () => this.destroy()).on('close', () => this.destroy())
  }

  /** Updates the epoll registration: readable unless paused or ended, and writable while data is unsent. */
  private updateEpollEvents(): void {
    const readEvents = this.isPaused || this.readableEnded ? 0 : linux.EPOLLIN
    const writeEvents = this.unsentChunks.length === 0 ? 0 : linux.EPOLLOUT
    const events = readEvents | writeEvents
    if (this.destroyed || events === this.watchedEvents) return
    this.watchedEvents = events
    if (!this.epollSet.watch(this.fd, events, this.onReady)) this.destroy()
  }

  private handleEpollEvents(events: number): void {
    // epoll always reports EPOLLERR and EPOLLHUP, and repeats them until the descriptor is closed.
    const hasEnded = (events & (linux.EPOLLERR | linux.EPOLLHUP)) !== 0
    if ((events & linux.EPOLLOUT) !== 0 && this.unsentChunks.length > 0) {
      this.sendUnsent()
      if (this.unsentChunks.length === 0 && !this.destroyed) this.listeners.drain?.(noChunk)
    }
    if (hasEnded && this.unsentChunks.length > 0) this.destroy()
    if (this.destroyed) return
    const hasRead = (this.watchedEvents & linux.EPOLLIN) !== 0 && this.receive()
    if (hasEnded && !hasRead) this.destroy()
  }

  /** Returns false if the read fails. */
  private receive(): boolean {
    const length = this.libc.read(this.fd, readBuffer, readBuffer.length)
    if (length > 0) {
      this.idleTimer?.refresh()
      this.listeners.data?.(copyOf(readBuffer.subarray(0, length)))
    } else if (length === 0) {
      // The client has sent FIN. Close the socket if this side has finished writing too.
      this.readableEnded = true
      this.listeners.end?.(noChunk)
      if (!this.writable && this.unsentChunks.length === 0) this.destroy()
      this.updateEpollEvents()
    }
    return length >= 0
  }

  private sendUnsent(): void {
    for (let bytes = this.unsentChunks[0]; bytes !== undefined; bytes = this.unsentChunks[0]) {
      const sent = this.libc.write(this.fd, bytes, bytes.length)
      if (sent < 0) break
      this.idleTimer?.refresh()
      this.writableLength -= sent
      if (sent === bytes.length) this.unsentChunks.shift()
      else this.unsentChunks[0] = bytes.subarray(sent)
    }
    if (!this.writable && !this.destroyed && this.unsentChunks.length === 0) this.finishWriting()
    this.updateEpollEvents()
  }

  /** Sends FIN once all data is written, or closes the socket if the client has already sent its own FIN. */
  private finishWriting(): void {
    if (this.readableEnded) this.destroy()
    else this.libc.shutdown(this.fd, linux.SHUT_WR)
  }
}
