// Sends one DNS-over-HTTPS request (RFC 8484) over HTTP/2 or HTTP/1.1, for exchange-https.ts, which manages the
// connections.

import { type ClientHttp2Session, constants, type OutgoingHttpHeaders } from 'node:http2'
import { type Agent, request as httpsRequest } from 'node:https'
import { isIPv6 } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { ExchangeOptions, Upstream } from '@kubewire/dns-core'

const contentType = 'application/dns-message'
const queryPath = '/dns-query'

/** An HTTP request that carries a DNS query. */
export interface DohRequest {
  readonly method: 'GET' | 'POST'
  /** The value of `Host` or `:authority`. */
  readonly authority: string
  readonly path: string
  readonly headers: OutgoingHttpHeaders
  readonly body: Buffer | undefined
  readonly timeoutMs: number
}

export interface DohResponse {
  readonly status: number | undefined
  readonly body: Buffer
}

/** Builds the request for an encoded query, with the headers that CoreDNS sends. */
export function buildRequest(upstream: Upstream, query: Buffer, options: ExchangeOptions): DohRequest {
  const { method = 'POST', timeoutMs } = options
  // Firewalls commonly reject requests without a User-Agent.
  const headers = { accept: contentType, 'content-type': contentType, 'user-agent': 'coredns-ts' }
  const common = { method, authority: authorityOf(upstream), timeoutMs }
  return method === 'GET'
    ? { ...common, path: `${queryPath}?dns=${query.toString('base64url')}`, headers, body: undefined }
    : { ...common, path: queryPath, headers: { ...headers, 'content-length': query.length }, body: query }
}

/** COMPAT: a server name has no port, even if the port is not 443. */
export function authorityOf({ address, port, serverName }: Upstream): string {
  const name = serverName || address
  const host = isIPv6(name) ? `[${name}]` : name
  return serverName || port === 443 ? host : `${host}:${port}`
}

export function requestHttp2(
  session: ClientHttp2Session,
  { method, authority, path, headers, body, timeoutMs }: DohRequest,
  signal: AbortSignal,
): Promise<DohResponse> {
  return new Promise((resolve, reject) => {
    const stream = session.request(
      { ':method': method, ':authority': authority, ':path': path, ...headers },
      { signal },
    )
    const timer = setTimeout(() => stream.destroy(new TimeoutError()), timeoutMs)
    let hasResponse = false
    stream.on('response', (response) => {
      hasResponse = true
      readBody(stream, response[':status']).then(resolve, reject)
    })
    // The upstream has not processed a refused stream, such as one that crossed its GOAWAY (RFC 9113 §8.7).
    stream.on('error', (error) =>
      reject(stream.rstCode === constants.NGHTTP2_REFUSED_STREAM ? new StaleConnectionError(error) : error),
    )
    stream.on('close', () => {
      clearTimeout(timer)
      // If the upstream closes the connection, a stream without a response ends as if it were complete.
      if (!hasResponse || !stream.readableEnded) reject(new Error('EOF'))
    })
    stream.end(body)
  })
}

export function requestHttp1(
  agent: Agent,
  { address, port }: Upstream,
  { method, authority, path, headers, body, timeoutMs }: DohRequest,
  signal: AbortSignal,
): Promise<DohResponse> {
  return new Promise((resolve, reject) => {
    const target = { host: address, port, method, path }
    const request = httpsRequest({ ...target, headers: { host: authority, ...headers }, agent, signal })
    const timer = setTimeout(() => {
      reject(new TimeoutError())
      request.destroy()
    }, timeoutMs)
    request.on('error', (error: NodeJS.ErrnoException) =>
      reject(request.reusedSocket && error.code === 'ECONNRESET' ? new StaleConnectionError(error) : error),
    )
    request.on('close', () => clearTimeout(timer))
    request.on('response', (response) => readBody(response, response.statusCode).then(resolve, reject))
    request.end(body)
  })
}

/** Reads a response body. Rejects if it exceeds the maximum size of a DNS message. */
async function readBody(body: AsyncIterable<Buffer>, status: number | undefined): Promise<DohResponse> {
  let message = Buffer.alloc(0)
  for await (const chunk of body) {
    message = Buffer.concat([message, chunk])
    if (message.length <= 65_535) continue
    // Throwing from the loop resets the stream. Wait for the next event loop turn first, because a reset while Node's
    // HTTP/2 library (nghttp2) is still parsing the stream's data causes a use-after-free.
    await nextTurn()
    throw new Error('response is larger than a DNS message')
  }
  return { status, body: message }
}

export class TimeoutError extends Error {
  override readonly message = 'i/o timeout'
}

/** The request met a connection that was closing or full. Repeating it does not count as another attempt. */
export class StaleConnectionError extends Error {
  constructor(cause: unknown) {
    super(cause instanceof Error ? cause.message : String(cause), { cause })
  }
}
