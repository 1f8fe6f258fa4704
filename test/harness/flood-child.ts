// The client of flood.ts, as a process so that it can run in a daemon's namespace. It sends one bounded load from
// 127.0.0.2, keeps it open, and prints the statuses that ordinary requests from 127.0.0.1 get meanwhile.

import { once } from 'node:events'
import { get } from 'node:http'
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2'
import { get as getOverTls } from 'node:https'
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { Flood } from './flood.ts'

const { load, url, probes, headers = {}, bodyBytes = 0 }: Flood = JSON.parse(process.argv[2] ?? '')
const { port, protocol, pathname, search } = new URL(url)
const path = pathname + search
const ignore = (): void => {}

function dial(alpn = 'http/1.1'): Socket {
  const options = { host: '127.0.0.1', port: Number(port), localAddress: '127.0.0.2' }
  const tls = { ...options, rejectUnauthorized: false, ALPNProtocols: [alpn] }
  return (protocol === 'https:' ? connectTls(tls) : connect(options)).on('error', ignore)
}

/** Writes `text` on each of `count` connections, and reads nothing. */
async function send(count: number, text: string): Promise<void> {
  const bytes = Buffer.from(text)
  const write = (socket: Socket) => new Promise((done) => socket.on('close', done).write(bytes, done))
  await Promise.all(Array.from({ length: count }, () => write(dial())))
}

/** Opens 250 streams on each of 50 connections at once. Their flow control lets no response through. */
async function openStreams(more: object, body?: Buffer): Promise<void> {
  const options = { createConnection: () => dial('h2'), settings: { initialWindowSize: 0 } }
  const sessions = Array.from({ length: 50 }, () => connectHttp2(url, options).on('error', ignore))
  await Promise.all(sessions.map((session) => once(session, 'remoteSettings')))
  const burst = async (session: ClientHttp2Session): Promise<void> => {
    const closed = new Promise((done) => session.on('close', done))
    const open = () =>
      new Promise((done) => {
        const stream = session.request({ ':path': path, ...headers, ...more }, { endStream: body === undefined })
        stream.on('error', ignore).on('close', done)
        if (body === undefined) stream.on('response', done)
        else stream.write(body, done)
      })
    await Promise.race([Promise.all(Array.from({ length: 250 }, open)), closed])
  }
  await Promise.all(sessions.map(burst))
}

const head = (method: string, more: object): string => {
  const lines = Object.entries({ host: 'a', ...headers, ...more }).map(([name, value]) => `${name}: ${value}\r\n`)
  return `${method} ${path} HTTP/1.1\r\n${lines.join('')}\r\n`
}
const post = (body: string): string => head('POST', { 'content-length': body.length }) + body
const scrape = head('GET', { 'accept-encoding': 'gzip' })

const loads: Record<Flood['load'], () => Promise<void>> = {
  '1,000 pipelined requests': () => send(1, scrape.repeat(1000)),
  '250 connections of 30 pipelined requests': () => send(250, scrape.repeat(30)),
  '600 connections with one request': () => send(600, scrape),
  '600 unfinished heads': () => send(600, head('GET', { large: 'x'.repeat(15_000) }).slice(0, -2)),
  'unfinished bodies': () => send(bodyBytes > 2 ** 20 ? 40 : 250, post('x'.repeat(bodyBytes)).slice(0, -1)),
  'bodies in chunks of one byte': () =>
    send(20, head('POST', { 'transfer-encoding': 'chunked' }) + '1\r\nx\r\n'.repeat(60_000)),
  'bodies of empty JSON objects': () => send(4, post(`[${'{},'.repeat(bodyBytes / 3 - 2)}{}]`)),
  'unread HTTP/2 responses': () => openStreams({}),
  'HTTP/2 streams with large headers': () => openStreams({ large: 'x'.repeat(3000) }),
  'unfinished HTTP/2 bodies': () => openStreams({ ':method': 'POST' }, Buffer.alloc(bodyBytes)),
}

async function statusOf(probe: string): Promise<number> {
  const request = (probe.startsWith('https:') ? getOverTls : get)(probe, { headers, rejectUnauthorized: false })
  const [response] = await once(request, 'response')
  await once(response.resume(), 'end')
  return response.statusCode
}

await loads[load]()
const statuses: number[] = []
for (const probe of probes) statuses.push(await statusOf(probe).catch(() => 0))
process.stdout.write(JSON.stringify(statuses), () => process.exit())
