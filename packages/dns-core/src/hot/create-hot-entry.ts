// Encodes a reply as a `HotEntry`, a pre-encoded response that `HotAnswers` resends to identical queries without
// running the plugin chain.

import { foldName, isUnder, joinName } from '../message/name.ts'
import { type Query, queryOf } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { readUint16, skipName } from '../wire/reader.ts'
import { borrowEncodedReply } from '../wire/writer.ts'
import { type HotEntry, headBytes, type Rotation } from './hot-entry.ts'
import { hashOfQuestion } from './hot-question.ts'
import type { HotTable } from './hot-table.ts'

/** The fields of a new entry that the caller supplies. `isShuffled` is set if `loadbalance` reorders the addresses. */
export interface HotEntryOptions
  extends Pick<HotEntry, 'group' | 'subject' | 'coversSubtree' | 'logger' | 'condition' | 'cluster' | 'maxUdpBytes'> {
  readonly isShuffled: boolean
}

/**
 * Creates an entry and stores its bytes in `table`.
 *
 * Compression is forced, so that the reply's names point into the question and take on each client's letter case. There
 * are two exceptions:
 *
 * - A reply of the cache plugin is encoded as the plugin chain would send it.
 * - An NXDOMAIN that covers a whole subtree cannot point into the question, whose length varies.
 */
export function createHotEntry(query: Query, reply: Reply, entryOptions: HotEntryOptions, table: HotTable): HotEntry {
  const { group, subject, coversSubtree, logger, condition, isShuffled, cluster, maxUdpBytes } = entryOptions
  // `subject` is a string for a reply of the kubernetes plugin. For a reply of the cache plugin it is a `Repeat`, which
  // counts each hit and supplies the remaining TTL.
  const repeat = typeof subject === 'string' ? undefined : subject
  const isCached = repeat !== undefined
  // Encode as for TCP without EDNS, so that the response is not truncated and has no OPT record.
  const canonicalQuery = queryOf(foldName(query.name), query.type, { transport: 'tcp' })
  const replyToEncode = isCached || canonicalQuery.name === query.name ? reply : foldReply(reply)
  const bytes = borrowEncodedReply(canonicalQuery, replyToEncode, isCached || coversSubtree ? 'original' : 'compressed')
  // The question follows the 12-byte header, and ends with 4 bytes of type and class.
  const questionEnd = skipName(bytes, 12) + 4
  const questionLength = questionEnd - 12
  const tailLength = bytes.length - questionEnd
  // An entry stores the question, the head (flags and record counts) and the tail (the records).
  const { memory, at } = table.allocate(questionLength + headBytes + tailLength)
  memory.set(bytes.subarray(12, questionEnd), at)
  writeHead(bytes, memory, at + questionLength)
  memory.set(bytes.subarray(questionEnd), at + questionLength + headBytes)
  const records = readRecords(bytes, questionEnd)
  return {
    hash: hashOfQuestion(bytes, 12, questionEnd),
    group,
    subject,
    coversSubtree,
    logger,
    condition,
    next: undefined,
    memory,
    at,
    questionLength,
    tailLength,
    isExactCase: coversSubtree || condition !== undefined || (!isCached && dependsOnLetterCase(query, reply)),
    variant: isCached ? variantOf(query) : -1,
    rotation: isShuffled ? rotationOf(reply, records, questionEnd) : undefined,
    turn: 0,
    maxUdpBytes,
    cluster,
    expiresMs: cluster === undefined ? 0 : Math.floor((cluster.nowMs?.() ?? 0) + 1000 * minTtlSeconds(reply)),
    serials: reply.answer.length === 0 ? cluster?.index.serials : undefined,
    repeat,
    // A record's TTL starts 6 bytes before its data.
    ttlOffsets: isCached ? records.map(({ data }) => data - questionEnd - 6) : noOffsets,
    patched: -1,
  }
}

/**
 * Reports whether rotating the address records can stand in for the shuffling of `loadbalance`. Glue records are
 * ignored, because clients do not choose by their order.
 */
export function isRotatable({ answer }: Reply): boolean {
  const shuffled = answer.filter(({ type }) => type === rrType.A || type === rrType.AAAA || type === rrType.MX)
  const [first, ...others] = shuffled
  if (first === undefined || others.length === 0) return true
  // Rotation needs one contiguous run of address records with the same name and type, and therefore the same length.
  const isAlike = others.every(({ type, name }) => type === first.type && name === first.name)
  const at = answer.indexOf(first)
  return first.type !== rrType.MX && isAlike && answer[at + others.length] === others[others.length - 1]
}

const noOffsets: readonly number[] = []

function minTtlSeconds({ answer, authority }: Reply): number {
  return (answer.length > 0 ? answer : authority).reduce((lowest, { ttlSeconds }) => Math.min(lowest, ttlSeconds), 3600)
}

/** Stores the flags and record counts of an encoded reply. The bits that depend on the query are cleared. */
function writeHead(bytes: Uint8Array, memory: Uint8Array, at: number): void {
  // Keep QR, AA and TC in the first byte, and all but Z and CD in the second. RD and CD are copied from each query.
  memory[at] = (bytes[2] as number) & 0x86
  memory[at + 1] = (bytes[3] as number) & 0xaf
  for (let i = 2; i < headBytes; i++) memory[at + i] = bytes[4 + i] as number
}

/** Packs the DO, AD and CD bits of a query, as `HotQuestion.variant` does. */
function variantOf({ edns, checkingDisabled, authenticData }: Query): number {
  return (edns?.dnssecOk === true ? 4 : 0) | (authenticData ? 2 : 0) | (checkingDisabled ? 1 : 0)
}

/** Reports whether the encoded reply is valid only for a question in the same letter case. */
function dependsOnLetterCase({ name }: Query, reply: Reply): boolean {
  if (reply.answer.length > 0) return !reply.answer.every(({ data }) => data.kind === 'address')
  // The SOA contains the names `ns.dns.ZONE` and `hostmaster.ZONE`. If the question is under `dns.ZONE` or
  // `hostmaster.ZONE`, compression makes those labels point into the question too, and they would take on its letter
  // case.
  const zone = foldName(reply.authority[0]?.name ?? '.')
  return ['dns', 'hostmaster'].some((label) => isUnder(joinName(label, zone), foldName(name)))
}

/**
 * Returns the reply that a lower-case question would get. Only owner names and the names in a SOA depend on the
 * question's case.
 */
function foldReply(reply: Reply): Reply {
  return { ...reply, answer: reply.answer.map(foldRecord), authority: reply.authority.map(foldRecord) }
}

function foldRecord(record: DnsRecord): DnsRecord {
  const { name, data } = record
  if (data.kind !== 'soa') return { ...record, name: foldName(name) }
  return {
    ...record,
    name: foldName(name),
    data: { ...data, mname: foldName(data.mname), rname: foldName(data.rname) },
  }
}

interface RecordOffsets {
  readonly start: number
  readonly data: number
  readonly end: number
}

/** Returns the offsets of the records in an encoded reply. `data` is the offset of the RDATA. */
function readRecords(bytes: Uint8Array, questionEnd: number): readonly RecordOffsets[] {
  const records: RecordOffsets[] = []
  let start = questionEnd
  while (start < bytes.length) {
    // Type, class, TTL and data length take 10 bytes.
    const data = skipName(bytes, start) + 10
    const end = data + readUint16(bytes, data - 2)
    records.push({ start, data, end })
    start = end
  }
  return records
}

/** Locates the run of address records in the tail. Returns `undefined` if there is nothing to rotate. */
function rotationOf({ answer }: Reply, records: readonly RecordOffsets[], questionEnd: number): Rotation | undefined {
  const isAddress = ({ type }: DnsRecord): boolean => type === rrType.A || type === rrType.AAAA
  const first = records[answer.findIndex(isAddress)]
  const count = answer.filter(isAddress).length
  if (first === undefined || count < 2) return undefined
  // Compression or truncation of a very large reply can leave records of different sizes.
  const last = records[answer.findLastIndex(isAddress)]
  if (last?.end !== first.start + count * (first.end - first.start)) return undefined
  return { at: first.start - questionEnd, size: first.end - first.start, count }
}
