// Pre-encoded responses, configured as in the daemon, must equal the plugin chain's replies with any Corefile, and use
// bounded memory.

import { namespace, service } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import type { Ports } from '../chain/ports.ts'
import { testServer } from '../fixtures/ask-corefile.ts'
import { queryOf, questionBytes } from '../message/query.ts'
import { addressRecord } from '../message/record.ts'
import { emptyReply } from '../message/reply.ts'
import { decodeMessage } from '../wire/decode-message.ts'
import { encodeQuery } from '../wire/encode-query.ts'
import { encodeReply } from '../wire/writer.ts'
import { HotAnswers, type HotOptions } from './hot-answers.ts'

const tea = 'tea.shop.svc.cluster.local.'
const block = (lines = '', kubernetes = '') =>
  `. {\n${lines}\nkubernetes cluster.local ${kubernetes}\nforward . 192.0.2.53\n}\n`

function setUp(corefile: string, options: HotOptions = {}, ports: Partial<Ports> = {}) {
  const lines: string[] = []
  const server = testServer(corefile, {
    objects: [namespace('shop'), service('shop/tea', { clusterIPs: ['10.96.4.4'] })],
    localAddresses: ['10.20.0.1'],
    ports: {
      log: (_level, line) => lines.push(line),
      exchange: async (_upstream, question) => ({
        kind: 'reply',
        question,
        reply: { ...emptyReply, answer: [addressRecord(question.name, 60, '192.0.2.1')] },
      }),
      ...ports,
    },
  })
  const hot = new HotAnswers({ callsLogger: true, ...options })
  const queryFor = (name: string) => queryOf(name, 1, { sizeBytes: questionBytes({ name }) })
  const slowly = async (name: string) => {
    const answer = await server.listeners[0]?.answer(queryFor(name))
    if (answer?.kind !== 'reply') throw new Error('expected a reply')
    hot.learn(queryFor(name), answer)
    return {
      seen: [decodeMessage(encodeReply(queryFor(name), answer.reply)), lines.splice(0)],
      index: answer.facts.hot?.index,
    }
  }
  const quickly = (name: string) => {
    const [bytes, out] = [encodeQuery(queryFor(name)), new Uint8Array(512)]
    const length = hot.answer(bytes, bytes.length, { isDatagram: true, family: 4 }, out)
    if (length === 0) return undefined
    hot.logger?.(queryFor(name))
    return [decodeMessage(out.subarray(0, length)), lines.splice(0)]
  }
  return { hot, slowly, quickly }
}

describe('pre-encoded responses', () => {
  const special = 'b.com.svc.cluster.local'
  const names = ['com', 'com.svc', 'com.shop.svc', 'dns', 'tea.shop.svc', 'shop.svc', 'shop.pod', 'COM.svc'].flatMap(
    (parent) =>
      ['a.', 'b.', 'a.B.', 'ns.', 'localhost.', 'x.y.z.', '10-1-1-1.', ''].flatMap((left) => [
        `${left}${parent}.cluster.local.`,
        `${left}${parent}.CLUSTER.local.`,
      ]),
  )

  it.each([
    block('', '{\npods insecure\n}'),
    block('log'),
    block(`log ${special}`),
    block('log . {\nclass denial\n}'),
    block('local'),
    block('log\ncache'),
    block('', `{\nfallthrough ${special}\n}`),
    block('', special),
    `${block()}${special} {\nwhoami\n}`,
    block(`template ANY ANY ${special} {\nrcode REFUSED\n}`),
    block('template IN A {\nmatch ^b\nrcode REFUSED\nfallthrough\n}'),
    block(`rewrite name ${special} ${tea}`),
    block('rewrite name suffix m.svc.cluster.local .test'),
    block(`rewrite name regex ^b ${tea}`),
  ])('equal the reply and the log of the chain with %j', async (corefile) => {
    const { slowly, quickly } = setUp(corefile)
    for (const name of [...names, ...names]) {
      const repeated = quickly(name)
      const { seen } = await slowly(name)
      if (repeated !== undefined) expect(repeated, name).toEqual(seen)
    }
    expect(quickly(tea)).toBeDefined()
  })

  it.each([
    ['com.svc', { kind: 'Namespace', namespace: '', name: 'com', object: namespace('com') }],
    ['com.shop.svc', { kind: 'Service', namespace: 'shop', name: 'com', object: service('shop/com') }],
  ] as const)('answer new names below %s with NXDOMAIN until that object exists', async (parent, change) => {
    const { slowly, quickly } = setUp(block())
    const { index } = await slowly(`a.example.${parent}.cluster.local.`)
    expect(quickly(`other.${parent}.cluster.local.`)).toBeDefined()
    index?.apply(change, 0)
    expect(quickly(`other.${parent}.cluster.local.`)).toBeUndefined()
  })

  it('are not stored for a name seen once, with onlyRepeated', async () => {
    const { slowly, quickly, hot } = setUp(block(), { onlyRepeated: true })
    await slowly(tea)
    expect(hot.sizeBytes).toBe(0)
    await slowly(tea)
    expect(quickly(tea)).toBeDefined()
  })

  it('stay within maxBytes', async () => {
    const { slowly, hot } = setUp(block(), { maxBytes: 50_000 })
    for (let i = 0; i < 1000; i++) await slowly(`n${i}.shop.svc.cluster.local.`)
    expect(hot.sizeBytes).toBeLessThan(60_000)
  })

  it('are freed when the cache evicts their entry at its memory limit', async () => {
    const { slowly, hot } = setUp(block('cache'), {}, { cacheBytes: 20_000 })
    for (let i = 0; i < 100; i++) await slowly(`twice${i >> 1}.test.`)
    expect(hot.sizeBytes).toBeGreaterThan(20_000)
    for (let i = 0; i < 100; i++) await slowly(`once${i}.test.`)
    expect(hot.sizeBytes).toBeLessThan(2000)
  })
})
