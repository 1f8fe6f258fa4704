import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, it, onTestFinished } from 'vitest'
import { createHttpClient } from './http-client.ts'

/** Starts a server that never finishes `/watch`, and responds to any other path with the client's port. */
async function connect() {
  const server = createServer((request, response) => {
    if (request.url === '/watch') response.flushHeaders()
    else response.end(String(request.socket.remotePort))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const login = {
    server: `http://127.0.0.1:${server.address().port}`,
    credentials: async () => ({ headers: {}, tls: {} }),
  }
  const client = createHttpClient(login)
  onTestFinished(async () => {
    await client.close()
    server.close()
  })
  const send = (pathAndQuery, signal, idleTimeoutMs) =>
    client.send({ step: 'list', method: 'GET', pathAndQuery, accept: '*/*', signal, idleTimeoutMs })
  const portOfNextRequest = async () => {
    const stop = new AbortController()
    let text = ''
    for await (const chunk of (await send('/list', stop.signal)).body) text += chunk
    stop.abort()
    await new Promise(setImmediate)
    return text
  }
  return { send, portOfNextRequest }
}

it('reuses an idle connection', async () => {
  const { portOfNextRequest } = await connect()
  expect(await portOfNextRequest()).toBe(await portOfNextRequest())
})

it('does not reuse an idle connection after a watch is aborted, because one load balancer may have stalled both', async () => {
  const { send, portOfNextRequest } = await connect()
  const stop = new AbortController()
  await send('/watch', stop.signal)
  const idle = await portOfNextRequest()
  stop.abort()
  expect(await portOfNextRequest()).not.toBe(idle)
})

it('fails a list with INF_CONNECT if its body is idle for too long', async () => {
  const { send } = await connect()
  const reading = send('/watch', new AbortController().signal, 5).then(({ body }) => body.next())
  await expect(reading).rejects.toMatchObject({ code: 'INF_CONNECT' })
})
