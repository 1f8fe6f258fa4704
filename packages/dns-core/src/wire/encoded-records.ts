// To save decoding, the records of a forwarded DNS response can stay in wire format, in `Reply.encoded`. This file
// copies such records into an outgoing message, and decodes them for plugins that need to read them.
//
// Only simple responses are kept this way: zero or more CNAME records, followed either by address (A or AAAA) records
// or by the SOA record of a negative response.

import type { EncodedRecords, Reply } from '../message/reply.ts'
import { decodeMessage } from './decode-message.ts'
import { headerBytes, recordFieldsBytes, typeAndClassBytes } from './layout.ts'
import { readUint16, skipName } from './reader.ts'
import { writeUint32 } from './write-record.ts'

/**
 * Copies the upstream's whole response to the start of `out`, and applies the two edits that `encoded` may request:
 * - The address records are rotated so that the one at index `firstAddress` comes first.
 * - If `ttlSeconds` is set, it replaces the TTL of every record before the offset `end`, which excludes the OPT record.
 */
export function writeEncodedRecords(out: Uint8Array, encoded: EncodedRecords): void {
  const { message, end, addressCount, firstAddress, ttlSeconds } = encoded
  const questionEnd = skipName(message, headerBytes) + typeAndClassBytes
  out.set(message)
  if (firstAddress > 0) {
    let start = questionEnd
    // Skip the CNAME records. `aliases` has one entry for each.
    for (let i = 0; i < encoded.aliases.length; i++) start = skipRecord(message, start)
    // The address records come after the CNAMEs and have equal size, so rotating their bytes rotates the records.
    const length = end - start
    const shift = (length / addressCount) * firstAddress
    for (let i = 0; i < length; i++) out[start + i] = message[start + ((i + shift) % length)] as number
  }
  if (ttlSeconds === undefined) return
  for (let at = questionEnd; at < end; at = skipRecord(out, at)) {
    const ttlOffset = skipName(out, at) + typeAndClassBytes
    writeUint32(out, ttlOffset, ttlSeconds)
  }
}

/** Returns the reply with its `encoded` records decoded into its sections. */
export function withDecodedRecords(reply: Reply): Reply {
  if (reply.encoded === undefined) return reply
  const { encoded, ...header } = reply
  const bytes = new Uint8Array(encoded.message.length)
  writeEncodedRecords(bytes, encoded)
  const message = decodeMessage(bytes)
  if (message === undefined) throw new Error('a validated response could not be decoded')
  return { ...header, answer: message.answer, authority: message.authority }
}

function skipRecord(bytes: Uint8Array, start: number): number {
  const dataStart = skipName(bytes, start) + recordFieldsBytes
  // The last two bytes before the data hold its length (RDLENGTH).
  const dataLength = readUint16(bytes, dataStart - 2)
  return dataStart + dataLength
}
