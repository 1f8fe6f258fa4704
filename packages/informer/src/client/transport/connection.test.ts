// Tests a single connection, without TLS, the pool or the HTTP client.

import { once } from 'node:events'
import http from 'node:http'
import http2 from 'node:http2'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createDial } from './dial.ts'
import { openHttp2Connection } from './http2.ts'

const never = () => new AbortController().signal
const request = (more) => ({ method: 'GET', path: '/version', headers: {}, signal: never(), ...more })
const dial = (route) => createDial({ tls: {}, env: {}, ...route })(never())
const openHttp1 = (server) => dial({ server })
const openHttp2 = (server) => openHttp2Connection(connect(server.port, server.hostname), server.origin)

async function echo(incoming, response) {
  const { method, url, headers, authority: host } = incoming
  response.writeHead(201).end(JSON.stringify({ method, url, host, ...headers, body: await text(incoming) }))
}

async function start(protocol, open, handle = echo) {
  const server = protocol.createServer(handle).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = new URL(`http://127.0.0.1:${server.address().port}`)
  const [[socket], connection] = await Promise.all([once(server, 'connection'), open(url)])
  onTestFinished(() => {
    connection.destroy()
    server.close()
  })
  return { server, socket, connection, url }
}

describe.each([
  ['2', http2, openHttp2],
  ['1.1', http, openHttp1],
])('HTTP/%s', (version, protocol, open) => {
  it('sends the host, the headers and the body', async () => {
    const { connection, url } = await start(protocol, open)
    const { statusCode, body } = await connection.send(request({ method: 'PUT', headers: { a: 'b' }, body: 'tea' }))
    expect(JSON.parse(await text(body))).toMatchObject({ method: 'PUT', host: url.host, a: 'b', body: 'tea' })
    expect([statusCode, connection.isMultiplexed]).toEqual([201, version === '2'])
  })

  it('fails a request that gets no data in time', async () => {
    const { connection } = await start(protocol, open, () => {})
    const error = { code: 'ETIMEDOUT', message: 'no data for 5 ms' }
    await expect(connection.send(request({ idleTimeoutMs: 5 }))).rejects.toMatchObject(error)
  })

  it('closes at once when it is retired while idle', async () => {
    const { connection } = await start(protocol, open)
    expect(connection.canSend()).toBe(true)
    connection.closeWhenIdle()
    expect(connection.canSend()).toBe(false)
    await connection.closed
  })

  it('finishes its request when it is retired', async () => {
    const { connection } = await start(protocol, open, (_request, response) => response.end('tea'))
    const sent = connection.send(request())
    connection.closeWhenIdle()
    expect([connection.canSend(), await text((await sent).body)]).toEqual([false, 'tea'])
    await connection.closed
  })

  it('closes the response on the server when the client cancels it', async () => {
    const { connection, server } = await start(protocol, open, (_request, response) => response.write('\n'))
    const [[, response], { body, cancel }] = await Promise.all([once(server, 'request'), connection.send(request())])
    cancel()
    expect(body.destroyed).toBe(true)
    await once(response, 'close')
  })

  it.each([1000, 60_000])(
    'keeps a response of %i bytes that was not read before its connection closed',
    async (size) => {
      const { connection, socket } = await start(protocol, open, (_request, response) =>
        response.once('close', () => setTimeout(() => socket.end())).end('x'.repeat(size)),
      )
      const [{ body }] = await Promise.all([connection.send(request()), once(socket, 'close')])
      if (connection.isMultiplexed) await connection.closed
      expect(await text(body)).toHaveLength(size)
    },
  )

  it('fails its request and accepts no more once the socket is destroyed', async () => {
    const { connection, socket } = await start(protocol, open, () => setImmediate(() => socket.destroy()))
    await expect(connection.send(request())).rejects.toHaveProperty('code', 'ECONNRESET')
    await connection.closed
    expect(connection.canSend()).toBe(false)
  })
})

it('reports an HTTP/1.1 request as refused if Node closes the socket before it assigns it', async () => {
  const { connection } = await start(http, openHttp1)
  const { onSocket } = http.ClientRequest.prototype
  const spy = vi.spyOn(http.ClientRequest.prototype, 'onSocket').mockImplementation(function (socket) {
    onSocket.call(this, socket, Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' }))
  })
  onTestFinished(() => spy.mockRestore())
  await expect(connection.send(request({ method: 'POST' }))).rejects.toHaveProperty('code', 'REFUSED_STREAM')
})

describe('an HTTP/2 response that has not been read yet', () => {
  const size = 900_000
  const endings = [
    ['the socket closes', ({ socket }) => socket.end()],
    ['the server closes the session', ({ session }) => session.destroy()],
    ['the server sends GOAWAY with an error', ({ session }) => session.goaway(http2.constants.NGHTTP2_INTERNAL_ERROR)],
  ]
  async function endAfter(method, end) {
    const { connection, server, socket } = await start(http2, openHttp2, () => {})
    const sent = connection.send(request())
    const [, response] = await once(server, 'request')
    const { session } = response.stream
    await new Promise((resolve) => response[method]('x'.repeat(size), resolve))
    const { body } = await sent
    await new Promise((resolve) => session.ping(resolve))
    end({ socket, session })
    await connection.closed
    for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate)
    return text(body)
  }

  it.each(endings)('stays readable if it was complete when %s', async (_name, end) => {
    expect(await endAfter('end', end)).toHaveLength(size)
  })

  it.each(endings)('fails if it was incomplete when %s', async (_name, end) => {
    await expect(endAfter('write', end)).rejects.toThrow()
  })
})

it('disables HTTP/2 push, and gives each stream a window of 1 MiB', async () => {
  const showSettings = ({ stream }, response) => response.end(JSON.stringify(stream.session.remoteSettings))
  const { connection } = await start(http2, openHttp2, showSettings)
  const { body } = await connection.send(request())
  expect(JSON.parse(await text(body))).toMatchObject({ enablePush: false, initialWindowSize: 1 << 20 })
})

it('sends an absolute URL and the proxy credentials to an HTTP proxy for a plain HTTP server', async () => {
  const server = new URL('http://api.invalid:8080')
  const { connection } = await start(http, ({ host }) => dial({ server, proxy: new URL(`http://ann:secret@${host}`) }))
  const { body } = await connection.send(request())
  expect(JSON.parse(await text(body))).toMatchObject({
    url: 'http://api.invalid:8080/version',
    host: 'api.invalid:8080',
    'proxy-authorization': `Basic ${btoa('ann:secret')}`,
  })
})
