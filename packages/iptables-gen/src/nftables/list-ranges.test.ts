import { type Cidr, parseCidr } from '@kubewire/kube-model'
import { describe, expect, it } from 'vitest'
import { printListedRanges } from './list-ranges.ts'

describe('printListedRanges', () => {
  it.each([
    ['prints a single prefix without braces', ['203.0.113.0/24'], '203.0.113.0/24'],
    ['prints a /32 as an address without braces', ['10.0.0.1/32'], '10.0.0.1'],
    ['omits a prefix that another one contains', ['203.0.113.0/25', '203.0.113.0/24'], '{ 203.0.113.0/24 }'],
    ['merges two adjacent /25s into a /24', ['203.0.113.0/25', '203.0.113.128/25'], '{ 203.0.113.0/24 }'],
    [
      'prints adjacent addresses that do not form a prefix as a range',
      ['10.0.0.2/32', '10.0.0.1/32'],
      '{ 10.0.0.1-10.0.0.2 }',
    ],
    [
      'sorts disjoint ranges and keeps them separate',
      ['203.0.113.0/24', '10.0.0.1/32'],
      '{ 10.0.0.1, 203.0.113.0/24 }',
    ],
    [
      'merges and sorts IPv6 prefixes',
      ['2001:db8::/33', '2001:db8:8000::/33', 'fd00::1/128'],
      '{ 2001:db8::/32, fd00::1 }',
    ],
  ])('%s', (_what, cidrs, wanted) => {
    expect(printListedRanges(cidrs.map((text) => parseCidr(text) as Cidr))).toBe(wanted)
  })
})
