import { fakeClock } from '@kubewire/daemon-kit'
import { expect, it } from 'vitest'
import { createNameResolver } from './name-resolver.ts'

function open() {
  const clock = fakeClock()
  const state = {
    asked: [],
    changed: [],
    answer: { addresses: ['192.0.2.1'], ttlSeconds: 30, hasNameServerFailed: false },
  }
  const lookUp = (host) => {
    state.asked.push(host)
    return host.startsWith('silent') ? new Promise(() => {}) : Promise.resolve(state.answer)
  }
  return { clock, state, resolver: createNameResolver(lookUp, (name) => state.changed.push(name), clock) }
}

it('refreshes a followed name after its TTL, keeps its addresses during a DNS outage, and clears them on NXDOMAIN', async () => {
  const { clock, state, resolver } = open()
  await resolver.keepResolved(['a.test'])
  await clock.advance(29_000)
  expect(state.asked).toHaveLength(1)
  state.answer = { addresses: [], ttlSeconds: 2, hasNameServerFailed: true }
  await clock.advance(60_000)
  expect(resolver.cachedAddresses('a.test')).toEqual(['192.0.2.1'])
  state.answer = { addresses: [], ttlSeconds: 2, hasNameServerFailed: false }
  await clock.advance(2000)
  expect([resolver.cachedAddresses('a.test'), state.changed]).toEqual([[], ['a.test', 'a.test']])
  await resolver.keepResolved([])
  const count = state.asked.length
  await clock.advance(60_000)
  expect(state.asked).toHaveLength(count)
})

it('limits a namespace to 100 lookups in flight, and still answers another namespace', async () => {
  const { state, resolver } = open()
  const query = (host, namespace) => resolver.resolveOnDemand({ host, port: 80, purpose: 'auth', namespace })
  for (let at = 0; at < 500; at++) void query(`silent${at}`, 'tenant')
  expect(state.asked).toHaveLength(100)
  expect(await query('a.test', 'tenant')).toBeUndefined()
  expect(await query('a.test', 'victim')).toEqual({ addresses: ['192.0.2.1'], ttlSeconds: 30 })
})

it('caches 1,000 names per namespace, without evicting those of another namespace', async () => {
  const { state, resolver } = open()
  const query = (host, namespace) => resolver.resolveOnDemand({ host, port: 80, purpose: 'auth', namespace })
  await query('kept.test', 'victim')
  for (let at = 0; at <= 1000; at++) await query(`${at}.test`, 'tenant')
  state.asked.length = 0
  await query('kept.test', 'victim')
  for (const at of [1, 0]) await query(`${at}.test`, 'tenant')
  expect(state.asked).toEqual(['0.test'])
})

it.each([
  [0, 1],
  [86_400, 300],
])('caches a name with a TTL of %i s for %i s', async (ttlSeconds, kept) => {
  const { state, resolver } = open()
  state.answer.ttlSeconds = ttlSeconds
  for (let round = 0; round < 2; round++)
    expect((await resolver.resolveOnDemand({ host: 'a.test' })).ttlSeconds).toBe(kept)
  expect(state.asked).toHaveLength(1)
})

it('resolves an auth URL as an absolute name first, even if the same host is cached for a mirror', async () => {
  const lookUp = async (_, isAbsoluteFirst) => ({ addresses: [isAbsoluteFirst ? 'public' : 'Service'], ttlSeconds: 30 })
  const resolver = createNameResolver(lookUp, () => {}, fakeClock())
  const ask = async (purpose) =>
    (await resolver.resolveOnDemand({ host: 'sso.test', purpose, namespace: 'shop' })).addresses[0]
  expect([await ask('mirror'), await ask('auth')]).toEqual(['Service', 'public'])
})

it('limits the wait for an unresponsive name server, and stops refreshing names after close', async () => {
  const { clock, state, resolver } = open()
  await resolver.resolveOnDemand({ host: 'a.test' })
  await Promise.all([resolver.keepResolved(['silent.test', 'b.test']), clock.advance(2000)])
  resolver.close()
  await clock.advance(60_000)
  expect(state.asked).toEqual(['a.test', 'silent.test', 'b.test'])
  state.answer = new Promise(() => {})
  const [stale] = await Promise.all([resolver.resolveOnDemand({ host: 'a.test' }), clock.advance(500)])
  expect(stale).toEqual({ addresses: ['192.0.2.1'], ttlSeconds: 1 })
})
