// The DNS-over-HTTPS client (RFC 8484), for the `https://` upstreams of the `forward` plugin. Queries to an upstream
// share one HTTP/2 connection. If the upstream does not support HTTP/2, they use HTTP/1.1.

import { type ClientHttp2Session, connect as connectHttp2, type OutgoingHttpHeaders } from 'node:http2'
import { Agent, request as httpsRequest } from 'node:https'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { TLSSocket } from 'node:tls'
import {
  type ExchangeOptions,
  type ExchangeResult,
  encodeQuery,
  type Query,
  readResponse,
  type Upstream,
} from '@kubewire/dns-core'
import type { UpstreamTlsCache } from './upstream-tls-cache.ts'

/** Sends queries to HTTPS upstreams. `close` closes the connections once the queries in flight have finished. */
export interface HttpsUpstreamClient {
  exchange(upstream: Upstream, query: Query, options: ExchangeOptions): Promise<ExchangeResult>
  /** Cancels the pending HTTP request for a query. */
  abandon(upstream: Upstream, query: Query): void
  close(): void
}

/** An HTTP/2 session that is open or being opened. Resolves to `undefined` if the upstream supports only HTTP/1.1. */
type SessionPromise = Promise<ClientHttp2Session | undefined>

interface RequestInFlight {
  readonly upstream: Upstream
  readonly query: Query
  readonly abortController: AbortController
}

const contentType = 'application/dns-message'
const path = '/dns-query'

/** Creates a client that connects on first use. `maxSockets` limits the HTTP/1.1 connections to each upstream. */
export function createHttpsUpstreamClient(maxSockets: number, tlsCache: UpstreamTlsCache): HttpsUpstreamClient {
  // An `Agent` is Node's pool of HTTP/1.1 connections. Each upstream gets its own, because a shared one would reuse
  // connections and TLS sessions between upstreams that have different CAs or client certificates.
  const agents = new Map<Upstream, Agent>()
  const getOrCreateAgent = (upstream: Upstream, options: ExchangeOptions): Agent => {
    const agent =
      agents.get(upstream) ??
      new Agent({ ...tlsCache.connectionOptionsOf(upstream, options), keepAlive: true, maxSockets, timeout: 5000 })
    agents.set(upstream, agent)
    return agent
  }
  const sessions = new Map<Upstream, SessionPromise>()
  // Removes only this session, and not a newer one that has replaced it.
  const forgetSession = (upstream: Upstream, session: SessionPromise): void => {
    if (sessions.get(upstream) === session) sessions.delete(upstream)
  }
  const connect = (upstream: Upstream, options: ExchangeOptions): SessionPromise => {
    const session: SessionPromise = openSession(tlsCache, upstream, options, () => forgetSession(upstream, session))
    sessions.set(upstream, session)
    return session
  }
  const requestsInFlight = new Set<RequestInFlight>()
  let isClosed = false
  // Destroying an agent also aborts its requests, so do nothing while any is pending. After `close`, each finishing
  // request calls this again.
  const destroyAgentsIfIdle = (): void => {
    if (requestsInFlight.size > 0) return
    for (const agent of agents.values()) agent.destroy()
    agents.clear()
  }
  return {
    abandon(upstream, query) {
      for (const candidate of requestsInFlight)
        if (candidate.upstream === upstream && candidate.query === query) return candidate.abortController.abort()
    },
    async exchange(upstream, query, options) {
      const request = { upstream, query, abortController: new AbortController() }
      const { signal } = request.abortController
      requestsInFlight.add(request)
      const sessionPromise = sessions.get(upstream) ?? connect(upstream, options)
      try {
        const session = await sessionPromise
        signal.throwIfAborted()
        // RFC 8484 §4.1: use message ID 0, so that HTTP caches can work.
        const body = Buffer.from(encodeQuery({ ...query, id: 0 }))
        const reply =
          session === undefined
            ? await requestHttp1(getOrCreateAgent(upstream, options), upstream, body, options, signal)
            : await requestHttp2(session, authorityOf(upstream), body, options, signal)
        const isDatagram = false
        // With `acceptsEncoded`, the reply's records may stay in wire format instead of being decoded.
        return readResponse(reply, isDatagram, options.acceptsEncoded)
      } catch (cause) {
        // The connection may be dead, so let the next query open a new one.
        if (cause instanceof TimeoutError) forgetSession(upstream, sessionPromise)
        return toErrorResult(cause)
      } finally {
        requestsInFlight.delete(request)
        if (isClosed) destroyAgentsIfIdle()
      }
    },
    close() {
      for (const sessionPromise of sessions.values())
        void sessionPromise.then((session) => session?.close()).catch(() => {})
      sessions.clear()
      isClosed = true
      destroyAgentsIfIdle()
    },
  }
}

/**
 * Opens an HTTP/2 session, or returns `undefined` if the upstream did not negotiate HTTP/2. Calls `forgetSession` when
 * the session can no longer be used.
 */
async function openSession(
  tlsCache: UpstreamTlsCache,
  upstream: Upstream,
  options: ExchangeOptions,
  forgetSession: () => void,
): SessionPromise {
  try {
    const socket = await openTls(tlsCache, upstream, options)
    if (socket.alpnProtocol !== 'h2') {
      socket.destroy()
      return undefined
    }
    const session = connectHttp2(`https://${authorityOf(upstream)}`, { createConnection: () => socket })
    // Close the session once it has been idle for `expireMs`.
    session.setTimeout(options.expireMs, () => session.close())
    session.on('error', () => session.destroy())
    session.on('goaway', forgetSession)
    session.on('close', forgetSession)
    session.unref()
    return session
  } catch (cause) {
    forgetSession()
    throw cause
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

function requestHttp2(
  session: ClientHttp2Session,
  authority: string,
  body: Buffer,
  options: ExchangeOptions,
  signal: AbortSignal,
): Promise<Buffer> {
  const isGet = options.method === 'GET'
  return new Promise((resolve, reject) => {
    const requestHeaders: OutgoingHttpHeaders = {
      ':method': isGet ? 'GET' : 'POST',
      ':authority': authority,
      ':path': isGet ? `${path}?dns=${body.toString('base64url')}` : path,
      accept: contentType,
    }
    if (!isGet) requestHeaders['content-type'] = contentType
    const stream = session.request(requestHeaders, { signal })
    const timer = setTimeout(() => {
      stream.destroy(new TimeoutError())
      // The connection may be dead, so close it and let later queries open a new one.
      session.close()
    }, options.timeoutMs)
    stream.on('response', (headers) => readBody(stream, headers[':status']).then(resolve, reject))
    stream.on('error', reject)
    stream.on('close', () => {
      clearTimeout(timer)
      if (!stream.readableEnded) reject(new Error('EOF'))
    })
    stream.end(isGet ? undefined : body)
  })
}

function requestHttp1(
  agent: Agent,
  upstream: Upstream,
  body: Buffer,
  options: ExchangeOptions,
  signal: AbortSignal,
): Promise<Buffer> {
  const isGet = options.method === 'GET'
  return new Promise((resolve, reject) => {
    const request = httpsRequest({
      host: upstream.address,
      port: upstream.port,
      ...(upstream.serverName === undefined ? {} : { servername: upstream.serverName }),
      method: isGet ? 'GET' : 'POST',
      path: isGet ? `${path}?dns=${body.toString('base64url')}` : path,
      headers: { accept: contentType, ...(isGet ? {} : { 'content-type': contentType }) },
      agent,
      signal,
    })
    const timer = setTimeout(() => {
      reject(new TimeoutError())
      request.destroy()
    }, options.timeoutMs)
    request.on('error', reject)
    request.on('close', () => clearTimeout(timer))
    request.on('response', (response) => readBody(response, response.statusCode).then(resolve, reject))
    request.end(isGet ? undefined : body)
  })
}

/** Reads a response body. Rejects if it exceeds the maximum size of a DNS message, or if the status is not 200. */
async function readBody(body: AsyncIterable<Buffer>, status: number | undefined): Promise<Buffer> {
  let message = Buffer.alloc(0)
  for await (const chunk of body) {
    message = Buffer.concat([message, chunk])
    if (message.length <= 65_535) continue
    // Throwing from the loop resets the stream. Wait for the next event loop turn first, because a reset while Node's
    // HTTP/2 library (nghttp2) is still parsing the stream's data causes a use-after-free.
    await nextTurn()
    throw new Error('response is larger than a DNS message')
  }
  if (status !== 200) throw new Error(`http status ${status}`)
  return message
}

class TimeoutError extends Error {
  override readonly message = 'i/o timeout'
}

/** Converts an exception to a result. `wasCached: false` means that it is not attributed to a stale connection. */
function toErrorResult(cause: unknown): ExchangeResult {
  const error = cause instanceof Error ? cause.message : String(cause)
  return { kind: 'error', error, isTimeout: cause instanceof TimeoutError, wasCached: false }
}

function authorityOf({ address, port, serverName }: Upstream): string {
  const host = serverName ?? (address.includes(':') ? `[${address}]` : address)
  return port === 443 ? host : `${host}:${port}`
}
