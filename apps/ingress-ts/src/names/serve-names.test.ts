import { Resolver } from 'node:dns/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { serveDestinationDns } from './serve-names.ts'

const destination = (host, port = 80) => `${host}_.${port}.auth.shop.destination.invalid`

it.each([
  [destination('a.test'), ['192.0.2.1', '127.0.0.1', '2001:db8::1'], '192.0.2.1'],
  [destination('a.test'), ['127.0.0.1'], 'EREFUSED'],
  [destination('a.test', 4180), ['127.0.0.1'], '127.0.0.1'],
  [destination('127.0.0.1'), ['192.0.2.1'], 'EREFUSED'],
  [destination('a.test'), [], 'ENOTFOUND'],
  [destination('a.test'), undefined, 'ESERVFAIL'],
  ['a.test', ['192.0.2.1'], 'EREFUSED'],
])(
  'listens on loopback and answers a query for %s, which resolves to %j, with %s',
  async (name, addresses, expected) => {
    const resolveOnDemand = async () => addresses && { addresses, ttlSeconds: 5 }
    const socket = await serveDestinationDns(
      { resolveOnDemand },
      { statusPort: 0, allowedLocalPorts: ['4180'] },
      console,
    )
    onTestFinished(() => void socket.close())
    const { address, port } = socket.address()
    const resolver = new Resolver()
    resolver.setServers([`127.0.0.1:${port}`])
    expect([address, await resolver.resolve4(name).then(String, ({ code }) => code)]).toEqual(['127.0.0.1', expected])
  },
)

it('shares its port with a second controller, and survives a malformed query and a socket error', async () => {
  const log = { debug: vi.fn(), warn: vi.fn() }
  const first = await serveDestinationDns({}, { statusPort: 0 }, log)
  onTestFinished(() => void first.close())
  const second = await serveDestinationDns({}, { statusPort: first.address().port }, log)
  onTestFinished(() => void second.close())
  second.emit('message', Buffer.of(0), {})
  second.emit('error', new Error('ENOBUFS'))
  await new Promise(setImmediate)
  expect([second.address(), log.debug.mock.calls.length, log.warn.mock.calls.length]).toEqual([first.address(), 1, 1])
})
