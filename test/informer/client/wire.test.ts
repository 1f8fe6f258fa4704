// One connection, without the pool and the client above it.

import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createDial } from '../../../packages/informer/src/client/transport/dial.ts'
import { keyPair } from '../../harness/cluster-pki.ts'
import { listen } from '../../harness/listen.ts'
import { startTestServer } from './test-server.ts'

const request = (more) => ({
  method: 'GET',
  path: '/version',
  headers: {},
  signal: new AbortController().signal,
  ...more,
})

async function dial(server, more) {
  const route = { server: new URL(server), tls: { ca: keyPair('ca').cert }, env: {}, ...more }
  const connection = await createDial(route)(new AbortController().signal)
  onTestFinished(() => connection.destroy())
  return connection
}

describe.each(['2.0', '1.1'])('HTTP/%s', (version) => {
  async function start() {
    const server = await startTestServer()
    return {
      ...server,
      connection: await dial(server.balancer.url, { env: version === '2.0' ? {} : { DISABLE_HTTP2: '1' } }),
    }
  }

  it('sends the host, the headers and the body', async () => {
    const { connection, script, requests, balancer } = await start()
    script.push((response, incoming) => incoming.pipe(response.writeHead(201)))
    const { statusCode, body } = await connection.send(request({ method: 'PUT', headers: { a: 'b' }, body: 'tea' }))
    const [{ headers, method }] = requests
    expect([statusCode, await text(body), method, headers.a]).toEqual([201, 'tea', 'PUT', 'b'])
    expect(headers.host ?? headers[':authority']).toBe(`127.0.0.1:${balancer.port}`)
    expect(connection.isMultiplexed).toBe(version === '2.0')
  })

  it('fails a request that gets no data in time', async () => {
    const { connection, script } = await start()
    script.push(() => {})
    await expect(connection.send(request({ idleTimeoutMs: 5 }))).rejects.toMatchObject({
      code: 'ETIMEDOUT',
      message: 'no data for 5 ms',
    })
  })

  it('closes at once when it is retired while idle', async () => {
    const { connection } = await start()
    expect(connection.canSend()).toBe(true)
    connection.retire()
    expect(connection.canSend()).toBe(false)
    await connection.closed
  })

  it('finishes its request when it is retired', async () => {
    const { connection } = await start()
    const sent = connection.send(request())
    connection.retire()
    expect([connection.canSend(), await text((await sent).body)]).toEqual([false, version])
    await connection.closed
  })

  it('tells the server when a response is cancelled', async () => {
    const { connection, watches } = await start()
    const { body, cancel } = await connection.send(request({ path: '/?watch=1' }))
    const closed = once(watches[0], 'close')
    cancel()
    expect(body.destroyed).toBe(true)
    await closed
  })

  it('fails its request and takes no other once it is cut', async () => {
    const { connection, script, cutConnections } = await start()
    script.push(cutConnections)
    await expect(connection.send(request())).rejects.toHaveProperty('code', 'ECONNRESET')
    await connection.closed
    expect(connection.canSend()).toBe(false)
  })
})

it('refuses HTTP/2 push, and gives each stream a window of 1 MiB', async () => {
  const { ask, sessions } = await startTestServer()
  await ask()
  expect(sessions[0].remoteSettings).toMatchObject({ enablePush: false, initialWindowSize: 1 << 20 })
})

it('asks an HTTP proxy for the whole URL of a plain HTTP server', async () => {
  const echo = createServer(({ url, headers }, response) => response.end(JSON.stringify({ url, ...headers })))
  const proxy = await listen(echo, 'http')
  onTestFinished(proxy.close)
  const connection = await dial('http://api.invalid:8080', {
    proxy: new URL(`http://ann:secret@127.0.0.1:${proxy.port}`),
  })
  const { body } = await connection.send(request())
  expect(JSON.parse(await text(body))).toMatchObject({
    url: 'http://api.invalid:8080/version',
    host: 'api.invalid:8080',
    'proxy-authorization': `Basic ${btoa('ann:secret')}`,
  })
})
