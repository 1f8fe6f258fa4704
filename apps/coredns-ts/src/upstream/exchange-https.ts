// The DNS-over-HTTPS client (RFC 8484), for the `https://` upstreams of the `forward` plugin. Queries to an upstream
// share HTTP/2 connections. If the upstream does not support HTTP/2, they use HTTP/1.1.

import { Agent } from 'node:https'
import type { ExchangeOptions, ExchangeResult, Query, Upstream } from '@kubewire/dns-core'
import { encodeQuery, readResponse } from '@kubewire/dns-core/internal'
import { buildRequest, requestHttp1, requestHttp2, StaleConnectionError, TimeoutError } from './https-request.ts'
import { HttpsSessions } from './https-sessions.ts'
import type { UpstreamTlsCache } from './upstream-tls-cache.ts'

/** Sends queries to HTTPS upstreams. `close` closes the connections once the queries in flight have finished. */
export interface HttpsUpstreamClient {
  exchange(upstream: Upstream, query: Query, options: ExchangeOptions): Promise<ExchangeResult>
  /** Cancels the pending HTTP request for a query. */
  abandon(upstream: Upstream, query: Query): void
  close(): void
}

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
  const sessionsByUpstream = new Map<Upstream, HttpsSessions>()
  const getOrCreateSessions = (upstream: Upstream): HttpsSessions => {
    const sessions = sessionsByUpstream.get(upstream) ?? new HttpsSessions(upstream, tlsCache)
    sessionsByUpstream.set(upstream, sessions)
    return sessions
  }
  const requestsInFlight = new Set<RequestInFlight>()
  let isClosed = false
  // Destroying an agent also aborts its requests, so do nothing while any is pending. After `close`, each finishing
  // request calls this again.
  const disconnectIfIdle = (): void => {
    if (requestsInFlight.size > 0) return
    for (const sessions of sessionsByUpstream.values()) sessions.close()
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
      try {
        // RFC 8484 §4.1: use message ID 0, so that HTTP caches can work.
        const httpRequest = buildRequest(upstream, Buffer.from(encodeQuery({ ...query, id: 0 })), options)
        const { status, body } = await getOrCreateSessions(upstream).use(options, (session) => {
          signal.throwIfAborted()
          return session === undefined
            ? requestHttp1(getOrCreateAgent(upstream, options), upstream, httpRequest, signal)
            : requestHttp2(session, httpRequest, signal)
        })
        const isDatagram = false
        // With `acceptsEncoded`, the reply's records may stay in wire format instead of being decoded.
        const result = readResponse(body, isDatagram, options.acceptsEncoded)
        // COMPAT: a DNS message counts whatever the status is.
        return result.kind === 'error' && status !== 200 ? { ...result, error: `http status ${status}` } : result
      } catch (cause) {
        return toErrorResult(cause)
      } finally {
        requestsInFlight.delete(request)
        if (isClosed) disconnectIfIdle()
      }
    },
    close() {
      isClosed = true
      disconnectIfIdle()
    },
  }
}

function toErrorResult(cause: unknown): ExchangeResult {
  const error = cause instanceof Error ? cause.message : String(cause)
  return {
    kind: 'error',
    error,
    isTimeout: cause instanceof TimeoutError,
    wasCached: cause instanceof StaleConnectionError,
  }
}
