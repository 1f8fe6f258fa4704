// An upstream on loopback whose behaviour can be changed, and which records what it receives.

import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createSecureServer } from 'node:http2'
import { createServer as createHttpsServer } from 'node:https'
import { createServer, type Server, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import { frame, onFrames } from '../../dns/frames.ts'
import { questionEnd, wireRecord } from '../../dns/mock-upstream.ts'
import type { Certificate } from '../../dns/other-servers.ts'
import type { Request, Response } from '../../harness/front-proxy.ts'
import { type Behaviour, behaviours, type Reaction, respond } from './behaviours.ts'

export const upstreamAddress = '127.0.53.1'

/** `dns` is UDP and TCP on one port. */
export type Transport = 'dns' | 'tls' | 'http2' | 'http1'

/** A query as the upstream received it. */
export interface Received {
  readonly name: string
  readonly isHealthCheck: boolean
  /** The transport, flags, type, EDNS record and HTTP headers. */
  readonly form: string
  readonly atMs: number
  /** Whether the sender has to wait for its timeout. */
  readonly timesOut: boolean
}

export interface UpstreamOptions {
  readonly transport: Transport
  readonly port: number
  readonly certificate: Certificate
  /** The timeout of a forwarded query. */
  readonly timeoutMs: number
  /** The TTL of the answers that fill the cache. */
  readonly cachedSeconds: number
  onQuery(query: Received): void
  onAbandonedHandshake(): void
}

/** A running upstream. While it `fillsCache`, its answers have another address than later. */
export interface FailingUpstream {
  behave(behaviour: Behaviour | 'fillsCache'): Promise<void>
}

const healthCheckTimeoutMs = 1000
const typeNs = 2

/** Creates an upstream whose port is closed. Close it again with `behave('closed')`. */
export function createFailingUpstream(options: UpstreamOptions): FailingUpstream {
  let behaviour: Behaviour | 'fillsCache' = 'closed'
  let close: (() => Promise<void>) | undefined
  const receive: Receive = (query, via, react) => {
    const isHealthCheck = asksForNs(query)
    const isDatagram = via === 'udp'
    const timeoutMs = isHealthCheck ? healthCheckTimeoutMs : options.timeoutMs
    const reaction: Reaction =
      behaviour === 'fillsCache'
        ? { reply: answerToCache(query, options.cachedSeconds) }
        : behaviours[behaviour](query, { isDatagram, timeoutMs })
    const isNoticed = reaction.hangsUp ? !isDatagram : reaction.reply !== undefined && !reaction.isUseless
    const form = `${via} ${query.toString('hex', 2, 12)} ${query.toString('hex', questionEnd(query) - 4)}`
    options.onQuery({ name: nameOf(query), isHealthCheck, form, atMs: performance.now(), timesOut: !isNoticed })
    if (reaction.delayMs === undefined) react(reaction)
    else setTimeout(() => react(reaction), reaction.delayMs).unref()
  }
  return {
    async behave(next) {
      behaviour = next
      if (next !== 'closed') close ??= await listen(options, receive)
      else {
        await close?.()
        close = undefined
      }
    },
  }
}

/** Handles a query. `via` describes how it arrived. */
type Receive = (query: Buffer, via: string, react: (reaction: Reaction) => void) => void

function answerToCache(query: Buffer, ttlSeconds: number): Buffer {
  const record = wireRecord(1, [192, 0, 2, 1])
  record.writeUInt32BE(ttlSeconds, 6)
  return respond(query, [record])
}

/** Only health checks do. */
function asksForNs(query: Buffer): boolean {
  return query.readUInt16BE(questionEnd(query) - 4) === typeNs
}

function nameOf(query: Buffer): string {
  let name = ''
  for (let at = 12; query.readUInt8(at) > 0; at += query.readUInt8(at) + 1)
    name += `${query.toString('latin1', at + 1, at + 1 + query.readUInt8(at))}.`
  return name || '.'
}

/** Resolves to the function that closes the port and all its connections. */
async function listen(options: UpstreamOptions, receive: Receive): Promise<() => Promise<void>> {
  const server = createStreamServer(options, receive)
  const sockets = new Set<Socket>()
  server.on('tlsClientError', options.onAbandonedHandshake)
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.on('error', () => socket.destroy()).on('close', () => sockets.delete(socket))
  })
  await once(server.listen(options.port, upstreamAddress), 'listening')
  const closeUdp = options.transport === 'dns' ? await listenUdp(options.port, receive) : undefined
  return async () => {
    closeUdp?.()
    server.close()
    for (const socket of sockets) socket.destroy()
    await once(server, 'close')
  }
}

async function listenUdp(port: number, receive: Receive): Promise<() => void> {
  let isOpen = true
  const socket = createSocket('udp4').on('message', (query, from) =>
    receive(query, 'udp', ({ reply }) => {
      if (isOpen && reply !== undefined) socket.send(reply, from.port, from.address)
    }),
  )
  await once(socket.bind(port, upstreamAddress), 'listening')
  return () => {
    isOpen = false
    socket.close()
  }
}

function createStreamServer({ transport, certificate, port }: UpstreamOptions, receive: Receive): Server {
  const onRequest = (request: Request, response: Response): void =>
    void serveRequest(request, response, port, receive).catch(() => response.destroy())
  if (transport === 'http2') return createSecureServer(certificate, onRequest)
  if (transport === 'http1') return createHttpsServer(certificate, onRequest)
  if (transport === 'dns') return createServer((socket) => serveConnection(socket, 'tcp', receive))
  return createTlsServer(certificate, (socket) => serveConnection(socket, describeTls(socket), receive))
}

function describeTls({ servername }: TLSSocket): string {
  return `tls(${servername || ''})`
}

function serveConnection(socket: Socket, via: string, receive: Receive): void {
  socket.on('error', () => socket.destroy())
  onFrames(socket, (query) =>
    receive(query, via, ({ reply, hangsUp }) => {
      if (hangsUp) socket.end()
      else if (reply !== undefined) socket.write(frame(reply))
    }),
  )
}

async function serveRequest(request: Request, response: Response, port: number, receive: Receive): Promise<void> {
  const { method, headers, httpVersion } = request
  const { pathname, searchParams } = new URL(request.url ?? '', 'https://upstream')
  const tls = describeTls(request.socket as TLSSocket)
  const body = await buffer(request)
  const query = method === 'GET' ? Buffer.from(searchParams.get('dns') ?? '', 'base64url') : body
  const described = {
    host: String(headers[':authority'] ?? headers.host).replace(`:${port}`, ':PORT'),
    accept: headers.accept,
    type: headers['content-type'],
    hasUserAgent: 'user-agent' in headers,
    // CoreDNS sends every health check as a POST with a random ID, which is a listed difference.
    ...(asksForNs(query) ? {} : { method, hasLength: 'content-length' in headers, id: query.readUInt16BE(0) }),
  }
  const via = `${tls} HTTP/${httpVersion} ${pathname} ${JSON.stringify(described)}`
  receive(query, via, ({ reply, hangsUp, httpStatus = 200 }) => {
    if (hangsUp) request.socket.destroy()
    if (reply === undefined) return
    response.writeHead(httpStatus, { 'content-type': 'application/dns-message' })
    response.end(reply)
  })
}
