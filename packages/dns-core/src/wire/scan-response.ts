// The fast path for upstream responses: validates one without decoding its records, so that they can be relayed as
// bytes. It accepts only the usual positive and negative responses to A and AAAA queries. exchange-result.ts passes all
// others to `decodeMessage`.

import type { Name } from '../message/name.ts'
import { rcode, rrType } from '../message/record-types.ts'
import type { EncodedRecords } from '../message/reply.ts'
import type { Message } from './decode-message.ts'
import { readName, readUint16, readUint32 } from './reader.ts'

/** A message whose records are in `encoded` instead of its sections. */
export interface ScannedResponse extends Message {
  readonly encoded: EncodedRecords
}

/** Larger responses go to the full decoder. */
const maxMessageBytes = 1232
/** The two high bits that mark a compression pointer. */
const pointerTag = 0xc000
const truncatedFlag = 0x200
const emptyOptBytes = 11
const soaNumberBytes = 20
const emptyList: readonly never[] = []

/** For each offset of the current message at which a label starts, the length of the name from there; otherwise 0. */
const nameLengths = new Uint8Array(maxMessageBytes)

/** Validates a response and locates its records. Returns `undefined` if it needs the full decoder. */
export function scanResponse(bytes: Uint8Array): ScannedResponse | undefined {
  const flags = readUint16(bytes, 2)
  // The header's counts are at offsets 4 (questions), 6 (answers), 8 (authority) and 10 (additional).
  if (bytes.length > maxMessageBytes || readUint16(bytes, 4) !== 1 || (flags & truncatedFlag) !== 0) return undefined
  nameLengths.fill(0, 0, bytes.length)
  const nameEnd = scanName(bytes, 12)
  const name = readName(bytes, 12)?.name
  if (nameEnd < 0 || name === undefined) return undefined
  const question = { name, type: readUint16(bytes, nameEnd), class: readUint16(bytes, nameEnd + 2) }
  if (question.type !== rrType.A && question.type !== rrType.AAAA) return undefined
  const encoded = scanRecords(bytes, nameEnd + 4, question.type)
  const isPlainNxdomain = (flags & 15) === rcode.NXDOMAIN && readUint16(bytes, 6) === 0
  if (encoded === undefined || ((flags & 15) !== rcode.NOERROR && !isPlainNxdomain)) return undefined
  const message: { -readonly [K in keyof ScannedResponse]: ScannedResponse[K] } = {
    id: readUint16(bytes, 0),
    flags,
    questions: [question],
    answer: emptyList,
    authority: emptyList,
    additional: emptyList,
    encoded,
  }
  if (readUint16(bytes, 10) === 0) return message
  const edns = readUint16(bytes, 10) === 1 ? readEmptyOpt(bytes, encoded.end) : undefined
  if (edns === undefined) return undefined
  message.edns = edns
  return message
}

/** Accepts a CNAME chain from the question's name that ends either in addresses or in one SOA record. */
function scanRecords(bytes: Uint8Array, start: number, addressType: number): EncodedRecords | undefined {
  const answerCount = readUint16(bytes, 6)
  const addressBytes = addressType === rrType.A ? 4 : 16
  const aliases: Name[] = []
  let addressCount = 0
  let leastTtlSeconds = 2 ** 31 - 1
  // Each owner must be a pointer to the current name of the chain, which is at first the question's name.
  let ownerPointer = pointerTag | 12
  let end = start
  for (let i = 0; i < answerCount; i++) {
    if (readUint16(bytes, end) !== ownerPointer) return undefined
    const type = readUint16(bytes, end + 2)
    // The 2-byte pointer is followed by 10 bytes: the type, class, TTL and data length.
    const data = end + 12
    leastTtlSeconds = Math.min(leastTtlSeconds, readUint32(bytes, data - 6))
    end = data + readUint16(bytes, data - 2)
    if (type === addressType && end - data === addressBytes) {
      addressCount++
      continue
    }
    if (type !== rrType.CNAME || addressCount > 0 || scanName(bytes, data) !== end) return undefined
    const target = readName(bytes, data)?.name
    if (target === undefined) return undefined
    aliases.push(target)
    // The owners of later records must point to this CNAME's target. If the target is itself only a pointer (2 bytes),
    // they must repeat that pointer.
    ownerPointer = end - data === 2 ? readUint16(bytes, data) : pointerTag | data
  }
  // The authority section must have one record in a negative response, and none otherwise.
  if (readUint16(bytes, 8) !== (addressCount === 0 ? 1 : 0)) return undefined
  if (addressCount === 0) {
    const ownerEnd = scanName(bytes, end)
    if (ownerEnd < 0 || readUint16(bytes, ownerEnd) !== rrType.SOA) return undefined
    leastTtlSeconds = Math.min(leastTtlSeconds, readUint32(bytes, ownerEnd + 4))
    end = ownerEnd + 10 + readUint16(bytes, ownerEnd + 8)
    if (scanName(bytes, scanName(bytes, ownerEnd + 10)) !== end - soaNumberBytes) return undefined
  }
  if (end > bytes.length) return undefined
  return { message: bytes, end, aliases, addressCount, leastTtlSeconds, ttlSeconds: undefined, firstAddress: 0 }
}

/**
 * Validates a name and returns the offset after it, or -1. A pointer must lead to a label of an earlier name. One that
 * points into the header, a TTL or an address would change its meaning when those are rewritten.
 */
function scanName(bytes: Uint8Array, start: number): number {
  let at = start
  let size = bytes[at]
  for (; size !== undefined && size > 0 && size < 64; size = bytes[at]) at += size + 1
  const target = readUint16(bytes, at) - pointerTag
  // The name ends with the root (1 byte) or with a pointer to a known name. 0 means that it is invalid.
  const tailLength = size === 0 ? 1 : target >= 0 && target < start ? (nameLengths[target] as number) : 0
  if (tailLength === 0 || at - start + tailLength > 255) return -1
  for (let label = start; label < at; label += (bytes[label] as number) + 1)
    nameLengths[label] = at - label + tailLength
  return at + (size === 0 ? 1 : 2)
}

/** Reads an OPT record, but only if it has version 0, no options and no extended response code. */
function readEmptyOpt(bytes: Uint8Array, at: number): Message['edns'] {
  if (at + emptyOptBytes > bytes.length || bytes[at] !== 0 || readUint16(bytes, at + 1) !== rrType.OPT) return undefined
  if (readUint16(bytes, at + 5) !== 0 || readUint16(bytes, at + 9) !== 0) return undefined
  const dnssecOk = (readUint16(bytes, at + 7) & 0x8000) !== 0
  return { udpSize: readUint16(bytes, at + 3), version: 0, dnssecOk, options: emptyList, extendedRcode: 0 }
}
