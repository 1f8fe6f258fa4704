// The fast path for upstream responses: validates one without decoding its records, so that they can be relayed as
// bytes. It accepts only the usual positive and negative responses to A and AAAA queries. The caller passes all others
// to the full decoder, `decodeMessage`.

import type { Name } from '../message/name.ts'
import { rcode, rrType } from '../message/record-types.ts'
import type { EncodedRecords } from '../message/reply.ts'
import type { Message } from './decode-message.ts'
import {
  additionalCountOffset,
  answerCountOffset,
  authorityCountOffset,
  doFlag,
  emptyOptBytes,
  flagsOffset,
  headerBytes,
  maxLabelBytes,
  maxNameBytes,
  pointerTag,
  questionCountOffset,
  rcodeMask,
  recordFieldsBytes,
  tcFlag,
  typeAndClassBytes,
} from './layout.ts'
import { readName, readUint16, readUint32 } from './reader.ts'

/** A message whose section lists are empty. `encoded` holds its bytes and a summary of its records instead. */
export interface ScannedResponse extends Message {
  readonly encoded: EncodedRecords
}

/** The EDNS UDP size that DNS Flag Day 2020 recommends. Larger responses go to the full decoder. */
const maxMessageBytes = 1232
/** The five 32-bit numbers that end a SOA record. */
const soaNumberBytes = 20
const emptyList: readonly never[] = []

/**
 * Scratch space for validating compression pointers, indexed by offset in the message and cleared for each scan. Where
 * a scanned label starts, it holds the uncompressed length of the name from that label on. Elsewhere it holds 0.
 */
const nameLengths = new Uint8Array(maxMessageBytes)

/** Validates a response and locates its records. Returns `undefined` if it needs the full decoder. */
export function scanResponse(bytes: Uint8Array): ScannedResponse | undefined {
  const flags = readUint16(bytes, flagsOffset)
  if (bytes.length > maxMessageBytes || (flags & tcFlag) !== 0) return undefined
  if (readUint16(bytes, questionCountOffset) !== 1) return undefined
  nameLengths.fill(0, 0, bytes.length)
  const nameEnd = scanName(bytes, headerBytes)
  const name = readName(bytes, headerBytes)?.name
  if (nameEnd < 0 || name === undefined) return undefined
  const question = { name, type: readUint16(bytes, nameEnd), class: readUint16(bytes, nameEnd + 2) }
  if (question.type !== rrType.A && question.type !== rrType.AAAA) return undefined
  const code = flags & rcodeMask
  const isPlainNxdomain = code === rcode.NXDOMAIN && readUint16(bytes, answerCountOffset) === 0
  if (code !== rcode.NOERROR && !isPlainNxdomain) return undefined
  const encoded = scanRecords(bytes, nameEnd + typeAndClassBytes, question.type)
  if (encoded === undefined) return undefined
  const message: { -readonly [K in keyof ScannedResponse]: ScannedResponse[K] } = {
    id: readUint16(bytes, 0),
    flags,
    questions: [question],
    answer: emptyList,
    authority: emptyList,
    additional: emptyList,
    encoded,
  }
  const additionalCount = readUint16(bytes, additionalCountOffset)
  if (additionalCount === 0) return message
  const edns = additionalCount === 1 ? readEmptyOpt(bytes, encoded.end) : undefined
  if (edns === undefined) return undefined
  message.edns = edns
  return message
}

/**
 * Scans the answer and authority sections. They must be a CNAME chain from the question's name, possibly empty, that
 * ends either in addresses or in one SOA record. Returns `undefined` for anything else.
 */
function scanRecords(bytes: Uint8Array, start: number, addressType: number): EncodedRecords | undefined {
  const answerCount = readUint16(bytes, answerCountOffset)
  const addressBytes = addressType === rrType.A ? 4 : 16
  const aliases: Name[] = []
  let addressCount = 0
  // The minimum starts at the largest valid TTL (RFC 2181 §8).
  let leastTtlSeconds = 2 ** 31 - 1
  // A compression pointer is a 16-bit number: `pointerTag` (the two high bits) plus the offset of a name.
  // Each record's owner name must be a pointer to the current name of the chain. At first that is the question's name,
  // which directly follows the header.
  let ownerPointer = pointerTag | headerBytes
  let end = start
  for (let i = 0; i < answerCount; i++) {
    if (readUint16(bytes, end) !== ownerPointer) return undefined
    const type = readUint16(bytes, end + 2)
    // The 2-byte pointer is followed by the type (2 bytes), class (2), TTL (4) and data length (2).
    const dataStart = end + 2 + recordFieldsBytes
    const recordTtlSeconds = readUint32(bytes, dataStart - 6)
    const dataLength = readUint16(bytes, dataStart - 2)
    leastTtlSeconds = Math.min(leastTtlSeconds, recordTtlSeconds)
    end = dataStart + dataLength
    if (type === addressType && dataLength === addressBytes) {
      addressCount++
      continue
    }
    if (type !== rrType.CNAME || addressCount > 0 || scanName(bytes, dataStart) !== end) return undefined
    const target = readName(bytes, dataStart)?.name
    if (target === undefined) return undefined
    aliases.push(target)
    // The owners of later records must point to this CNAME's target. If the target is itself only a pointer (2 bytes),
    // they must repeat that pointer.
    ownerPointer = dataLength === 2 ? readUint16(bytes, dataStart) : pointerTag | dataStart
  }
  // The authority section must have one SOA record in a negative response, and none otherwise.
  if (readUint16(bytes, authorityCountOffset) !== (addressCount === 0 ? 1 : 0)) return undefined
  if (addressCount === 0) {
    const ownerEnd = scanName(bytes, end)
    if (ownerEnd < 0) return undefined
    end = scanSoa(bytes, ownerEnd)
    if (end < 0) return undefined
    // The TTL follows the type and the class.
    leastTtlSeconds = Math.min(leastTtlSeconds, readUint32(bytes, ownerEnd + typeAndClassBytes))
  }
  if (end > bytes.length) return undefined
  // Plugins may later set `ttlSeconds` to override the TTLs, and `firstAddress` to rotate the addresses.
  return { message: bytes, end, aliases, addressCount, leastTtlSeconds, ttlSeconds: undefined, firstAddress: 0 }
}

/**
 * Validates the part of a SOA record that follows its owner name. Returns the offset after the record, or -1 if it is
 * invalid or of another type. The data is two names (MNAME and RNAME) and five numbers.
 */
function scanSoa(bytes: Uint8Array, ownerEnd: number): number {
  if (readUint16(bytes, ownerEnd) !== rrType.SOA) return -1
  const dataStart = ownerEnd + recordFieldsBytes
  const dataLength = readUint16(bytes, dataStart - 2)
  const mnameEnd = scanName(bytes, dataStart)
  if (mnameEnd < 0) return -1
  const rnameEnd = scanName(bytes, mnameEnd)
  if (rnameEnd < 0) return -1
  const end = dataStart + dataLength
  return rnameEnd + soaNumberBytes === end ? end : -1
}

/**
 * Validates a name, records its labels in `nameLengths`, and returns the offset after it, or -1 if it is invalid. A
 * pointer must lead to a label of an earlier name. One that points into the header, a TTL or an address would change
 * its meaning when the server rewrites those for a client.
 */
function scanName(bytes: Uint8Array, start: number): number {
  let at = start
  let size = bytes[at]
  while (size !== undefined && size > 0 && size <= maxLabelBytes) {
    at += size + 1
    size = bytes[at]
  }
  // The name ends with the root (1 byte) or with a pointer. `tailLength` is the uncompressed length of that ending.
  const tailLength = size === 0 ? 1 : pointedNameLength(bytes, at, start)
  if (tailLength === 0 || at - start + tailLength > maxNameBytes) return -1
  for (let label = start; label < at; label += (bytes[label] as number) + 1)
    nameLengths[label] = at - label + tailLength
  return at + (size === 0 ? 1 : 2)
}

/**
 * Returns the length of the name that the compression pointer at `at` leads to. Returns 0 if its target is not the
 * start of a label before the offset `limit`.
 */
function pointedNameLength(bytes: Uint8Array, at: number, limit: number): number {
  const target = readUint16(bytes, at) - pointerTag
  return target >= 0 && target < limit ? (nameLengths[target] as number) : 0
}

/**
 * Reads an OPT record, but only if it has version 0, no options and no extended response code. Its fields are at these
 * offsets (RFC 6891 §6.1.2): name 0, type 1, UDP size 3, extended code 5, version 6, flags 7, length of the options 9.
 */
function readEmptyOpt(bytes: Uint8Array, at: number): Message['edns'] {
  if (at + emptyOptBytes > bytes.length) return undefined
  const hasRootName = bytes[at] === 0
  if (!hasRootName || readUint16(bytes, at + 1) !== rrType.OPT) return undefined
  const extendedRcodeAndVersion = readUint16(bytes, at + 5)
  const optionsLength = readUint16(bytes, at + 9)
  if (extendedRcodeAndVersion !== 0 || optionsLength !== 0) return undefined
  const dnssecOk = (readUint16(bytes, at + 7) & doFlag) !== 0
  return { udpSize: readUint16(bytes, at + 3), version: 0, dnssecOk, options: emptyList, extendedRcode: 0 }
}
