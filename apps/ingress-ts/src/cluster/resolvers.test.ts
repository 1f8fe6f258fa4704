import { describe, expect, it } from 'vitest'
import { parseNameservers } from './resolvers.ts'

describe('parseNameservers', () => {
  it.each([
    [
      'returns the name servers in order, without duplicates',
      'search x.example\nnameserver 192.0.2.1\nnameserver 192.0.2.2\nnameserver 192.0.2.1\n',
      ['192.0.2.1', '192.0.2.2'],
    ],
    ['puts IPv6 addresses in brackets', 'nameserver 2001:db8::53', ['[2001:db8::53]']],
    ['skips addresses with a zone, and comments', 'nameserver fe80::1%eth0\n# nameserver 192.0.2.3', []],
    ['returns nothing for an empty file', '', []],
  ] as const)('%s', (_, text, wanted) => {
    expect(parseNameservers(text)).toEqual(wanted)
  })
})
