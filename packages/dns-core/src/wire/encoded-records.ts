// Handles `Reply.encoded`, the records of a forwarded response that are relayed in wire format to avoid decoding them.
// The writer copies them out, and plugins that need records can decode them.

import type { EncodedRecords, Reply } from '../message/reply.ts'
import { decodeMessage } from './decode-message.ts'
import { headerBytes, recordFieldsBytes, typeAndClassBytes } from './layout.ts'
import { readUint16, skipName } from './reader.ts'
import { writeUint32 } from './write-record.ts'

/**
 * Copies the upstream response to the start of `out`. If `ttlSeconds` is set, it replaces every TTL. The address
 * records are rotated so that the one at index `firstAddress` comes first.
 */
export function writeEncodedRecords(out: Uint8Array, encoded: EncodedRecords): void {
  const { message, end, addressCount, firstAddress, ttlSeconds } = encoded
  const questionEnd = skipName(message, headerBytes) + typeAndClassBytes
  out.set(message)
  if (firstAddress > 0) {
    let start = questionEnd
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
  const dataLength = readUint16(bytes, dataStart - 2)
  return dataStart + dataLength
}
