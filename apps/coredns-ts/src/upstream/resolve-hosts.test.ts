import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createHostResolver } from './resolve-hosts.ts'

it('shares one lookup among concurrent calls, and does not cache the result', async () => {
  const server = createSocket('udp4').on('message', (query, { port }) => {
    const end = query.indexOf(0, 12) + 5
    const record = query[end - 3] === 1 ? 'c00c00010001000000000004c0000207' : ''
    const header = Buffer.from(`81800001000${record ? 1 : 0}00000000`, 'hex')
    server.send([query.subarray(0, 2), header, query.subarray(12, end), Buffer.from(record, 'hex')], port, '127.0.0.1')
  })
  await once(server.bind(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close())
  const resolve = createHostResolver([`127.0.0.1:${server.address().port}`])
  const [first, second] = await Promise.all([resolve('lb.test.'), resolve('lb.test.')])
  expect(first).toEqual(['192.0.2.7'])
  expect(second).toBe(first)
  expect(await resolve('lb.test.')).not.toBe(first)
})

it('returns no addresses for a name beyond 256 pending lookups', async () => {
  for (const method of ['resolve4', 'resolve6']) vi.spyOn(Resolver.prototype, method).mockResolvedValue([method])
  onTestFinished(() => void vi.restoreAllMocks())
  const resolve = createHostResolver()
  const found = await Promise.all(Array.from({ length: 257 }, (_, at) => resolve(`${at}.test.`)))
  expect(found.slice(-2)).toEqual([['resolve4', 'resolve6'], []])
})
