import { expect, it } from 'vitest'
import { printConfig } from '../../language/syntax/print.ts'
import { encodeDestinationName, parseDestinationName, renderDestinationResolver } from './query-name.ts'

it.each(['a.example', 'a.example.', '10.0.0.1', 'x_.1.auth.other.destination.invalid'])(
  'encodes and decodes the host %s unchanged',
  (host) => {
    const query = { host, port: 8080, purpose: 'mirror', namespace: 'shop' }
    expect(parseDestinationName(encodeDestinationName(host, 8080, 'mirror', 'shop').toUpperCase())).toEqual(query)
  },
)

it.each([
  'a.example',
  'a.example_.80.other.shop.destination.invalid',
  'a.example_.123456.auth.shop.destination.invalid',
  'a.example_.80.auth.shop.destination.invalid.example',
])('does not decode %s as a destination', (name) => expect(parseDestinationName(name)).toBeUndefined())

it.each([
  [true, 'resolver 127.0.0.1:10246;'],
  [false, 'resolver 127.0.0.1:10246 ipv6=off;'],
])('points the resolver directive at the controller (IPv6: %s)', (ipv6, text) => {
  expect(printConfig([renderDestinationResolver({ statusPort: 10246, ipv6 })]).trim()).toBe(text)
})
