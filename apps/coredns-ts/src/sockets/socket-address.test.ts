import { expect, it } from 'vitest'
import { decodeSocketAddress, encodeSocketAddress } from './socket-address.ts'

// The `acl` plugin bases its decisions on these decoded addresses.
it.each([
  ['192.0.2.1', '02001f90c0000201', '192.0.2.1'],
  ['2001:db8::1', '0a001f900000000020010db8', '2001:db8::1'],
  ['2001:db8::ffff:c000:201', '0a00', '2001:db8::ffff:c000:201'],
  ['::ff00:c000:201', '0a00', '::ff00:c000:201'],
])('encodes %s with the prefix %s, and decodes it as %s', (address, start, expected) => {
  const bytes = Buffer.from(encodeSocketAddress({ address, port: 8080 }))
  expect(bytes.toString('hex').slice(0, start.length)).toBe(start)
  expect(decodeSocketAddress(Buffer.concat([Buffer.alloc(3), bytes]), 3)).toEqual({ address: expected, port: 8080 })
})

it('decodes an IPv4-mapped IPv6 address as IPv4', () => {
  const bytes = Buffer.from(`0a000035${'00'.repeat(14)}ffffc000020100000000`, 'hex')
  expect(decodeSocketAddress(bytes, 0)).toEqual({ address: '192.0.2.1', port: 53 })
})
