// Sends one DNS-over-HTTPS request (RFC 8484) over HTTP/2 or HTTP/1.1, for exchange-https.ts, which manages the
// connections. Both functions take the encoded query as `body`, and resolve to the encoded response.

import type { ClientHttp2Session, OutgoingHttpHeaders } from 'node:http2'
import { type Agent, request as httpsRequest } from 'node:https'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { ExchangeOptions, Upstream } from '@kubewire/dns-core'

const contentType = 'application/dns-message'
const path = '/dns-query'

export function requestHttp2(
  session: ClientHttp2Session,
  authority: string,
  body: Buffer,
  options: ExchangeOptions,
  signal: AbortSignal,
): Promise<Buffer> {
  const isGet = options.method === 'GET'
  return new Promise((resolve, reject) => {
    const requestHeaders: OutgoingHttpHeaders = {
      ':method': isGet ? 'GET' : 'POST',
      ':authority': authority,
      ':path': isGet ? `${path}?dns=${body.toString('base64url')}` : path,
      accept: contentType,
    }
    if (!isGet) requestHeaders['content-type'] = contentType
    const stream = session.request(requestHeaders, { signal })
    const timer = setTimeout(() => {
      stream.destroy(new TimeoutError())
      // The connection may be dead, so close it and let later queries open a new one.
      session.close()
    }, options.timeoutMs)
    stream.on('response', (headers) => readBody(stream, headers[':status']).then(resolve, reject))
    stream.on('error', reject)
    stream.on('close', () => {
      clearTimeout(timer)
      if (!stream.readableEnded) reject(new Error('EOF'))
    })
    stream.end(isGet ? undefined : body)
  })
}

export function requestHttp1(
  agent: Agent,
  upstream: Upstream,
  body: Buffer,
  options: ExchangeOptions,
  signal: AbortSignal,
): Promise<Buffer> {
  const isGet = options.method === 'GET'
  return new Promise((resolve, reject) => {
    const request = httpsRequest({
      host: upstream.address,
      port: upstream.port,
      method: isGet ? 'GET' : 'POST',
      path: isGet ? `${path}?dns=${body.toString('base64url')}` : path,
      headers: { accept: contentType, ...(isGet ? {} : { 'content-type': contentType }) },
      agent,
      signal,
    })
    const timer = setTimeout(() => {
      reject(new TimeoutError())
      request.destroy()
    }, options.timeoutMs)
    request.on('error', reject)
    request.on('close', () => clearTimeout(timer))
    request.on('response', (response) => readBody(response, response.statusCode).then(resolve, reject))
    request.end(isGet ? undefined : body)
  })
}

/** Reads a response body. Rejects if it exceeds the maximum size of a DNS message, or if the status is not 200. */
async function readBody(body: AsyncIterable<Buffer>, status: number | undefined): Promise<Buffer> {
  let message = Buffer.alloc(0)
  for await (const chunk of body) {
    message = Buffer.concat([message, chunk])
    if (message.length <= 65_535) continue
    // Throwing from the loop resets the stream. Wait for the next event loop turn first, because a reset while Node's
    // HTTP/2 library (nghttp2) is still parsing the stream's data causes a use-after-free.
    await nextTurn()
    throw new Error('response is larger than a DNS message')
  }
  if (status !== 200) throw new Error(`http status ${status}`)
  return message
}

export class TimeoutError extends Error {
  override readonly message = 'i/o timeout'
}
