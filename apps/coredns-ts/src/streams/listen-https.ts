// Serves DNS over HTTPS (RFC 8484) for open-listeners.ts: GET and POST on `/dns-query`, over HTTP/2 and HTTP/1.1.
// Without a certificate it serves plain HTTP/1.1, for use behind a proxy that terminates TLS, as in CoreDNS
// core/dnsserver/server_https.go.

import type { EventEmitter } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { createSecureServer } from 'node:http2'
import type { TLSSocket } from 'node:tls'
import {
  type ClientBudget,
  type HttpConnection,
  type HttpExchange,
  limitHttpServer,
} from '@kubewire/daemon-kit/internal'
import { decodeMessage, normalizeAddress } from '@kubewire/dns-core/internal'
import { answerThroughPlugins } from '../query/answer-bytes.ts'
import { nodeSocketOf, type StreamSocket } from '../sockets/stream-socket.ts'
import type { StreamListenerOptions } from './listen-tcp.ts'
import { maxAgeSeconds } from './max-age.ts'
import { enableTlsKeyLog, satisfiesClientAuth, serverTlsOptions } from './server-tls.ts'

const contentType = 'application/dns-message'
const maxMessageBytes = 65_535

/**
 * A connection is closed after this long without a complete query or response (CoreDNS core/dnsserver, idle timeout).
 */
const defaultIdleMs = 10_000

/** The default limit of concurrent HTTP/2 streams per connection (CoreDNS core/dnsserver/server_https.go). */
const defaultMaxStreams = 250

/**
 * Returns a handler that serves an accepted connection with HTTPS, or with plain HTTP if there is no certificate. A
 * `maxStreams` of 0 selects the default.
 */
export function createHttpsAcceptor(
  options: StreamListenerOptions,
  budget: ClientBudget,
  maxStreams: number,
  countStatus: (status: number) => void,
): (socket: StreamSocket) => void {
  const idleMs = options.timeouts.idleMs ?? defaultIdleMs
  // Only a complete query or response resets a timer, so a client cannot hold a connection open by sending slowly.
  const idleTimers = new WeakMap<HttpConnection, NodeJS.Timeout>()
  const server = createDohServer(options, idleMs, maxStreams || defaultMaxStreams)
  const limits = {
    budget,
    // listen-bounded.ts limits the connections themselves.
    connectionBytes: 0,
    maxConnections: Number.POSITIVE_INFINITY,
    maxBodyBytes: maxMessageBytes,
    onShed: options.onBudgetExceeded,
  }
  const track = limitHttpServer(server, limits, (exchange) => {
    const resetIdleTimer = (): void => void idleTimers.get(exchange.connection)?.refresh()
    exchange.response.on('finish', resetIdleTimer)
    return answerRequest(exchange, options, countStatus, resetIdleTimer)
  })
  return (socket) => {
    const nodeSocket = nodeSocketOf(socket)
    const connection = track(nodeSocket)
    const timer = setTimeout(connection.destroy, idleMs)
    idleTimers.set(connection, timer)
    socket.on('close', () => {
      clearTimeout(timer)
      idleTimers.delete(connection)
    })
    server.emit('connection', nodeSocket)
  }
}

/** Creates an HTTP server that does not listen itself. The caller passes it connections by emitting `connection`. */
function createDohServer({ tls }: StreamListenerOptions, idleMs: number, maxStreams: number): EventEmitter {
  if (tls === undefined) return createServer()
  const options = { ...serverTlsOptions(tls, idleMs), allowHTTP1: true, settings: { maxConcurrentStreams: maxStreams } }
  const server = createSecureServer(options)
  // Write the TLS session secrets to the `keylog` file, if the `tls` plugin names one.
  enableTlsKeyLog(tls, server)
  // The handshake enforces only `client_auth require_and_verify`. Check the other modes before HTTP is served.
  server.prependListener('secureConnection', (socket: TLSSocket) => {
    if (!satisfiesClientAuth(tls, socket)) socket.destroy()
  })
  return server
}

async function answerRequest(
  exchange: HttpExchange,
  options: StreamListenerOptions,
  countStatus: (status: number) => void,
  resetIdleTimer: () => void,
): Promise<void> {
  const { request, response } = exchange
  const write = (status: number, headers: { readonly [name: string]: string | number }, body: string | Uint8Array) => {
    if (!exchange.isOpen) return
    countStatus(status)
    // Both response types have these methods, but TypeScript cannot unify their overloads.
    const httpResponse = response as ServerResponse
    httpResponse.writeHead(status, { ...headers, 'content-length': body.length }).end(body)
  }
  const sendError = (status: number, text: string): void =>
    write(status, { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' }, `${text}\n`)
  // Only the path and query are used, so the base URL is a placeholder.
  const url = URL.parse(request.url ?? '/', 'https://localhost')
  if (url?.pathname !== '/dns-query') return sendError(404, '')
  const message = await readMessage(exchange, url)
  if (message === undefined) return sendError(400, 'invalid request')
  if (!exchange.isOpen) return
  resetIdleTimer()
  const { remoteAddress = '', remotePort = 0, localAddress = '', localPort = 0 } = request.socket
  const client = { address: normalizeAddress(remoteAddress), port: remotePort }
  const local = { address: normalizeAddress(localAddress), port: localPort }
  let reply: Uint8Array | undefined
  // An HTTP response carries one DNS message, so further messages of a zone transfer are dropped.
  const keepFirst = (bytes: Uint8Array): void => {
    // The copy is outside Node's buffer pool, where an unsent reply would keep a whole slab.
    if (reply === undefined && exchange.reserve(bytes.length)) reply = new Uint8Array(bytes)
  }
  // The connection may have outlived a reload, so prefer the handler of the current configuration.
  const queryHandler = options.queryHandlerAt(local) ?? options.fallbackQueryHandler
  await new Promise<void>((resolve) => {
    answerThroughPlugins(
      queryHandler,
      message,
      { transport: 'https', client, local },
      { sendMessage: keepFirst, done: resolve },
    )
  })
  if (reply === undefined) return sendError(500, 'No response')
  write(200, { 'content-type': contentType, 'cache-control': `max-age=${maxAgeSeconds(reply)}` }, reply)
}

/** Returns the DNS message of a request, or `undefined` if it is missing, too large or malformed. */
async function readMessage(exchange: HttpExchange, url: URL): Promise<Uint8Array | undefined> {
  const bytes = await readBytes(exchange, url)
  return bytes === undefined || decodeMessage(bytes) === undefined ? undefined : bytes
}

async function readBytes({ request, body }: HttpExchange, url: URL): Promise<Uint8Array | undefined> {
  if (request.method === 'GET') {
    const texts = url.searchParams.getAll('dns')
    return texts.length === 1 ? Buffer.from(texts[0] ?? '', 'base64url') : undefined
  }
  return request.method === 'POST' && request.headers['content-type'] === contentType ? body : undefined
}
