import { describe, expect, it } from 'vitest'
import { queryOf } from '../message/query.ts'
import { decodeQuery } from './decode-query.ts'
import { encodeQuery } from './encode-query.ts'

const arrival = {
  transport: 'udp',
  client: { address: '192.0.2.1', port: 53000 },
  local: { address: '192.0.2.53', port: 53 },
} as const
const plain = encodeQuery(queryOf('Tea.example.org.', 1, { id: 0x1234 }))
const edit = (...changes: readonly (readonly [at: number, value: number])[]): Uint8Array => {
  const bytes = Uint8Array.from(plain)
  for (const [at, value] of changes) bytes[at] = value
  return bytes
}
const outcome = (bytes: Uint8Array): string => {
  const decoded = decodeQuery(bytes, arrival)
  return decoded.kind === 'refuse' ? `refuse ${Buffer.from(decoded.bytes).toString('hex')}` : decoded.kind
}

describe('decodeQuery', () => {
  it.each([
    ['accepts a plain query', plain, 'query'],
    ['ignores a response', edit([2, 0x81]), 'ignore'],
    ['ignores a message shorter than a header', plain.subarray(0, 11), 'ignore'],
    [
      'answers SERVFAIL to a header whose question is missing',
      plain.subarray(0, 12),
      'refuse 123481020000000000000000',
    ],
    ['answers NOTIMP to opcode STATUS', edit([2, 0x11]), 'refuse 123491040000000000000000'],
    ['accepts opcode NOTIFY', edit([2, 0x21]), 'query'],
    ['answers FORMERR to zero questions', edit([5, 0]), 'refuse 123481010000000000000000'],
    ['answers FORMERR to two questions', edit([5, 2]), 'refuse 123481010000000000000000'],
    ['answers FORMERR to two answer records', edit([7, 2]), 'refuse 123481010000000000000000'],
    ['answers FORMERR to a name that points to itself', edit([12, 0xc0], [13, 12]), 'refuse 123481010000000000000000'],
    ['answers FORMERR to a label over 63 bytes', edit([12, 64]), 'refuse 123481010000000000000000'],
    ['answers FORMERR to a truncated question', plain.subarray(0, plain.length - 1), 'refuse 123481010000000000000000'],
    ['accepts trailing bytes', Uint8Array.from([...plain, 1, 2, 3]), 'query'],
  ])('%s', (_name, bytes, expected) => {
    expect(outcome(bytes)).toBe(expected)
  })

  it('preserves the ID, letter case, type and EDNS of a query', () => {
    const edns = { udpSize: 1232, version: 0, dnssecOk: true, options: [] }
    const decoded = decodeQuery(encodeQuery(queryOf('Tea.Example.ORG.', 28, { id: 7, edns })), arrival)
    expect(decoded.kind === 'query' && decoded.query).toMatchObject({ id: 7, name: 'Tea.Example.ORG.', type: 28, edns })
  })

  it('escapes dots and unprintable bytes inside labels', () => {
    const decoded = decodeQuery(encodeQuery(queryOf('a\\.b\\007\\255.org.', 1)), arrival)
    expect(decoded.kind === 'query' && decoded.query.name).toBe('a\\.b\\007\\255.org.')
  })
})
