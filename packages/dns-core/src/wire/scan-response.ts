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
  recordDataLengthOffset,
  recordFieldsBytes,
  recordTtlOffset,
  tcFlag,
  typeAndClassBytes,
} from './layout.ts'
import { readName, readUint16, readUint32 } from './reader.ts'

/** A message whose section lists are empty. `encoded` holds its bytes and a summary of its records instead. */
export interface ScannedResponse extends Message {
  readonly encoded: EncodedRecords
}

/** The summary of the records scanned so far. Its `end` is the offset after the last of them. */
type RecordSummary = { -readonly [K in keyof EncodedRecords]: EncodedRecords[K] }

/** The EDNS UDP size that DNS Flag Day 2020 recommends. Larger responses go to the full decoder. */
const maxMessageBytes = 1232
/** The five 32-bit numbers that end a SOA record. */
const soaNumberBytes = 20
/** The size of a compression pointer: `pointerTag` (the two high bits) plus the offset of a name. */
const pointerBytes = 2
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
  const encoded = scanAnswers(bytes, nameEnd + typeAndClassBytes, question.type)
  if (encoded === undefined) return undefined
  if (!scanAuthority(bytes, encoded) || encoded.end > bytes.length) return undefined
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
 * Scans the answer section. It must be a CNAME chain from the question's name, followed by addresses. Either part may
 * be empty. Returns `undefined` for anything else.
 */
function scanAnswers(bytes: Uint8Array, start: number, addressType: number): RecordSummary | undefined {
  const answerCount = readUint16(bytes, answerCountOffset)
  const addressBytes = addressType === rrType.A ? 4 : 16
  const aliases: Name[] = []
  let addressCount = 0
  // The minimum starts at the largest valid TTL (RFC 2181 §8).
  let leastTtlSeconds = 2 ** 31 - 1
  // Each record's owner name must be a pointer to the current name of the chain. At first that is the question's name,
  // which directly follows the header.
  let ownerPointer = pointerTag | headerBytes
  let at = start
  for (let i = 0; i < answerCount; i++) {
    if (readUint16(bytes, at) !== ownerPointer) return undefined
    const ownerEnd = at + pointerBytes
    const type = readUint16(bytes, ownerEnd)
    leastTtlSeconds = Math.min(leastTtlSeconds, readUint32(bytes, ownerEnd + recordTtlOffset))
    const dataLength = readUint16(bytes, ownerEnd + recordDataLengthOffset)
    const dataStart = ownerEnd + recordFieldsBytes
    const dataEnd = dataStart + dataLength
    at = dataEnd
    if (type === addressType && dataLength === addressBytes) {
      addressCount++
      continue
    }
    if (type !== rrType.CNAME || addressCount > 0 || scanName(bytes, dataStart) !== dataEnd) return undefined
    const target = readName(bytes, dataStart)?.name
    if (target === undefined) return undefined
    aliases.push(target)
    // The owners of later records must point to this CNAME's target. If the target is itself only a pointer, they must
    // repeat that pointer.
    ownerPointer = dataLength === pointerBytes ? readUint16(bytes, dataStart) : pointerTag | dataStart
  }
  // Plugins may later set `ttlSeconds` to override the TTLs, and `firstAddress` to rotate the addresses.
  return { message: bytes, end: at, aliases, addressCount, leastTtlSeconds, ttlSeconds: undefined, firstAddress: 0 }
}

/**
 * Scans the authority section, and adds it to the summary of the answers. It must be empty if they have addresses, and
 * otherwise one SOA record. Returns false for anything else.
 */
function scanAuthority(bytes: Uint8Array, summary: RecordSummary): boolean {
  const authorityCount = readUint16(bytes, authorityCountOffset)
  if (summary.addressCount > 0) return authorityCount === 0
  if (authorityCount !== 1) return false
  const ownerEnd = scanName(bytes, summary.end)
  if (ownerEnd < 0) return false
  const soaEnd = scanSoa(bytes, ownerEnd)
  if (soaEnd < 0) return false
  summary.end = soaEnd
  summary.leastTtlSeconds = Math.min(summary.leastTtlSeconds, readUint32(bytes, ownerEnd + recordTtlOffset))
  return true
}

/**
 * Validates the part of a SOA record that follows its owner name. Returns the offset after the record, or -1 if it is
 * invalid or of another type. The data is two names (MNAME and RNAME) and five numbers.
 */
function scanSoa(bytes: Uint8Array, ownerEnd: number): number {
  if (readUint16(bytes, ownerEnd) !== rrType.SOA) return -1
  const dataStart = ownerEnd + recordFieldsBytes
  const dataLength = readUint16(bytes, ownerEnd + recordDataLengthOffset)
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
  return at + (size === 0 ? 1 : pointerBytes)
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
