// Serves DNS over TCP and TLS (RFC 7766, RFC 7858) on the connections that open-listeners.ts accepts. Handles
// length-prefixed messages, pipelining, timeouts and backpressure.
//
// Each query first tries the fast path, a pre-encoded response (the cached bytes of an earlier reply). If there is
// none, it runs through the plugin chain, which calls `sendMessage` and `done` on the connection.

import { createServer as createTlsServer } from 'node:tls'
import type { ByteBudget, PeerAddress } from '@kubewire/dns-core'
import type { Arrival, TimeoutsConfig, TlsConfig } from '@kubewire/dns-core/internal'
import { normalizeAddress } from '@kubewire/dns-core/internal'
import { type QueryTransport, queryTransportOf } from '../metrics/count-requests.ts'
import { answerThroughPlugins, type QueryHandler, type ReplyTarget } from '../query/answer-bytes.ts'
import { answerPreEncoded, logPreEncoded } from '../query/answer-pre-encoded.ts'
import { nodeSocketOf, type StreamSocket } from '../sockets/stream-socket.ts'
import { enableTlsKeyLog, satisfiesClientAuth, serverTlsOptions } from './server-tls.ts'

/**
 * The default read and idle timeouts, as in CoreDNS (core/dnsserver). CoreDNS also has a write timeout of 5 s. Here the
 * idle timeout closes a connection whose client does not read its replies.
 */
const defaultTimeouts = { readMs: 3000, idleMs: 10_000 }

/** Reading from a connection pauses while more than this many bytes of replies are unsent. */
const maxUnsentBytes = 64 * 1024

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
const replyBatchBuffer = Buffer.alloc(256 * 1024)
const emptyBuffer = Buffer.alloc(0)

// Scratch buffers for a query and its pre-encoded response. Copying is cheaper than creating a view of the chunk for
// each query. A query that does not fit in `queryBuffer` skips the fast path.
const queryBuffer = Buffer.alloc(512)
const preEncodedBuffer = Buffer.alloc(65_535)

/** The settings of a TCP, TLS or HTTPS listener. */
export interface StreamListenerOptions {
  /**
   * Used while `queryHandlerAt` finds no active listener for the local address, such as before
   * this configuration is activated.
   */
  readonly fallbackQueryHandler: QueryHandler
  /** Returns the handler of the current configuration, which changes if a reload happens during the connection. */
  queryHandlerAt(local: PeerAddress): QueryHandler | undefined
  readonly timeouts: TimeoutsConfig
  readonly tls: TlsConfig | undefined
  /** The memory budget for the buffered input and output of all connections. */
  readonly bufferBudget: ByteBudget
  /** Called when a connection is closed because the memory budget `bufferBudget` is used up. */
  onBudgetExceeded(): void
}

/**
 * Returns a handler that serves an accepted connection with plain DNS, or with DNS over TLS if there is a certificate.
 */
export function createTcpAcceptor(options: StreamListenerOptions): (socket: StreamSocket) => void {
  const { tls, timeouts } = options
  if (tls === undefined) return (socket) => new ClientConnection(socket, 'tcp', options).serve()
  const tlsOptions = { ...serverTlsOptions(tls, timeouts.idleMs ?? defaultTimeouts.idleMs), ALPNProtocols: ['dot'] }
  const server = createTlsServer(tlsOptions, (socket) => {
    if (satisfiesClientAuth(tls, socket)) new ClientConnection(socket, 'tls', options).serve()
    else socket.destroy()
  })
  enableTlsKeyLog(tls, server)
  server.on('tlsClientError', (_error, socket) => socket.destroy())
  return (socket) => void server.emit('connection', nodeSocketOf(socket))
}

/** Copies bytes that may be kept for long. In Node's buffer pool they would hold a whole slab, by default 64 KiB. */
function copyOutsidePool(bytes: Buffer): Buffer {
  return Buffer.from(new Uint8Array(bytes).buffer)
}

/** Copies a short rest of the input, which would hold all of its chunk. */
function keepRest(rest: Buffer): Buffer {
  return rest.length > 4096 ? rest : copyOutsidePool(rest)
}

/** Reads the queries of one TCP or TLS connection, and writes their replies. */
class ClientConnection implements ReplyTarget {
  private readonly socket: StreamSocket
  private readonly options: StreamListenerOptions
  /** The transport, and the client and local addresses, of this connection's queries. */
  private readonly arrival: Arrival
  /** The transport and IP family, which select the time series that queries are counted in. */
  private readonly queryTransport: QueryTransport
  /** Processes the buffered input. If that throws, the exception is reported and the connection is destroyed. */
  private readonly answerInputGuarded: () => void
  /** The callbacks of `whenWritable` calls that are waiting for unsent replies to drain. */
  private readonly waitingWriters: (() => void)[] = []
  private input: Buffer = emptyBuffer
  /** How many more queries this connection may send before it is closed. */
  private queriesLeft: number
  /** The number of queries that the plugin chain has not finished yet. */
  private pendingQueries = 0
  /** This connection's current reservation in the shared memory budget, `options.bufferBudget`. */
  private reservedBytes = 0
  /** The number of bytes that this connection has in the shared `replyBatchBuffer`. */
  private replyBatchBytes = 0
  /** True while `answerInput` runs. Replies are then collected instead of written one by one. */
  private isBatchingReplies = false
  private readTimer: NodeJS.Timeout | undefined

  constructor(socket: StreamSocket, transport: 'tcp' | 'tls', options: StreamListenerOptions) {
    const client = { address: normalizeAddress(socket.remoteAddress ?? ''), port: socket.remotePort ?? 0 }
    const local = { address: normalizeAddress(socket.localAddress ?? ''), port: socket.localPort ?? 0 }
    this.socket = socket
    this.options = options
    this.arrival = { transport, client, local }
    this.queryTransport = queryTransportOf(transport, client.address.includes(':') ? 6 : 4)
    this.queriesLeft = options.timeouts.maxQueries ?? Number.POSITIVE_INFINITY
    this.answerInputGuarded = options.fallbackQueryHandler.errorBoundary.guard(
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
      this.answerInputGuarded()
    })
    socket.on('end', this.answerInputGuarded)
    socket.on('data', (chunk: Buffer) => {
      if (this.queriesLeft === 0) return
      this.input = this.input.length === 0 ? chunk : Buffer.concat([this.input, chunk])
      this.answerInputGuarded()
    })
    socket.on('close', () => {
      clearTimeout(this.readTimer)
      this.input = emptyBuffer
      this.setReservation(0)
      this.wakeWriters()
    })
    socket.resume()
  }

  client(): PeerAddress {
    return this.arrival.client
  }

  sendMessage(message: Uint8Array): void {
    this.appendReply(message, message.length)
  }

  done(): void {
    this.pendingQueries--
    this.answerInputGuarded()
  }

  /** Waits until the next message of a zone transfer may be sent. Resolves to false if the connection has closed. */
  whenWritable(): Promise<boolean> {
    const { socket } = this
    return new Promise((resolve) => {
      const checkWritable = (): void => {
        if (socket.writableLength > maxUnsentBytes && !socket.destroyed) this.waitingWriters.push(checkWritable)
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
    if (this.isBatchingReplies || socket.destroyed) return
    const queryHandler = this.options.queryHandlerAt(this.arrival.local) ?? this.options.fallbackQueryHandler
    let at = 0
    // True if the previous query got a pre-encoded response. Its end time then serves as the next query's start time,
    // which saves `answerPreEncoded` a clock read.
    let reusesPreviousEndTime = false
    this.isBatchingReplies = true
    // Each message is preceded by its length in two bytes.
    while (input.length - at >= 2 && this.queriesLeft > 0 && !this.isBlocked()) {
      const length = input.readUInt16BE(at)
      if (input.length - at - 2 < length) break
      this.queriesLeft--
      reusesPreviousEndTime = this.answerMessage(queryHandler, at + 2, length, reusesPreviousEndTime)
      at += 2 + length
    }
    this.flush()
    this.isBatchingReplies = false
    if (socket.destroyed) return
    this.input = at === input.length ? emptyBuffer : keepRest(input.subarray(at))
    this.applyLimits(at > 0)
  }

  /** Reports whether reading must pause, because too many queries are pending or too many bytes are unsent. */
  private isBlocked(): boolean {
    return this.pendingQueries >= maxPipelined || this.socket.writableLength > maxUnsentBytes
  }

  /** Runs after the input has been answered as far as possible. `hasReadQuery` is true if that consumed a query. */
  private applyLimits(hasReadQuery: boolean): void {
    const { socket, input } = this
    const isBlocked = this.isBlocked()
    if (isBlocked) socket.pause()
    else socket.resume()
    if (hasReadQuery || isBlocked) this.stopReadTimer()
    const hasPartialMessage = !isBlocked && input.length > 0
    if (hasPartialMessage && !socket.destroyed) this.startReadTimer()
    if (!isBlocked) this.endIfFinished()
    if (!socket.destroyed) this.reserveBuffersOrClose(isBlocked)
  }

  /**
   * Starts the read timeout unless it is running. Once a message has begun, all of it must arrive in that time, even if
   * bytes keep trickling in (RFC 7766 §6.2.3).
   */
  private startReadTimer(): void {
    this.readTimer ??= setTimeout(() => this.socket.destroy(), this.options.timeouts.readMs ?? defaultTimeouts.readMs)
  }

  private stopReadTimer(): void {
    clearTimeout(this.readTimer)
    this.readTimer = undefined
  }

  /** Ends the connection if no query is pending and no more can arrive. */
  private endIfFinished(): void {
    const expectsNoQueries = this.socket.readableEnded || this.queriesLeft === 0
    if (this.pendingQueries === 0 && expectsNoQueries) this.socket.end()
  }

  /** Reserves memory for the buffered input and output, and closes the connection if the budget has no room. */
  private reserveBuffersOrClose(isPaused: boolean): void {
    const { socket, input } = this
    // `input` is a view, which keeps its whole underlying buffer in memory.
    const bufferedBytes = input.buffer.byteLength + socket.writableLength + (isPaused ? readAheadBytes : 0)
    if (this.setReservation(bufferedBytes)) return
    this.options.onBudgetExceeded()
    socket.destroy()
  }

  /** Replaces this connection's reservation in the shared memory budget. Returns false if `bytes` does not fit. */
  private setReservation(bytes: number): boolean {
    this.options.bufferBudget.release(this.reservedBytes)
    const fits = this.options.bufferBudget.take(bytes)
    this.reservedBytes = fits ? bytes : 0
    return fits
  }

  /** Answers the message at offset `at` of the input. Returns whether a pre-encoded response was used. */
  private answerMessage(
    queryHandler: QueryHandler,
    at: number,
    length: number,
    reusesPreviousEndTime: boolean,
  ): boolean {
    let written = 0
    if (length <= queryBuffer.length) {
      copyBytes(this.input, at, length, queryBuffer, 0)
      written = answerPreEncoded(
        queryHandler,
        queryBuffer,
        length,
        this.queryTransport,
        preEncodedBuffer,
        reusesPreviousEndTime,
        this,
      )
    }
    if (written > 0) {
      this.appendReply(preEncodedBuffer, written)
      if (queryHandler.preEncodedCache.logger !== undefined)
        logPreEncoded(queryHandler, queryBuffer.subarray(0, length), this.arrival)
      return true
    }
    // Run the plugin chain, which replies through this connection's `sendMessage` and `done`.
    this.pendingQueries++
    answerThroughPlugins(queryHandler, this.input.subarray(at, at + length), this.arrival, this)
    return false
  }

  private appendReply(message: Uint8Array, length: number): void {
    replyBatchBuffer[this.replyBatchBytes++] = length >> 8
    replyBatchBuffer[this.replyBatchBytes++] = length & 0xff
    copyBytes(message, 0, length, replyBatchBuffer, this.replyBatchBytes)
    this.replyBatchBytes += length
    if (!this.isBatchingReplies || this.replyBatchBytes > maxUnsentBytes) this.flush()
  }

  private flush(): void {
    const { socket } = this
    if (this.replyBatchBytes > 0 && socket.writable) {
      const replies = replyBatchBuffer.subarray(0, this.replyBatchBytes)
      // The pool is faster, and replies that need not queue are usually sent at once.
      socket.write(socket.writableLength > 0 ? copyOutsidePool(replies) : Buffer.from(replies))
    }
    this.replyBatchBytes = 0
  }
}

/** Copies bytes between buffers. For short lengths, a loop is faster than creating a view. */
function copyBytes(from: Uint8Array, at: number, length: number, to: Buffer, toAt: number): void {
  if (length > 256) to.set(from.subarray(at, at + length), toAt)
  else for (let i = 0; i < length; i++) to[toAt + i] = from[at + i] as number
}
