// Handles a single request and its response on an HTTP/2 stream, for http2.ts.

import { type ClientHttp2Stream, constants } from 'node:http2'
import { PassThrough } from 'node:stream'
import { abortError } from './cancellable.ts'
import { connectionError, errorCode, type WireRequest, type WireResponse } from './connection.ts'

/** A request in flight. */
export interface Http2Exchange {
  readonly response: Promise<WireResponse>
  /**
   * If the response is complete, moves its buffered data out of Node's stream, which would discard it when the
   * connection ends.
   */
  saveBodyIfComplete(): void
  /** Fails the request or the response body, unless the response is already complete. */
  fail(error: Error): void
}

/**
 * Sends the request body and starts reading the response.
 *
 * Resetting a stream while nghttp2 is parsing its data causes a use-after-free in Node (seen with 20.20). The caller
 * therefore reads the response from a separate stream, `body`, which it can destroy at any time. `stream` is reset only
 * in the next turn of the event loop.
 *
 * An exchange ends in one of four ways:
 *
 * - Complete: the `end` listener of `stream` ends `body`.
 * - Reset by the server: `onStreamFailure` destroys `body` with the error.
 * - Connection lost or idle timeout: the connection or the timer calls `fail`, which destroys an incomplete `body`.
 * - Cancelled by the signal or the reader: `cancel` destroys `body`.
 */
export function startExchange(stream: ClientHttp2Stream, request: WireRequest): Http2Exchange {
  const { signal, idleTimeoutMs = 0 } = request
  const body = new PassThrough()
  let hasResponse = false
  // True if the headers have arrived and the stream was neither reset (`rstCode`) nor destroyed. The `end` event
  // alone does not prove success: a stream also ends when it is cancelled or its socket closes.
  const isIntact = (): boolean => hasResponse && !stream.rstCode && !stream.destroyed
  const saveBodyIfComplete = (): void => {
    if (!body.writable || !stream.closed || !isIntact()) return
    stream.unpipe(body)
    for (let chunk = stream.read(); chunk !== null; chunk = stream.read()) body.write(chunk)
    body.end()
  }
  const fail = (error: Error): void => {
    saveBodyIfComplete()
    if (!body.writableEnded) body.destroy(error)
  }
  const cancel = (): void => void body.destroy(abortError())
  const onStreamFailure = (error: Error = connectionLostError()): void => {
    const isRefused = stream.rstCode === constants.NGHTTP2_REFUSED_STREAM
    if (isRefused) fail(connectionError('REFUSED_STREAM', 'the API server refused the HTTP/2 stream'))
    else fail(errorCode(error) === 'ERR_HTTP2_STREAM_CANCEL' ? connectionLostError() : error)
  }
  signal.addEventListener('abort', cancel)
  // `body` closes after success, failure or cancellation, so this releases the stream in every case.
  body.once('close', () => {
    signal.removeEventListener('abort', cancel)
    setImmediate(() => {
      stream.close(constants.NGHTTP2_CANCEL)
      stream.destroy()
    })
  })
  // `close` also follows a complete response, which `fail` leaves untouched.
  stream.on('error', onStreamFailure).once('close', onStreamFailure)
  // This `end` listener must run before Node's own, which destroys the stream and so makes `isIntact` false.
  stream.once('end', () => (isIntact() ? body.end() : onStreamFailure()))
  stream.pipe(body, { end: false })
  // A timeout of 0, the default, disables the timer.
  stream.setTimeout(idleTimeoutMs, () => fail(connectionError('ETIMEDOUT', `no data for ${idleTimeoutMs} ms`)))
  if (request.body !== undefined) stream.end(request.body)
  const response = new Promise<WireResponse>((resolve, reject) => {
    body.on('error', reject)
    stream.once('response', (headers) => {
      hasResponse = true
      resolve({ statusCode: headers[':status'] ?? 0, headers, body, cancel })
    })
  })
  return { response, saveBodyIfComplete, fail }
}

/** Creates the error for a request whose stream or connection was closed. */
export function connectionLostError(): Error {
  return connectionError('ECONNRESET', 'the HTTP/2 stream or connection was closed')
}
