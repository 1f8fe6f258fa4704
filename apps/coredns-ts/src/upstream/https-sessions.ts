// The HTTP/2 connections to one DNS-over-HTTPS upstream. Queries share the oldest connection that has a free stream.
// Another one is opened when all have reached the upstream's limit of streams, so that unanswered queries delay no others.

import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import type { TLSSocket } from 'node:tls'
import type { ExchangeOptions, Upstream } from '@kubewire/dns-core'
import { authorityOf, StaleConnectionError, TimeoutError } from './https-request.ts'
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
  hasFailedToOpen?: true
}

type Send<T> = (session: ClientHttp2Session | undefined) => Promise<T>

export class HttpsSessions {
  private readonly upstream: Upstream
  private readonly tlsCache: UpstreamTlsCache
  /** The connections that take new requests. Any other is closed when its last request has ended. */
  private readonly usable = new Set<Connection>()
  /** The limit that the upstream announced last. It applies to a new connection until that has its own. */
  private streamLimit = assumedStreamLimit

  constructor(upstream: Upstream, tlsCache: UpstreamTlsCache) {
    this.upstream = upstream
    this.tlsCache = tlsCache
  }

  /** Runs one request. `send` gets no session if the upstream supports only HTTP/1.1. */
  async use<T>(options: ExchangeOptions, send: Send<T>): Promise<T> {
    const [oldest] = this.usable
    const connection = this.choose(options)
    try {
      return await this.useConnection(connection, send)
    } catch (cause) {
      // An upstream may limit its connections. If a further one cannot be opened, wait for a stream of the oldest.
      if (!connection.hasFailedToOpen || oldest === undefined || !this.usable.has(oldest)) throw cause
      return this.useConnection(oldest, send)
    }
  }

  /** Closes each connection once its requests have ended. */
  close(): void {
    for (const connection of this.usable) this.retire(connection)
  }

  private async useConnection<T>(connection: Connection, send: Send<T>): Promise<T> {
    const isReused = connection.hasAnswered
    connection.requestCount++
    let session: ClientHttp2Session | undefined
    try {
      session = await connection.session
      const response = await send(session)
      connection.hasAnswered = true
      return response
    } catch (cause) {
      if (session === undefined) throw cause
      const isLost = session.closed || session.destroyed
      // After a timeout the connection may be dead.
      if (isLost || cause instanceof TimeoutError) this.usable.delete(connection)
      throw isLost && isReused && !(cause instanceof TimeoutError) ? new StaleConnectionError(cause) : cause
    } finally {
      connection.requestCount--
      if (!this.usable.has(connection)) this.retire(connection)
    }
  }

  private choose(options: ExchangeOptions): Connection {
    for (const connection of this.usable) if (connection.requestCount < connection.streamLimit) return connection
    if (this.usable.size < maxConnections) return this.connect(options)
    return [...this.usable].reduce((best, other) => (other.requestCount < best.requestCount ? other : best))
  }

  private connect(options: ExchangeOptions): Connection {
    const session = openTls(this.tlsCache, this.upstream, options).then((socket) =>
      this.startSession(connection, socket, options),
    )
    const connection: Connection = { session, streamLimit: this.streamLimit, requestCount: 0, hasAnswered: false }
    session.catch(() => {
      connection.hasFailedToOpen = true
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
