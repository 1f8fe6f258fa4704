// An HTTP/2 front for a plain API server, with one fault.

import { createSecureServer, type Http2ServerRequest, type Http2ServerResponse } from 'node:http2'
import { connect, createServer, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { keyPair } from '../../harness/cluster-pki.ts'
import { relay } from '../../harness/front-proxy.ts'
import { listen } from '../../harness/listen.ts'
import type { Fault } from './cases.ts'

export const frontPort = 6443

/** Listens on every address. `onList` is called for each list of Services, streamed or not. */
export async function startFaultyFront(upstream: string, fault: Fault, onList: () => void): Promise<void> {
  let firstConnectionMs: number | undefined
  const isWithin = (ms = 0): boolean => performance.now() - (firstConnectionMs ?? 0) < ms

  const answer = async (request: Http2ServerRequest, response: Http2ServerResponse): Promise<void> => {
    const { pathname, searchParams } = new URL(request.url, upstream)
    const isList = request.method === 'GET' && (!searchParams.has('watch') || searchParams.has('sendInitialEvents'))
    // With a limit of one, our client only checks where the server's history stands.
    const isServiceList = isList && pathname.endsWith('/services') && searchParams.get('limit') !== '1'
    if (isWithin(fault.throttlesForMs)) return void response.writeHead(429, { 'retry-after': '1' }).end()
    if (isServiceList) onList()
    if (isServiceList && fault.pausesReaderMs && isWithin(fault.pausesReaderMs / 2)) {
      const { session } = request.stream
      setTimeout(() => session?.destroy(), fault.pausesReaderMs / 2)
    }
    if (isServiceList) await sleep(fault.headersAfterMs ?? 0)
    if (request.stream.destroyed) return
    const body = new PassThrough()
    response.once('close', () => body.destroy())
    const writeHead = response.writeHead.bind(response)
    relay(upstream + request.url, request, Object.assign(body, { writeHead }))
    if (isServiceList) await sleep(fault.bodyAfterMs ?? 0)
    body.pipe(response)
  }
  const server = await listen(createSecureServer(keyPair('server'), answer), 'https')

  createServer({ noDelay: true }, (client) => {
    firstConnectionMs ??= performance.now()
    client.on('error', () => undefined)
    if (isWithin(fault.stallsForMs)) return
    const inner = connect({ port: server.port, host: '127.0.0.1', noDelay: true }).on('error', () => undefined)
    forward(client, inner, fault.delayMs)
    if (!isWithin(fault.resetsForMs)) return forward(inner, client, fault.delayMs)
    inner.once('data', (bytes) => {
      client.write(bytes)
      client.resetAndDestroy()
    })
  }).listen(frontPort)
}

function forward(from: Socket, to: Socket, delayMs = 0): void {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), delayMs))
  from.on('close', () => setTimeout(() => to.end(), delayMs))
}
