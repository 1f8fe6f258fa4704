// Tests the netlink client against a fake socket. Messages are written in hex, following Linux
// include/uapi/linux/netfilter/nfnetlink_conntrack.h.

import { expect, it, vi } from 'vitest'
import { encodeDeletions } from './conntrack-messages.ts'
import { createConntrackNetlink } from './conntrack-netlink.ts'

const u16 = (value) => Buffer.from(Uint16Array.of(value).buffer).toString('hex')
const attribute = (type, hex) => u16(4 + hex.length / 2) + u16(type) + hex.padEnd(8 * Math.ceil(hex.length / 8), '0')
const nested = (type, ...parts) => attribute(0x8000 | type, parts.join(''))
const message = (type, flags, hex) => `${u16(16 + hex.length / 2)}0000${u16(type)}${u16(flags)}${'00'.repeat(8)}${hex}`
const failure = (errno) => message(2, 0, `${u16(-errno)}ffff`)
const done = message(3, 0, '00000000')

/** Builds the messages for a flow from host 9 to port 53 of host 1, whose replies come from port 5353 of `endpoint`. */
function entry(family, endpoint, protocol = '11') {
  const [prefix, source] = family === 4 ? ['c00002', 1] : ['20010db8'.padEnd(30, '0'), 3]
  const tuple = (type, from, to, fromPort, toPort) =>
    nested(
      type,
      nested(1, attribute(source, prefix + from), attribute(source + 1, prefix + to)),
      nested(2, attribute(1, protocol), attribute(2, fromPort), attribute(3, toPort)),
    )
  // The original tuple, the zone and the ID.
  const identity = `${family === 4 ? '02' : '0a'}000000${tuple(1, '09', '01', '9c40', '0035')}${attribute(18, '0007')}${attribute(12, `000000${endpoint}`)}`
  return {
    dumped: message(0x100, 2, identity + tuple(2, endpoint, '09', '14e9', '9c40')),
    deletion: message(0x102, 1, identity),
  }
}

function open(...datagrams) {
  const [sent, close] = [[], vi.fn()]
  const receive = () => (datagrams.length > 0 ? Buffer.from(datagrams.shift(), 'hex') : undefined)
  return {
    sent,
    close,
    ...createConntrackNetlink(() => ({ send: (bytes) => sent.push(bytes.toString('hex')), receive, close })),
  }
}

it.each([
  [4, '192.0.2.'],
  [6, '2001:db8::'],
])('deletes only stale UDP entries of IPv%i, the smallest group first and 64 at a time', async (family, net) => {
  const [busy, quiet, live, tcp] = [
    entry(family, '02'),
    entry(family, '03'),
    entry(family, '04'),
    entry(family, '05', '06'),
  ]
  const { list, remove, sent, close } = open(
    busy.dumped.repeat(65),
    quiet.dumped + live.dumped + tcp.dumped,
    done,
    failure(2),
  )
  const groups = await list(family, ({ replySource }) => replySource !== `${net}4`)
  expect(groups).toMatchObject([
    { destination: `${net}1`, destinationPort: 53, replySource: `${net}2`, replySourcePort: 5353, count: 65 },
    { replySource: `${net}3`, count: 1 },
  ])
  expect(await remove(family, groups)).toEqual(groups)
  expect(sent.shift().slice(8, 16)).toBe(u16(0x101) + u16(0x301))
  expect(sent).toEqual([quiet.deletion + busy.deletion.repeat(63), busy.deletion.repeat(2)])
  expect(close).toHaveBeenCalledTimes(2)
})

it.each([
  ['list', 'EPERM', failure(1), () => true],
  ['list', 'ended early', entry(4, '02').dumped, () => true],
  ['remove', 'EPERM', failure(1), [{ identities: ['name'] }]],
])('%s fails with "%s", and closes its socket', async (method, reason, datagram, argument) => {
  const conntrack = open(datagram)
  await expect(conntrack[method](4, argument)).rejects.toThrow(reason)
  expect(conntrack.close).toHaveBeenCalledOnce()
})

it('throws for a deletion without a tuple, which would flush the table', () => {
  expect(() => encodeDeletions(4, ['name', ''])).toThrow('flush')
})
