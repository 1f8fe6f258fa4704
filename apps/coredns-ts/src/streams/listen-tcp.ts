// Serves DNS over TCP and TLS (RFC 7766, RFC 7858) on the connections that open-listeners.ts accepts. Handles
// length-prefixed messages, pipelining, timeouts and backpressure.
//
// Each query first tries the fast path, a pre-encoded response (the cached bytes of an earlier reply). If there is
// none, it runs through the plugin chain, which calls `send` and `done` on the connection.

import { createServer as createTlsServer } from 'node:tls'
import type { Arrival, ByteBudget, PeerAddress, TimeoutsConfig, TlsConfig } from '@kubewire/dns-core'
import { type QueryTransport, queryTransportOf } from '../metrics/count-requests.ts'
import { answerBytes, type QueryHandler, type ReplyTarget } from '../query/answer-bytes.ts'
import { answerPreEncoded, logPreEncoded } from '../query/answer-pre-encoded.ts'
import { nodeSocketOf, type StreamSocket } from '../sockets/stream-socket.ts'
import { plainAddress } from './listen-bounded.ts'
import { admitsClient, logKeys, serverTlsOptions } from './server-tls.ts'

/**
 * The default read and idle timeouts, as in CoreDNS (core/dnsserver). CoreDNS also has a write timeout of 5 s. Here the
 * idle timeout closes a connection whose client does not read its replies.
 */
const defaultTimeouts = { readMs: 3000, idleMs: 10_000 }

/** Reading from a connection pauses while more than this many bytes of replies are unsent. */
const maxBacklogBytes = 64 * 1024

/**
 * The maximum number of pending queries per connection. Further queries are read as these finish (RFC 7766 §6.2.1.1).
 */
const maxPipelined = 32

/** The memory to reserve for a paused socket, from which Node still reads one more chunk. */
const readAheadBytes = 64 * 1024

/**
 * Collects the length-prefixed replies to the queries of one chunk, so that they are sent with one write. All
 * connections can share it, because each flushes it before returning to the event loop.
 */
const gathered = Buffer.alloc(256 * 1024)
const emptyBuffer = Buffer.alloc(0)

// Scratch buffers for a query and its pre-encoded response. Copying is cheaper than creating a view of the chunk for
// each query. A query that does not fit in `queryBuffer` skips the fast path.
const queryBuffer = Buffer.alloc(512)
const preEncodedBuffer = Buffer.alloc(65_535)

/** The settings of a TCP, TLS or HTTPS listener. */
export interface StreamOptions {
  /**
   * The fallback handler, used while `queryHandlerAt` finds no active listener for the local address, such as before
   * this configuration is activated.
   */
  readonly queryHandler: QueryHandler
  /** Returns the handler of the current configuration, which changes if a reload happens during the connection. */
  queryHandlerAt(local: PeerAddress): QueryHandler | undefined
  readonly timeouts: TimeoutsConfig
  readonly tls: TlsConfig | undefined
  /** The memory budget for the buffered input and output of all connections. */
  readonly buffers: ByteBudget
  /** Called when a connection is closed because the memory budget `buffers` is used up. */
  onShed(): void
}

/**
 * Returns a handler that serves an accepted connection with plain DNS, or with DNS over TLS if there is a certificate.
 */
export function acceptTcp(options: StreamOptions): (socket: StreamSocket) => void {
  const { tls, timeouts } = options
  if (tls === undefined) return (socket) => new ClientConnection(socket, 'tcp', options).serve()
  const tlsOptions = { ...serverTlsOptions(tls, timeouts.idleMs ?? defaultTimeouts.idleMs), ALPNProtocols: ['dot'] }
  const server = createTlsServer(tlsOptions, (socket) => {
    if (admitsClient(tls, socket)) new ClientConnection(socket, 'tls', options).serve()
    else socket.destroy()
  })
  logKeys(tls, server)
  server.on('tlsClientError', (_error, socket) => socket.destroy())
  return (socket) => void server.emit('connection', nodeSocketOf(socket))
}

/** Reads the queries of one TCP or TLS connection, and writes their replies. */
class ClientConnection implements ReplyTarget {
  private readonly socket: StreamSocket
  private readonly options: StreamOptions
  /** The transport, and the client and local addresses, of this connection's queries. */
  private readonly arrival: Arrival
  /** The transport and IP family, which select the time series that queries are counted in. */
  private readonly queryTransport: QueryTransport
  /** Processes the buffered input. If that throws, the exception is reported and the connection is destroyed. */
  private readonly advance: () => void
  /** The callbacks of `whenWritable` calls that are waiting for unsent replies to drain. */
  private readonly waitingWriters: (() => void)[] = []
  private input: Buffer = emptyBuffer
  /** How many more queries this connection may send before it is closed. */
  private queriesLeft: number
  /** The number of queries that the plugin chain has not finished yet. */
  private pendingQueries = 0
  /** This connection's current reservation in the shared memory budget, `options.buffers`. */
  private reservedBytes = 0
  /** The number of bytes that this connection has in the shared `gathered` buffer. */
  private gatheredBytes = 0
  /** True while `answerInput` runs. Replies are then collected instead of written one by one. */
  private isGathering = false
  private readTimer: NodeJS.Timeout | undefined

  constructor(socket: StreamSocket, transport: 'tcp' | 'tls', options: StreamOptions) {
    const client = { address: plainAddress(socket.remoteAddress ?? ''), port: socket.remotePort ?? 0 }
    const local = { address: plainAddress(socket.localAddress ?? ''), port: socket.localPort ?? 0 }
    this.socket = socket
    this.options = options
    this.arrival = { transport, client, local }
    this.queryTransport = queryTransportOf(transport, client.address.includes(':') ? 6 : 4)
    this.queriesLeft = options.timeouts.maxQueries ?? Number.POSITIVE_INFINITY
    this.advance = options.queryHandler.boundary.guard(
      `${transport} ${local.address}`,
      () => this.answerInput(),
      () => socket.destroy(),
    )
  }

  serve(): void {
    const { socket } = this
    const { idleMs = defaultTimeouts.idleMs } = this.options.timeouts
    // A client that has closed its sending side still gets its replies.
    socket.allowHalfOpen = true
    socket.setTimeout(idleMs)
    // A connection that is only waiting for plugins is not idle. One whose client does not read its replies is closed.
    socket.on('timeout', () =>
      this.pendingQueries > 0 && socket.writableLength === 0 ? socket.setTimeout(idleMs) : socket.destroy(),
    )
    socket.on('error', () => socket.destroy())
    socket.on('drain', () => {
      this.wakeWriters()
      this.advance()
    })
    socket.on('end', this.advance)
    socket.on('data', (chunk: Buffer) => {
      if (this.queriesLeft === 0) return
      this.input = this.input.length === 0 ? chunk : Buffer.concat([this.input, chunk])
      this.advance()
    })
    socket.on('close', () => {
      clearTimeout(this.readTimer)
      this.input = emptyBuffer
      this.reserve(0)
      this.wakeWriters()
    })
    socket.resume()
  }

  client(): PeerAddress {
    return this.arrival.client
  }

  send(message: Uint8Array): void {
    this.gather(message, message.length)
  }

  done(): void {
    this.pendingQueries--
    this.advance()
  }

  /** Waits until the next message of a zone transfer may be sent. Resolves to false if the connection has closed. */
  whenWritable(): Promise<boolean> {
    const { socket } = this
    return new Promise((resolve) => {
      const checkWritable = (): void => {
        if (socket.writableLength > maxBacklogBytes && !socket.destroyed) this.waitingWriters.push(checkWritable)
        else resolve(socket.writable)
      }
      // Yield to the event loop, so that other clients are served between the messages of a zone transfer.
      setImmediate(checkWritable)
    })
  }

  private wakeWriters(): void {
    for (const checkWritable of this.waitingWriters.splice(0)) checkWritable()
  }

  private answerInput(): void {
    const { socket, input } = this
    // A query that finishes synchronously re-enters this method through `done`. The outer call then continues.
    if (this.isGathering || socket.destroyed) return
    const queryHandler = this.options.queryHandlerAt(this.arrival.local) ?? this.options.queryHandler
    let at = 0
    // True if the previous query got a pre-encoded response. Its end time then serves as the next query's start time,
    // which saves `answerPreEncoded` a clock read.
    let reusesEndTime = false
    this.isGathering = true
    // Each message is preceded by its length in two bytes.
    while (input.length - at >= 2 && this.queriesLeft > 0 && !this.isBlocked()) {
      const length = input.readUInt16BE(at)
      if (input.length - at - 2 < length) break
      this.queriesLeft--
      reusesEndTime = this.answerMessage(queryHandler, at + 2, length, reusesEndTime)
      at += 2 + length
    }
    this.flush()
    this.isGathering = false
    if (socket.destroyed) return
    this.input = at === input.length ? emptyBuffer : input.subarray(at)
    this.applyLimits(at > 0)
  }

  private isBlocked(): boolean {
    return this.pendingQueries >= maxPipelined || this.socket.writableLength > maxBacklogBytes
  }

  /**
   * Applies backpressure, the read timeout and the memory budget, and ends the connection when it has no more work.
   * `hasProgressed` is true if a complete query has just been read, which restarts the read timeout.
   */
  private applyLimits(hasProgressed: boolean): void {
    const { socket, input } = this
    const isBlocked = this.isBlocked()
    if (isBlocked) socket.pause()
    else socket.resume()
    if (hasProgressed || isBlocked) {
      clearTimeout(this.readTimer)
      this.readTimer = undefined
    }
    // Once a message has begun, all of it must arrive within the read timeout, even if bytes keep trickling in (RFC
    // 7766 §6.2.3).
    if (!isBlocked && input.length > 0 && !socket.destroyed) {
      this.readTimer ??= setTimeout(() => socket.destroy(), this.options.timeouts.readMs ?? defaultTimeouts.readMs)
    }
    const isIdle = !isBlocked && this.pendingQueries === 0
    const expectsNoQueries = socket.readableEnded || this.queriesLeft === 0
    if (isIdle && expectsNoQueries) socket.end()
    if (socket.destroyed) return
    // `input` is a view, which keeps its whole underlying buffer in memory.
    const bufferedBytes = input.buffer.byteLength + socket.writableLength + (isBlocked ? readAheadBytes : 0)
    if (!this.reserve(bufferedBytes)) {
      this.options.onShed()
      socket.destroy()
    }
  }

  /** Replaces this connection's reservation in the shared memory budget. Returns false if `bytes` does not fit. */
  private reserve(bytes: number): boolean {
    this.options.buffers.release(this.reservedBytes)
    const fits = this.options.buffers.take(bytes)
    this.reservedBytes = fits ? bytes : 0
    return fits
  }

  /** Answers the message at offset `at` of the input. Returns whether a pre-encoded response was used. */
  private answerMessage(queryHandler: QueryHandler, at: number, length: number, reusesEndTime: boolean): boolean {
    let written = 0
    if (length <= queryBuffer.length) {
      copyBytes(this.input, at, length, queryBuffer, 0)
      written = answerPreEncoded(
        queryHandler,
        queryBuffer,
        length,
        this.queryTransport,
        preEncodedBuffer,
        reusesEndTime,
        this,
      )
    }
    if (written > 0) {
      this.gather(preEncodedBuffer, written)
      if (queryHandler.preEncoded.logger !== undefined)
        logPreEncoded(queryHandler, queryBuffer.subarray(0, length), this.arrival)
      return true
    }
    // Run the plugin chain, which replies through this connection's `send` and `done`.
    this.pendingQueries++
    answerBytes(queryHandler, this.input.subarray(at, at + length), this.arrival, this)
    return false
  }

  private gather(message: Uint8Array, length: number): void {
    gathered[this.gatheredBytes++] = length >> 8
    gathered[this.gatheredBytes++] = length & 0xff
    copyBytes(message, 0, length, gathered, this.gatheredBytes)
    this.gatheredBytes += length
    if (!this.isGathering || this.gatheredBytes > maxBacklogBytes) this.flush()
  }

  private flush(): void {
    if (this.gatheredBytes > 0 && this.socket.writable)
      this.socket.write(Buffer.from(gathered.subarray(0, this.gatheredBytes)))
    this.gatheredBytes = 0
  }
}

/** Copies bytes between buffers. For short lengths, a loop is faster than creating a view. */
function copyBytes(from: Uint8Array, at: number, length: number, to: Buffer, toAt: number): void {
  if (length > 256) to.set(from.subarray(at, at + length), toAt)
  else for (let i = 0; i < length; i++) to[toAt + i] = from[at + i] as number
}
