// Reads HTTP responses for `createHttpClient`: the decompressed body, the `Status` of a failed request, and `Warning`
// headers.

import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { type Status, statusOf } from '../../api/status.ts'
import type { WireResponse } from '../transport/connection.ts'
import { parseRetryAfter } from './retry-after.ts'

/** Reading an error response stops once more than this many bytes have been read. */
const maxErrorBodyBytes = 64 * 1024
/**
 * The size of decompressed chunks is a trade-off: each chunk costs a round trip to the thread pool, and its memory is
 * freed only by garbage collection.
 */
const gunzipChunkBytes = 32 * 1024

/** Yields the decompressed chunks of the body. If reading fails, throws the result of `asError`. */
export async function* readBody(response: WireResponse, asError: (thrown: unknown) => unknown): AsyncGenerator<Buffer> {
  const { body, headers } = response
  try {
    const isGzip = headers['content-encoding'] === 'gzip'
    // `pipeline` requires a callback. It can ignore errors, because iterating over the stream throws them.
    yield* isGzip ? pipeline(body, createGunzip({ chunkSize: gunzipChunkBytes }), () => undefined) : body
  } catch (thrown) {
    throw asError(thrown)
  } finally {
    response.cancel()
  }
}

/**
 * Reads the Kubernetes `Status` of a response that is not 2xx. `nowMs` converts a Retry-After date to a delay if the
 * response has no `Date` header.
 */
export async function readStatus(response: WireResponse, nowMs: number): Promise<Status> {
  const pieces: Buffer[] = []
  let size = 0
  for await (const chunk of readBody(response, (thrown) => thrown)) {
    pieces.push(chunk)
    size += chunk.length
    if (size > maxErrorBodyBytes) break
  }
  return parseStatus(response, Buffer.concat(pieces).toString('utf8'), nowMs)
}

/** Returns the texts of the `Warning` headers with code 299, which Kubernetes uses (RFC 7234 §5.5). */
export function readWarnings({ headers }: WireResponse): readonly string[] {
  // Node decodes headers as Latin-1, but the API server sends UTF-8.
  const warnings = Buffer.from(headers.warning ?? '', 'latin1').toString('utf8')
  // A warning has the form `299 - "text"`. A backslash in the text escapes the next character.
  return [...warnings.matchAll(/\b299 \S+ "((?:[^"\\]|\\.)*)"/g)].map(([, text = '']) => text.replace(/\\(.)/g, '$1'))
}

// Parses the body as a `Status` only if the content type is JSON. Proxies and kube-apiserver's own throttling respond
// with plain text or HTML.
function parseStatus(response: WireResponse, text: string, nowMs: number): Status {
  const code = response.statusCode
  const isJson = /\bjson\b/.test(response.headers['content-type'] ?? '')
  let status: Status = { message: text.trim().slice(0, 200) }
  try {
    if (isJson) status = statusOf(JSON.parse(text))
  } catch {
    // The body is truncated or malformed. The HTTP status code still describes the error.
  }
  // Both the body and the Retry-After header can request a delay. The longer one applies.
  const { 'retry-after': retryAfter, date } = response.headers
  const seconds = Math.max(status.retryAfterSeconds ?? 0, parseRetryAfter(retryAfter, date, nowMs))
  return { ...status, code, ...(seconds > 0 ? { retryAfterSeconds: seconds } : {}) }
}
