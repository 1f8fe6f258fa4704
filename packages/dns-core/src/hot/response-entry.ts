// The server keeps responses in wire format ("pre-encoded"), so that it can answer a repeated query by copying bytes,
// without running the plugins. This file defines one such entry, matches a query against it, and writes the response.
// An entry stores three parts: the lower-case question, the header's flags and record counts, and all records except
// OPT. SOA serials and TTLs are patched in the stored bytes when they change.
//
// A response comes from one of two plugins. If it is from the kubernetes plugin, `cluster` is set, and the entry is
// valid until `expiresMs`. If it is from the cache plugin, `resendPermit` is set, and decides how long it is valid.

import type { ClusterSource } from '../chain/covering-ancestor.ts'
import type { QueryLogger, ResendCondition, ResendPermit, ServerFacts } from '../chain/plugin.ts'
import { rrType } from '../message/record-types.ts'
import { additionalCountOffset, doFlag, emptyOptBytes, typeAndClassBytes } from '../wire/layout.ts'
import { readUint16 } from '../wire/reader.ts'
import { writeUint16, writeUint32 } from '../wire/write-record.ts'
import { foldedByte, type RawQuestion } from './raw-question.ts'

/** The metric labels that a set of pre-encoded responses share. */
export interface HotGroup {
  /** The listener, zone and view. */
  readonly facts: ServerFacts
  readonly rcode: number
  readonly type: number
  readonly plugin: string
  /** A slot in which the caller can cache its metric counters. */
  counters: unknown
}

/** One pre-encoded response. */
export interface ResponseEntry {
  /** The hash of the question. */
  readonly hash: number
  readonly group: HotGroup
  /**
   * What the response depends on, so that a change to it evicts the entry. For the kubernetes plugin, it is
   * `NAMESPACE/SERVICE` or a DNS name. For the cache plugin, it is `resendPermit`.
   */
  readonly evictionKey: string | ResendPermit
  /** Whether this is an NXDOMAIN that applies to every name below the entry's name (RFC 8020). */
  readonly coversSubtree: boolean
  /** Writes the query log line, if the `log` plugin applies. */
  readonly logger: QueryLogger | undefined
  /** Set if the response is valid only for certain clients. */
  readonly condition: ResendCondition | undefined
  /** The next entry with the same hash. */
  next: ResponseEntry | undefined
  /**
   * A buffer that many entries share. This entry's question starts at offset `at`, followed by its flags and counts,
   * and then its records.
   */
  readonly memory: Uint8Array
  readonly at: number
  readonly questionLength: number
  readonly recordsLength: number
  /**
   * Whether the query name must be in lower case, like the stored one, for example because names in the records point
   * to it or repeat it. Otherwise it matches in any letter case.
   */
  readonly isExactCase: boolean
  /** The DO, AD and CD bits that a query must have (`RawQuestion.dnssecBits`), or `anyDnssecBits`. */
  readonly dnssecBits: number
  /** The address records to rotate in each response. This replaces the shuffling of the `loadbalance` plugin. */
  readonly rotation: Rotation | undefined
  /** The number of rotated responses sent so far, which selects the address that comes first. */
  sentCount: number
  /** The `bufsize` plugin's limit on the size that a client advertises. */
  readonly maxUdpBytes: number
  /** For a response of the kubernetes plugin: that plugin's index of cluster objects, its settings and its clock. */
  readonly cluster: ClusterSource | undefined
  /** The end of the TTL, on the clock of `cluster`. */
  readonly expiresMs: number
  /**
   * For a negative response of the kubernetes plugin: a shared object that always holds the current SOA serials.
   * `internal` is the serial of the cluster zones, such as `cluster.local`.
   */
  readonly serials: { readonly internal: number } | undefined
  /** For a cached response: the cache's permission to resend it. */
  readonly resendPermit: ResendPermit | undefined
  /** For a cached response: the offsets of the TTL fields within the records. */
  readonly ttlOffsets: readonly number[]
  /** The serial or TTL that was last written into the stored bytes. */
  patchedValue: number
}

/** A run of `count` address records of `size` bytes each, at offset `at` within the stored records. */
export interface Rotation {
  readonly at: number
  readonly size: number
  readonly count: number
}

/** The size of the flags and the counts of the answer, authority and additional sections. */
export const flagsAndCountsBytes = 8

/** Marks an entry that matches a query regardless of its DO, AD and CD bits. */
export const anyDnssecBits = -1

/** `copy` uses a loop for up to this many bytes, and `Uint8Array.set` for more. */
const maxLoopBytes = 256

/** Reports whether two entries answer the same question. */
export function hasSameQuestion(a: ResponseEntry, b: ResponseEntry): boolean {
  if (a.questionLength !== b.questionLength || a.dnssecBits !== b.dnssecBits || a.coversSubtree !== b.coversSubtree)
    return false
  for (let i = 0; i < a.questionLength; i++) if (a.memory[a.at + i] !== b.memory[b.at + i]) return false
  return true
}

/**
 * Reports whether the question of the query in `bytes` matches an entry. The name is compared from the label at offset
 * `start`, so a caller can skip leading labels to match an entry that has `coversSubtree`.
 */
export function matchesQueryQuestion(
  entry: ResponseEntry,
  bytes: Uint8Array,
  question: RawQuestion,
  start: number,
): boolean {
  const { memory, at, questionLength, isExactCase } = entry
  if (questionLength !== question.end - start) return false
  if (entry.dnssecBits !== anyDnssecBits && entry.dnssecBits !== question.dnssecBits) return false
  // Only the name is converted to lower case, not the type and class.
  const nameLength = questionLength - typeAndClassBytes
  for (let i = 0; i < nameLength; i++) {
    const code = bytes[start + i] as number
    if (memory[at + i] !== (isExactCase ? code : foldedByte[code])) return false
  }
  for (let i = nameLength; i < questionLength; i++) if (memory[at + i] !== bytes[start + i]) return false
  return true
}

/**
 * Writes the response to the query in `bytes` into `out`, and returns its length. Returns 0 if the response is longer
 * than `limit` bytes or does not fit in `out`, and -1 if the entry has expired.
 */
export function writeResponse(
  entry: ResponseEntry,
  bytes: Uint8Array,
  question: RawQuestion,
  limit: number,
  out: Uint8Array,
): number {
  const { end, hasOpt } = question
  const { memory } = entry
  const recordsEnd = end + entry.recordsLength
  const length = hasOpt ? recordsEnd + emptyOptBytes : recordsEnd
  if (length > limit || length > out.length) return 0
  if (!patchStoredBytes(entry)) return -1
  // Copy the query's header and question, then overwrite the flags and counts. RD (0x01) and CD (0x10) are echoed.
  for (let i = 0; i < end; i++) out[i] = bytes[i] as number
  const flagsAt = entry.at + entry.questionLength
  out[2] = (memory[flagsAt] as number) | ((bytes[2] as number) & 1)
  out[3] = (memory[flagsAt + 1] as number) | ((bytes[3] as number) & 0x10)
  // Stored bytes 2 to 7 are the counts of the three record sections, which go to bytes 6 to 11 of the header.
  for (let i = 2; i < flagsAndCountsBytes; i++) out[4 + i] = memory[flagsAt + i] as number
  writeRecords(entry, out, end)
  if (hasOpt) appendOpt(out, recordsEnd, question)
  return length
}

function appendOpt(out: Uint8Array, at: number, { udpSize, dnssecOk }: RawQuestion): void {
  writeUint16(out, additionalCountOffset, readUint16(out, additionalCountOffset) + 1)
  out[at] = 0 // the root name
  writeUint16(out, at + 1, rrType.OPT)
  writeUint16(out, at + 3, udpSize)
  writeUint16(out, at + 5, 0) // extended RCODE and version
  writeUint16(out, at + 7, dnssecOk ? doFlag : 0) // flags
  writeUint16(out, at + 9, 0) // length of the options
}

/** Updates the serial and TTLs in the stored bytes. Returns false if the entry has expired. */
function patchStoredBytes(entry: ResponseEntry): boolean {
  const { cluster, serials, resendPermit, memory, at, questionLength } = entry
  if (cluster !== undefined && (cluster.nowMs?.() ?? 0) >= entry.expiresMs) return false
  const recordsAt = at + questionLength + flagsAndCountsBytes
  if (serials !== undefined && serials.internal !== entry.patchedValue) {
    entry.patchedValue = serials.internal
    // The SOA is the last record, and the serial is the first of the five 32-bit numbers that end it.
    writeUint32(memory, recordsAt + entry.recordsLength - 20, entry.patchedValue)
  }
  if (resendPermit === undefined) return true
  // `take` counts a cache hit and returns the remaining TTL, or `undefined` once the response may not be resent.
  const ttlSeconds = resendPermit.take()
  if (ttlSeconds === undefined) return false
  if (ttlSeconds !== entry.patchedValue) {
    entry.patchedValue = ttlSeconds
    for (const offset of entry.ttlOffsets) writeUint32(memory, recordsAt + offset, ttlSeconds)
  }
  return true
}

function writeRecords(entry: ResponseEntry, out: Uint8Array, to: number): void {
  const { memory, recordsLength, rotation } = entry
  const from = entry.at + entry.questionLength + flagsAndCountsBytes
  if (rotation === undefined) {
    copy(memory, from, recordsLength, out, to)
    return
  }
  // Copy four parts: the records before the addresses, the remaining addresses, the leading addresses that are rotated
  // to the end, and the records after the addresses. This works because the address records have equal length.
  const rotatedBytes = rotation.size * (entry.sentCount++ % rotation.count)
  const remainingBytes = rotation.size * rotation.count - rotatedBytes
  copy(memory, from, rotation.at, out, to)
  copy(memory, from + rotation.at + rotatedBytes, remainingBytes, out, to + rotation.at)
  copy(memory, from + rotation.at, rotatedBytes, out, to + rotation.at + remainingBytes)
  const runEnd = rotation.at + remainingBytes + rotatedBytes
  copy(memory, from + runEnd, recordsLength - runEnd, out, to + runEnd)
}

function copy(memory: Uint8Array, from: number, length: number, out: Uint8Array, to: number): void {
  if (length > maxLoopBytes) out.set(memory.subarray(from, from + length), to)
  else for (let i = 0; i < length; i++) out[to + i] = memory[from + i] as number
}
