// What HTTP/1.1 and HTTP/2 connections have in common.

import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'
import type { Readable } from 'node:stream'

/** A request as it is sent. */
export interface WireRequest {
  readonly method: string
  /** Path and query. */
  readonly path: string
  readonly headers: OutgoingHttpHeaders
  readonly body: string | undefined
  /** Also ends the body of the response. */
  readonly signal: AbortSignal
  readonly idleTimeoutMs: number | undefined
}

/** A response whose headers have arrived. */
export interface WireResponse {
  readonly statusCode: number
  readonly headers: IncomingHttpHeaders
  /** Read it to its end, or call `cancel`. It fails if the response is cut off. */
  readonly body: Readable
  /** Drops the rest of the body, if there is any. */
  cancel(): void
}

/** An open connection. While it is idle, it does not keep the process alive. */
export interface Connection {
  readonly isMultiplexed: boolean
  /** Resolves when the socket is closed. */
  readonly closed: Promise<unknown>
  canSend(): boolean
  send(request: WireRequest): Promise<WireResponse>
  /** Takes no more requests, and closes after the open ones. */
  retire(): void
  destroy(): void
}

/** `ECONNRESET`: the connection or stream was lost. `REFUSED_STREAM`: the server did not process the request. */
export function connectionError(code: 'ECONNRESET' | 'ETIMEDOUT' | 'REFUSED_STREAM', message: string): Error {
  return Object.assign(new Error(message), { code })
}

/** The `code` of an error of Node or of `connectionError`. */
export function errorCode(thrown: unknown): string {
  return typeof thrown === 'object' && thrown !== null && 'code' in thrown ? String(thrown.code) : ''
}
