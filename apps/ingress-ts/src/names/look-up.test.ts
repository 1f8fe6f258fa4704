import { Resolver } from 'node:dns/promises'
import { afterEach, expect, it, vi } from 'vitest'
import { createHostLookup } from './look-up.ts'

afterEach(() => vi.restoreAllMocks())

const search = { domains: ['broken.example', 'svc.example'], ndots: 5 }

it.each([
  [
    'continues with the next search domain after a SERVFAIL',
    'sso.svc.example',
    { addresses: ['192.0.2.7'], hasNameServerFailed: false },
  ],
  [
    'sets hasFailed if a name server failed and no name has an address',
    'other',
    { addresses: [], hasNameServerFailed: true },
  ],
])('a lookup %s', async (_, known, answer) => {
  vi.spyOn(Resolver.prototype, 'resolve4').mockImplementation(async (name) => {
    if (name.replace(/\.$/, '') === known) return [{ address: '192.0.2.7', ttl: 5 }]
    throw Object.assign(new Error(name), { code: name.includes('broken') ? 'ESERVFAIL' : 'ENOTFOUND' })
  })
  expect(await createHostLookup(search)('sso', false)).toMatchObject(answer)
})

it.each([
  [true, '192.0.2.1'],
  [false, '10.96.0.7'],
])('with isAbsoluteFirst=%s, resolves sso.test to %s', async (isAbsoluteFirst, address) => {
  vi.spyOn(Resolver.prototype, 'resolve4').mockImplementation(async (name) => [
    { address: name.includes('example') ? '10.96.0.7' : '192.0.2.1', ttl: 5 },
  ])
  expect((await createHostLookup(search)('sso.test', isAbsoluteFirst)).addresses).toEqual([address])
})
