// What a response says: its decompressed body, the Status of a failure, and its warnings.

import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { type Status, statusOf } from '../../api/status.ts'
import type { WireResponse } from '../transport/connection.ts'
import { parseRetryAfter } from './retry-after.ts'

/** Most of an error body worth reading. */
const errorBodyBytes = 64 * 1024
/** Each chunk is a round trip to the thread pool, and memory that only a garbage collection frees. */
const gunzipChunkBytes = 32 * 1024

/** The chunks of the body. Throws what `asError` returns if the body is cut off. */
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

/** The Status of a response that is not 2xx. */
export async function readStatus(response: WireResponse, nowMs: number): Promise<Status> {
  const pieces: Buffer[] = []
  let size = 0
  for await (const chunk of readBody(response, (thrown) => thrown)) {
    pieces.push(chunk)
    size += chunk.length
    if (size > errorBodyBytes) break
  }
  return statusOfAnswer(response, Buffer.concat(pieces).toString('utf8'), nowMs)
}

/** The texts of the `Warning` headers with code 299, which is the one that Kubernetes uses (RFC 7234 §5.5). */
export function readWarnings({ headers }: WireResponse): readonly string[] {
  const warnings = Buffer.from(headers.warning ?? '', 'latin1').toString('utf8')
  return [...warnings.matchAll(/\b299 \S+ "((?:[^"\\]|\\.)*)"/g)].map(([, text = '']) => text.replace(/\\(.)/g, '$1'))
}

// kube-apiserver's own throttle and proxies answer with plain text or HTML: read a Status only where JSON is declared.
function statusOfAnswer(response: WireResponse, text: string, nowMs: number): Status {
  const code = response.statusCode
  const isJson = /\bjson\b/.test(response.headers['content-type'] ?? '')
  let status: Status = { message: text.trim().slice(0, 200) }
  try {
    if (isJson) status = statusOf(JSON.parse(text))
  } catch {
    // Half a body of an error is still that error.
  }
  const { 'retry-after': retryAfter, date } = response.headers
  const seconds = Math.max(status.retryAfterSeconds ?? 0, parseRetryAfter(retryAfter, date, nowMs))
  return { ...status, code, ...(seconds > 0 ? { retryAfterSeconds: seconds } : {}) }
}
