import { Resolver } from 'node:dns/promises'
import { fakeClock } from '@kubewire/daemon-kit'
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
  expect(await createHostLookup(console, search)('sso', false)).toMatchObject(answer)
})

it.each([
  [true, '192.0.2.1'],
  [false, '10.96.0.7'],
])('with isAbsoluteFirst=%s, resolves sso.test to %s', async (isAbsoluteFirst, address) => {
  vi.spyOn(Resolver.prototype, 'resolve4').mockImplementation(async (name) => [
    { address: name.includes('example') ? '10.96.0.7' : '192.0.2.1', ttl: 5 },
  ])
  expect((await createHostLookup(console, search)('sso.test', isAbsoluteFirst)).addresses).toEqual([address])
})

function answerWith(answers) {
  vi.spyOn(Resolver.prototype, 'resolve4').mockImplementation(async (name) => {
    const answer = answers[name] ?? 'ENOTFOUND'
    if (answer.startsWith('E')) throw Object.assign(new Error(name), { code: answer })
    return [{ address: answer, ttl: 5 }]
  })
}

it.each([
  [{ sso: 'ENOTFOUND' }, ['192.0.2.7']],
  [{ sso: 'ESERVFAIL' }, []],
  [{ sso: 'ETIMEOUT' }, []],
  [{ sso: 'EREFUSED' }, []],
  [{ 'sso.broken.example': 'ESERVFAIL' }, []],
])('after %j, an auth host with a later match in the search list resolves to %j', async (answers, addresses) => {
  answerWith({ ...answers, 'sso.svc.example': '192.0.2.7' })
  const result = await createHostLookup({ warn() {} }, search)('sso', true)
  expect(result).toMatchObject({ addresses, hasNameServerFailed: addresses.length === 0 })
})

it('logs the failures of auth hosts once a minute', async () => {
  answerWith({ a: 'ESERVFAIL', b: 'ESERVFAIL', c: 'ESERVFAIL' })
  const [clock, warn] = [fakeClock(), vi.fn()]
  const lookUp = createHostLookup({ warn }, search, clock)
  await lookUp('a', true)
  await clock.advance(59_000)
  await lookUp('b', true)
  await clock.advance(1000)
  await lookUp('c', true)
  expect(warn.mock.calls.map(([, { host }]) => host)).toEqual(['a', 'c'])
})
