import { expect, it } from 'vitest'
import { parseRecord } from './parse-record.ts'
import { printRecord } from './print-record.ts'

it.each([
  ['A', '192.0.2.1', 'a.example. 60 IN A 192.0.2.1'],
  ['AAAA', '2001:DB8:0::1', 'a.example. 60 IN AAAA 2001:db8::1'],
  ['AAAA', '::ffff:192.0.2.1', 'a.example. 60 IN AAAA ::ffff:192.0.2.1'],
  ['A', '::ffff:192.0.2.1', 'refused'],
  ['A', '192.0.2.1 192.0.2.2', 'refused'],
  ['AAAA', '192.0.2.1', 'refused'],
  ['SRV', '0 0 65535 b.', 'a.example. 60 IN SRV 0 0 65535 b.'],
  ['SRV', '0 0 65536 b.', 'refused'],
  ['MX', '010 b.', 'a.example. 60 IN MX 10 b.'],
  ['MX', '0x10 b.', 'refused'],
  ['NAPTR', '1 2 "" "" "" .', 'a.example. 60 IN NAPTR 1 2 "" "" "" .'],
  ['NAPTR', 'x 2 "" "" "" .', 'refused'],
])('parses %s %s as: %s', (type, address, expected) => {
  const parsed = parseRecord(`a.example. 60 IN ${type} ${address}`)
  expect('error' in parsed ? 'refused' : printRecord(parsed.record)).toBe(expected)
})

it.each([
  ['an invalid token in place of the TTL', 'a. x IN A 192.0.2.1', 'not a TTL: "x" at 1:5'],
  [
    'a token after the TTL that is neither a class nor a type',
    'a. 60 x A 192.0.2.1',
    /^expecting RR type or class, not this.../,
  ],
  ['an unknown type', 'a. 60 IN FOO 1', /^unknown RR type: "FOO"/],
  ['a second TTL', 'a. 60 60 IN A 192.0.2.1', /^expecting RR type or class/],
  ['extra tokens after the data', 'a. 60 IN NS b. c.', /^garbage after rdata: "c\."/],
  ['an unclosed quote', 'a. 60 IN TXT "b', /^bad TXT data/],
  ['a generic A record of three bytes', 'a. 60 IN A \\# 3 010203', /^bad A A/],
  ['a generic TXT record whose string exceeds its data', 'a. 60 IN TXT \\# 4 05616263', /^bad TXT/],
])('rejects %s', (_name, text, wanted) => {
  const parsed = parseRecord(text)
  expect('error' in parsed ? `${parsed.error} at ${parsed.place}` : 'taken').toMatch(wanted)
})

it('defaults the missing times of a SOA to 0', () => {
  const parsed = parseRecord('a. 60 IN SOA b. c. 1 2 3')
  expect('record' in parsed && printRecord(parsed.record)).toBe('a. 60 IN SOA b. c. 1 2 3 0 0')
})
