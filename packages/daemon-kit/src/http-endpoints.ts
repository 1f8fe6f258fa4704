// A small HTTP or HTTPS server for the daemons' health, readiness, metrics and webhook endpoints. It limits the number
// and memory of connections, and the duration and size of requests, so that a slow or hostile client can neither
// exhaust the daemon's resources nor lock out other clients.

import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo, ListenOptions, Socket } from 'node:net'
import { messageOf } from '@kubewire/kube-model/internal'
import type { ClientBudget } from './client-budget.ts'
import { createHttpBudget, type HttpExchange, limitHttpServer } from './http-limits.ts'
import type { Log } from './log.ts'
import { type StreamedBody, streamBody, streamingBytes } from './scrape-reply.ts'
import { createScrapeTurns } from './scrape-turns.ts'

/** The request that a handler receives. */
export interface EndpointRequest {
  readonly method: string
  /** The URL path, without the query string and not percent-decoded. */
  readonly path: string
  readonly query: URLSearchParams
  readonly headers: IncomingMessage['headers']
  /** The request body. Always empty unless `maxBodyBytes` is set. */
  readonly body: string
  /** The address that the client connected to. */
  readonly localAddress?: string | undefined
  /**
   * Charges memory that the handler is about to use to the server's budget. Returns false if the connection is closed,
   * possibly to make room.
   */
  reserve?(bytes: number): boolean
}

/** The response that a handler returns. The defaults are status 200 and `text/plain; charset=utf-8`. */
export interface EndpointReply {
  readonly status?: number
  readonly contentType?: string
  readonly headers?: { readonly [name: string]: string }
  readonly body: string
}

/** The response to a scrape, which is streamed and may be compressed. */
export interface ScrapeReply extends EndpointReply, StreamedBody {}

/**
 * Handles the requests of one route. A route that ends in `/` matches every path below it, and the longest match wins,
 * as in Go's `ServeMux`. The route `/metrics` handles only a few requests of one client address at a time.
 */
export type EndpointHandler = (request: EndpointRequest) => EndpointReply | Promise<EndpointReply>

/** Options of `serveEndpoints`. */
export interface EndpointOptions {
  /**
   * The address to listen on. As in Go, `""`, `0.0.0.0` and `::` mean all IPv4 and IPv6 addresses, or only IPv4 on a
   * host without IPv6.
   */
  readonly address: string
  /** The port to listen on. 0 selects a free port. */
  readonly port: number
  /** Makes `::` accept only IPv6. Despite the name, it also makes `0.0.0.0` accept only IPv4. */
  readonly isIpv6Only?: boolean
  readonly routes: { readonly [path: string]: EndpointHandler }
  readonly log?: Pick<Log, 'warn' | 'error'>
  /**
   * The certificate and key in PEM format. Without them the server uses plain HTTP. This object and the argument of
   * `setTls` are passed to Node whole, so TLS options that their types do not list also take effect.
   */
  readonly tls?: { readonly cert: string; readonly key: string; readonly ca?: string }
  /** Beyond this number, the oldest connection of the address that has most is closed. Defaults to 256. */
  readonly maxConnections?: number
  /** Bounds the memory of the connections. By default, all servers of the process share one budget. */
  readonly budget?: ClientBudget
  /** A larger request body gets a 413 response. Defaults to 0, which allows no body. */
  readonly maxBodyBytes?: number
  /** The time allowed for receiving a whole request. Defaults to 10 seconds. */
  readonly requestTimeoutMs?: number
}

/** A running server, as returned by `serveEndpoints`. */
export interface Endpoints {
  readonly port: number
  /** Replaces the certificate, and keeps the `ca` and existing connections. Has no effect on a plain HTTP server. */
  setTls(tls: { readonly cert: string; readonly key: string }): void
  /** Stops listening and closes every connection. */
  close(): Promise<void>
}

type Exchange = HttpExchange<IncomingMessage, ServerResponse>

/** The memory of a connection, with the largest incomplete request head. */
const connectionBytes = { plain: 32 * 1024, tls: 96 * 1024 }
/** A reply grows with the daemon's own data, and must be sent even if it is larger than the budget. */
const maxChargedReplyBytes = 2 ** 20

let processBudget: ClientBudget | undefined
let shedCount = 0

/** Returns how many connections all servers of the process have closed at a limit. */
export function countShedConnections(): number {
  return shedCount
}

/** Starts listening. Rejects with Node's error when the address cannot be bound. */
export async function serveEndpoints(options: EndpointOptions): Promise<Endpoints> {
  const { requestTimeoutMs = 10_000 } = options
  const limits = {
    requestTimeout: requestTimeoutMs,
    headersTimeout: Math.min(requestTimeoutMs, 5000),
    keepAliveTimeout: 15_000,
    // How often Node checks the request and header timeouts, in milliseconds.
    connectionsCheckingInterval: 1000,
    maxHeaderSize: 16 * 1024,
  }
  const tlsServer = options.tls ? createTlsServer({ ...limits, ...options.tls }) : undefined
  const server: Server = tlsServer ?? createServer(limits)
  processBudget ??= createHttpBudget()
  const takeTurn = createScrapeTurns()
  const track = limitHttpServer(
    server,
    {
      budget: options.budget ?? processBudget,
      connectionBytes: tlsServer ? connectionBytes.tls : connectionBytes.plain,
      maxConnections: options.maxConnections ?? 256,
      maxBodyBytes: options.maxBodyBytes ?? 0,
      onShed: () => void shedCount++,
    },
    (exchange: Exchange) => handleExchange(options, takeTurn, exchange),
  )
  server.on('connection', track)
  // Otherwise Node breaks off a streamed response once the client has closed its side, as `nc -N` does.
  Object.assign(server, { httpAllowHalfOpen: true })
  server.on(tlsServer ? 'secureConnection' : 'connection', (socket: Socket) => {
    socket.allowHalfOpen = true
    socket.once('end', () => destroyIfUnanswered(socket))
  })
  server.on('clientError', (_error, socket) => socket.destroy())
  tlsServer?.on('tlsClientError', (_error, socket) => socket.destroy())
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(listenOptionsOf(options), resolve)
  })
  server.on('error', (error) => options.log?.error(`http endpoint: ${error.message}`))
  let ca = options.tls?.ca
  return {
    port: (server.address() as AddressInfo).port,
    setTls: (tls) => {
      // `setSecureContext` resets every option that it is not given.
      const next = { ca, ...tls }
      tlsServer?.setSecureContext(next)
      ca = next.ca
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

/** A client that has given up looks like one that has closed only its side, so neither waits long for a response. */
function destroyIfUnanswered(socket: Socket): void {
  const { bytesWritten } = socket
  const timer = setTimeout(() => {
    if (socket.bytesWritten === bytesWritten && socket.writableLength === 0) socket.destroy()
  }, 2000).unref()
  socket.once('close', () => clearTimeout(timer))
}

function listenOptionsOf({ address, port, isIpv6Only: ipv6Only = false }: EndpointOptions): ListenOptions {
  // Matches `0.0.0.0` and any spelling of `::`.
  const isWildcard = /^(?:0\.0\.0\.0|[0:]*:[0:]*)$/.test(address)
  const omitsHost = address === '' || (isWildcard && !ipv6Only)
  // Without a host, Node listens on `::`, which also accepts IPv4 unless `ipv6Only` is set, or on `0.0.0.0` if IPv6 is
  // unavailable.
  return omitsHost ? { port, ipv6Only } : { port, ipv6Only, host: address }
}

async function handleExchange(
  options: EndpointOptions,
  takeTurn: ReturnType<typeof createScrapeTurns>,
  exchange: Exchange,
): Promise<void> {
  const { request, response } = exchange
  // A pipelined request starts only when the responses before it have been sent.
  if (response.socket === null)
    await Promise.race([new Promise((resolve) => response.once('socket', resolve)), exchange.closed])
  // Only the path and query are used, so the base URL is a placeholder.
  const url = URL.parse(request.url ?? '/', 'http://localhost')
  if (url === null) return sendReply(options, exchange, () => ({ status: 400, body: 'invalid URL\n' }))
  const route = findRoute(options.routes, url.pathname)
  const handler = route === undefined ? undefined : options.routes[route]
  if (handler === undefined) return sendReply(options, exchange, () => notFound)
  const body = await exchange.body
  if (body === undefined) return sendReply(options, exchange, () => tooLarge)
  const answer = (): Promise<void> =>
    sendReply(options, exchange, () =>
      handler({
        method: request.method ?? 'GET',
        path: url.pathname,
        query: url.searchParams,
        headers: request.headers,
        body: body.toString('utf8'),
        localAddress: request.socket.localAddress,
        reserve: exchange.reserve,
      }),
    )
  return route === '/metrics' ? takeTurn(exchange, answer) : answer()
}

async function sendReply(
  { log }: EndpointOptions,
  exchange: Exchange,
  createReply: () => ReturnType<EndpointHandler>,
): Promise<void> {
  const { request, response } = exchange
  if (!exchange.isOpen) return
  const logError = (error: unknown): void => log?.error(`http endpoint ${request.url ?? ''}: ${messageOf(error)}`)
  const reply = await Promise.try(createReply).catch((error: unknown): EndpointReply => {
    logError(error)
    return { status: 500, body: 'internal error\n' }
  })
  const replyBytes = Math.min(reply.body.length, maxChargedReplyBytes) + (isScrapeReply(reply) ? streamingBytes : 0)
  if (!exchange.reserve(replyBytes) || response.destroyed) return
  const headers = { 'content-type': reply.contentType ?? 'text/plain; charset=utf-8', ...reply.headers }
  response.statusCode = reply.status ?? 200
  for (const [name, value] of Object.entries(headers)) response.setHeader(name, value)
  // After a failure, the connection is closed without the last chunk, so the client knows that the body is incomplete.
  if (isScrapeReply(reply)) return streamBody(request, response, reply).catch(logError)
  const body = Buffer.from(reply.body)
  response.setHeader('content-length', body.length)
  response.end(request.method === 'HEAD' ? undefined : body)
}

function isScrapeReply(reply: EndpointReply): reply is ScrapeReply {
  return 'moreText' in reply
}

function findRoute(routes: EndpointOptions['routes'], path: string): string | undefined {
  if (Object.hasOwn(routes, path)) return path
  const prefix = Object.keys(routes)
    .filter((route) => route.endsWith('/') && path.startsWith(route))
    .reduce((longest, route) => (route.length > longest.length ? route : longest), '')
  return prefix === '' ? undefined : prefix
}

// The response of Go's `http.NotFound`.
const notFound: EndpointReply = {
  status: 404,
  headers: { 'X-Content-Type-Options': 'nosniff' },
  body: '404 page not found\n',
}

const tooLarge: EndpointReply = { status: 413, body: 'request body too large\n', headers: { connection: 'close' } }
