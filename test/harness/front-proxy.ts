// A reverse proxy that gives an HTTP/1.1 server TLS and HTTP/2. When the server cuts a connection, so does the proxy.

import http, { type IncomingHttpHeaders, type IncomingMessage } from 'node:http'
import { createSecureServer, type Http2ServerRequest } from 'node:http2'
import https from 'node:https'
import type { Writable } from 'node:stream'
import { keyPair } from './cluster-pki.ts'
import { type Listening, listen } from './listen.ts'

/** A request or response of HTTP/1.1 or HTTP/2. */
export type Request = IncomingMessage | Http2ServerRequest
export type Response = Writable & { writeHead(status: number, headers: IncomingHttpHeaders): unknown }

/** Speaks nothing but HTTP/2, with a certificate from the intermediate CA. */
export async function startFrontProxy(upstream: string): Promise<Listening> {
  const server = createSecureServer(keyPair('server'), (request, response) => {
    const { remotePort } = request.socket
    const cut = (): void => void [...front.sockets].find((socket) => socket.remotePort === remotePort)?.destroy()
    relay(upstream + request.url, request, response, cut)
  })
  const front = await listen(server, 'https')
  return front
}

/** Answers a request with the response from a URL. */
export function relay(
  url: string,
  request: Request,
  response: Response,
  onCut: () => void = () => response.destroy(),
): void {
  const options = {
    method: request.method,
    headers: endToEnd(request.headers),
    agent: false,
    ca: [keyPair('ca').cert, keyPair('root').cert],
  }
  const forwarded = (url.startsWith('https:') ? https : http).request(url, options)
  let isAbandoned = false
  const fail = (): void => void (isAbandoned || onCut())
  forwarded.on('error', fail).on('response', (answer) => {
    response.writeHead(answer.statusCode ?? 502, endToEnd(answer.headers))
    answer.on('error', fail).pipe(response)
  })
  response.once('close', () => {
    isAbandoned = true
    forwarded.destroy()
  })
  request.pipe(forwarded)
}

function endToEnd(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const hopByHop = /^(?::|host$|connection$|keep-alive$|transfer-encoding$)/
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !hopByHop.test(name)))
}
