// Clients that work on a direct connection and through nginx. Each resolves with the status, headers, text and trailers.

import { once } from 'node:events'
import http from 'node:http'
import http2 from 'node:http2'
import { setTimeout as sleep } from 'node:timers/promises'
import { mustRun } from '../../../harness/process.ts'
import { addresses } from '../addresses.ts'
import { application } from './backends.ts'

export const viaNginx = (name) => ({ host: `${name}.victim.test`, address: '127.0.0.1', port: 80, tlsPort: 443 })
export const direct = (name, port) => ({ ...viaNginx(name), address: addresses.victim, port, tlsPort: port })

const deadline = () => AbortSignal.timeout(15_000)

/** An event stream ends only after its first event has arrived, so a proxy that buffers it never finishes. */
async function readBody(stream, onChunk = () => {}) {
  let text = ''
  for await (const chunk of stream) {
    text += chunk
    if (text === 'data: first\n\n') application.finishEvents()
    await onChunk()
  }
  return text
}

/** Pauses between the parts, because nginx gives a length to a body that arrives with the headers. */
async function writeBody(request, parts, { expect }) {
  if (expect) await once(request, 'continue')
  for (const part of parts) {
    request.write(part)
    await sleep(5)
  }
}

function openHttp1({ host, address, port }, { headers, ...options }) {
  return http.request({
    host: address,
    port,
    headers: { host, ...headers },
    agent: false,
    signal: deadline(),
    ...options,
  })
}

export async function sendHttp1(
  to,
  { parts = [], method = parts.length ? 'POST' : 'GET', path = '/', headers = {}, trailers } = {},
) {
  const request = openHttp1(to, { method, path, headers })
  const send = async () => {
    await writeBody(request, parts, headers)
    if (trailers) request.addTrailers(trailers)
    request.end()
  }
  const [[response]] = await Promise.all([once(request, 'response'), send()])
  const text = await readBody(response)
  return { status: response.statusCode, headers: response.headers, text, trailers: response.trailers }
}

async function exchangeHttp2({ host, address, tlsPort }, requestHeaders, send, onChunk) {
  const session = http2.connect(`https://${address}:${tlsPort}`, { servername: host, rejectUnauthorized: false })
  try {
    const stream = session
      .on('error', () => {})
      .request({ ':authority': host, ...requestHeaders }, { signal: deadline() })
    const [headers, trailers] = [{}, {}]
    stream.on('response', (fields) => Object.assign(headers, fields))
    stream.on('trailers', (fields) => Object.assign(trailers, fields))
    const [text] = await Promise.all([readBody(stream, () => onChunk?.(stream)), send(stream)])
    return { status: headers[':status'], headers, text, trailers }
  } finally {
    session.destroy()
  }
}

export function sendHttp2(to, { parts = [], method = parts.length ? 'POST' : 'GET', path = '/', headers = {} } = {}) {
  return exchangeHttp2(to, { ':method': method, ':path': path, ...headers }, async (stream) => {
    await writeBody(stream, parts, headers)
    stream.end()
  })
}

/** A bidirectional stream that sends each message only after the reply to the previous one. */
export function streamGrpc(to) {
  const messages = ['\0\0\0\0\x01a', '\0\0\0\0\x01b']
  const headers = {
    ':method': 'POST',
    ':path': '/echo.Echo/Stream',
    'content-type': 'application/grpc',
    te: 'trailers',
  }
  const sendNext = (stream) => {
    if (messages.length > 0) stream.write(messages.shift())
    else stream.end()
  }
  return exchangeHttp2(to, headers, sendNext, sendNext)
}

/** The text is the echo of one frame in hex, or empty if the connection has closed. */
export async function openWebSocket(to, { quietMs = 0 } = {}) {
  const headers = { connection: 'keep-alive, Upgrade', upgrade: 'websocket', 'sec-websocket-protocol': 'chat' }
  const request = openHttp1(to, { headers }).end()
  const [response, socket] = await Promise.race([once(request, 'upgrade'), once(request, 'response')])
  const echo =
    socket &&
    new Promise((resolve) =>
      socket
        .on('error', () => {})
        .on('data', resolve)
        .on('close', () => resolve('')),
    )
  await sleep(quietMs)
  socket?.write(Buffer.from('8182000000006869', 'hex'))
  const text = (await echo)?.toString('hex')
  request.destroy()
  socket?.destroy()
  return { status: response.statusCode, headers: response.headers, text, trailers: {} }
}

export async function runCurl({ host, address, port }, { flags, input = '' }) {
  const format = '\t%{http_code}\t%{header_json}'
  const args = [
    '-sS',
    '-m15',
    '--noproxy',
    '*',
    '-w',
    format,
    '-H',
    `Host: ${host}`,
    ...flags,
    `http://${address}:${port}/curl`,
  ]
  const [text, status, headers] = (await mustRun({ program: 'curl', args, input })).split('\t')
  return { status: Number(status), headers: JSON.parse(headers), text, trailers: {} }
}
