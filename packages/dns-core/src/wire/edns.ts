// Builds and writes the OPT record of a reply (EDNS, RFC 6891). By default, it repeats the query's UDP size and DO bit.
// As in CoreDNS 1.15, it has only the options that a plugin or an upstream set. The query's options are echoed only if
// the `rewrite` plugin asks for that.

import type { Query } from '../message/query.ts'
import { rcode, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { doFlag, emptyOptBytes } from './layout.ts'
import { writeUint16 } from './write-record.ts'

/** The fields of an outgoing OPT record. */
export interface ReplyOpt {
  readonly udpSize: number
  readonly extendedRcode: number
  readonly dnssecOk: boolean
  readonly options: NonNullable<Reply['ednsOptions']>
}

/** The UDP size to advertise if a plugin adds options for a client without EDNS (CoreDNS SetEdns0). */
const defaultUdpSize = 4096

/** Returns the OPT record for a reply, or `undefined` if neither the query nor a plugin requires one. */
export function negotiateOpt(query: Query, reply: Reply): ReplyOpt | undefined {
  const { edns } = query
  // `repeatedOptions` are options of the query that the `rewrite` plugin wants echoed.
  const options = reply.ednsOptions ?? reply.repeatedOptions
  if (edns === undefined && options === undefined) return undefined
  // `saysDnssecOk` is set by a plugin that wants the DO bit regardless of the query.
  const wantsDnssecOk = edns?.dnssecOk === true || reply.saysDnssecOk === true
  return {
    // The limit of the `bufsize` plugin (`reply.udpSize`) comes first, then the client's size. For a client without
    // EDNS, the size is the one that came with the reply's options (`reply.ednsSize`).
    udpSize: reply.udpSize ?? edns?.udpSize ?? reply.ednsSize ?? defaultUdpSize,
    // The header holds the low 4 bits of the response code, and the OPT record the rest.
    extendedRcode: reply.rcode >> 4,
    // COMPAT: a BADVERS response (unsupported EDNS version) does not copy the query's DO bit.
    dnssecOk: reply.rcode !== rcode.BADVERS && wantsDnssecOk,
    options: options ?? [],
  }
}

/** Returns the size of an OPT record. Each option has 4 bytes of code and length before its data. */
export function optLength(opt: ReplyOpt | undefined): number {
  return opt === undefined ? 0 : opt.options.reduce((sum, option) => sum + 4 + option.data.length, emptyOptBytes)
}

/** Writes an OPT record and returns the offset after it. The caller must have reserved `optLength` bytes. */
export function writeOpt(bytes: Uint8Array, start: number, opt: ReplyOpt): number {
  bytes[start] = 0 // the root name
  writeUint16(bytes, start + 1, rrType.OPT)
  writeUint16(bytes, start + 3, opt.udpSize)
  bytes[start + 5] = opt.extendedRcode
  bytes[start + 6] = 0 // the EDNS version
  writeUint16(bytes, start + 7, opt.dnssecOk ? doFlag : 0)
  writeUint16(bytes, start + 9, optLength(opt) - emptyOptBytes) // RDLENGTH, the size of the options
  let at = start + emptyOptBytes
  for (const { code, data } of opt.options) {
    writeUint16(bytes, at, code)
    writeUint16(bytes, at + 2, data.length)
    bytes.set(data, at + 4)
    at += 4 + data.length
  }
  return at
}
