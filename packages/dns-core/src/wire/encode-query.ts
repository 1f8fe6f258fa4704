// Encodes a query in wire format, for upstream exchanges, probes and tests.

import { type Query, questionBytes } from '../message/query.ts'
import { writeName } from './compress.ts'
import { writeOpt } from './edns.ts'
import { writeUint16, writeUint32 } from './write-record.ts'

/** Encodes a query. `edns` adds an OPT record, and `ixfrSerial` adds an SOA record to the authority section. */
export function encodeQuery(query: Omit<Query, 'client' | 'local' | 'sizeBytes' | 'transport'>): Uint8Array {
  return writeQuery(query).slice()
}

const scratch = new Uint8Array(65_535)
/** The size of the SOA record that `writeIxfrSoa` writes. */
const ixfrSoaBytes = 34

/** Like `encodeQuery`, without a copy: the result is valid until the next call. */
export function writeQuery(query: Parameters<typeof encodeQuery>[0]): Uint8Array {
  const length = questionBytes(query) + (query.ixfrSerial === undefined ? 0 : ixfrSoaBytes)
  if (length > scratch.length) throw new Error(`expected a query that fits on the wire, got ${length} bytes`)
  const bytes = scratch.fill(0, 0, length + 1)
  writeUint16(bytes, 0, query.id)
  bytes[2] = (query.opcode << 3) | (query.recursionDesired ? 1 : 0)
  bytes[3] = (query.authenticData ? 0x20 : 0) | (query.checkingDisabled ? 0x10 : 0)
  writeUint16(bytes, 4, 1)
  let at = writeName(bytes, 12, bytes.length, query.name, undefined, false)
  if (at < 0) throw new Error(`expected a name that fits on the wire, got ${query.name}`)
  writeUint16(bytes, at, query.type)
  writeUint16(bytes, at + 2, query.class)
  at += 4
  if (query.ixfrSerial !== undefined) at = writeIxfrSoa(bytes, at, query.ixfrSerial)
  if (query.edns !== undefined) {
    const { udpSize, version, dnssecOk, options } = query.edns
    const start = at
    at = writeOpt(bytes, at, { udpSize, extendedRcode: 0, dnssecOk, options })
    // `writeOpt` always writes version 0, so patch in the query's. Then set the additional count to 1.
    bytes[start + 6] = version
    writeUint16(bytes, 10, 1)
  }
  return bytes.subarray(0, at)
}

/**
 * Writes an SOA record in which only the serial matters. Its owner points to the question (0xc00c), its type is 6 and
 * its class 1. Its 22 bytes of data are two root names and five numbers. The authority count is set to 1.
 */
function writeIxfrSoa(bytes: Uint8Array, start: number, serial: number): number {
  writeUint16(bytes, 8, 1)
  writeUint16(bytes, start, 0xc00c)
  writeUint16(bytes, start + 2, 6)
  writeUint16(bytes, start + 4, 1)
  writeUint32(bytes, start + 6, 0)
  writeUint16(bytes, start + 10, 22)
  bytes[start + 12] = 0
  bytes[start + 13] = 0
  writeUint32(bytes, start + 14, serial)
  return start + ixfrSoaBytes
}
