// A reverse proxy between the ingress controller and the API server of the demo cluster (`kubewire up`). Without root,
// the demo's mock Pods listen on loopback addresses instead of their Pod IPs, so this proxy rewrites the EndpointSlices
// in responses to those addresses. Other objects and the client's credentials pass unchanged.

import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createServer, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream'
import type { EndpointSlice } from '@kubewire/kube-model'
import type { DemoApiServer } from './api-server.ts'

type RewriteSlice = (slice: EndpointSlice) => EndpointSlice

/** Starts the proxy on a free loopback port. `rewriteSlice` rewrites one slice. */
export async function startSliceRewritingProxy(
  api: DemoApiServer,
  rewriteSlice: RewriteSlice,
): Promise<{ url: string; close(): Promise<void> }> {
  const server = createServer(api.certificate, (incoming, response) => {
    const { method, url: path = '' } = incoming
    const hasSlices = path.includes('/endpointslices')
    // Request EndpointSlices as uncompressed JSON, so that they can be rewritten.
    const headers = {
      ...incoming.headers,
      ...(hasSlices && { accept: 'application/json', 'accept-encoding': 'identity' }),
    }
    const upstreamRequest = request({
      host: '127.0.0.1',
      port: api.port,
      ca: api.certificate.cert,
      method,
      path,
      headers,
    })
    upstreamRequest.once('response', (upstreamResponse) => {
      // Drop Content-Length, because rewriting changes the length. Flush the headers, because a watch may stay silent.
      const { 'content-length': _length, ...rest } = upstreamResponse.headers
      response.writeHead(upstreamResponse.statusCode ?? 502, rest).flushHeaders()
      pipeline(hasSlices ? rewrittenLines(upstreamResponse, rewriteSlice) : upstreamResponse, response, () => {})
    })
    upstreamRequest.on('error', () => response.destroy())
    response.once('close', () => upstreamRequest.destroy())
    incoming.pipe(upstreamRequest)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: async () => server.close().closeAllConnections(),
  }
}

/** Rewrites the slices in a response, line by line. A list is one line of JSON, and a watch has one line per event. */
async function* rewrittenLines(input: IncomingMessage, rewriteSlice: RewriteSlice): AsyncGenerator<string> {
  for await (const line of createInterface({ input })) {
    // Recognize a slice at any depth by its `addressType`, because the items of a list have no `kind`.
    const rewritten: unknown = JSON.parse(line, (_key, value) =>
      value?.addressType && value.metadata ? rewriteSlice(value) : value,
    )
    yield `${JSON.stringify(rewritten)}\n`
  }
}
