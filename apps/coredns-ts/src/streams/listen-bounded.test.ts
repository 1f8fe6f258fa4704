// Tests the connection limits with real sockets on loopback.

import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { type BoundedServer, connectionLimitsOf, type ExceededLimit, listenBounded } from './listen-bounded.ts'

// Only Linux has all of 127.0.0.0/8 on its loopback interface.
describe.runIf(process.platform === 'linux')('a listener with connection limits', () => {
  const sockets: Socket[] = []
  const refused: ExceededLimit[] = []
  let server: BoundedServer | undefined
  afterEach(async () => {
    for (const socket of sockets.splice(0)) socket.destroy()
    refused.length = 0
    await server?.close()
  })
  const start = async (maxConnections: number, maxPerClient: number): Promise<void> => {
    const where = { address: '', port: 0 }
    server = await listenBounded(where, { maxConnections, maxPerClient }, (socket, client) => socket.write(client), {
      onRefused: (reason) => void refused.push(reason),
    })
  }
  /** Connects, and resolves to the first data from the server, or to `closed`. */
  const dial = async (localAddress: string): Promise<string> => {
    const socket = connect({ port: server?.port ?? 0, host: '127.0.0.1', localAddress })
    sockets.push(socket)
    socket.on('error', () => {})
    const first = once(socket, 'data').then(([bytes]) => String(bytes))
    return Promise.race([first, once(socket, 'close').then(() => 'closed')])
  }

  it('reports an IPv4 client of a dual-stack socket by its plain IPv4 address', async () => {
    await start(4, 4)
    expect(await dial('127.0.0.1')).toBe('127.0.0.1')
  })

  it('closes a connection above the per-client limit, and still accepts other clients', async () => {
    await start(8, 2)
    const seen = [await dial('127.0.0.2'), await dial('127.0.0.2'), await dial('127.0.0.2'), await dial('127.0.0.3')]
    expect(seen).toEqual(['127.0.0.2', '127.0.0.2', 'closed', '127.0.0.3'])
    expect(refused).toEqual(['client'])
  })

  it('lets one address use half of a limit, or all of a small one', () => {
    expect([1, 2, 4, 8, 200].map((limit) => connectionLimitsOf(limit).maxPerClient)).toEqual([1, 2, 4, 4, 100])
  })

  it('closes a connection above the total limit', async () => {
    await start(2, 2)
    const seen = [await dial('127.0.0.2'), await dial('127.0.0.3'), await dial('127.0.0.4')]
    expect(seen).toEqual(['127.0.0.2', '127.0.0.3', 'closed'])
    expect(refused).toEqual(['listener'])
  })

  it('reports an accept error and keeps listening', async () => {
    const errors: string[] = []
    const made: Server[] = []
    const create = ((...words: Parameters<typeof createServer>) => {
      const one = createServer(...words)
      made.push(one)
      return one
    }) as typeof createServer
    server = await listenBounded(
      { address: '', port: 0 },
      { maxConnections: 4, maxPerClient: 4 },
      (socket, client) => socket.write(client),
      { onError: ({ message }) => void errors.push(message) },
      create,
    )
    made[0]?.emit('error', new Error('accept ENOMEM'))
    expect(errors).toEqual(['accept ENOMEM'])
    expect(await dial('127.0.0.1')).toBe('127.0.0.1')
  })

  it('frees the slot of each closed connection while the client keeps another open', async () => {
    const accepted = []
    const serve = (socket, client) => accepted.push(socket) && socket.write(client)
    server = await listenBounded({ address: '', port: 0 }, { maxConnections: 8, maxPerClient: 2 }, serve)
    await dial('127.0.0.2')
    for (let round = 0; round < 3; round++) {
      expect([await dial('127.0.0.2'), await dial('127.0.0.2')]).toEqual(['127.0.0.2', 'closed'])
      await once(accepted.at(-1).destroy(), 'close')
    }
  })

  it('accepts a client again after its connection has closed', async () => {
    await start(8, 1)
    expect(await dial('127.0.0.2')).toBe('127.0.0.2')
    const [socket] = sockets
    if (socket !== undefined) {
      socket.end()
      await once(socket, 'close')
    }
    expect(await dial('127.0.0.2')).toBe('127.0.0.2')
  })
})

it.each([
  ['', 'EAFNOSUPPORT', ['::', '0.0.0.0']],
  ['', 'EADDRNOTAVAIL', ['::', '0.0.0.0']],
  ['', 'EADDRINUSE', ['::']],
  ['192.0.2.1', 'EADDRNOTAVAIL', ['192.0.2.1']],
])('when listening on %j fails with %s, tries the addresses %j', async (address, code, expected) => {
  const tried = []
  const listenTcp = (where) => tried.push(where.address) && Promise.reject({ code })
  await expect(listenBounded({ address, port: 53, listenTcp }, connectionLimitsOf(1))).rejects.toEqual({ code })
  expect(tried).toEqual(expected)
})
