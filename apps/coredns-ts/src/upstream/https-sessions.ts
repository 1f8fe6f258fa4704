// The HTTP/2 connections to one DNS-over-HTTPS upstream. Queries share the oldest connection that has a free stream.
// Another one is opened when all have reached the upstream's limit of streams, so that unanswered queries delay no others.
// If the upstream refuses it, no further one is opened for as long as the oldest lasts.

import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import type { TLSSocket } from 'node:tls'
import type { ExchangeOptions, Upstream } from '@kubewire/dns-core'
import { authorityOf, type DohResponse, StaleConnectionError, TimeoutError } from './https-request.ts'
import type { UpstreamTlsCache } from './upstream-tls-cache.ts'

/** The number of connections that take new queries. If all are full, a query waits for a stream of the least busy. */
const maxConnections = 32
/** The smallest limit that RFC 9113 §6.5.2 recommends. An upstream with a lower one refuses the excess streams. */
const assumedStreamLimit = 100

interface Connection {
  /** Resolves to `undefined` if the upstream supports only HTTP/1.1. */
  readonly session: Promise<ClientHttp2Session | undefined>
  streamLimit: number
  /** Includes the requests that wait for the handshake. */
  requestCount: number
  hasAnswered: boolean
  isOpen?: true
  /** Set if the handshake failed, or the upstream closed the connection before its first answer. */
  isRefused?: true
  /** Set if the upstream has refused a further connection while this one was the oldest. */
  forbidsFurther?: true
}

type Send = (session: ClientHttp2Session | undefined) => Promise<DohResponse>

export class HttpsSessions {
  private readonly upstream: Upstream
  private readonly tlsCache: UpstreamTlsCache
  /** The connections that take new requests. Any other is closed when its last request has ended. */
  private readonly usable = new Set<Connection>()
  /** The requests that wait for the handshake of a further connection. Each takes the first stream that is offered. */
  private readonly waiting = new Set<(connection: Connection) => void>()
  /** The limit that the upstream announced last. It applies to a new connection until that has its own. */
  private streamLimit = assumedStreamLimit

  constructor(upstream: Upstream, tlsCache: UpstreamTlsCache) {
    this.upstream = upstream
    this.tlsCache = tlsCache
  }

  /** Runs one request. `send` gets no session if the upstream supports only HTTP/1.1. */
  async use(options: ExchangeOptions, send: Send): Promise<DohResponse> {
    const [oldest] = this.usable
    let connection = this.choose(options)
    connection.requestCount++
    if (oldest === undefined || connection === oldest) return this.useConnection(connection, send)
    if (!connection.isOpen) connection = await this.awaitStream(connection)
    // An upstream may limit its connections. If it refuses a further one, wait for a stream of the oldest.
    try {
      const response = await this.useConnection(connection, send)
      if (connection === oldest || !mayBeRefusal(response) || !this.usable.has(oldest)) return response
    } catch (cause) {
      if (!connection.isRefused || !this.usable.has(oldest)) throw cause
      oldest.forbidsFurther = true
    }
    oldest.requestCount++
    const response = await this.useConnection(oldest, send)
    // A status that the oldest gives too may concern only the query: some upstreams answer 503 for a broken domain.
    if (connection.isRefused || mayBeRefusal(response) || !this.usable.has(oldest)) return response
    oldest.forbidsFurther = true
    // The upstream may count requests, so those of an untried connection could make it refuse those of the oldest.
    for (const further of this.usable) if (further === connection || !further.hasAnswered) this.retire(further)
    return response
  }

  /** Closes each connection once its requests have ended. */
  close(): void {
    for (const connection of this.usable) this.retire(connection)
  }

  /** Moves a request to a connection that frees a stream before the handshake of `opening` ends, if there is one. */
  private awaitStream(opening: Connection): Promise<Connection> {
    return new Promise((resolve) => {
      const take = (connection: Connection): void => {
        if (!this.waiting.delete(take)) return
        opening.requestCount--
        connection.requestCount++
        resolve(connection)
      }
      this.waiting.add(take)
      opening.session.finally(() => take(opening)).catch(() => {})
    })
  }

  /** The request must already be in the connection's `requestCount`. */
  private async useConnection(connection: Connection, send: Send): Promise<DohResponse> {
    const isReused = connection.hasAnswered
    let session: ClientHttp2Session | undefined
    try {
      session = await connection.session
      const response = await send(session)
      connection.hasAnswered = true
      return response
    } catch (cause) {
      if (session === undefined) throw cause
      const isLost = session.closed || session.destroyed
      if (isLost && !connection.hasAnswered) connection.isRefused = true
      // After a timeout the connection may be dead.
      if (isLost || cause instanceof TimeoutError) this.usable.delete(connection)
      throw isLost && isReused && !(cause instanceof TimeoutError) ? new StaleConnectionError(cause) : cause
    } finally {
      connection.requestCount--
      const [offerStream] = this.waiting
      if (!this.usable.has(connection)) this.retire(connection)
      else if (connection.requestCount < connection.streamLimit) offerStream?.(connection)
    }
  }

  private choose(options: ExchangeOptions): Connection {
    for (const connection of this.usable) if (connection.requestCount < connection.streamLimit) return connection
    const [oldest] = this.usable
    if (this.usable.size < maxConnections && !oldest?.forbidsFurther) return this.connect(options)
    return [...this.usable].reduce((best, other) => (other.requestCount < best.requestCount ? other : best))
  }

  private connect(options: ExchangeOptions): Connection {
    const session = openTls(this.tlsCache, this.upstream, options).then((socket) =>
      this.startSession(connection, socket, options),
    )
    const connection: Connection = { session, streamLimit: this.streamLimit, requestCount: 0, hasAnswered: false }
    session.catch(() => {
      connection.isRefused = true
      this.usable.delete(connection)
    })
    this.usable.add(connection)
    return connection
  }

  private startSession(
    connection: Connection,
    socket: TLSSocket,
    { expireMs }: ExchangeOptions,
  ): ClientHttp2Session | undefined {
    connection.isOpen = true
    if (socket.alpnProtocol !== 'h2') {
      socket.destroy()
      connection.streamLimit = Number.POSITIVE_INFINITY
      return undefined
    }
    const session = connectHttp2(`https://${authorityOf(this.upstream)}`, { createConnection: () => socket })
    const retire = (): void => this.retire(connection)
    session.setTimeout(expireMs, retire)
    session.on('remoteSettings', ({ maxConcurrentStreams = assumedStreamLimit }) => {
      this.streamLimit = Math.max(1, maxConcurrentStreams)
      connection.streamLimit = this.streamLimit
    })
    session.on('error', () => session.destroy())
    session.on('goaway', retire)
    session.on('close', retire)
    session.unref()
    return session
  }

  // Closing a session would fail the requests that it has not sent yet, so the last request to end does that.
  private retire(connection: Connection): void {
    this.usable.delete(connection)
    if (connection.requestCount === 0) connection.session.then((session) => session?.close()).catch(() => {})
  }
}

function mayBeRefusal({ status }: DohResponse): boolean {
  return status === 429 || status === 503
}

function openTls(tlsCache: UpstreamTlsCache, upstream: Upstream, options: ExchangeOptions): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const socket = tlsCache.connect(upstream, options, ['h2', 'http/1.1'])
    const limitMs = Math.max(options.timeoutMs, options.handshakeTimeoutMs ?? 0)
    const timer = setTimeout(() => socket.destroy(new TimeoutError()), limitMs)
    socket.once('secureConnect', () => {
      clearTimeout(timer)
      resolve(socket)
    })
    socket.once('error', (error) => {
      clearTimeout(timer)
      reject(error)
    })
  })
}
