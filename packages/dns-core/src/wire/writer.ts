// Encodes replies in wire format, with the size rules of CoreDNS (request.Scrub and miekg/dns Truncate). A reply is
// sent uncompressed if it fits the client's size limit and, over UDP, would not be fragmented. Otherwise it is
// compressed, and whole records are written in section order until the next would not fit.

import { type Query, replyLimit } from '../message/query.ts'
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
export const fragmentBytes = { 4: 1480, 6: 1220 } as const

/** The buffer that all replies are encoded into. It exceeds the largest DNS message, which has 65535 bytes. */
const scratch = new Uint8Array(65535 + 512)

/** The length of an encoded message, and how many records of each section fit in it. */
export interface Written {
  readonly length: number
  readonly answers: number
  readonly authorities: number
  readonly additionals: number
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
      ? writeSections(query, withDecodedRecords(reply), replyLimit(query), new Map())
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
    answer: reply.answer.slice(0, written.answers),
    authority: reply.authority.slice(0, written.authorities),
    additional: reply.additional.slice(0, written.additionals),
  }
}

/** Writes a reply into `scratch`, and compresses or truncates it only if its size requires that. */
function writeReply(query: Query, reply: Reply): Written {
  // A plugin such as `bufsize` can override the UDP size. Every client accepts 512 bytes (RFC 1035 §2.3.4).
  const limit =
    reply.udpSize !== undefined && query.transport === 'udp' ? Math.max(512, reply.udpSize) : replyLimit(query)
  // `encoded` holds records that are relayed from an upstream as bytes. They are decoded only if they do not fit.
  if (reply.encoded !== undefined) {
    return writeEncoded(query, reply, reply.encoded, limit) ?? writeReply(query, withDecodedRecords(reply))
  }
  const uncompressed = writeSections(query, reply, scratch.length, undefined)
  const family = query.client.address.includes(':') ? 6 : 4
  const fits = !uncompressed.truncated && uncompressed.length <= limit
  const wouldFragment = query.transport === 'udp' && uncompressed.length > fragmentBytes[family]
  if (fits && !wouldFragment) return uncompressed
  return writeSections(query, reply, limit, new Map())
}

/**
 * Writes a reply whose records are in wire format, keeping the upstream's question and compression. Returns `undefined`
 * if it would need truncation.
 */
function writeEncoded(query: Query, reply: Reply, encoded: EncodedRecords, limit: number): Written | undefined {
  const opt = negotiateOpt(query, reply)
  const length = encoded.end + optLength(opt)
  if (length > limit) return undefined
  // Encoded records are a CNAME chain that ends either in addresses or, in a negative response, in one SOA record.
  // `aliases` has one entry for each CNAME.
  const answers = encoded.aliases.length + encoded.addressCount
  const authorities = encoded.addressCount === 0 ? 1 : 0
  writeEncodedRecords(scratch, encoded)
  if (opt !== undefined) writeOpt(scratch, encoded.end, opt)
  writeHeader(query, reply, reply.truncated, [answers, authorities, opt === undefined ? 0 : 1])
  return { length, answers, authorities, additionals: 0, truncated: false }
}

/**
 * Writes the message into `scratch`, and drops the records from the first one that would exceed `limit`. To compress
 * names, pass an empty map as `offsets`, in which the positions of the written names are then collected.
 */
function writeSections(query: Query, reply: Reply, limit: number, offsets: NameOffsets | undefined): Written {
  const opt = negotiateOpt(query, reply)
  const budget = limit - optLength(opt)
  let at = headerBytes
  if (reply.hasQuestion !== false) {
    // The last argument allows compression. `writeName` and `writeRecord` return a negative offset on failure.
    at = writeName(scratch, headerBytes, scratch.length, query.name, offsets, true)
    if (at < 0) throw new Error(`a question that came from the wire must fit: ${query.name}`)
    writeUint16(scratch, at, query.type)
    writeUint16(scratch, at + 2, query.class)
    at += typeAndClassBytes
  }
  const target = { bytes: scratch, limit: budget, offsets }
  const counts = [0, 0, 0]
  let isFull = at >= budget
  for (let section = 0; section < 3; section++) {
    for (const record of recordsOfSection(reply, section)) {
      if (isFull) break
      const end = writeRecord(target, at, record)
      if (end < 0) isFull = true
      else {
        at = end
        counts[section] = (counts[section] ?? 0) + 1
      }
    }
  }
  const [answers = 0, authorities = 0, additionals = 0] = counts
  const totalRecords = reply.answer.length + reply.authority.length + reply.additional.length
  const hasDroppedRecords = answers + authorities + additionals < totalRecords
  if (opt !== undefined) at = writeOpt(scratch, at, opt)
  const additionalCount = additionals + (opt === undefined ? 0 : 1)
  writeHeader(query, reply, reply.truncated || hasDroppedRecords, [answers, authorities, additionalCount])
  return { length: at, answers, authorities, additionals, truncated: hasDroppedRecords }
}

/** Returns the answer (0), authority (1) or additional (2) section. */
function recordsOfSection(reply: Reply, section: number): Reply['answer'] {
  if (section === 0) return reply.answer
  return section === 1 ? reply.authority : reply.additional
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
