// Encodes replies in wire format, with the size rules of CoreDNS (request.Scrub and miekg/dns Truncate). A reply is
// sent uncompressed if it fits the client's size limit and, over UDP, would not be fragmented. Otherwise it is
// compressed, and whole records are written in section order until the next would not fit.

import { maxReplyBytesOf, type Query } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import type { EncodedRecords, Reply } from '../message/reply.ts'
import type { NameOffsets } from './compress.ts'
import { writeName } from './compress.ts'
import { negotiateOpt, optLength, writeOpt } from './edns.ts'
import { withDecodedRecords, writeEncodedRecords } from './encoded-records.ts'
import {
  aaFlag,
  additionalCountOffset,
  adFlag,
  answerCountOffset,
  authorityCountOffset,
  cdFlag,
  flagsOffset,
  headerBytes,
  opcodeMask,
  opcodeShift,
  qrFlag,
  questionCountOffset,
  raFlag,
  rcodeMask,
  rdFlag,
  tcFlag,
  typeAndClassBytes,
} from './layout.ts'
import { readUint16 } from './reader.ts'
import { writeRecord, writeUint16 } from './write-record.ts'

/**
 * For each IP family, the size above which a UDP reply is compressed even if it fits, to avoid fragmentation (CoreDNS
 * request.Scrub).
 */
export const fragmentThresholdBytes = { 4: 1480, 6: 1220 } as const

/** The buffer that all replies are encoded into. It exceeds the largest DNS message, which has 65535 bytes. */
const scratch = new Uint8Array(65535 + 512)

/** The length of an encoded message, and how many records of each section fit in it. */
export interface WrittenMessage {
  readonly length: number
  readonly answersWritten: number
  readonly authoritiesWritten: number
  readonly additionalsWritten: number
  readonly truncated: boolean
}

/**
 * Encodes the response to a query, truncated to the size that the client accepts. If `form` is `original`, names are
 * compressed only when CoreDNS would compress them. With `compressed`, they always are.
 */
export function encodeReply(query: Query, reply: Reply, form: 'original' | 'compressed' = 'original'): Uint8Array {
  return borrowEncodedReply(query, reply, form).slice()
}

/** Like `encodeReply`, without a copy: the result is valid until the next reply is encoded. @beta */
export function borrowEncodedReply(
  query: Query,
  reply: Reply,
  form: 'original' | 'compressed' = 'original',
): Uint8Array {
  const { length } =
    form === 'compressed'
      ? writeSections(query, withDecodedRecords(reply), maxReplyBytesOf(query), 'compressed')
      : writeReply(query, reply)
  return scratch.subarray(0, length)
}

/**
 * Drops the records that `encodeReply` would drop for this client, and sets TC if it drops any. The server uses it
 * when a plugin makes an internal query, as for a CNAME target, because CoreDNS truncates those replies too.
 */
export function truncateReply(query: Query, reply: Reply): Reply {
  const written = writeReply(query, reply)
  if (!written.truncated) return reply
  return {
    ...reply,
    truncated: true,
    answer: reply.answer.slice(0, written.answersWritten),
    authority: reply.authority.slice(0, written.authoritiesWritten),
    additional: reply.additional.slice(0, written.additionalsWritten),
  }
}

/** Writes a reply into `scratch`, and compresses or truncates it only if its size requires that. */
function writeReply(query: Query, reply: Reply): WrittenMessage {
  // A plugin such as `bufsize` can override the UDP size. Every client accepts 512 bytes (RFC 1035 §2.3.4).
  const limit =
    reply.udpSize !== undefined && query.transport === 'udp' ? Math.max(512, reply.udpSize) : maxReplyBytesOf(query)
  // `encoded` holds records that are relayed from an upstream as bytes. They are decoded only if they do not fit.
  if (reply.encoded !== undefined) {
    return writeRelayedReply(query, reply, reply.encoded, limit) ?? writeReply(query, withDecodedRecords(reply))
  }
  const uncompressed = writeSections(query, reply, scratch.length, 'uncompressed')
  const family = query.client.address.includes(':') ? 6 : 4
  const fits = !uncompressed.truncated && uncompressed.length <= limit
  const wouldFragment = query.transport === 'udp' && uncompressed.length > fragmentThresholdBytes[family]
  if (fits && !wouldFragment) return uncompressed
  return writeSections(query, reply, limit, 'compressed')
}

/**
 * Writes a reply whose records are in wire format, keeping the upstream's question and compression. Returns `undefined`
 * if it would need truncation.
 */
function writeRelayedReply(
  query: Query,
  reply: Reply,
  encoded: EncodedRecords,
  limit: number,
): WrittenMessage | undefined {
  const opt = negotiateOpt(query, reply)
  const length = encoded.end + optLength(opt)
  if (length > limit) return undefined
  // Encoded records are a CNAME chain that ends either in addresses or, in a negative response, in one SOA record.
  // `aliases` has one entry for each CNAME.
  const answersWritten = encoded.aliases.length + encoded.addressCount
  const authoritiesWritten = encoded.addressCount === 0 ? 1 : 0
  writeEncodedRecords(scratch, encoded)
  if (opt !== undefined) writeOpt(scratch, encoded.end, opt)
  writeHeader(query, reply, reply.truncated, [answersWritten, authoritiesWritten, opt === undefined ? 0 : 1])
  return { length, answersWritten, authoritiesWritten, additionalsWritten: 0, truncated: false }
}

/** Writes the message into `scratch`, and drops the records from the first one that would exceed `limit`. */
function writeSections(
  query: Query,
  reply: Reply,
  limit: number,
  names: 'compressed' | 'uncompressed',
): WrittenMessage {
  // For compression, the offsets of the names written so far are collected, so that later names can point to them.
  const nameOffsets: NameOffsets | undefined = names === 'compressed' ? new Map() : undefined
  const opt = negotiateOpt(query, reply)
  const budget = limit - optLength(opt)
  let at = headerBytes
  if (reply.hasQuestion !== false) {
    // The last argument allows compression. `writeName` and `writeRecord` return a negative offset on failure.
    at = writeName(scratch, headerBytes, scratch.length, query.name, nameOffsets, true)
    if (at < 0) throw new Error(`a question that came from the wire must fit: ${query.name}`)
    writeUint16(scratch, at, query.type)
    writeUint16(scratch, at + 2, query.class)
    at += typeAndClassBytes
  }
  const target = { bytes: scratch, limit: budget, nameOffsets }
  const totalRecords = reply.answer.length + reply.authority.length + reply.additional.length
  const hasRoomForRecords = at < budget
  let recordsWritten = 0
  while (hasRoomForRecords && recordsWritten < totalRecords) {
    const end = writeRecord(target, at, recordAt(reply, recordsWritten))
    if (end < 0) break
    at = end
    recordsWritten++
  }
  const answersWritten = Math.min(recordsWritten, reply.answer.length)
  const authoritiesWritten = Math.min(recordsWritten - answersWritten, reply.authority.length)
  const additionalsWritten = recordsWritten - answersWritten - authoritiesWritten
  const hasDroppedRecords = recordsWritten < totalRecords
  if (opt !== undefined) at = writeOpt(scratch, at, opt)
  const additionalCount = additionalsWritten + (opt === undefined ? 0 : 1)
  writeHeader(query, reply, reply.truncated || hasDroppedRecords, [answersWritten, authoritiesWritten, additionalCount])
  return { length: at, answersWritten, authoritiesWritten, additionalsWritten, truncated: hasDroppedRecords }
}

/** Returns the record at `index`, counting through the answer, authority and additional sections. It must exist. */
function recordAt({ answer, authority, additional }: Reply, index: number): DnsRecord {
  if (index < answer.length) return answer[index] as DnsRecord
  const indexAfterAnswer = index - answer.length
  if (indexAfterAnswer < authority.length) return authority[indexAfterAnswer] as DnsRecord
  return additional[indexAfterAnswer - authority.length] as DnsRecord
}

/** Writes the header into `scratch`. `counts` are the numbers of answer, authority and additional records. */
function writeHeader(query: Query, reply: Reply, truncated: boolean, counts: readonly [number, number, number]): void {
  writeUint16(scratch, 0, query.id)
  let flags = qrFlag | (query.opcode << opcodeShift) | (reply.rcode & rcodeMask)
  if (reply.authoritative) flags |= aaFlag
  if (truncated) flags |= tcFlag
  if (reply.recursionDesired ?? query.recursionDesired) flags |= rdFlag
  if (reply.recursionAvailable) flags |= raFlag
  if (reply.authenticData) flags |= adFlag
  if (query.checkingDisabled) flags |= cdFlag
  writeUint16(scratch, flagsOffset, flags)
  writeUint16(scratch, questionCountOffset, reply.hasQuestion === false ? 0 : 1)
  writeUint16(scratch, answerCountOffset, counts[0])
  writeUint16(scratch, authorityCountOffset, counts[1])
  writeUint16(scratch, additionalCountOffset, counts[2])
}

/** Encodes a 12-byte error response to a message that could not be decoded. It repeats the ID, opcode and RD bit. */
export function encodeHeaderOnly(bytes: Uint8Array, responseCode: number): Uint8Array {
  const header = new Uint8Array(headerBytes)
  const id = readUint16(bytes, 0)
  const echoedFlags = readUint16(bytes, flagsOffset) & (opcodeMask | rdFlag)
  writeUint16(header, 0, id)
  writeUint16(header, flagsOffset, qrFlag | echoedFlags | (responseCode & rcodeMask))
  return header
}
