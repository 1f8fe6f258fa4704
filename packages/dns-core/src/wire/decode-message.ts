// Decodes a whole DNS message from wire format (RFC 1035 §4.1). It is used for upstream responses, cached replies, and
// queries that contain records such as OPT. Each helper that returns `undefined` does so for malformed input. An `end`
// is the offset just after the item that was read.

import type { Edns } from '../message/query.ts'
import type { DnsRecord, RecordData } from '../message/record.ts'
import { rrType } from '../message/record-types.ts'
import { readIpv4, readIpv6 } from './address-bytes.ts'
import { decompressRecordData } from './embedded-names.ts'
import {
  additionalCountOffset,
  answerCountOffset,
  authorityCountOffset,
  doFlag,
  flagsOffset,
  headerBytes,
  pointerTag,
  questionCountOffset,
  recordFieldsBytes,
  typeAndClassBytes,
} from './layout.ts'
import { hasWholeOptions, readName, readUint16, readUint32 } from './reader.ts'

/** A decoded DNS message. `flags` is the second 16-bit word of its header. */
export interface Message {
  readonly id: number
  readonly flags: number
  readonly questions: readonly { readonly name: string; readonly type: number; readonly class: number }[]
  readonly answer: readonly DnsRecord[]
  readonly authority: readonly DnsRecord[]
  /** The additional section, excluding the OPT record. */
  readonly additional: readonly DnsRecord[]
  readonly edns?: Edns & { readonly extendedRcode: number }
}

/** Decodes a message, or returns `undefined` if it is malformed. Bytes after the last record are ignored. */
export function decodeMessage(bytes: Uint8Array): Message | undefined {
  if (bytes.length < headerBytes) return undefined
  let at = headerBytes
  const questions: { name: string; type: number; class: number }[] = []
  for (let i = readUint16(bytes, questionCountOffset); i > 0; i--) {
    const qname = readName(bytes, at)
    if (!qname || qname.end + typeAndClassBytes > bytes.length) return undefined
    questions.push({ name: qname.name, type: readUint16(bytes, qname.end), class: readUint16(bytes, qname.end + 2) })
    at = qname.end + typeAndClassBytes
  }
  const message: { -readonly [K in keyof Message]: Message[K] } & Record<Section, DnsRecord[]> = {
    id: readUint16(bytes, 0),
    flags: readUint16(bytes, flagsOffset),
    questions,
    answer: [],
    authority: [],
    additional: [],
  }
  // The header counts the records of each section in consecutive 16-bit fields.
  for (let countOffset = answerCountOffset; countOffset <= additionalCountOffset; countOffset += 2) {
    const section = sectionCountedAt(message, countOffset)
    // The message may end between records, with fewer than its header counts. CoreDNS's DNS library accepts that too
    // (miekg/dns unpackRRslice).
    for (let i = readUint16(bytes, countOffset); i > 0 && at < bytes.length; i--) {
      const parsed = readRecord(bytes, at, questions[0]?.name)
      if (!parsed) return undefined
      at = parsed.end
      if (parsed.record.type === rrType.OPT && section === message.additional) message.edns = ednsOf(parsed.record)
      else section.push(parsed.record)
    }
  }
  return message
}

type Section = 'answer' | 'authority' | 'additional'

function sectionCountedAt(message: Record<Section, DnsRecord[]>, countOffset: number): DnsRecord[] {
  if (countOffset === answerCountOffset) return message.answer
  return countOffset === authorityCountOffset ? message.authority : message.additional
}

/**
 * The compression pointer (RFC 1035 §4.1.4) to the question's name, which starts right after the header. Most records
 * have it as their owner name, so recognizing it avoids decoding that name again.
 */
const questionPointer = pointerTag | headerBytes

function readRecord(
  bytes: Uint8Array,
  start: number,
  questionName: string | undefined,
): { record: DnsRecord; end: number } | undefined {
  const isQuestionName = questionName !== undefined && readUint16(bytes, start) === questionPointer
  const owner = isQuestionName ? { name: questionName, end: start + 2 } : readName(bytes, start)
  // The owner name is followed by the type (2 bytes), class (2), TTL (4) and data length (2).
  if (!owner || owner.end + recordFieldsBytes > bytes.length) return undefined
  const type = readUint16(bytes, owner.end)
  const at = owner.end + recordFieldsBytes
  const end = at + readUint16(bytes, owner.end + 8)
  if (end > bytes.length) return undefined
  if (type === rrType.OPT && !hasWholeOptions(bytes, at, end)) return undefined
  const data = readData(bytes, at, end, type)
  if (!data) return undefined
  const ttlSeconds = readUint32(bytes, owner.end + 4)
  return { record: { name: owner.name, type, class: readUint16(bytes, owner.end + 2), ttlSeconds, data }, end }
}

function readData(bytes: Uint8Array, at: number, end: number, type: number): RecordData | undefined {
  // Empty record data, as in a dynamic update (RFC 2136) or an OPT record without options, is accepted for every type.
  if (at === end) return { kind: 'opaque', bytes: bytes.slice(at, end) }
  switch (type) {
    case rrType.A:
      return end - at === 4 ? { kind: 'address', address: readIpv4(bytes, at) } : undefined
    case rrType.AAAA:
      return end - at === 16 ? { kind: 'address', address: readIpv6(bytes, at) } : undefined
    case rrType.NS:
    case rrType.CNAME:
    case rrType.PTR:
    case rrType.DNAME: {
      const target = readName(bytes, at)
      return target && target.end === end ? { kind: 'name', target: target.name } : undefined
    }
    case rrType.SRV: {
      // The target follows three 16-bit numbers: priority, weight and port.
      const target = readName(bytes, at + 6)
      if (!target || target.end !== end) return undefined
      const [priority, weight, port] = [readUint16(bytes, at), readUint16(bytes, at + 2), readUint16(bytes, at + 4)]
      return { kind: 'srv', priority, weight, port, target: target.name }
    }
    case rrType.MX: {
      const target = readName(bytes, at + 2)
      return target && target.end === end
        ? { kind: 'mx', preference: readUint16(bytes, at), target: target.name }
        : undefined
    }
    case rrType.TXT:
    case rrType.SPF:
    case rrType.HINFO: {
      const strings = readStrings(bytes, at, end)
      return strings && { kind: 'text', strings }
    }
    case rrType.SOA:
      return readSoa(bytes, at, end)
    case rrType.NAPTR:
      return readNaptr(bytes, at, end)
    default: {
      // Other types stay bytes. Names in them are decompressed, because a pointer is valid only in this message.
      const data = decompressRecordData(bytes, at, end, type)
      return data && { kind: 'opaque', bytes: data }
    }
  }
}

function readSoa(bytes: Uint8Array, start: number, end: number): RecordData | undefined {
  const mname = readName(bytes, start)
  const rname = mname && readName(bytes, mname.end)
  // The two names are followed by five 32-bit numbers.
  if (!mname || !rname || rname.end + 20 !== end) return undefined
  return {
    kind: 'soa',
    mname: mname.name,
    rname: rname.name,
    serial: readUint32(bytes, rname.end),
    refreshSeconds: readUint32(bytes, rname.end + 4),
    retrySeconds: readUint32(bytes, rname.end + 8),
    expireSeconds: readUint32(bytes, rname.end + 12),
    minimumSeconds: readUint32(bytes, rname.end + 16),
  }
}

/** Reads NAPTR data: two 16-bit numbers, three length-prefixed strings and a name (RFC 3403 §4.1). */
function readNaptr(bytes: Uint8Array, start: number, end: number): RecordData | undefined {
  const texts: string[] = []
  let at = start + 4
  for (let i = 0; i < 3; i++) {
    const length = bytes[at]
    if (length === undefined || at + 1 + length > end) return undefined
    texts.push(String.fromCharCode(...bytes.subarray(at + 1, at + 1 + length)))
    at += 1 + length
  }
  const target = readName(bytes, at)
  if (!target || target.end !== end) return undefined
  const [flags = '', service = '', regexp = ''] = texts
  const [order, preference] = [readUint16(bytes, start), readUint16(bytes, start + 2)]
  return { kind: 'naptr', order, preference, flags, service, regexp, target: target.name }
}

function readStrings(bytes: Uint8Array, start: number, end: number): string[] | undefined {
  const strings: string[] = []
  for (let at = start; at < end;) {
    const length = bytes[at] ?? 0
    if (at + 1 + length > end) return undefined
    strings.push(String.fromCharCode(...bytes.subarray(at + 1, at + 1 + length)))
    at += 1 + length
  }
  return strings
}

/**
 * Decodes an OPT record (RFC 6891 §6.1). Its class field is the UDP size. Its TTL field holds the high bits of the
 * response code (1 byte), the EDNS version (1 byte) and flags such as DNSSEC OK (2 bytes).
 */
function ednsOf(record: DnsRecord): NonNullable<Message['edns']> {
  const ttl = record.ttlSeconds
  const options: { code: number; data: Uint8Array }[] = []
  const bytes = record.data.kind === 'opaque' ? record.data.bytes : new Uint8Array()
  // Each option is a 16-bit code, a 16-bit length and its data.
  for (let at = 0; at + 4 <= bytes.length;) {
    const length = readUint16(bytes, at + 2)
    options.push({ code: readUint16(bytes, at), data: new Uint8Array(bytes.subarray(at + 4, at + 4 + length)) })
    at += 4 + length
  }
  const extendedRcode = (ttl >>> 24) & 0xff
  const version = (ttl >>> 16) & 0xff
  return { udpSize: record.class, version, dnssecOk: (ttl & doFlag) !== 0, options, extendedRcode }
}
