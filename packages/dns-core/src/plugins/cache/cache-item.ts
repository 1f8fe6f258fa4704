// The entries of the cache plugin, and its rules for replies: how they are classified, which may be stored and for how
// long, and how they are adjusted when served (CoreDNS plugin/cache/item.go and plugin/pkg/response).
//
// The records of a forwarded reply may be left undecoded, in `Reply.encoded`. Its three record sections are then empty.
// Encoded records are always zero or more CNAMEs, followed by either addresses or a SOA.

import type { ResendPermit } from '../../chain/plugin.ts'
import { foldName } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'
import { type DnsRecord, withTtl } from '../../message/record.ts'
import { opcode, rcode, rrType } from '../../message/record-types.ts'
import { hasAnswers, mapRecords, type Reply } from '../../message/reply.ts'
import type { CacheConfig } from './cache-config.ts'

/** The kind of a reply (unrelated to the DNS class). `failure` is SERVFAIL or NOTIMP. `other` is never stored. */
export type ReplyClass = 'success' | 'delegation' | 'nodata' | 'nxdomain' | 'failure' | 'other'

/** A cached reply. It expires `ttlSeconds` after `storedMs`. */
export interface CacheItem {
  readonly key: string
  /** The reply in wire format, as a string with one character for each byte. */
  readonly packed: string
  readonly rcode: number
  /** The item's neighbours in the linked list that decides the order of eviction. */
  older: CacheItem | undefined
  newer: CacheItem | undefined
  readonly replyClass: ReplyClass
  readonly ttlSeconds: number
  readonly storedMs: number
  /** The number of recent hits, which decides whether the item is prefetched. */
  hits: number
  lastHitMs: number
  isRefreshing: boolean
  /** After a failed refresh, the time before which no other is started. */
  retryAfterMs: number
  /** Set once the item is evicted, or a newer item is stored under its key. */
  isSuperseded: boolean
  /**
   * Keys for the cluster data that the reply depends on, such as `NAMESPACE/SERVICE`. They are used to invalidate the
   * item when that data changes.
   */
  evictionKeys: readonly string[]
  /**
   * Lets the server resend the reply as a pre-encoded response, without running the plugin chain, until `end` is
   * called. It is created on the first hit.
   */
  resendPermit: (ResendPermit & { end(): void }) | undefined
}

/** Classifies a reply for caching. */
export function classifyReply(query: Query, reply: Reply): ReplyClass {
  if (query.opcode !== opcode.QUERY || query.type === rrType.AXFR || query.type === rrType.IXFR) return 'other'
  const hasSoaRecord = hasSoa(reply)
  if (reply.rcode === rcode.NOERROR && hasAnswers(reply)) {
    // A CNAME chain that ends in a SOA instead of the queried type is a negative response.
    return hasSoaRecord && !answersType(query, reply) ? 'nodata' : 'success'
  }
  if (reply.rcode === rcode.NXDOMAIN) return reply.answer.length > 0 ? 'other' : 'nxdomain'
  if (reply.rcode === rcode.SERVFAIL || reply.rcode === rcode.NOTIMP) return 'failure'
  if (reply.rcode !== rcode.NOERROR) return 'other'
  if (hasSoaRecord) return 'nodata'
  return reply.authority.some((record) => record.type === rrType.NS) ? 'delegation' : 'success'
}

/**
 * Returns the TTL that the cache gives a reply, even one that it does not store. A failure gets a fixed TTL. Any other
 * reply gets the smallest TTL of its records, clamped to the limits of the `denial` or `success` setting.
 */
export function lifetimeSeconds(config: CacheConfig, replyClass: ReplyClass, reply: Reply): number {
  if (replyClass === 'failure') return config.failSeconds
  const { minTtl, maxTtl } = replyClass === 'nodata' || replyClass === 'nxdomain' ? config.denial : config.success
  return Math.min(maxTtl, Math.max(minTtl, smallestTtl(replyClass, reply)))
}

/** Reports whether a reply may be cached. An incomplete one, which is truncated or has no question section, may not. */
export function isStorable(query: Query, replyClass: ReplyClass, reply: Reply): boolean {
  if (reply.truncated || reply.hasQuestion === false || replyClass === 'other') return false
  // A negative response without a SOA has no TTL, and must not be cached (RFC 2308 §5).
  if (replyClass === 'nxdomain') return hasSoa(reply)
  // Do not store a partial answer, such as a CNAME with neither the queried type nor a SOA.
  if (replyClass === 'success' && reply.answer.length > 0) return hasSoa(reply) || answersType(query, reply)
  return true
}

/**
 * Reports whether a reply may replace a stale entry. It must be NOERROR or NXDOMAIN (RFC 8767 §4). With
 * `serve_stale_policy prefer_positive`, it must contain the queried type.
 */
export function replacesStale(query: Query, reply: Reply, prefersPositive: boolean): boolean {
  return prefersPositive ? isPositiveAnswer(query, reply) : isDefinitiveAnswer(query, reply)
}

/** Reports whether a reply is a complete NOERROR response that contains the queried type. */
export function isPositiveAnswer(query: Query, reply: Reply): boolean {
  if (reply.truncated || reply.hasQuestion === false) return false
  return reply.rcode === rcode.NOERROR && hasAnswers(reply) && answersType(query, reply)
}

/** Reports whether a reply is a complete NOERROR or NXDOMAIN response, of a class that the cache stores. */
export function isDefinitiveAnswer(query: Query, reply: Reply): boolean {
  if (reply.truncated || reply.hasQuestion === false) return false
  const isAnswer = reply.rcode === rcode.NOERROR || reply.rcode === rcode.NXDOMAIN
  return isAnswer && classifyReply(query, reply) !== 'other'
}

/** Sets one TTL on all records. It also clears the AD flag unless the query had DO or AD set (RFC 6840 §5.8). */
export function withUniformTtl(query: Query, reply: Reply, ttlSeconds: number): Reply {
  const wantsAd = query.edns?.dnssecOk || query.authenticData
  const edited =
    reply.encoded === undefined
      ? mapRecords(reply, (record) => withTtl(record, ttlSeconds))
      : { ...reply, encoded: { ...reply.encoded, ttlSeconds } }
  return wantsAd || !reply.authenticData ? edited : { ...edited, authenticData: false }
}

/**
 * Removes the reply's OPT record, because EDNS options apply to a single hop (RFC 6891 §6.1.1). A `Reply` stores that
 * record in three fields: its options, its DO bit and its UDP size.
 */
export function withoutOpt(reply: Reply): Reply {
  if (reply.ednsOptions === undefined) return reply
  const { ednsOptions: _options, saysDnssecOk: _do, ednsSize: _size, ...rest } = reply
  return rest
}

/** Returns an item's remaining TTL. It is zero or negative if the item is stale. */
export function remainingSeconds(item: CacheItem, nowMs: number): number {
  return item.ttlSeconds - Math.floor((nowMs - item.storedMs) / 1000)
}

/** Creates an item with no hits, stored at `nowMs`. */
export function createItem(
  key: string,
  packed: string,
  { reply, replyClass, seconds }: ClassifiedReply,
  nowMs: number,
): CacheItem {
  return {
    key,
    packed,
    rcode: reply.rcode,
    older: undefined,
    newer: undefined,
    replyClass,
    ttlSeconds: seconds,
    storedMs: nowMs,
    hits: 0,
    lastHitMs: 0,
    isRefreshing: false,
    retryAfterMs: 0,
    isSuperseded: false,
    evictionKeys: noEvictionKeys,
    resendPermit: undefined,
  }
}

/** A reply with its class and its TTL in the cache. */
export interface ClassifiedReply {
  readonly reply: Reply
  readonly replyClass: ReplyClass
  /** The TTL, as `lifetimeSeconds` computes it. */
  readonly seconds: number
}

const noEvictionKeys: readonly string[] = []

/** Marks an item as replaced or evicted, which evicts the pre-encoded responses that were made from it. */
export function supersede(item: CacheItem): void {
  item.isSuperseded = true
  item.resendPermit?.end()
  item.resendPermit = undefined
}

const maxTtlSeconds = 2 ** 31 - 1

function smallestTtl(replyClass: ReplyClass, { answer, authority, additional, encoded }: Reply): number {
  if (encoded !== undefined) return encoded.leastTtlSeconds
  // As in CoreDNS, delegations, replies without records and replies of class `other` get a fixed TTL of 5 seconds.
  const isEmpty = answer.length + authority.length + additional.length === 0
  if (isEmpty || replyClass === 'other' || replyClass === 'delegation') return 5
  const lowestInAnswer = answer.reduce(lowerTtl, maxTtlSeconds)
  const lowestInAnswerAndAuthority = authority.reduce(lowerTtl, lowestInAnswer)
  return additional.reduce(lowerTtl, lowestInAnswerAndAuthority)
}

function lowerTtl(lowest: number, { ttlSeconds }: DnsRecord): number {
  return Math.min(lowest, ttlSeconds)
}

function hasSoa(reply: Reply): boolean {
  // Encoded records that do not end in addresses end in a SOA.
  if (reply.encoded !== undefined) return reply.encoded.addressCount === 0
  return reply.authority.some((record) => record.type === rrType.SOA)
}

/** Reports whether the answer section has a record of the queried type, directly or at the end of a CNAME chain. */
function answersType(query: Query, reply: Reply): boolean {
  if (query.type === rrType.ANY) return true
  if (reply.encoded !== undefined) return reply.encoded.addressCount > 0
  let name = foldName(query.name)
  // A chain cannot be longer than the answer section, so the bound ends a CNAME loop.
  for (let i = 0; i <= reply.answer.length; i++) {
    if (reply.answer.some((r: DnsRecord) => r.type === query.type && foldName(r.name) === name)) return true
    const alias = reply.answer.find((r) => r.type === rrType.CNAME && foldName(r.name) === name)
    if (alias?.data.kind !== 'name') return false
    name = foldName(alias.data.target)
  }
  return false
}
