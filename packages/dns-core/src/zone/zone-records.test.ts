import { expect, it } from 'vitest'
import { readZoneRecords } from './zone-records.ts'

const files = {
  part: 'a 86400 A 192.0.2.1\nb A 192.0.2.2\n',
  outer: '$INCLUDE part\n',
  own: '$TTL 60\nb A 192.0.2.2\n',
}

it.each([
  ['$TTL 300\n$INCLUDE part\n', [86400, 300]],
  ['$TTL 300\n$INCLUDE outer\n', [86400, 300]],
  ['$TTL 300\n$INCLUDE own\nc A 192.0.2.3\n', [60, 300]],
  ['c 5 A 192.0.2.3\n$INCLUDE part\nd A 192.0.2.4\n', [5, 86400, 86400, 5]],
])('gives the records of %j the TTLs %j', (text, ttls) => {
  const { records } = readZoneRecords(text, 'zone', 'z.test.', (path) => files[path])
  expect(records.map(({ ttlSeconds }) => ttlSeconds)).toEqual(ttls)
})
