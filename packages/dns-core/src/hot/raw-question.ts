// Parses just enough of a DNS query to look up a stored response, so that the server can answer a repeated query
// without decoding it or allocating memory. The parser accepts only a standard query with one question and at most an
// OPT (EDNS) record. The caller passes any other message to the full decoder.

import { rrType } from '../message/record-types.ts'
import {
  additionalCountOffset,
  adFlag,
  answerCountOffset,
  authorityCountOffset,
  cdFlag,
  doFlag,
  emptyOptBytes,
  flagsOffset,
  headerBytes,
  maxLabelBytes,
  maxNameBytes,
  opcodeMask,
  qrFlag,
  questionCountOffset,
  tcFlag,
  typeAndClassBytes,
} from '../wire/layout.ts'
import { hasWholeOptions, readUint16 } from '../wire/reader.ts'

/** The result of `readRawQuestion`. One instance is reused for all queries. */
export interface RawQuestion {
  /** The hash of the lower-case name and the type. */
  hash: number
  /** The offset of the first byte after the question. */
  end: number
  labelCount: number
  hasOpt: boolean
  /** The advertised UDP size, or 0 without an OPT record. */
  udpSize: number
  dnssecOk: boolean
  /** The query's DNSSEC flags as a bit mask: DO is 4, AD is 2 and CD is 1. Cached responses depend on them. */
  dnssecBits: number
}

/** The size of a query for the root name, which is one byte long. */
const minQueryBytes = headerBytes + 1 + typeAndClassBytes
/** The flags that must be zero. */
const unsupportedFlags = qrFlag | opcodeMask | tcFlag

/** Maps each byte to its ASCII lower case. */
export const foldedByte: Uint8Array = Uint8Array.from({ length: 256 }, (_, code) =>
  code >= 65 && code <= 90 ? code + 32 : code,
)

/**
 * Parses the first `length` bytes and stores the result in `into`. Returns false if the message needs the full decoder.
 */
export function readRawQuestion(bytes: Uint8Array, length: number, into: RawQuestion): boolean {
  const flags = readUint16(bytes, flagsOffset)
  if (length < minQueryBytes || (flags & unsupportedFlags) !== 0) return false
  const questionCount = readUint16(bytes, questionCountOffset)
  const answerAndAuthorityCount = readUint16(bytes, answerCountOffset) + readUint16(bytes, authorityCountOffset)
  const additionalCount = readUint16(bytes, additionalCountOffset)
  if (questionCount !== 1 || answerAndAuthorityCount > 0 || additionalCount > 1) return false
  let at = headerBytes
  let hash = hashStart
  for (into.labelCount = 0; ; into.labelCount++) {
    const labelLength = bytes[at] as number
    // The first test also rejects a compression pointer, whose first byte is at least 192.
    if (labelLength > maxLabelBytes || at + 1 + labelLength + typeAndClassBytes > length) return false
    hash = Math.imul(hash ^ labelLength, hashFactor)
    at++
    if (labelLength === 0) break
    for (const end = at + labelLength; at < end; at++) {
      hash = Math.imul(hash ^ (foldedByte[bytes[at] as number] as number), hashFactor)
    }
  }
  if (at - headerBytes > maxNameBytes) return false
  // The two bytes after the name are the query type.
  into.hash = Math.imul(hash ^ readUint16(bytes, at), hashFactor)
  into.end = at + typeAndClassBytes
  into.hasOpt = additionalCount === 1
  into.udpSize = 0
  into.dnssecOk = false
  if (into.hasOpt && !readOpt(bytes, into.end, length, into)) return false
  into.dnssecBits = (into.dnssecOk ? 4 : 0) | (flags & adFlag ? 2 : 0) | (flags & cdFlag ? 1 : 0)
  return true
}

/** Hashes the name and type of a lower-case question in wire format, as `readRawQuestion` does. */
export function hashOfQuestion(question: Uint8Array, start: number, end: number): number {
  const nameEnd = end - typeAndClassBytes
  let hash = hashStart
  for (let i = start; i < nameEnd; i++) hash = Math.imul(hash ^ (question[i] as number), hashFactor)
  return Math.imul(hash ^ readUint16(question, nameEnd), hashFactor)
}

// The offset basis and the prime of the 32-bit FNV-1a hash. `| 0` makes the basis signed, like a `Math.imul` result.
export const hashStart: number = 0x811c9dc5 | 0
export const hashFactor = 0x01000193

/**
 * Parses the OPT record at `at`. Returns false if it is malformed, or has a nonzero extended RCODE or EDNS version. Its
 * options are only validated, because none affects a stored response.
 *
 * The offsets of its fields are (RFC 6891 §6.1): 0 root name, 1 type, 3 UDP size, 5 extended RCODE, 6 version, 7 flags,
 * 9 length of the options.
 */
function readOpt(bytes: Uint8Array, at: number, length: number, into: RawQuestion): boolean {
  const optionsStart = at + emptyOptBytes
  if (optionsStart > length) return false
  const hasRootName = bytes[at] === 0
  if (!hasRootName || readUint16(bytes, at + 1) !== rrType.OPT) return false
  const extendedRcodeAndVersion = readUint16(bytes, at + 5)
  const optionsEnd = optionsStart + readUint16(bytes, at + 9)
  if (extendedRcodeAndVersion !== 0 || optionsEnd > length) return false
  into.udpSize = readUint16(bytes, at + 3)
  into.dnssecOk = (readUint16(bytes, at + 7) & doFlag) !== 0
  return hasWholeOptions(bytes, optionsStart, optionsEnd)
}
