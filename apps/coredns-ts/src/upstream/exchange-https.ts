// The DNS-over-HTTPS client (RFC 8484), for the `https://` upstreams of the `forward` plugin. Queries to an upstream
// share one HTTP/2 connection. If the upstream does not support HTTP/2, they use HTTP/1.1.

import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import { Agent } from 'node:https'
import type { TLSSocket } from 'node:tls'
import {
  type ExchangeOptions,
  type ExchangeResult,
  encodeQuery,
  type Query,
  readResponse,
  type Upstream,
} from '@kubewire/dns-core'
import { authorityOf, buildRequest, requestHttp1, requestHttp2, TimeoutError } from './https-request.ts'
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
      let session: ClientHttp2Session | undefined
      try {
        session = await sessionPromise
        signal.throwIfAborted()
        // RFC 8484 §4.1: use message ID 0, so that HTTP caches can work.
        const httpRequest = buildRequest(upstream, Buffer.from(encodeQuery({ ...query, id: 0 })), options)
        const { status, body } =
          session === undefined
            ? await requestHttp1(getOrCreateAgent(upstream, options), upstream, httpRequest, signal)
            : await requestHttp2(session, httpRequest, signal)
        const isDatagram = false
        // With `acceptsEncoded`, the reply's records may stay in wire format instead of being decoded.
        const result = readResponse(body, isDatagram, options.acceptsEncoded)
        // COMPAT: a DNS message counts whatever the status is.
        return result.kind === 'error' && status !== 200 ? { ...result, error: `http status ${status}` } : result
      } catch (cause) {
        // The connection may be dead, so let the next query open a new one. Over HTTP/1.1, the request has closed its own.
        if (cause instanceof TimeoutError && session !== undefined) forgetSession(upstream, sessionPromise)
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

/** Converts an exception to a result. `wasCached: false` means that it is not attributed to a stale connection. */
function toErrorResult(cause: unknown): ExchangeResult {
  const error = cause instanceof Error ? cause.message : String(cause)
  return { kind: 'error', error, isTimeout: cause instanceof TimeoutError, wasCached: false }
}
