import { expect, it } from 'vitest'
import { createLeakCorrection } from './leaked-connections.ts'

const row = (port, state, inode) => `   0: 0100007F:${port} 0100007F:C001 ${state} 0:0 00:0 0 33 0 ${inode} 1\n`
/** Port 80 has two accepted connections. The other TCP sockets are listening, not yet accepted, or on another port. */
const sockets = {
  '/proc/net/tcp': row('0050', '0A', 5) + row('0050', '01', 6) + row('0050', '01', 0) + row('1F90', '01', 7),
  '/proc/net/tcp6': row('0050', '08', 8),
  '/proc/net/udp': row('D000', '01', 9) + row('0035', '07', 10),
}
const create = (config) =>
  createLeakCorrection('nginx.conf', (path) => ({ ...sockets, 'nginx.conf': config })[path] ?? '')
const gauges = (writing, waiting) => ({ active: writing + waiting, reading: 0, writing, waiting })

it('subtracts the leaked connections after a crash, until a new master starts', () => {
  const leak = create('  listen 80;\n  listen 127.0.0.1:8181 udp;')
  expect(leak.subtractLeaked(gauges(6, 5), 1)).toEqual(gauges(6, 5))
  leak.scheduleMeasurement()
  expect(leak.subtractLeaked(gauges(6, 5), 1)).toEqual(gauges(2, 1))
  expect(leak.subtractLeaked(gauges(16, 5), 1)).toEqual(gauges(12, 1))
  expect(leak.subtractLeaked(gauges(6, 5), 2)).toEqual(gauges(6, 5))
})

it('subtracts nothing if the gauges match the TCP connections plus the UDP sessions', () => {
  const leak = create('  listen 80;\n  listen 53 udp reuseport;')
  leak.scheduleMeasurement()
  expect(leak.subtractLeaked(gauges(4, 0), 1)).toEqual(gauges(4, 0))
})
