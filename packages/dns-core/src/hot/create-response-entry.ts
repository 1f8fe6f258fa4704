// Encodes a reply as a `ResponseEntry`: stored response bytes with which the server answers a repeated query without
// running the plugin chain. To "fold" a name is to convert it to lower case.
//
// The reply comes from one of two plugins, and the options show which:
// - The kubernetes plugin. `cluster` then holds that plugin's index of cluster objects and its clock. `evictionKey` is
//   a string such as `NAMESPACE/SERVICE`, which names the object whose change evicts the entry.
// - The cache plugin. `evictionKey` is then a `ResendPermit`, through which the cache says whether the reply may still
//   be sent, and with which TTL.

import { foldName, isUnder, joinName } from '../message/name.ts'
import { type Query, queryOf } from '../message/query.ts'
import type { DnsRecord } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { headerBytes, recordFieldsBytes, typeAndClassBytes } from '../wire/layout.ts'
import { readUint16, skipName } from '../wire/reader.ts'
import { borrowEncodedReply } from '../wire/writer.ts'
import { hashOfQuestion } from './raw-question.ts'
import { anyDnssecBits, flagsAndCountsBytes, type ResponseEntry, type Rotation } from './response-entry.ts'
import type { ResponseTable } from './response-table.ts'

/**
 * The fields of a new entry that the caller supplies. `group` has its metric labels, `condition` restricts it to
 * certain clients, and `coversSubtree` marks an NXDOMAIN that also answers every name below the query's. `logger`
 * writes the query log, and `maxUdpBytes` is the limit of the `bufsize` plugin.
 */
export interface ResponseEntryOptions
  extends Pick<
    ResponseEntry,
    'group' | 'evictionKey' | 'coversSubtree' | 'logger' | 'condition' | 'cluster' | 'maxUdpBytes'
  > {
  /** Whether `loadbalance` reorders the addresses. */
  readonly isShuffled: boolean
}

const noOffsets: readonly number[] = []
/**
 * The initial `patchedValue`, which is the serial or TTL last written into the stored bytes. It differs from every real
 * one, so that the first response writes the current value.
 */
const notPatched = -1
const maxTtlSeconds = 3600
/** A record's TTL (4 bytes) and RDLENGTH (2 bytes) directly precede its data. */
const ttlAndLengthBytes = 6

/** Creates an entry and stores its bytes in `table`. */
export function createResponseEntry(
  query: Query,
  reply: Reply,
  entryOptions: ResponseEntryOptions,
  table: ResponseTable,
): ResponseEntry {
  const { group, evictionKey, coversSubtree, logger, condition, isShuffled, cluster, maxUdpBytes } = entryOptions
  const resendPermit = typeof evictionKey === 'string' ? undefined : evictionKey
  const isCached = resendPermit !== undefined
  // The encoder reuses its buffer for the next reply, so these bytes are copied into `table` below.
  const bytes = isCached ? encodeCachedReply(query, reply) : encodeClusterReply(query, reply, entryOptions)
  const questionEnd = skipName(bytes, headerBytes) + typeAndClassBytes
  const questionLength = questionEnd - headerBytes
  const recordsLength = bytes.length - questionEnd
  // An entry stores the question, then the flags and record counts, then the records.
  const { memory, at } = table.allocate(questionLength + flagsAndCountsBytes + recordsLength)
  memory.set(bytes.subarray(headerBytes, questionEnd), at)
  writeFlagsAndCounts(bytes, memory, at + questionLength)
  memory.set(bytes.subarray(questionEnd), at + questionLength + flagsAndCountsBytes)
  const isValidInAnyCase = isCached || !dependsOnLetterCase(query, reply)
  const recordOffsets = readRecordOffsets(bytes, questionEnd)
  return {
    hash: hashOfQuestion(bytes, headerBytes, questionEnd),
    group,
    evictionKey,
    coversSubtree,
    logger,
    condition,
    next: undefined,
    memory,
    at,
    questionLength,
    recordsLength,
    // If set, only a lower-case question matches, like the stored one. Otherwise a question matches in any letter case.
    isExactCase: coversSubtree || condition !== undefined || !isValidInAnyCase,
    // A cached reply matches only queries with the same DO, AD and CD bits.
    dnssecBits: isCached ? dnssecBitsOf(query) : anyDnssecBits,
    rotation: isShuffled ? rotationOf(reply, recordOffsets, questionEnd) : undefined,
    sentCount: 0,
    maxUdpBytes,
    cluster,
    // Used only for the kubernetes plugin. A cached reply expires through `resendPermit`.
    expiresMs: cluster === undefined ? 0 : Math.floor((cluster.nowMs?.() ?? 0) + 1000 * minTtlSeconds(reply)),
    // A negative response ends in a SOA record, whose serial is kept up to date from `serials`.
    serials: reply.answer.length === 0 ? cluster?.index.serials : undefined,
    resendPermit,
    // Where to write the remaining TTL of a cached reply, relative to the first record.
    ttlOffsets: isCached
      ? recordOffsets.map(({ dataStart }) => dataStart - ttlAndLengthBytes - questionEnd)
      : noOffsets,
    patchedValue: notPatched,
  }
}

/**
 * Reports whether rotating the address records can stand in for the `loadbalance` plugin, which shuffles A, AAAA and MX
 * records. Addresses in the additional section are ignored, because clients do not choose by their order.
 */
export function isRotatable({ answer }: Reply): boolean {
  const shuffled = answer.filter(({ type }) => type === rrType.A || type === rrType.AAAA || type === rrType.MX)
  const [first, ...others] = shuffled
  if (first === undefined || others.length === 0) return true
  // Rotation needs one contiguous run of address records with the same name and type, and therefore the same length.
  const isAlike = others.every(({ type, name }) => type === first.type && name === first.name)
  const at = answer.indexOf(first)
  const isContiguous = answer[at + others.length] === others.at(-1)
  return first.type !== rrType.MX && isAlike && isContiguous
}

/** Encodes a reply of the cache plugin as the plugin chain would send it: compressed only where CoreDNS compresses. */
function encodeCachedReply(query: Query, reply: Reply): Uint8Array {
  return borrowEncodedReply(canonicalQueryOf(query), reply, 'original')
}

/**
 * Encodes a reply of the kubernetes plugin in lower case. Name compression is forced, so that owner names are pointers
 * to the question. Each response copies the client's question, so these names then have the client's letter case.
 *
 * Compression is not forced (`original`) for an NXDOMAIN that covers a subtree. It answers questions of different
 * lengths, so a stored pointer into the question would be wrong.
 */
function encodeClusterReply(query: Query, reply: Reply, { coversSubtree }: ResponseEntryOptions): Uint8Array {
  const canonicalQuery = canonicalQueryOf(query)
  const foldedReply = canonicalQuery.name === query.name ? reply : foldReply(reply)
  return borrowEncodedReply(canonicalQuery, foldedReply, coversSubtree ? 'original' : 'compressed')
}

/** Returns the query in lower case, over TCP and without EDNS, so that its response is whole and has no OPT record. */
function canonicalQueryOf({ name, type }: Query): Query {
  return queryOf(foldName(name), type, { transport: 'tcp' })
}

/** Returns the lowest TTL of the answers, or of the authority section if there are none, up to `maxTtlSeconds`. */
function minTtlSeconds({ answer, authority }: Reply): number {
  const records = answer.length > 0 ? answer : authority
  return records.reduce((lowest, { ttlSeconds }) => Math.min(lowest, ttlSeconds), maxTtlSeconds)
}

/** Stores the flags and record counts of an encoded reply. The bits that depend on the query are cleared. */
function writeFlagsAndCounts(bytes: Uint8Array, memory: Uint8Array, at: number): void {
  // Keep QR, AA and TC in the first byte, and all but Z and CD in the second. RD and CD are copied from each query.
  memory[at] = (bytes[2] as number) & 0x86
  memory[at + 1] = (bytes[3] as number) & 0xaf
  // The counts of the three record sections are bytes 6 to 11 of the header.
  for (let i = 2; i < flagsAndCountsBytes; i++) memory[at + i] = bytes[4 + i] as number
}

/** Packs the DO (4), AD (2) and CD (1) bits of a query into one number. */
function dnssecBitsOf({ edns, checkingDisabled, authenticData }: Query): number {
  return (edns?.dnssecOk === true ? 4 : 0) | (authenticData ? 2 : 0) | (checkingDisabled ? 1 : 0)
}

/** Reports whether the encoded reply is valid only for a question in the same letter case. */
function dependsOnLetterCase({ name }: Query, reply: Reply): boolean {
  // Records other than addresses may have names in their data, which compression can point at the question.
  if (reply.answer.length > 0) return !reply.answer.every(({ data }) => data.kind === 'address')
  // A negative reply has a SOA with the names `ns.dns.ZONE` and `hostmaster.ZONE`. If the question is under `dns.ZONE`
  // or `hostmaster.ZONE`, compression points those labels at the question, and they would take on its letter case.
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
  readonly dataStart: number
  readonly end: number
}

function readRecordOffsets(bytes: Uint8Array, questionEnd: number): readonly RecordOffsets[] {
  const offsets: RecordOffsets[] = []
  let start = questionEnd
  while (start < bytes.length) {
    const dataStart = skipName(bytes, start) + recordFieldsBytes
    const dataLength = readUint16(bytes, dataStart - 2)
    const end = dataStart + dataLength
    offsets.push({ start, dataStart, end })
    start = end
  }
  return offsets
}

/** Locates the run of address records within the stored records. Returns `undefined` if there is nothing to rotate. */
function rotationOf({ answer }: Reply, offsets: readonly RecordOffsets[], questionEnd: number): Rotation | undefined {
  const isAddress = ({ type }: DnsRecord): boolean => type === rrType.A || type === rrType.AAAA
  const first = offsets[answer.findIndex(isAddress)]
  const count = answer.filter(isAddress).length
  if (first === undefined || count < 2) return undefined
  const size = first.end - first.start
  // Compression or truncation of a very large reply can leave records of different sizes.
  const last = offsets[answer.findLastIndex(isAddress)]
  if (last?.end !== first.start + count * size) return undefined
  return { at: first.start - questionEnd, size, count }
}
