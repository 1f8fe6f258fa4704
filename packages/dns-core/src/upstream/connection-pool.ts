// Sends DNS queries to one upstream resolver over reused connections of one transport. The pool does no I/O itself: its
// caller supplies the sockets and timers through `PoolPorts`.
//
// Each connection carries one query at a time, so concurrent UDP queries have different source ports as well as random
// IDs (RFC 5452 §9.2). A connection is closed at its first timeout or error.
//
// An "exchange" is one query and the wait for its response. It takes an idle connection or dials a new one. If the
// limits allow neither, it waits in a queue. By default, one timeout covers the whole exchange. If the caller limits
// concurrent handshakes (`maxHandshakes`), the queue, the handshake and the response each have their own timeout.

import type { ExchangeOptions, ExchangeResult, Ports } from '../chain/ports.ts'
import { WaitingList, type WaitingListNode } from '../limits/waiting-list.ts'
import type { PeerAddress, Query } from '../message/query.ts'
import { writeQuery } from '../wire/encode-query.ts'
import { headerBytes } from '../wire/layout.ts'
import { readUint16 } from '../wire/reader.ts'
import { writeUint16 } from '../wire/write-record.ts'
import { exchangeErrorText, type FailedExchange, timeoutText } from './exchange-error.ts'
import { afterHeader, exchangeFailure, hasHeader, readResponse } from './exchange-result.ts'

/** A connected socket that carries whole messages. @beta */
export interface UpstreamSocket {
  /** Sends a copy of the message, as soon as the socket is connected. */
  send(message: Uint8Array): void
  /** Returns the local address, or `undefined` until the socket is connected. */
  localAddress(): PeerAddress | undefined
  close(): void
}

/** The callbacks through which a socket reports to the pool. None may be called before `dial` has returned. @beta */
export interface UpstreamEvents {
  onMessage(message: Uint8Array): void
  /** The socket failed, or the peer closed it. */
  onError(cause: unknown): void
  /** The handshake is complete, which starts the response timeout. It must be called if `maxHandshakes` is set. */
  onConnected?(): void
}

/** The sockets, timers and limits that a pool needs from its caller. @beta */
export interface PoolPorts extends Pick<Ports, 'nowMs' | 'schedule'>, Pick<FailedExchange, 'network' | 'remote'> {
  /** The maximum number of connections. Further queries wait for a free one (RFC 7766 §6.2.2). */
  readonly maxConnections: number
  /**
   * Limits concurrent handshakes, so that a burst of queries reuses the first connections. A handshake stops counting
   * after 20 ms, so that a distant upstream does not stall the queue. The default is no limit.
   */
  readonly maxHandshakes?: number
  dial(events: UpstreamEvents): UpstreamSocket
  /** Returns an unpredictable 16-bit message ID. */
  randomId(): number
  /** Records, for the metrics, whether a query was sent on a reused connection or on a new one. */
  countUse(isReused: boolean): void
}

interface Connection {
  readonly socket: UpstreamSocket
  readonly openedMs: number
  lastUsedMs: number
  uses: number
  exchange: Exchange | undefined
  isClosed: boolean
}

/** One query that awaits its response. */
interface Exchange {
  readonly query: Query
  readonly acceptsEncoded: boolean
  readonly id: number
  readonly resolve: (result: ExchangeResult) => void
  readonly timeoutMs: number
  stopTimer: () => void
  /** Whether an ignored message has shown that the upstream is alive. */
  sawHeader: boolean
  /** `undefined` while the exchange waits for a free connection. */
  connection: Connection | undefined
  /** The exchange's node in `unfinished`, which is the handle for removing it. */
  unfinishedNode: WaitingListNode<Exchange> | undefined
}

/** A UDP socket is closed after this many queries, so that learning its source port is of little use to a spoofer. */
const maxDatagramUses = 256
const sweepIntervalMs = 1000
/** How long a handshake counts against `maxHandshakes`. */
const handshakeSlotMs = 20

/** Sends queries to one upstream over reused connections. @beta */
export class ConnectionPool {
  private readonly ports: PoolPorts
  private readonly options: ExchangeOptions
  /** The idle connections, least recently used first. One that has failed stays here until it is taken or swept. */
  private idle: Connection[] = []
  /** The exchanges that wait for a free connection. */
  private readonly queued = new Set<Exchange>()
  /** All unfinished exchanges, queued or sent, oldest first. */
  private readonly unfinished = new WaitingList<Exchange>()
  /** The connections that count against `maxHandshakes`. It stays empty without that limit. */
  private readonly handshaking = new Set<Connection>()
  private openCount = 0
  private isClosed = false
  /** Cancels the next check for expired idle connections. `undefined` while none is scheduled. */
  private stopSweep: (() => void) | undefined

  constructor(ports: PoolPorts, options: ExchangeOptions) {
    this.ports = ports
    this.options = options
  }

  /**
   * Sends a query. The promise never rejects; a failure resolves to an error result. With `maxHandshakes`, the queue,
   * the handshake and the response each have their own timeout.
   *
   * @param acceptsEncoded - whether the reply's records may stay in wire format, in `Reply.encoded`
   */
  exchange(query: Query, timeoutMs: number, acceptsEncoded = false): Promise<ExchangeResult> {
    return new Promise((resolve) => {
      const stopTimer = this.ports.schedule(timeoutMs, () => this.timeOut(exchange))
      const exchange: Exchange = {
        query,
        acceptsEncoded,
        id: this.ports.randomId(),
        resolve,
        timeoutMs,
        stopTimer,
        sawHeader: false,
        connection: undefined,
        unfinishedNode: undefined,
      }
      exchange.unfinishedNode = this.unfinished.add(exchange)
      if (this.hasCapacity()) this.start(exchange)
      else this.queued.add(exchange)
    })
  }

  /**
   * Cancels a query that was passed to `exchange`: resolves its promise with an error and closes its connection. If the
   * same `query` object is pending more than once, only the oldest exchange is cancelled.
   */
  abandon(query: Query): void {
    for (const exchange of this.unfinished) {
      if (exchange.query !== query) continue
      this.queued.delete(exchange)
      this.finish(exchange, exchangeFailure('abandoned'))
      this.startQueued()
      return
    }
  }

  /** Closes idle connections. Queries in flight finish first, so a reload loses none. */
  close(): void {
    this.isClosed = true
    this.stopSweep?.()
    for (const connection of this.idle.splice(0)) this.closeConnection(connection)
  }

  private hasCapacity(): boolean {
    const { maxConnections, maxHandshakes = Number.POSITIVE_INFINITY } = this.ports
    return this.idle.length > 0 || (this.openCount < maxConnections && this.handshaking.size < maxHandshakes)
  }

  private start(exchange: Exchange): void {
    try {
      const message = writeQuery(exchange.query)
      // The message ID is the first field of the DNS header.
      writeUint16(message, 0, exchange.id)
      const connection = this.takeIdle() ?? this.dial()
      const isReused = connection.uses > 0
      connection.uses++
      this.ports.countUse(isReused)
      connection.exchange = exchange
      connection.lastUsedMs = this.ports.nowMs()
      exchange.connection = connection
      if (this.handshaking.has(connection)) this.restartTimer(exchange, this.options.handshakeTimeoutMs)
      connection.socket.send(message)
    } catch (cause) {
      this.finish(exchange, exchangeFailure(exchangeErrorText(cause, this.describe(undefined))))
    }
  }

  private startQueued(): void {
    if (this.queued.size === 0) return
    for (const exchange of this.queued) {
      if (!this.hasCapacity()) return
      this.queued.delete(exchange)
      // The time spent in the queue does not count against the handshake or the response.
      if (this.ports.maxHandshakes !== undefined) this.restartTimer(exchange)
      this.start(exchange)
    }
  }

  /** Restarts an exchange's timer, by default with its own timeout. */
  private restartTimer(exchange: Exchange | undefined, timeoutMs?: number): void {
    if (exchange === undefined) return
    exchange.stopTimer()
    exchange.stopTimer = this.ports.schedule(timeoutMs ?? exchange.timeoutMs, () => this.timeOut(exchange))
  }

  private takeIdle(): Connection | undefined {
    for (;;) {
      // UDP rotates through all source ports. TCP prefers the most recently used connection, so that spare ones expire.
      const connection = this.ports.network === 'udp' ? this.idle.shift() : this.idle.pop()
      if (connection === undefined || this.isUsable(connection)) return connection
      this.closeConnection(connection)
    }
  }

  private dial(): Connection {
    const socket = this.ports.dial({
      onMessage: (message) => this.receive(connection, message),
      onError: (cause) => this.fail(connection, cause),
      onConnected: () => {
        this.handshaking.delete(connection)
        this.restartTimer(connection.exchange)
        this.startQueued()
      },
    })
    const openedMs = this.ports.nowMs()
    const connection: Connection = {
      socket,
      openedMs,
      lastUsedMs: openedMs,
      uses: 0,
      exchange: undefined,
      isClosed: false,
    }
    this.openCount++
    if (this.ports.maxHandshakes === undefined) return connection
    this.handshaking.add(connection)
    // A slow handshake continues, but stops counting against the limit, so that queued exchanges can dial too.
    this.ports.schedule(handshakeSlotMs, () => {
      if (this.handshaking.delete(connection)) this.startQueued()
    })
    return connection
  }

  private receive({ exchange }: Connection, message: Uint8Array): void {
    if (exchange === undefined) return
    const isDatagram = this.ports.network === 'udp'
    const hasId = message.length >= headerBytes && readUint16(message, 0) === exchange.id
    const result = readResponse(message, isDatagram && hasId, exchange.acceptsEncoded)
    const isMalformed = result.kind === 'error'
    // Anyone can send a datagram, so one without the query's ID never ends the exchange. A stream has only one sender.
    if (hasId || (isMalformed && !isDatagram)) {
      this.finish(exchange, result)
      this.startQueued()
      return
    }
    // COMPAT: the health check of CoreDNS skips only well-formed datagrams with another ID.
    if (isMalformed || !isDatagram) exchange.sawHeader ||= hasHeader(message)
  }

  private fail(connection: Connection, cause: unknown): void {
    if (connection.exchange === undefined) this.closeConnection(connection)
    else {
      // The upstream may have closed a reused TCP connection while it was idle. `wasCached` marks such a failure, so
      // that the caller can retry.
      const wasCached = this.ports.network === 'tcp' && connection.uses > 1
      const error = exchangeErrorText(cause, this.describe(connection))
      this.finish(connection.exchange, { kind: 'error', error, isTimeout: false, wasCached })
    }
    this.startQueued()
  }

  private timeOut(exchange: Exchange): void {
    const { connection } = exchange
    this.queued.delete(exchange)
    const isTimeout = true
    const failure = exchangeFailure(timeoutText(this.describe(connection)), isTimeout)
    this.finish(exchange, exchange.sawHeader ? afterHeader(failure) : failure)
    // Close idle connections that have not been used since this query was sent. They may be dead too, for example if a
    // NAT lost its state.
    while (connection !== undefined && this.idle[0] !== undefined && this.idle[0].lastUsedMs <= connection.lastUsedMs) {
      this.closeConnection(this.idle[0])
      this.idle.shift()
    }
    this.startQueued()
  }

  /** Settles an exchange, and either returns its connection to `idle` or closes it. */
  private finish(exchange: Exchange, result: ExchangeResult): void {
    const { connection, unfinishedNode, stopTimer, resolve } = exchange
    if (unfinishedNode !== undefined) this.unfinished.remove(unfinishedNode)
    stopTimer()
    // An error can occur without any I/O. Report it on the next turn of the event loop, so that unlimited retries
    // cannot starve other queries.
    if (result.kind === 'error' && !result.isTimeout) this.ports.schedule(0, () => resolve(result))
    else resolve(result)
    if (connection === undefined) return
    connection.exchange = undefined
    const { maxIdle } = this.options
    // A `maxIdle` of 0 means no limit.
    const isIdleListFull = maxIdle > 0 && this.idle.length >= maxIdle
    if (result.kind === 'error' || this.isClosed || isIdleListFull) {
      this.closeConnection(connection)
      return
    }
    connection.lastUsedMs = this.ports.nowMs()
    this.idle.push(connection)
    this.stopSweep ??= this.ports.schedule(sweepIntervalMs, () => this.sweep())
  }

  private isUsable({ isClosed, uses, lastUsedMs, openedMs }: Connection): boolean {
    const isUsedUp = this.ports.network === 'udp' && uses >= maxDatagramUses
    if (isClosed || isUsedUp) return false
    const { expireMs, maxAgeMs = 0 } = this.options
    const nowMs = this.ports.nowMs()
    // `maxAgeMs` limits the time since the connection was opened (0 means no limit), and `expireMs` its idle time.
    const isTooOld = maxAgeMs !== 0 && nowMs - openedMs >= maxAgeMs
    return nowMs - lastUsedMs <= expireMs && !isTooOld
  }

  /** Closes and removes the idle connections that are no longer usable, and repeats while any others remain. */
  private sweep(): void {
    for (const connection of this.idle) if (!this.isUsable(connection)) this.closeConnection(connection)
    this.idle = this.idle.filter(({ isClosed }) => !isClosed)
    this.stopSweep = this.idle.length === 0 ? undefined : this.ports.schedule(sweepIntervalMs, () => this.sweep())
  }

  private closeConnection(connection: Connection): void {
    if (connection.isClosed) return
    connection.isClosed = true
    this.openCount--
    this.handshaking.delete(connection)
    connection.socket.close()
  }

  /** Returns the network and the addresses that an error message names. */
  private describe(connection: Connection | undefined): FailedExchange {
    return { network: this.ports.network, remote: this.ports.remote, local: connection?.socket.localAddress() }
  }
}
