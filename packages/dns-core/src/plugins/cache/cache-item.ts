// What a cache may keep of a reply, for how long, and what it gives back (CoreDNS plugin/cache/item.go,
// plugin/pkg/response).

import type { Repeat } from '../../chain/plugin.ts'
import { foldName } from '../../message/name.ts'
import type { Query } from '../../message/query.ts'
import { type DnsRecord, withTtl } from '../../message/record.ts'
import { opcode, rcode, rrType } from '../../message/record-types.ts'
import { hasAnswers, mapRecords, type Reply } from '../../message/reply.ts'
import type { CacheConfig } from './cache-config.ts'

/** Sorts of replies; `other` is never stored. */
export type ReplySort = 'success' | 'delegation' | 'nodata' | 'nxdomain' | 'failure' | 'other'

/** One stored reply; `storedMs` and `ttlSeconds` give its end. */
export interface CacheItem {
  readonly key: string
  /** See `packReply`. */
  readonly packed: string
  readonly rcode: number
  /** Neighbours in the order of eviction. */
  older: CacheItem | undefined
  newer: CacheItem | undefined
  readonly sort: ReplySort
  readonly ttlSeconds: number
  readonly storedMs: number
  hits: number
  lastHitMs: number
  isRefreshing: boolean
  retryAfterMs: number
  /** Another item of the same key came after it, or it made room. */
  isSuperseded: boolean
  /** What of a cluster it was made from. */
  subjects: readonly string[]
  /** Leave to repeat it, made when it was first served. */
  repeat: (Repeat & { end(): void }) | undefined
}

/** Sorts a reply. */
export function sortReply(query: Query, reply: Reply): ReplySort {
  if (query.opcode !== opcode.QUERY || query.type === rrType.AXFR || query.type === rrType.IXFR) return 'other'
  const soa = hasSoa(reply)
  if (reply.rcode === rcode.NOERROR && hasAnswers(reply)) {
    return soa && !answersType(query, reply) ? 'nodata' : 'success'
  }
  if (reply.rcode === rcode.NXDOMAIN) return reply.answer.length > 0 ? 'other' : 'nxdomain'
  if (reply.rcode === rcode.SERVFAIL || reply.rcode === rcode.NOTIMP) return 'failure'
  if (reply.rcode !== rcode.NOERROR) return 'other'
  if (soa) return 'nodata'
  return reply.authority.some((record) => record.type === rrType.NS) ? 'delegation' : 'success'
}

/** Seconds that a reply of this sort lives, whether it is stored or only passes. */
export function lifetimeSeconds(config: CacheConfig, sort: ReplySort, reply: Reply): number {
  if (sort === 'failure') return config.failSeconds
  const { minTtl, maxTtl } = sort === 'nodata' || sort === 'nxdomain' ? config.denial : config.success
  return Math.min(maxTtl, Math.max(minTtl, smallestTtl(sort, reply)))
}

/** Whether a reply of this sort may be stored at all. */
export function isStorable(query: Query, sort: ReplySort, reply: Reply): boolean {
  if (reply.truncated || reply.hasQuestion === false || sort === 'other') return false
  if (sort === 'nxdomain') return hasSoa(reply)
  return !(sort === 'success' && reply.answer.length > 0 && !hasSoa(reply) && !answersType(query, reply))
}

/**
 * Whether a reply may take the place of a stale one: one that says something about the name (RFC 8767 §4), or with
 * `serve_stale_policy prefer_positive` one that has what was asked for.
 */
export function replacesStale(query: Query, reply: Reply, prefersPositive: boolean): boolean {
  if (reply.truncated || reply.hasQuestion === false) return false
  if (prefersPositive) return reply.rcode === rcode.NOERROR && hasAnswers(reply) && answersType(query, reply)
  const isAnswer = reply.rcode === rcode.NOERROR || reply.rcode === rcode.NXDOMAIN
  return isAnswer && sortReply(query, reply) !== 'other'
}

/** The reply with one TTL on every record, AD cleared for clients that did not ask about it. */
export function withUniformTtl(query: Query, reply: Reply, ttlSeconds: number): Reply {
  const wantsAd = query.edns?.dnssecOk || query.authenticData
  const edited =
    reply.encoded === undefined
      ? mapRecords(reply, (record) => withTtl(record, ttlSeconds))
      : { ...reply, encoded: { ...reply.encoded, ttlSeconds } }
  return wantsAd || !reply.authenticData ? edited : { ...edited, authenticData: false }
}

/** The reply without an OPT record of its own: EDNS options belong to one hop (RFC 6891 §6.1.1). */
export function withoutOpt(reply: Reply): Reply {
  if (reply.ednsOptions === undefined) return reply
  const { ednsOptions: _options, saysDnssecOk: _do, ednsSize: _size, ...rest } = reply
  return rest
}

/** Seconds an item has left; negative when it is stale. */
export function remainingSeconds(item: CacheItem, nowMs: number): number {
  return item.ttlSeconds - Math.floor((nowMs - item.storedMs) / 1000)
}

/** Starts as with zero hits. */
export function createItem(
  key: string,
  packed: string,
  { reply, sort, seconds }: SortedReply,
  nowMs: number,
): CacheItem {
  return {
    key,
    packed,
    rcode: reply.rcode,
    older: undefined,
    newer: undefined,
    sort,
    ttlSeconds: seconds,
    storedMs: nowMs,
    hits: 0,
    lastHitMs: 0,
    isRefreshing: false,
    retryAfterMs: 0,
    isSuperseded: false,
    subjects: noSubjects,
    repeat: undefined,
  }
}

/** A reply with its sort and lifetime. */
export interface SortedReply {
  readonly reply: Reply
  readonly sort: ReplySort
  readonly seconds: number
}

const noSubjects: readonly string[] = []

/** Ends the repetition of an item, which frees its pre-encoded responses. */
export function supersede(item: CacheItem): void {
  item.isSuperseded = true
  item.repeat?.end()
  item.repeat = undefined
}

function smallestTtl(sort: ReplySort, { answer, authority, additional, encoded }: Reply): number {
  if (encoded !== undefined) return encoded.leastTtlSeconds
  if (sort === 'other' || sort === 'delegation' || answer.length + authority.length + additional.length === 0) return 5
  return additional.reduce(lowerTtl, authority.reduce(lowerTtl, answer.reduce(lowerTtl, 2 ** 31 - 1)))
}

function lowerTtl(least: number, { ttlSeconds }: DnsRecord): number {
  return Math.min(least, ttlSeconds)
}

function hasSoa(reply: Reply): boolean {
  if (reply.encoded !== undefined) return reply.encoded.addressCount === 0
  return reply.authority.some((record) => record.type === rrType.SOA)
}

/** Whether the answer section reaches the asked type, along its CNAME chain. */
function answersType(query: Query, reply: Reply): boolean {
  if (query.type === rrType.ANY) return true
  if (reply.encoded !== undefined) return reply.encoded.addressCount > 0
  let name = foldName(query.name)
  for (let i = 0; i <= reply.answer.length; i++) {
    if (reply.answer.some((r: DnsRecord) => r.type === query.type && foldName(r.name) === name)) return true
    const alias = reply.answer.find((r) => r.type === rrType.CNAME && foldName(r.name) === name)
    if (alias?.data.kind !== 'name') return false
    name = foldName(alias.data.target)
  }
  return false
}
