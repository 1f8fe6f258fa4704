// Reads HTTP responses for `createHttpClient`: the decompressed body, the `Status` of a failed request, and `Warning`
// headers.

import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { type Status, statusOf } from '../../api/status.ts'
import type { WireResponse } from '../transport/connection.ts'
import { parseRetryAfter } from './retry-after.ts'

/** Reading an error response stops after this many bytes. */
const errorBodyBytes = 64 * 1024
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
    yield* isGzip ? pipeline(body, createGunzip({ chunkSize: gunzipChunkBytes }), () => undefined) : body
  } catch (thrown) {
    throw asError(thrown)
  } finally {
    response.cancel()
  }
}

/** Reads the `Status` of a response that is not 2xx. */
export async function readStatus(response: WireResponse, nowMs: number): Promise<Status> {
  const pieces: Buffer[] = []
  let size = 0
  for await (const chunk of readBody(response, (thrown) => thrown)) {
    pieces.push(chunk)
    size += chunk.length
    if (size > errorBodyBytes) break
  }
  return statusOfResponse(response, Buffer.concat(pieces).toString('utf8'), nowMs)
}

/** Returns the texts of the `Warning` headers with code 299, which Kubernetes uses (RFC 7234 §5.5). */
export function readWarnings({ headers }: WireResponse): readonly string[] {
  const warnings = Buffer.from(headers.warning ?? '', 'latin1').toString('utf8')
  return [...warnings.matchAll(/\b299 \S+ "((?:[^"\\]|\\.)*)"/g)].map(([, text = '']) => text.replace(/\\(.)/g, '$1'))
}

// Parses the body as a `Status` only if the content type is JSON. Proxies and kube-apiserver's own throttling respond
// with plain text or HTML.
function statusOfResponse(response: WireResponse, text: string, nowMs: number): Status {
  const code = response.statusCode
  const isJson = /\bjson\b/.test(response.headers['content-type'] ?? '')
  let status: Status = { message: text.trim().slice(0, 200) }
  try {
    if (isJson) status = statusOf(JSON.parse(text))
  } catch {
    // The body is truncated or malformed. The HTTP status code still describes the error.
  }
  const { 'retry-after': retryAfter, date } = response.headers
  const seconds = Math.max(status.retryAfterSeconds ?? 0, parseRetryAfter(retryAfter, date, nowMs))
  return { ...status, code, ...(seconds > 0 ? { retryAfterSeconds: seconds } : {}) }
}
