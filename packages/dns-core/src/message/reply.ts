// The `Reply` that plugins return, and helpers for it. A reply is immutable, so a plugin that changes one makes a copy.

import type { Name } from './name.ts'
import type { EdnsOption } from './query.ts'
import type { DnsRecord } from './record.ts'
import { rcode } from './record-types.ts'

/** A DNS response. Its ID, question, RD and CD are copied from the query when it is encoded. */
export interface Reply {
  readonly rcode: number
  readonly authoritative: boolean
  readonly truncated: boolean
  readonly recursionAvailable: boolean
  readonly authenticData: boolean
  /** Overrides the RD flag that is normally copied from the query. The `header` plugin sets it. */
  readonly recursionDesired?: boolean
  /** False for a reply without a question section, which some upstreams send. */
  readonly hasQuestion?: boolean
  readonly answer: readonly DnsRecord[]
  readonly authority: readonly DnsRecord[]
  /** The additional section, excluding the OPT record. */
  readonly additional: readonly DnsRecord[]
  /**
   * EDNS options from a plugin or an upstream. If set, the reply has its own OPT record, which is sent even to clients
   * without EDNS.
   */
  readonly ednsOptions?: readonly EdnsOption[]
  /**
   * Whether the reply's own OPT record has the DO (DNSSEC OK) bit, regardless of the query. COMPAT: CoreDNS sets DO
   * in an OPT record that a plugin creates, so `extendedError` below and the `nsid` plugin set this field.
   */
  readonly saysDnssecOk?: boolean
  /** The UDP size that the reply's own OPT record advertises to clients without EDNS. */
  readonly ednsSize?: number
  /** The query's options to echo if the reply has no OPT record of its own. The `rewrite` plugin sets them. */
  readonly repeatedOptions?: readonly EdnsOption[]
  /** A UDP size below the query's, which the reply advertises and must fit. The `bufsize` plugin sets it. */
  readonly udpSize?: number
  /**
   * The records in wire format, which saves decoding an upstream's response. If set, `answer`, `authority` and
   * `additional` are empty. Only plugins and callers that opt in with their `acceptsEncoded` flag receive such replies.
   */
  readonly encoded?: EncodedRecords
}

/**
 * The records of an upstream response, still in wire format, with the edits to apply when they are written. They are a
 * CNAME chain, possibly empty, that ends either in addresses or in the SOA record of a negative response.
 */
export interface EncodedRecords {
  /** The whole response. It is never modified, because the cache and concurrent identical queries share it. */
  readonly message: Uint8Array
  /** The offset after the last record, not counting OPT. */
  readonly end: number
  /** The CNAME targets. */
  readonly aliases: readonly Name[]
  /** The number of address records, which is 0 in a negative response. */
  readonly addressCount: number
  /** The lowest TTL of the records in `message`. */
  readonly leastTtlSeconds: number
  /** If set, every record is written with this TTL instead of its own. */
  readonly ttlSeconds: number | undefined
  /** The index of the address to write first. The `loadbalance` plugin sets it to rotate the addresses. */
  readonly firstAddress: number
}

/** An empty reply: NOERROR, no flags, no records. */
export const emptyReply: Reply = {
  rcode: rcode.NOERROR,
  authoritative: false,
  truncated: false,
  recursionAvailable: false,
  authenticData: false,
  answer: [],
  authority: [],
  additional: [],
}

/** Returns the empty reply that the server sends when a plugin returns only an error code (the outcome `fail`). */
export function failureReply(
  failure: { readonly rcode: number } & Pick<Reply, 'recursionDesired' | 'udpSize' | 'repeatedOptions'>,
): Reply {
  const { rcode: code, recursionDesired, udpSize, repeatedOptions } = failure
  return {
    ...emptyReply,
    rcode: code,
    ...(recursionDesired === undefined ? {} : { recursionDesired }),
    ...(udpSize === undefined ? {} : { udpSize }),
    ...(repeatedOptions === undefined ? {} : { repeatedOptions }),
  }
}

/** Returns an authoritative NOERROR reply with the given records. */
export function authoritativeReply(
  answer: readonly DnsRecord[],
  additional: readonly DnsRecord[] = [],
  authority: readonly DnsRecord[] = [],
): Reply {
  return { ...emptyReply, authoritative: true, answer, authority, additional }
}

/** Reports whether the answer section has records, decoded or in wire format. */
export function hasAnswers({ answer, encoded }: Reply): boolean {
  if (encoded === undefined) return answer.length > 0
  return encoded.aliases.length > 0 || encoded.addressCount > 0
}

/** Returns a copy of the reply with `edit` applied to every record, except those in `encoded`. */
export function mapRecords(reply: Reply, edit: (record: DnsRecord) => DnsRecord): Reply {
  return {
    ...reply,
    answer: reply.answer.map(edit),
    authority: reply.authority.map(edit),
    additional: reply.additional.map(edit),
  }
}

const extendedErrorOptionCode = 15

/** Returns the reply fields that attach an Extended DNS Error (RFC 8914). */
export function extendedError(infoCode: number, text = ''): Pick<Reply, 'ednsOptions' | 'saysDnssecOk'> {
  const data = new Uint8Array(2 + text.length)
  data[0] = infoCode >> 8
  data[1] = infoCode & 0xff
  for (let i = 0; i < text.length; i++) data[2 + i] = text.charCodeAt(i) & 0xff
  return { ednsOptions: [{ code: extendedErrorOptionCode, data }], saysDnssecOk: true }
}
