// `ApiRequest`, the authenticated request that `serveRequest` passes to the handlers.

import type { IncomingMessage } from 'node:http'
import { ApiStatusError } from '../api-status.ts'
import type { User } from '../users.ts'
import { maxBodyBytes } from './body-limit.ts'

/** A request, independent of the connection that it arrived on. */
export interface ApiRequest {
  readonly method: string
  readonly path: string
  readonly query: URLSearchParams
  readonly user: User
  readonly userAgent: string
  readonly contentType: string
  readonly accept: string | undefined
  readonly headers: { readonly [name: string]: string | readonly string[] | undefined }
  /** Reads the whole body. Rejects with a 413 error if it is too large. */
  readBody(): Promise<Uint8Array>
}

/** Creates an `ApiRequest` from Node's request. The body is read only on demand. */
export function createApiRequest(message: IncomingMessage, url: URL, query: URLSearchParams, user: User): ApiRequest {
  const { headers } = message
  return {
    method: message.method ?? 'GET',
    path: url.pathname,
    query,
    user,
    userAgent: headers['user-agent'] ?? '',
    contentType: headers['content-type'] ?? '',
    accept: headers.accept,
    headers,
    readBody: () => readLimitedBody(message),
  }
}

async function readLimitedBody(message: IncomingMessage): Promise<Uint8Array> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of message as AsyncIterable<Buffer>) {
    bytes += chunk.length
    // An oversized body is read to its end and discarded. Leaving the loop would destroy the connection before the 413
    // is sent.
    if (bytes <= maxBodyBytes) chunks.push(chunk)
  }
  if (bytes <= maxBodyBytes) return Buffer.concat(chunks)
  throw new ApiStatusError({
    code: 413,
    reason: 'RequestEntityTooLarge',
    message: `Request entity too large: limit is ${maxBodyBytes}`,
  })
}
