// Tests the limits through `serveEndpoints`, with clients on several loopback addresses.

import { once } from 'node:events'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createClientBudget } from './client-budget.ts'
import { serveEndpoints } from './http-endpoints.ts'

const get = (path, more = '') => `GET ${path} HTTP/1.1\r\nhost: a\r\n${more}\r\n`
const last = 'connection: close\r\n'
const statusesOf = (received) => [...received.matchAll(/HTTP\/1\.1 (\d+)/g)].map(([, status]) => Number(status))

/** `/held` and `/metrics` answer only after `release`. */
async function serve(options = {}) {
  const { promise, resolve } = Promise.withResolvers()
  const held = vi.fn(() => promise)
  const routes = { '/': ({ body }) => ({ body: `${body.length}` }), '/held': held, '/metrics': held }
  const server = await serveEndpoints({ address: '127.0.0.1', port: 0, routes, ...options })
  onTestFinished(() => server.close())
  const dial = async (request, host = 1) => {
    const socket = connect({ port: server.port, host: '127.0.0.1', localAddress: `127.0.0.${host}` })
    let received = ''
    socket.on('error', () => {}).on('data', (chunk) => (received += chunk))
    const statuses = new Promise((done) => socket.on('close', () => done(statusesOf(received))))
    await once(socket, 'connect')
    socket.write(request)
    return { socket, statuses }
  }
  const ask = async (request, host = 1) => (await dial(request, host)).statuses
  // A later connection is answered only after the server has read the earlier ones.
  const probe = (host = 9) => ask(get('/', last), host)
  return { port: server.port, held, dial, ask, probe, release: () => resolve({ body: 'late' }) }
}

// Only Linux has all of 127.0.0.0/8 on its loopback interface.
describe.runIf(process.platform === 'linux')('limits of an HTTP port', () => {
  it('answers 32 pipelined requests one after the other', async () => {
    const { dial, held, probe, release } = await serve()
    const { statuses } = await dial(get('/held').repeat(31) + get('/held', last))
    await probe()
    expect(held).toHaveBeenCalledTimes(1)
    release()
    expect(await statuses).toEqual(Array(32).fill(200))
  })

  it.each([
    ['ordinary', get('/')],
    ['without Host', 'GET / HTTP/1.1\r\n\r\n'],
    ['with an unknown Expect', get('/', 'expect: more\r\n')],
  ])('closes a connection with 33 unanswered requests, %s', async (_, request) => {
    const { dial, probe, release } = await serve()
    const { socket, statuses } = await dial(get('/held') + request.repeat(32))
    await probe()
    release()
    socket.end()
    expect(await statuses).toEqual([])
  })

  it.each([
    ['GET / HTTP/1.1\r\n\r\n', [400]],
    ['GET / HTTP/1.0\r\n\r\n', [200]],
    [get('/', `expect: more\r\n${last}`), [417]],
    [get('/', `expect: 100-continue\r\n${last}`), [100, 200]],
    [get('//', last), [400]],
    ['CONNECT a:1 HTTP/1.1\r\nhost: a\r\n\r\n', []],
    ['GET / HTTP/1.0\n\n', []],
  ])('answers %j with %j', async (request, expected) => {
    expect(await (await serve()).ask(request)).toEqual(expected)
  })

  it('serves 500 requests on one connection within a budget for a few', async () => {
    const { dial } = await serve({ budget: createClientBudget(100_000) })
    const { socket, statuses } = await dial(get('/'))
    for (let i = 1; i < 500; i++) await once(socket, 'data').then(() => socket.write(get('/', i < 499 ? '' : last)))
    expect(await statuses).toEqual(Array(500).fill(200))
  })

  it('at the limit of connections, closes the oldest of the address that has most', async () => {
    const { dial, probe, release } = await serve({ maxConnections: 4 })
    const clients = []
    for (const host of [2, 3, 3, 3]) clients.push(await dial(get('/held', last), host))
    expect(await probe()).toEqual([200])
    release()
    expect(await Promise.all(clients.map(({ statuses }) => statuses))).toEqual([[200], [], [200], [200]])
  })

  it.each([
    [2, [200]],
    [6, []],
  ])('with %i bodies of 200 KB on two ports that share 1 MB, the oldest gets %j', async (count, expected) => {
    const options = { budget: createClientBudget(1e6), maxBodyBytes: 200_000 }
    const servers = [await serve(options), await serve(options)]
    const post = `POST /held HTTP/1.1\r\nhost: a\r\n${last}content-length: 200000\r\n\r\n${'x'.repeat(200_000)}`
    const clients = []
    for (let i = 0; i < count; i++) {
      const { dial, probe, held } = servers[i % 2]
      const client = await dial(post, 2)
      clients.push(client)
      await vi.waitUntil(() => client.socket.destroyed || held.mock.calls.length > i >> 1, 20_000)
      expect(await probe()).toEqual([200])
    }
    for (const { release } of servers) release()
    expect(await clients[0].statuses).toEqual(expected)
  })

  it('charges a body that arrives in pieces with no more than its announced length', async () => {
    const { ask } = await serve({ budget: createClientBudget(700_000), maxBodyBytes: 9e6 })
    const post = `POST / HTTP/1.1\r\nhost: a\r\n${last}content-length: 600000\r\n\r\n${'x'.repeat(600_000)}`
    expect(await ask(post)).toEqual([200])
  })

  it('serves no address whose abandoned requests still fill a quarter of the budget', async () => {
    const { dial, probe, release } = await serve({ budget: createClientBudget(400_000) })
    for (let i = 0; i < 10; i++) {
      const { socket } = await dial(get('/held'), 2)
      await probe()
      socket.resetAndDestroy()
    }
    expect([await probe(), await probe(2)]).toEqual([[200], []])
    release()
    expect(await probe(2)).toEqual([200])
  })

  it('runs four scrapes of an address at once, holds up no probe or other address, and answers all', async () => {
    const { dial, held, probe, release } = await serve()
    const scrapes = await Promise.all(Array.from({ length: 100 }, () => dial(get('/metrics', last), 2)))
    expect([await probe(2), held.mock.calls.length]).toEqual([[200], 4])
    scrapes.push(await dial(get('/metrics', last), 3))
    expect([await probe(3), held.mock.calls.length]).toEqual([[200], 5])
    for (const { socket } of scrapes.splice(50, 10)) socket.resetAndDestroy()
    await probe()
    release()
    expect(await Promise.all(scrapes.map(({ statuses }) => statuses))).toEqual(Array(91).fill([200]))
    expect(held).toHaveBeenCalledTimes(91)
  })

  it('sends two scrapes that are each larger than the budget to clients that pause', async () => {
    const body = 'é😀 1\n'.repeat(3e6)
    const routes = { '/': () => ({ body: '' }), '/metrics': () => ({ body, moreText: [] }) }
    const { port, probe } = await serve({ routes, budget: createClientBudget(4e6) })
    const sockets = [1, 2].map(() => connect(port, '127.0.0.1').end('GET /metrics HTTP/1.0\r\n\r\n'))
    await Promise.all(sockets.map((socket) => once(socket, 'readable')))
    expect(await probe()).toEqual([200])
    for (const socket of sockets) expect((await text(socket)).endsWith(`\r\n\r\n${body}`)).toBe(true)
  })
})
