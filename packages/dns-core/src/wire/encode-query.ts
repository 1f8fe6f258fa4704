// Encodes a query in wire format, for upstream exchanges, probes and tests.

import { type Query, questionBytes } from '../message/query.ts'
import { opcode, rrClass, rrType } from '../message/record-types.ts'
import { writeName } from './compress.ts'
import { writeOpt } from './edns.ts'
import {
  aaFlag,
  additionalCountOffset,
  adFlag,
  authorityCountOffset,
  cdFlag,
  flagsOffset,
  headerBytes,
  opcodeShift,
  pointerTag,
  questionCountOffset,
  rdFlag,
  typeAndClassBytes,
} from './layout.ts'
import { writeUint16, writeUint32 } from './write-record.ts'

/** Encodes a query. `edns` adds an OPT record, and `ixfrSerial` adds an SOA record to the authority section. */
export function encodeQuery(query: Omit<Query, 'client' | 'local' | 'sizeBytes' | 'transport'>): Uint8Array {
  return writeQuery(query).slice()
}

/** The buffer that every call reuses. It has the maximum size of a DNS message. */
const scratch = new Uint8Array(65_535)
/** The size of the SOA record that `writeIxfrSoa` writes. */
const ixfrSoaBytes = 34

/** Like `encodeQuery`, but returns a view of a shared buffer, which the next call of either function overwrites. */
export function writeQuery(query: Parameters<typeof encodeQuery>[0]): Uint8Array {
  // `questionBytes` counts the header and the OPT record as well as the question.
  const length = questionBytes(query) + (query.ixfrSerial === undefined ? 0 : ixfrSoaBytes)
  if (length > scratch.length) throw new Error(`expected a query that fits on the wire, got ${length} bytes`)
  // Clear what the previous query left, so that fields which are not written below are 0.
  const bytes = scratch.fill(0, 0, length + 1)
  writeUint16(bytes, 0, query.id)
  const queryFlags =
    (query.recursionDesired ? rdFlag : 0) | (query.authenticData ? adFlag : 0) | (query.checkingDisabled ? cdFlag : 0)
  // A NOTIFY has AA set (RFC 1996 §4.5).
  const notifyFlags = query.opcode === opcode.NOTIFY ? aaFlag : 0
  writeUint16(bytes, flagsOffset, (query.opcode << opcodeShift) | queryFlags | notifyFlags)
  writeUint16(bytes, questionCountOffset, 1)
  // The last two arguments disable name compression.
  let at = writeName(bytes, headerBytes, bytes.length, query.name, undefined, false)
  if (at < 0) throw new Error(`expected a name that fits on the wire, got ${query.name}`)
  writeUint16(bytes, at, query.type)
  writeUint16(bytes, at + 2, query.class)
  at += typeAndClassBytes
  if (query.ixfrSerial !== undefined) at = writeIxfrSoa(bytes, at, query.ixfrSerial)
  if (query.edns !== undefined) {
    const { udpSize, version, dnssecOk, options } = query.edns
    const start = at
    at = writeOpt(bytes, at, { udpSize, extendedRcode: 0, dnssecOk, options })
    // Byte 6 of the OPT record is the EDNS version, which `writeOpt` always sets to 0.
    bytes[start + 6] = version
    writeUint16(bytes, additionalCountOffset, 1)
  }
  return bytes.subarray(0, at)
}

/** Writes the authority section of an IXFR query: one SOA record, in which only the serial matters. */
function writeIxfrSoa(bytes: Uint8Array, start: number, serial: number): number {
  writeUint16(bytes, authorityCountOffset, 1)
  writeUint16(bytes, start, pointerTag | headerBytes) // the owner: a pointer to the question's name
  writeUint16(bytes, start + 2, rrType.SOA)
  writeUint16(bytes, start + 4, rrClass.IN)
  writeUint32(bytes, start + 6, 0) // TTL
  writeUint16(bytes, start + 10, 22) // the data length: two root names and five 32-bit numbers
  bytes[start + 12] = 0 // MNAME
  bytes[start + 13] = 0 // RNAME
  writeUint32(bytes, start + 14, serial) // the four numbers after the serial stay 0
  return start + ixfrSoaBytes
}
