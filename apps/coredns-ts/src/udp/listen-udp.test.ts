import { expect, it } from 'vitest'
import { chooseUdpBackend } from './choose-udp-backend.ts'
import { listenUdp } from './listen-udp.ts'

function listen(addresses, { knowsLocalAddress, taken }) {
  const open = new Set()
  const backend = {
    knowsLocalAddress,
    async open({ address }) {
      if (address === taken) throw new Error('EADDRINUSE')
      open.add(address)
      return { close: async () => open.delete(address) }
    },
  }
  const handlersByAddress = new Map(addresses.map((address) => [address, {}]))
  return { open, opened: listenUdp({ backend }, { address: addresses[0], port: 53, handlersByAddress }) }
}

it.each([
  ['only the bind address', ['192.0.2.1'], {}, ['192.0.2.1']],
  [
    'only the wildcards if the backend can set the source address',
    ['', '192.0.2.1'],
    { knowsLocalAddress: true },
    ['0.0.0.0', '::'],
  ],
  [
    "each of the machine's addresses if the backend cannot set the source address",
    [''],
    {},
    expect.arrayContaining(['0.0.0.0', '127.0.0.1']),
  ],
  [
    "the remaining addresses if one of the machine's addresses is in use",
    [''],
    { taken: '127.0.0.1' },
    expect.arrayContaining(['0.0.0.0']),
  ],
])('opens sockets on %s, and closes them all', async (_name, addresses, kernel, expected) => {
  const { open, opened } = listen(addresses, kernel)
  const endpoint = await opened
  expect([...open]).toEqual(expected)
  await endpoint.close()
  expect(open.size).toBe(0)
})

it('leaves no socket open if a bind address is in use', async () => {
  const { open, opened } = listen(['', '192.0.2.1'], { taken: '192.0.2.1' })
  await expect(opened).rejects.toThrow('EADDRINUSE')
  expect(open.size).toBe(0)
})

it('selects a backend by name, and throws for an unknown name', () => {
  expect(chooseUdpBackend('dgram').description).toMatch(/^dgram/)
  expect(() => chooseUdpBackend('fast')).toThrow('expected auto, dgram or batched')
})

it.each([true, false])('passes the IP family and isWildcard (%s) to the backend', async (isWildcard) => {
  const [address, asked] = [isWildcard ? '' : '::', []]
  const open = async (options) => asked.push(options) && { close() {} }
  const backend = { knowsLocalAddress: true, open }
  await (await listenUdp({ backend }, { address, port: 53, handlersByAddress: new Map([[address, {}]]) })).close()
  expect(asked).toContainEqual({ address: '::', port: 53, family: 6, isWildcardListener: isWildcard })
})
