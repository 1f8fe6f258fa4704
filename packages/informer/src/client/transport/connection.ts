// The interface that HTTP/1.1 and HTTP/2 connections implement for the connection pool, and their error codes.

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import type { Readable } from 'node:stream'

/** An HTTP request with its final headers, ready to send. */
export interface WireRequest {
  readonly method: string
  /** The URL path and query string. */
  readonly path: string
  readonly headers: OutgoingHttpHeaders
  readonly body: string | undefined
  /** Aborts the request, including the reading of the response body. */
  readonly signal: AbortSignal
  /** Fails the request with `ETIMEDOUT` after this long without data. `undefined` disables the timeout. */
  readonly idleTimeoutMs: number | undefined
}

/** A response whose headers have arrived. */
export interface WireResponse {
  readonly statusCode: number
  readonly headers: IncomingHttpHeaders
  /** The caller must read this stream to its end or call `cancel`. The stream fails if the response is truncated. */
  readonly body: Readable
  /** Discards the rest of the body. */
  cancel(): void
}

/** An open connection. While it is idle, it does not keep the process alive. */
export interface HttpConnection {
  /** True for HTTP/2, which carries many requests at once. */
  readonly isMultiplexed: boolean
  /** Resolves when the socket is closed. */
  readonly closed: Promise<unknown>
  /** Reports whether the connection can take another request now. Check it before calling `send`. */
  canSend(): boolean
  /** Resolves when the response headers arrive. */
  send(request: WireRequest): Promise<WireResponse>
  /** Stops accepting requests, and closes the connection when the open ones have finished. */
  closeWhenIdle(): void
  /** Closes the connection immediately, which fails its open requests. */
  destroy(): void
}

/**
 * Creates an error with a Node-style `code`. `ECONNRESET` means that the connection or stream was lost, and
 * `ETIMEDOUT` that a time limit has passed. `REFUSED_STREAM` means that the server did not process the request.
 */
export function connectionError(code: 'ECONNRESET' | 'ETIMEDOUT' | 'REFUSED_STREAM', message: string): Error {
  return Object.assign(new Error(message), { code })
}

/** Returns the `code` of an error, or an empty string if it has none. */
export function errorCode(thrown: unknown): string {
  return typeof thrown === 'object' && thrown !== null && 'code' in thrown ? String(thrown.code) : ''
}
