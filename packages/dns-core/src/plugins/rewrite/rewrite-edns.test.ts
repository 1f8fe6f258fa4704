// Tests the EDNS options that rewrite rules put into queries, as the next plugin sees them.

import { describe, expect, it } from 'vitest'
import { problemsOf, queryServer, testServer } from '../../fixtures/ask-corefile.ts'
import { type Query, queryOf } from '../../message/query.ts'
import { rrType } from '../../message/record-types.ts'
import { emptyReply } from '../../message/reply.ts'
import { encodeReply } from '../../wire/writer.ts'

const client4 = { address: '192.0.2.77', port: 4660 }
const client6 = { address: '2001:db8:1234:5678::9', port: 5353 }

async function optionsSeen(rule: string, extra: Partial<Query>): Promise<string> {
  let seen: Query | undefined
  const server = testServer(`.:53 {\nmetadata\nrewrite edns0 ${rule}\nforward . 192.0.2.53\n}`, {
    ports: {
      exchange: (_upstream, query) => {
        seen = query
        return Promise.resolve({ kind: 'reply', reply: emptyReply, question: query })
      },
    },
  })
  await queryServer(server, 'a.example. A', extra)
  const options = seen?.edns?.options ?? []
  return options.map(({ code, data }) => `${code}:${Buffer.from(data).toString('hex')}`).join(' ')
}

const withOption = (code: number, hex: string): Partial<Query> => ({
  edns: { udpSize: 1232, version: 0, dnssecOk: false, options: [{ code, data: Buffer.from(hex, 'hex') }] },
})

describe('rewrite edns0', () => {
  it.each([
    ['sets the subnet of an IPv4 client', 'subnet set 20 56', { client: client4 }, '8:00011400c00000'],
    ['sets the subnet of an IPv6 client', 'subnet set 24 52', { client: client6 }, '8:0002340020010db8123450'],
    ['reads the prefix length 024 as octal', 'subnet set 024 0x38', { client: client4 }, '8:00011400c00000'],
    ['sets a subnet without an address for prefix length 0', 'subnet set 0 0', { client: client4 }, '8:00010000'],
    [
      'replaces the subnet option that the client sent',
      'subnet replace 24 56',
      { client: client4, ...withOption(8, '00011800c63364') },
      '8:00011800c00002',
    ],
    ['does not add a missing option with replace', 'subnet replace 24 56', { client: client4 }, ''],
    [
      'keeps an existing subnet option with append',
      'subnet append 24 56',
      { client: client4, ...withOption(8, '00010000') },
      '8:00010000',
    ],
    ['removes the option with unset', 'subnet unset', withOption(8, '00010000'), ''],
    ['adds an empty NSID option', 'nsid set', {}, '3:'],
    ['sets a local option from hex', 'local set 0xffee 0x616263', {}, '65518:616263'],
    ['sets a local option from text', 'local set 65001 abc', {}, '65001:616263'],
    ['encodes the text of a local option as UTF-8', 'local set 65001 é東', {}, '65001:c3a9e69db1'],
    ['sets a local option from {client_ip}', 'local set 65001 {client_ip}', { client: client4 }, '65001:c000024d'],
    ['sets a local option from {client_port}', 'local set 65001 {client_port}', { client: client4 }, '65001:1234'],
    ['sets a local option from {qtype}', 'local set 65001 {qtype}', {}, '65001:0001'],
    ['adds no option if the metadata label is empty', 'local set 65001 {kubernetes/none}', {}, ''],
  ] as const)('%s', async (_name, rule, extra, expected) => {
    expect(await optionsSeen(rule, extra)).toBe(expected)
  })

  it.each([
    ['subnet set 33 56', 'invalid IPv4 bit mask length 33'],
    ['subnet set 24', 'EDNS0 subnet rules require three or four args'],
    ['local set 65001 {nonsense}', 'unsupported variable name "{nonsense}"'],
    ['local set 65001 0xabc', 'encoding/hex: odd length hex string'],
    ['local set abc abc', 'strconv.ParseUint: parsing "abc": invalid syntax'],
    ['cookie set 1', 'invalid rule type "cookie"'],
    ['nsid drop', 'invalid action: "drop"'],
  ])('rejects the rule %s', (rule, message) => {
    expect(problemsOf(`.:53 {\nrewrite edns0 ${rule}\n}`).join()).toContain(message)
  })
})

describe('a client without EDNS', () => {
  const addresses = Array.from({ length: 40 }, (_, i) => `192.0.2.${i + 1} many.example`).join('\n')
  const query = queryOf('many.example.', rrType.A, { transport: 'udp' })

  it.each([
    ['gets at most 512 bytes', 'errors', [449, 512]],
    [
      'gets up to 4096 bytes if a rewrite rule added an OPT record',
      'rewrite continue edns0 subnet set 24 56',
      [640, 4096],
    ],
  ] as const)('%s', async (_name, rule, [least, most]) => {
    const answer = await testServer(`.:53 {\n${rule}\nhosts /none {\n${addresses}\n}\n}`).listeners[0]?.answer(query)
    if (answer?.kind !== 'reply') throw new Error('expected a reply')
    const { length } = encodeReply(query, answer.reply)
    expect(length).toBeGreaterThanOrEqual(least)
    expect(length).toBeLessThanOrEqual(most)
  })
})
