// Tests how the caches of several server blocks share one memory limit.

import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { CacheMemory } from '../../limits/cache-memory.ts'
import { emptyReply } from '../../message/reply.ts'
import { plainPorts } from '../../server/plain-ports.ts'

/** An entry takes between 300 and 400 bytes, so the limit holds between 100 and 133. */
const limitBytes = 40_000

/** The upstream answers SERVFAIL for names that start with `gone`. */
function setUp({ stubs = 30, options = '', hasCache = true } = {}) {
  const world = { nowMs: 0, forwarded: 0, entries: new Map(), evictions: new Map() }
  const exchange = async (_upstream, question) => {
    world.forwarded++
    const { name } = question
    const reply = name.startsWith('gone') ? { rcode: 2 } : { answer: [addressRecord(name)] }
    return { kind: 'reply', reply: { ...emptyReply, ...reply }, question }
  }
  const metrics = {
    ...plainPorts().metrics,
    set: (_name, [, type, zone], value) => world.entries.set(`${zone} ${type}`, value),
    add(name, [, type, zone]) {
      const key = `${zone} ${type}`
      if (name === 'coredns_cache_evictions_total') world.evictions.set(key, (world.evictions.get(key) ?? 0) + 1)
    },
  }
  const zones = ['.', ...Array.from({ length: stubs }, (_, at) => `stub${at}.`)]
  const cache = hasCache ? `cache {\nservfail 60s\n${options}\n}\n` : ''
  const corefile = zones.map((zone) => `${zone} {\n${cache}forward . 192.0.2.53\n}\n`).join('')
  const ports = { exchange, metrics, nowMs: () => world.nowMs, cacheMemory: new CacheMemory(limitBytes) }
  const server = testServer(corefile, { ports })
  /** Queries the names `PREFIX0.ZONE` and so on, and returns how many were forwarded. */
  const sweep = async (count, zone, prefix = 'name') => {
    const before = world.forwarded
    for (let at = 0; at < count; at++) await queryServer(server, `${prefix}${at}.${zone}`)
    return world.forwarded - before
  }
  return { world, server, sweep }
}

function addressRecord(name) {
  return { name, type: 1, class: 1, ttlSeconds: 60, data: { kind: 'address', address: `192.0.2.${name.length}` } }
}

it.each([
  ['answers', 'test.', 'name'],
  ['failures', 'test.', 'gone'],
  ['the answers of one stub domain', 'stub3.', 'name'],
])('beside 30 idle blocks, gives all memory to %s', async (_what, zone, prefix) => {
  const { sweep } = setUp()
  expect([await sweep(100, zone, prefix), await sweep(100, zone, prefix)]).toEqual([100, 0])
})

it.each([
  ['another block', 'stub1.', 'name'],
  ['failures in the same block', 'test.', 'gone'],
])('keeps a small cache beside a flood of %s', async (_what, zone, prefix) => {
  const { sweep } = setUp()
  await sweep(40, 'test.')
  await sweep(1000, zone, prefix)
  expect(await sweep(40, 'test.')).toBe(0)
})

it('takes half from a full cache for a second busy one, and reports that in its metrics', async () => {
  const { sweep, world } = setUp()
  await sweep(100, 'test.')
  await sweep(1000, 'stub1.')
  const kept = world.entries.get('. success')
  expect(kept).toBeGreaterThanOrEqual(50)
  expect(kept).toBeLessThanOrEqual(67)
  expect(world.evictions.get('. success')).toBe(100 - kept)
})

it.each([
  ['frees expired entries of an idle block first', '', 0],
  ['keeps the share of entries that may be served as stale', 'serve_stale 1h', 100],
])('%s', async (_title, options, forwardedAgain) => {
  const { sweep, world } = setUp({ options })
  await sweep(50, 'stub1.')
  world.nowMs += 61_000
  await sweep(100, 'test.')
  expect(await sweep(100, 'test.')).toBe(forwardedAgain)
})

it('stays within the limit and answers like a server without a cache', async () => {
  const step = fc.record({
    zone: fc.constantFrom('test.', 'stub0.', 'stub1.'),
    prefix: fc.constantFrom('name', 'gone'),
    count: fc.integer({ min: 1, max: 150 }),
    waitMs: fc.constantFrom(0, 0, 30_000, 61_000),
  })
  const withoutTtl = (reply) => reply.replace(/ [0-9]+ A /, ' A ')
  const property = fc.property(fc.array(step, { maxLength: 6 }), async (steps) => {
    const [cached, direct] = [setUp({ stubs: 2 }), setUp({ stubs: 2, hasCache: false })]
    for (const { zone, prefix, count, waitMs } of steps) {
      cached.world.nowMs += waitMs
      await cached.sweep(count, zone, prefix)
      const name = `${prefix}${count >> 1}.${zone}`
      expect(withoutTtl(await queryServer(cached.server, name))).toBe(
        withoutTtl(await queryServer(direct.server, name)),
      )
      expect([...cached.world.entries.values()].reduce((sum, size) => sum + size, 0)).toBeLessThanOrEqual(133)
    }
  })
  await fc.assert(property, { numRuns: 25 })
})
