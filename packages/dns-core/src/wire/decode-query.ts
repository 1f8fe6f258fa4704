// Decodes a client's message into a `Query`, or decides how to reject it. The checks and response codes are those of
// CoreDNS (core/dnsserver) and its DNS library, miekg/dns (DefaultMsgAcceptFunc). No input causes an exception.

import { type PeerAddress, type Query, questionBytes, type Transport } from '../message/query.ts'
import { opcode, rcode, rrType } from '../message/record-types.ts'
import { decodeMessage, type Message } from './decode-message.ts'
import {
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
  rdFlag,
  typeAndClassBytes,
} from './layout.ts'
import { readName, readUint16 } from './reader.ts'
import { writeRecord, writeUint16 } from './write-record.ts'
import { encodeHeaderOnly } from './writer.ts'

/** What to do with a message: answer its `query`, `refuse` it with the error response in `bytes`, or `ignore` it. */
export type DecodedQuery =
  | { readonly kind: 'query'; readonly query: Query }
  | { readonly kind: 'refuse'; readonly rcode: number; readonly bytes: Uint8Array }
  | { readonly kind: 'ignore' }

/** The transport and addresses of a received message. */
export interface Arrival {
  readonly transport: Transport
  readonly client: PeerAddress
  readonly local: PeerAddress
}

const ignore: DecodedQuery = { kind: 'ignore' }

/** Decodes a message received from a client. */
export function decodeQuery(bytes: Uint8Array, arrival: Arrival): DecodedQuery {
  if (bytes.length < headerBytes) return ignore
  const flags = readUint16(bytes, flagsOffset)
  const isResponse = (flags & qrFlag) !== 0
  if (isResponse) return ignore
  const code = (flags & opcodeMask) >> opcodeShift
  if (code !== opcode.QUERY && code !== opcode.NOTIFY) return reject(bytes, rcode.NOTIMP)
  const answers = readUint16(bytes, answerCountOffset)
  const authorities = readUint16(bytes, authorityCountOffset)
  const additionals = readUint16(bytes, additionalCountOffset)
  // A NOTIFY may have one answer, and an IXFR one authority record. The additional section may have OPT and TSIG.
  const hasTooManyRecords = answers > 1 || authorities > 1 || additionals > 2
  if (readUint16(bytes, questionCountOffset) !== 1 || hasTooManyRecords) return reject(bytes, rcode.FORMERR)
  // COMPAT: a message that counts one question but ends after the header gets SERVFAIL (miekg/dns Unpack).
  if (bytes.length === headerBytes) return reject(bytes, rcode.SERVFAIL)
  if (answers + authorities + additionals > 0) return decodeQueryWithRecords(bytes, flags, arrival)
  const qname = readName(bytes, headerBytes)
  if (!qname) return reject(bytes, rcode.FORMERR)
  // COMPAT: a question may end after its name or its type, and the missing fields are 0 (miekg/dns unpackQuestion).
  const bytesAfterName = bytes.length - qname.end
  // The type and the class have two bytes each, so 1 or 3 remaining bytes cut one of them in half.
  const endsInsideField = bytesAfterName === 1 || bytesAfterName === 3
  if (endsInsideField) return reject(bytes, rcode.FORMERR)
  const type = bytesAfterName === 0 ? 0 : readUint16(bytes, qname.end)
  const recordClass = bytesAfterName <= 2 ? 0 : readUint16(bytes, qname.end + 2)
  const question = { name: qname.name, type, class: recordClass }
  return { kind: 'query', query: queryFrom(bytes, flags, arrival, question, qname.end + typeAndClassBytes) }
}

/** Decodes a query that has records in addition to its question, usually an OPT record. */
function decodeQueryWithRecords(bytes: Uint8Array, flags: number, arrival: Arrival): DecodedQuery {
  const message = decodeMessage(bytes)
  const question = message?.questions[0]
  if (!message || !question) return rejectWithQuestion(bytes)
  const { edns } = message
  // The uncompressed size, for logs and metrics. `questionBytes` counts the header, the question and any OPT record.
  const sizeBytes = questionBytes(edns === undefined ? question : { name: question.name, edns }) + recordBytes(message)
  const query: { -readonly [K in keyof Query]: Query[K] } = queryFrom(bytes, flags, arrival, question, sizeBytes)
  if (edns !== undefined) query.edns = edns
  // An IXFR query has the client's current SOA record in its authority section (RFC 1995 §3).
  const soa = message.authority[0]?.data
  if (question.type === rrType.IXFR && soa?.kind === 'soa') query.ixfrSerial = soa.serial
  return { kind: 'query', query }
}

// Builds every query from one object literal, so that V8 gives them all the same shape.
function queryFrom(
  bytes: Uint8Array,
  flags: number,
  arrival: Arrival,
  question: Message['questions'][number],
  sizeBytes: number,
): Query {
  const code = (flags & opcodeMask) >> opcodeShift
  return {
    id: readUint16(bytes, 0),
    opcode: code,
    // COMPAT: a NOTIFY is answered like a query, but with RD and CD cleared (miekg/dns SetReply).
    recursionDesired: code === opcode.QUERY && (flags & rdFlag) !== 0,
    checkingDisabled: code === opcode.QUERY && (flags & cdFlag) !== 0,
    authenticData: (flags & adFlag) !== 0,
    name: question.name,
    type: question.type,
    class: question.class,
    transport: arrival.transport,
    client: arrival.client,
    local: arrival.local,
    sizeBytes,
  }
}

/** Returns the uncompressed size of a message's records, excluding OPT. */
function recordBytes({ answer, authority, additional }: Message): number {
  const records = [...answer, ...authority, ...additional]
  if (records.length === 0) return 0
  // Measure each record by writing it to a scratch buffer at offset 0. Without `offsets`, names are not compressed.
  const target = { bytes: new Uint8Array(65_535), limit: 65_535, offsets: undefined }
  return records.reduce((sum, record) => sum + writeRecord(target, 0, record), 0)
}

/**
 * Returns FORMERR. COMPAT: the question is echoed if it is valid and only the rest is malformed (miekg/dns server.go).
 */
function rejectWithQuestion(bytes: Uint8Array): DecodedQuery {
  const header = encodeHeaderOnly(bytes, rcode.FORMERR)
  // The end of the question. If its name is unreadable, `end` lies beyond the message, and only the header is sent.
  const end = (readName(bytes, headerBytes)?.end ?? bytes.length) + typeAndClassBytes
  if (end > bytes.length) return { kind: 'refuse', rcode: rcode.FORMERR, bytes: header }
  const reply = Uint8Array.from([...header, ...bytes.subarray(headerBytes, end)])
  writeUint16(reply, questionCountOffset, 1)
  return { kind: 'refuse', rcode: rcode.FORMERR, bytes: reply }
}

function reject(bytes: Uint8Array, code: number): DecodedQuery {
  return { kind: 'refuse', rcode: code, bytes: encodeHeaderOnly(bytes, code) }
}
