// A faulty upstream must not slow down other upstreams or cluster names. These tests use fake timers.

import { namespace, service } from '@kubewire/kube-model/testing'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { ByteBudget } from '../../limits/memory-limits.ts'
import { emptyReply } from '../../message/reply.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const goodMs = 10
const range = (length: number) => Array.from({ length }, (_, i) => i)

/** 192.0.2.1 answers after `goodMs`. 192.0.2.2 answers its nth packet as `bad(n)` says. */
function start(corefile: string, bad: (packet: number) => number | 'lost' | 'refused') {
  const sent = { bad: 0 }
  const abandoned = []
  const server = testServer(corefile, {
    objects: [namespace('shop'), service('shop/tea', { clusterIPs: ['10.96.4.4'] })],
    ports: {
      nowMs: () => Date.now(),
      pendingQueries: new ByteBudget(200 * 8192),
      schedule(delayMs, callback) {
        const timer = setTimeout(callback, delayMs)
        return () => clearTimeout(timer)
      },
      abandonExchange: ({ address }, { name }) => abandoned.push(`${address} ${name}`),
      exchange: ({ address }, question, { timeoutMs }) =>
        new Promise((resolve) => {
          const fate = address === '192.0.2.1' ? goodMs : bad(sent.bad++)
          const error = { kind: 'error', error: String(fate), isTimeout: fate !== 'refused', wasCached: false }
          if (typeof fate === 'number' && fate < timeoutMs)
            setTimeout(resolve, fate, { kind: 'reply', reply: emptyReply, question })
          else setTimeout(resolve, fate === 'refused' ? 1 : timeoutMs, error)
        }),
    },
  })
  const timed = async (name: string) => {
    const startMs = Date.now()
    return `${(await queryServer(server, name)).split(' ')[0]} ${Date.now() - startMs}`
  }
  return { timed, sent, abandoned }
}

async function settled(promises: Promise<string>[]) {
  await vi.advanceTimersByTimeAsync(12_000)
  return Promise.all(promises)
}

const stubZone = '. {\nkubernetes cluster.local\nforward . 192.0.2.1\n}\ncorp.test {\nforward . 192.0.2.2\n}'

it.each([
  ['silent', () => 'lost'],
  ['slow', () => 1900],
  ['lossy', (packet) => (packet % 2 === 0 ? 'lost' : goodMs)],
  ['refusing', () => 'refused'],
])('a %s stub zone does not delay other names', async (_name, bad) => {
  const { timed } = start(stubZone, bad)
  const others = []
  for (const round of range(20)) {
    for (const i of range(200)) void timed(`db${i % 2 === 0 ? 0 : `${round}-${i}`}.corp.test.`)
    others.push(...range(40).map((i) => timed(`n${round}-${i}.test.`)), timed('tea.shop.svc.cluster.local.'))
    await vi.advanceTimersByTimeAsync(50)
  }
  expect(new Set(await settled(others))).toEqual(new Set([`NOERROR ${goodMs}`, 'NOERROR 0']))
})

const stubZones = (count) =>
  `. {\nforward . 192.0.2.1\n}\n${range(count)
    .map((i) => `z${i}.test {\nforward . 192.0.2.2\n}\n`)
    .join('')}`

it.each([0, 1, 100])('lets one directive use all the memory while %i others are idle', async (count) => {
  const { timed } = start(stubZones(count), () => 'lost')
  expect(new Set(await settled(range(195).map((i) => timed(`n${i}.test.`))))).toEqual(new Set([`NOERROR ${goodMs}`]))
})

it.each([
  ['one of 100 stub zones has just gone silent', 1, 0, 95],
  ['all 100 stub zones are known to be silent', 100, 2100, 195],
])('refuses no other name when %s', async (_name, dead, afterMs, concurrent) => {
  const { timed } = start(stubZones(100), () => 'lost')
  const flood = (round) => range(400).map((i) => timed(`n${round}-${i}.z${i % dead}.test.`))
  void flood(0)
  await vi.advanceTimersByTimeAsync(afterMs)
  const others = range(concurrent).map((i) => timed(`n${i}.test.`))
  void flood(1)
  expect(new Set(await settled(others))).toEqual(new Set([`NOERROR ${goodMs}`]))
})

it('answers REFUSED to a query whose reservation is evicted, and frees its socket', async () => {
  const { timed, abandoned } = start(stubZone, () => 'lost')
  const [oldest] = range(200).map((i) => timed(`n${i}.corp.test.`))
  expect(await settled([timed('a.test.'), oldest])).toEqual([`NOERROR ${goodMs}`, 'REFUSED 0'])
  expect(abandoned).toEqual(['192.0.2.2 n0.corp.test.'])
})

it('uses the second upstream at once when the silent first has filled the memory', async () => {
  const { timed } = start('. {\nforward . 192.0.2.2 192.0.2.1 {\npolicy sequential\n}\n}', () => 'lost')
  for (const i of range(200)) void timed(`early${i}.test.`)
  expect(new Set(await settled(range(40).map((i) => timed(`n${i}.test.`))))).toEqual(new Set([`NOERROR ${goodMs}`]))
})

it('resends the queries that joined a lost packet, and sends later ones separately', async () => {
  const { timed, sent } = start('. {\nforward . 192.0.2.2 {\nmax_fails 0\n}\n}', (packet) =>
    packet === 0 ? 'lost' : goodMs,
  )
  const queries = range(3).map(() => timed('popular.test.'))
  await vi.advanceTimersByTimeAsync(300)
  queries.push(timed('popular.test.'))
  expect(await settled(queries)).toEqual(['NOERROR 2010', 'NOERROR 110', 'NOERROR 110', 'NOERROR 10'])
  expect(sent.bad).toBe(4)
})

it('waits for the whole read_timeout', async () => {
  const { timed } = start('. {\nforward . 192.0.2.2 {\nread_timeout 10s\n}\n}', () => 6000)
  expect(await settled([timed('a.test.')])).toEqual(['NOERROR 6000'])
})
