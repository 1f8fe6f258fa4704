// The layout of one pre-encoded response, and the code with which `HotAnswers` matches and sends it. An entry stores
// three parts: the lower-case question, the *head* (flags and record counts) and the *tail* (all records except OPT).
// Sending it is a byte copy. SOA serials and TTLs are patched in the stored bytes when they change.

import type { QueryLogger, Repeat, RepeatCondition, ServerFacts } from '../chain/plugin.ts'
import { rrType } from '../message/record-types.ts'
import { readUint16 } from '../wire/reader.ts'
import { writeUint16, writeUint32 } from '../wire/write-record.ts'
import { foldedByte, type HotQuestion } from './hot-question.ts'

/** The metric labels that a set of pre-encoded responses share. */
export interface HotGroup {
  readonly facts: ServerFacts
  readonly rcode: number
  readonly type: number
  readonly plugin: string
  /** A slot in which the caller can cache its metric counters. */
  counters: unknown
}

/** One pre-encoded response. */
export interface HotEntry {
  readonly hash: number
  readonly group: HotGroup
  /** What the response depends on, which is the key for eviction: `NAMESPACE/SERVICE`, a name, or a cache entry. */
  readonly subject: string | Repeat
  /** Whether this is an NXDOMAIN that applies to every name below the entry's name (RFC 8020). */
  readonly coversSubtree: boolean
  /** Writes the query log line, if the `log` plugin applies. */
  readonly logger: QueryLogger | undefined
  /** Set if the response is valid only for certain clients. */
  readonly condition: RepeatCondition | undefined
  /** The next entry with the same hash. */
  next: HotEntry | undefined
  /** A block that many entries share. This entry's question starts at `at`, followed by its head and tail. */
  readonly memory: Uint8Array
  readonly at: number
  readonly questionLength: number
  readonly tailLength: number
  /** Whether a question must match in letter case, because names in the tail point to it or repeat it. */
  readonly isExactCase: boolean
  /** The DO, AD and CD bits that a query must have (`HotQuestion.variant`), or -1 if they do not matter. */
  readonly variant: number
  /** The address records to rotate in each response, in place of the shuffling of `loadbalance`. */
  readonly rotation: Rotation | undefined
  /** The number of responses sent so far, which selects the rotation. */
  turn: number
  /** The `bufsize` plugin's limit on the size that a client advertises. */
  readonly maxUdpBytes: number
  /** For a response of the kubernetes plugin: its source. `expiresMs` is the end of its TTL on that source's clock. */
  readonly cluster: ServerFacts['hot']
  readonly expiresMs: number
  /** For a negative response: the source of the current serial for the SOA at the end of the tail. */
  readonly serials: { readonly internal: number } | undefined
  /** For a cached response: the cache's permission to resend it. `ttlOffsets` locates its TTL fields in the tail. */
  readonly repeat: Repeat | undefined
  readonly ttlOffsets: readonly number[]
  /** The serial or TTL that was last written into the stored bytes. */
  patched: number
}

/** A run of `count` address records of `size` bytes each, at offset `at` of the tail. */
export interface Rotation {
  readonly at: number
  readonly size: number
  readonly count: number
}

/** The size of the head: the flags and the counts of the answer, authority and additional sections. */
export const headBytes = 8

/** Copies up to this size use a loop. Longer ones use `Uint8Array.set`. */
const maxLoopBytes = 256

/** Reports whether two entries answer the same question. */
export function hasSameQuestion(a: HotEntry, b: HotEntry): boolean {
  if (a.questionLength !== b.questionLength || a.variant !== b.variant || a.coversSubtree !== b.coversSubtree)
    return false
  for (let i = 0; i < a.questionLength; i++) if (a.memory[a.at + i] !== b.memory[b.at + i]) return false
  return true
}

/** Reports whether a message's question, starting from the label at offset `start`, matches an entry. */
export function isSameQuestion(entry: HotEntry, bytes: Uint8Array, hotQuestion: HotQuestion, start: number): boolean {
  const { memory, at, questionLength, isExactCase } = entry
  if (questionLength !== hotQuestion.end - start || (entry.variant >= 0 && entry.variant !== hotQuestion.variant))
    return false
  // The last 4 bytes are the type and class, which must not be case-folded.
  const nameLength = questionLength - 4
  for (let i = 0; i < nameLength; i++) {
    const code = bytes[start + i] as number
    if (memory[at + i] !== (isExactCase ? code : foldedByte[code])) return false
  }
  for (let i = nameLength; i < questionLength; i++) if (memory[at + i] !== bytes[start + i]) return false
  return true
}

/**
 * Writes the entry as the response to the query in `bytes`, and returns its length. Returns 0 if it exceeds `limit` or
 * `out`, and -1 if the entry has expired.
 */
export function writeHotEntry(
  entry: HotEntry,
  bytes: Uint8Array,
  hotQuestion: HotQuestion,
  limit: number,
  out: Uint8Array,
): number {
  const { end, hasOpt } = hotQuestion
  const { memory } = entry
  const tailEnd = end + entry.tailLength
  // An OPT record without options has 11 bytes.
  const length = hasOpt ? tailEnd + 11 : tailEnd
  if (length > limit || length > out.length) return 0
  if (!patchStoredBytes(entry)) return -1
  // Copy the query's header and question, then overwrite the flags and counts. RD (0x01) and CD (0x10) are echoed.
  for (let i = 0; i < end; i++) out[i] = bytes[i] as number
  const head = entry.at + entry.questionLength
  out[2] = (memory[head] as number) | ((bytes[2] as number) & 1)
  out[3] = (memory[head + 1] as number) | ((bytes[3] as number) & 0x10)
  for (let i = 2; i < headBytes; i++) out[4 + i] = memory[head + i] as number
  writeTail(entry, out, end)
  if (hasOpt) {
    // Count the OPT record in ARCOUNT, then write its root name, type, UDP size, RCODE and version, flags, and length.
    writeUint16(out, 10, readUint16(out, 10) + 1)
    out[tailEnd] = 0
    writeUint16(out, tailEnd + 1, rrType.OPT)
    writeUint16(out, tailEnd + 3, hotQuestion.udpSize)
    writeUint16(out, tailEnd + 5, 0)
    writeUint16(out, tailEnd + 7, hotQuestion.dnssecOk ? 0x8000 : 0)
    writeUint16(out, tailEnd + 9, 0)
  }
  return length
}

/** Updates the serial and TTLs in the stored bytes. Returns false if the entry has expired. */
function patchStoredBytes(entry: HotEntry): boolean {
  const { cluster, serials, repeat, memory, at, questionLength } = entry
  if (cluster !== undefined && (cluster.nowMs?.() ?? 0) >= entry.expiresMs) return false
  const tailAt = at + questionLength + headBytes
  if (serials !== undefined && serials.internal !== entry.patched) {
    entry.patched = serials.internal
    // The SOA is the last record, and the serial is the first of the five 32-bit numbers that end it.
    writeUint32(memory, tailAt + entry.tailLength - 20, entry.patched)
  }
  if (repeat === undefined) return true
  const ttlSeconds = repeat.take()
  if (ttlSeconds === undefined) return false
  if (ttlSeconds !== entry.patched) {
    entry.patched = ttlSeconds
    for (const offset of entry.ttlOffsets) writeUint32(memory, tailAt + offset, ttlSeconds)
  }
  return true
}

function writeTail(entry: HotEntry, out: Uint8Array, to: number): void {
  const { memory, tailLength, rotation } = entry
  const from = entry.at + entry.questionLength + headBytes
  if (rotation === undefined) {
    copy(memory, from, tailLength, out, to)
    return
  }
  // The address records have equal length, so rotating them takes only two copies.
  const rotatedBytes = rotation.size * (entry.turn++ % rotation.count)
  const remainingBytes = rotation.size * rotation.count - rotatedBytes
  copy(memory, from, rotation.at, out, to)
  copy(memory, from + rotation.at + rotatedBytes, remainingBytes, out, to + rotation.at)
  copy(memory, from + rotation.at, rotatedBytes, out, to + rotation.at + remainingBytes)
  const runEnd = rotation.at + remainingBytes + rotatedBytes
  copy(memory, from + runEnd, tailLength - runEnd, out, to + runEnd)
}

function copy(memory: Uint8Array, from: number, length: number, out: Uint8Array, to: number): void {
  if (length > maxLoopBytes) out.set(memory.subarray(from, from + length), to)
  else for (let i = 0; i < length; i++) out[to + i] = memory[from + i] as number
}
