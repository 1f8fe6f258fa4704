// The nodes' upstream DNS server, on the address given as argument. It answers every query with NXDOMAIN.

import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'

const address = process.argv[2] ?? '127.0.0.1'
const nxdomainFlags = 0x8183

function toResponse(query: Buffer, headerOffset: number): Buffer {
  if (query.length >= headerOffset + 4) query.writeUInt16BE(nxdomainFlags, headerOffset + 2)
  return query
}

const udp = createSocket(address.includes(':') ? 'udp6' : 'udp4', (query, client) =>
  udp.send(toResponse(query, 0), client.port, client.address),
)
udp.bind(53, address)
createServer((tcp) => tcp.on('data', (query: Buffer) => tcp.write(toResponse(query, 2))).on('error', () => {})).listen(
  53,
  address,
)
