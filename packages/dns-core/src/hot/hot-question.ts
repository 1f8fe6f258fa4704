// A minimal query parser that allocates nothing, for looking up pre-encoded responses in `HotAnswers`. It accepts only
// a standard query with one question and at most an OPT record. Any other message goes to the full decoder.

import { rrType } from '../message/record-types.ts'
import { hasWholeOptions, readUint16 } from '../wire/reader.ts'

/** The result of `readHotQuestion`. One instance is reused for all queries. */
export interface HotQuestion {
  /** The hash of the lower-case name and the type. */
  hash: number
  /** The offset of the first byte after the question. */
  end: number
  labelCount: number
  hasOpt: boolean
  /** The advertised UDP size, or 0 without an OPT record. */
  udpSize: number
  dnssecOk: boolean
  /** The DO (4), AD (2) and CD (1) bits, on which cached responses depend. */
  variant: number
}

/** Maps each byte to its ASCII lower case. */
export const foldedByte: Uint8Array = Uint8Array.from({ length: 256 }, (_, code) =>
  code >= 65 && code <= 90 ? code + 32 : code,
)

/**
 * Parses the first `length` bytes and stores the result in `into`. Returns false if the message needs the full decoder.
 */
export function readHotQuestion(bytes: Uint8Array, length: number, into: HotQuestion): boolean {
  // QR, the opcode and TC must be zero. There must be one question, and at most one record, in the additional section.
  // The shortest query has 17 bytes: the 12-byte header, the root name, the type and the class.
  if (length < 17 || ((bytes[2] as number) & 0xfa) !== 0 || readUint16(bytes, 4) !== 1) return false
  if (readUint16(bytes, 6) !== 0 || readUint16(bytes, 8) !== 0 || readUint16(bytes, 10) > 1) return false
  let at = 12
  let hash = hashStart
  for (into.labelCount = 0; ; into.labelCount++) {
    const size = bytes[at] as number
    if (size > 63 || at + size + 5 > length) return false
    hash = Math.imul(hash ^ size, hashFactor)
    at++
    if (size === 0) break
    for (const end = at + size; at < end; at++) {
      hash = Math.imul(hash ^ (foldedByte[bytes[at] as number] as number), hashFactor)
    }
  }
  if (at - 12 > 255) return false
  into.hash = Math.imul(hash ^ readUint16(bytes, at), hashFactor)
  into.end = at + 4
  into.hasOpt = bytes[11] === 1
  into.udpSize = 0
  into.dnssecOk = false
  if (into.hasOpt && !readOpt(bytes, at + 4, length, into)) return false
  into.variant = (into.dnssecOk ? 4 : 0) | (((bytes[3] as number) & 0x30) >> 4)
  return true
}

/** Hashes the name and type of a lower-case question in wire format, as `readHotQuestion` does. */
export function hashOfQuestion(question: Uint8Array, start: number, end: number): number {
  const nameEnd = end - 4
  let hash = hashStart
  for (let i = start; i < nameEnd; i++) hash = Math.imul(hash ^ (question[i] as number), hashFactor)
  return Math.imul(hash ^ readUint16(question, nameEnd), hashFactor)
}

// FNV-1a, 32 bits.
export const hashStart: number = 0x811c9dc5 | 0
export const hashFactor = 0x01000193

function readOpt(bytes: Uint8Array, at: number, length: number, into: HotQuestion): boolean {
  // Require the root name, type OPT, version 0 and no extended RCODE. Options are allowed, because none affects a
  // pre-encoded response.
  if (at + 11 > length || bytes[at] !== 0 || readUint16(bytes, at + 1) !== rrType.OPT) return false
  if (readUint16(bytes, at + 5) !== 0 || at + 11 + readUint16(bytes, at + 9) > length) return false
  into.udpSize = readUint16(bytes, at + 3)
  into.dnssecOk = ((bytes[at + 7] as number) & 0x80) !== 0
  return hasWholeOptions(bytes, at + 11, at + 11 + readUint16(bytes, at + 9))
}
