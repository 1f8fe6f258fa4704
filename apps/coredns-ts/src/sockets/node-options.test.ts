// Tests the options of Node's sockets whose effect is visible only with IPv6, with several processes or under load.

import dgram from 'node:dgram'
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import tls from 'node:tls'
import { afterEach, expect, it, vi } from 'vitest'
import { findFreePort, listenIfPortsUnused } from '../server/free-port.ts'
import { checkBindAddresses } from '../server/open-listeners.ts'
import { connectionLimitsOf, listenBounded } from '../streams/listen-bounded.ts'
import { dgramBackend } from '../udp/dgram-backend.ts'
import { dialStream } from '../upstream/dial-stream.ts'
import { UpstreamTlsCache } from '../upstream/upstream-tls-cache.ts'
import { hasReusePort } from './reuse-port.ts'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** Mocks a Node function to return a fake socket. Its binds fail with each of `errors` in turn, and then succeed. */
function stub(module, name, errors = []) {
  const socket = new EventEmitter()
  const emitSoon = (...event) => {
    process.nextTick(() => socket.emit(...event))
    return socket
  }
  const bind = vi.fn(() => (errors.length > 0 ? emitSoon('error', errors.shift()) : emitSoon('listening')))
  const create = vi.spyOn(module, name).mockReturnValue(socket)
  syncBuiltinESMExports()
  const close = vi.fn(() => emitSoon('close'))
  return Object.assign(socket, {
    create,
    bind,
    listen: bind,
    close,
    setNoDelay: vi.fn(),
    address: () => ({ port: 53 }),
  })
}

it.each([
  ['0.0.0.0', 4, true],
  ['::', 6, true],
  ['::1', 6, false],
])(
  'a UDP listener on %s uses one IP family, has a 4 MiB receive buffer, and ignores socket errors',
  async (address, family, isWildcardListener) => {
    const socket = stub(dgram, 'createSocket')
    await dgramBackend.open({ address, port: 53, family, isWildcardListener }, {})
    expect(socket.create.mock.lastCall[0]).toMatchObject({
      type: `udp${family}`,
      ipv6Only: family === 6,
      recvBufferSize: 2 ** 22,
      ...(hasReusePort ? { reusePort: true } : { reuseAddr: isWildcardListener }),
    })
    expect(socket.bind).toHaveBeenCalledWith({ address, port: 53 })
    expect(() => socket.emit('error', new Error('ENOBUFS'))).not.toThrow()
  },
)

it('a UDP listener that cannot be bound is closed', async () => {
  const socket = stub(dgram, 'createSocket', [new Error('EACCES')])
  await expect(dgramBackend.open({ address: '::', port: 53, family: 6 }, {})).rejects.toThrow('EACCES')
  expect(socket.close).toHaveBeenCalledOnce()
})

it('a wildcard TCP listener binds ::, sets noDelay, and uses reusePort where Node supports it', async () => {
  const server = stub(net, 'createServer')
  await listenBounded({ address: '', port: 53 }, connectionLimitsOf(1), () => {}, {}, server.create)
  const [{ backlog, ...where }] = server.listen.mock.lastCall
  expect([server.create.mock.lastCall[0], where]).toEqual([
    { noDelay: true },
    { host: '::', port: 53, reusePort: hasReusePort },
  ])
  expect(backlog).toBeGreaterThan(511)
})

it.each([
  ['127.0.0.1', 'udp4'],
  ['::1', 'udp6'],
])('a UDP socket to the upstream %s binds a random port exclusively', (address, type) => {
  const bind = vi.spyOn(dgram.Socket.prototype, 'bind').mockReturnThis()
  dgramBackend.dial({ address, port: 53 }, address, { onMessage() {} }).close()
  expect([bind.mock.contexts[0].type, bind.mock.lastCall]).toEqual([type, [{ address, port: 0, exclusive: true }]])
})

it.each([
  ['127.0.0.1', 'udp4'],
  ['::1', 'udp6'],
])('checks the address %s with exclusive binds, and closes the sockets', async (address, type) => {
  const [tcp, udp] = [stub(net, 'createServer'), stub(dgram, 'createSocket')]
  const server = { listeners: [{ bind: [address], port: 53, scheme: 'dns' }] }
  await listenIfPortsUnused(server, async () => {})
  await checkBindAddresses(server)
  expect(tcp.listen.mock.calls).toEqual([[{ host: address, port: 53, exclusive: true }]])
  expect(udp.bind.mock.calls.flat()).toEqual([
    { address, port: 53, exclusive: true },
    { address, exclusive: true },
  ])
  expect([udp.create.mock.calls.flat(), udp.close.mock.calls.length]).toEqual([[type, type], 2])
})

it.each([
  [19, 53],
  [20, 'EADDRINUSE'],
])('when the first %i ports are in use for UDP, findFreePort gives %s', async (count, expected) => {
  stub(net, 'createServer')
  stub(dgram, 'createSocket', new Array(count).fill(new Error('EADDRINUSE')))
  expect(await findFreePort().catch(({ message }) => message)).toBe(expected)
})

it('TLS to an upstream trusts a listed intermediate CA, offers no ALPN, and resumes its session until a handshake fails', () => {
  const [context, socket] = [stub(tls, 'createSecureContext'), stub(tls, 'connect')]
  const [state, upstream] = [new UpstreamTlsCache(), { transport: 'tls', address: '127.0.0.1', port: 0 }]
  const dial = () => dialStream(state, upstream, {}, { onError() {} }) && socket.create.mock.lastCall[0]
  expect(dial()).not.toHaveProperty('ALPNProtocols')
  expect([context.create.mock.lastCall[0].allowPartialTrustChain, socket.setNoDelay.mock.calls]).toEqual([true, [[]]])
  socket.emit('session', 'ticket')
  for (const [authorized, session] of [
    [true, 'ticket'],
    [false, undefined],
  ]) {
    Object.assign(socket, { authorized }).emit('error', new Error('ECONNRESET'))
    expect(dial().session).toBe(session)
  }
})
