// Encodes and decodes the data (RDATA) of less common record types, such as CAA, TLSA and the DNSSEC types, with the
// npm package dns-packet. Its encoder validates nothing, and its decoder corrupts names that are not UTF-8. Data is
// therefore accepted only if it survives a round trip: decoding and encoding it again must give the same bytes.

import { type Answer, decode, encode } from 'dns-packet'
import { rrClass, typeName } from '../message/record-types.ts'
import { Buffer } from './buffer.ts'
import { answerCountOffset, flagsOffset, headerBytes, qrFlag, recordFieldsBytes } from './layout.ts'

/**
 * Maps each type to the dns-packet type with the same layout, such as CDS to DS and SMIMEA to TLSA (RFC 7344, RFC 8162,
 * RFC 4431).
 */
const layouts: { readonly [type: string]: RareKind } = {
  CAA: 'CAA',
  CDNSKEY: 'DNSKEY',
  CDS: 'DS',
  DLV: 'DS',
  DNSKEY: 'DNSKEY',
  DS: 'DS',
  NSEC: 'NSEC',
  NSEC3: 'NSEC3',
  RP: 'RP',
  RRSIG: 'RRSIG',
  SMIMEA: 'TLSA',
  SSHFP: 'SSHFP',
  TA: 'DS',
  TLSA: 'TLSA',
}

/** The data layouts that are handled through dns-packet. */
export type RareKind = 'CAA' | 'DNSKEY' | 'DS' | 'NSEC' | 'NSEC3' | 'RP' | 'RRSIG' | 'SSHFP' | 'TLSA'

/**
 * Record data in dns-packet's form. Names have no final dot. A record type within the data, as in the type list of
 * NSEC, is a string such as `UNKNOWN_65`.
 */
export type RareData = { readonly [K in RareKind]: { readonly kind: K; readonly data: DataOf<K> } }[RareKind]

type DataOf<K extends RareKind> = Extract<Answer, { readonly type: K }>['data']

/** The offset of the record's type in a message with a single record, whose owner is the 1-byte root name. */
const typeOffset = headerBytes + 1
const dataOffset = typeOffset + recordFieldsBytes

const maxDataBytes = 65_535

/** Returns the layout of a type, or `undefined` if it is not handled here. */
export function rareKind(type: number): RareKind | undefined {
  const name = typeName(type)
  return Object.hasOwn(layouts, name) ? layouts[name] : undefined
}

/**
 * Encodes record data. Returns `undefined` if it cannot be encoded, is too long or does not survive a round trip. The
 * caller must have validated names and numbers, because the round trip compares only the encoded bytes.
 */
export function encodeRareData({ kind, data }: RareData): Uint8Array | undefined {
  const bytes = encodeOnce(kind, data)
  if (bytes === undefined) return undefined
  const decoded = decodeOnce(kind, bytes)
  const reencoded = decoded === undefined ? undefined : encodeOnce(kind, decoded)
  return reencoded !== undefined && equalBytes(bytes, reencoded) ? bytes : undefined
}

/**
 * Decodes record data. Returns `undefined` if it is malformed, or if dns-packet cannot represent it: names with
 * non-ASCII bytes or a dot inside a label, and fingerprints of an unknown length.
 */
export function decodeRareData(kind: RareKind, bytes: Uint8Array): RareData | undefined {
  const data = decodeOnce(kind, bytes)
  if (data === undefined) return undefined
  const reencoded = encodeOnce(kind, data)
  return reencoded !== undefined && equalBytes(bytes, reencoded) ? ({ kind, data } as RareData) : undefined
}

/** Encodes record data by encoding a response with that one record, and removing everything before the data. */
function encodeOnce(kind: RareKind, data: unknown): Uint8Array | undefined {
  try {
    const message = encode({ type: 'response', answers: [{ type: kind, name: '.', data } as Answer] })
    const bytes = Uint8Array.from(message.subarray(dataOffset))
    return bytes.length <= maxDataBytes ? bytes : undefined
  } catch {
    // dns-packet throws plain errors for data that it cannot encode.
    return undefined
  }
}

/** The record type number of each layout. */
const kindNumbers: { readonly [K in RareKind]: number } = {
  CAA: 257,
  DNSKEY: 48,
  DS: 43,
  NSEC: 47,
  NSEC3: 50,
  RP: 17,
  RRSIG: 46,
  SSHFP: 44,
  TLSA: 52,
}

/** Decodes record data by wrapping it in a response with one answer of class IN, whose owner is the root. */
function decodeOnce(kind: RareKind, data: Uint8Array): unknown {
  const message = Buffer.alloc(dataOffset + data.length)
  message.writeUInt16BE(qrFlag, flagsOffset)
  message.writeUInt16BE(1, answerCountOffset)
  // The record's fields are the type (2 bytes), class (2), TTL (4, left at zero) and data length (2).
  message.writeUInt16BE(kindNumbers[kind], typeOffset)
  message.writeUInt16BE(rrClass.IN, typeOffset + 2)
  message.writeUInt16BE(data.length, dataOffset - 2)
  message.set(data, dataOffset)
  try {
    const [answer] = decode(message).answers ?? []
    return answer !== undefined && 'data' in answer ? answer.data : undefined
  } catch {
    // dns-packet throws plain errors and range errors for malformed data.
    return undefined
  }
}

function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i])
}
