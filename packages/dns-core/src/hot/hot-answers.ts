// The server's fast ("hot") path: a store of pre-encoded responses, keyed by the bytes of the question, which answers a
// repeated query without decoding it or running the plugin chain. The daemon has one for each listener.
//
// Responses come from two plugins. Each is stored with an *eviction key*, which says what it depends on:
// - The kubernetes plugin ("cluster" responses). The key is a string such as `NAMESPACE/SERVICE`, and the response is
//   reused until that object changes or the TTL ends.
// - The cache plugin ("cached" responses). The key is a `ResendPermit`, the cache's permission to send the response
//   again until it is withdrawn. It arrives in `answer.repeat`.
//
// An `Answer` is the result of the plugin chain. Its `facts` describe the server block that handled the query:
// - `facts.hot` is set if the kubernetes plugin's responses may be stored.
// - `facts.cached` is set if the cache plugin's responses may be stored.
// Each has a member `skipped`, which represents the plugins that a stored response bypasses, such as `rewrite`.

import { coveringAncestorOf } from '../chain/covering-ancestor.ts'
import type { QueryLogger, ResendPermit, ServerFacts, SkippedPlugins } from '../chain/plugin.ts'
import { evictionKeysOfChange } from '../kube/eviction-keys.ts'
import type { ChangedNames, ZoneIndex } from '../kube/zone-index.ts'
import { foldName, labelsOf } from '../message/name.ts'
import type { PeerAddress, Query } from '../message/query.ts'
import { rcode } from '../message/record-types.ts'
import type { Answer } from '../server/dns-server.ts'
import { headerBytes } from '../wire/layout.ts'
import { fragmentBytes } from '../wire/writer.ts'
import { createResponseEntry, isRotatable } from './create-response-entry.ts'
import { isClusterReply, isPlainReply, watchedEvictionKeyOf } from './may-store.ts'
import { hashOfQuestion, type RawQuestion, readRawQuestion } from './raw-question.ts'
import { type HotGroup, matchesQueryQuestion, type ResponseEntry, writeResponse } from './response-entry.ts'
import { ResponseTable } from './response-table.ts'
import { SeenNames } from './seen-names.ts'

/** The transport and IP family of a query, which limit the size of its response. */
export interface HotArrival {
  readonly isDatagram: boolean
  readonly family: 4 | 6
}

/** Settings of `HotAnswers`. */
export interface HotOptions {
  /** The memory limit. When it is reached, all responses are dropped and learned again. The default is 32 MiB. */
  readonly maxBytes?: number
  /** Whether to store a response only if `learn` has seen its name and type before. */
  readonly onlyRepeated?: boolean
  /**
   * Set this if the caller invokes `logger` after each answer. Otherwise responses that the `log` plugin must log are
   * not stored.
   */
  readonly callsLogger?: boolean
}

type ReplyAnswer = Answer & { readonly kind: 'reply' }

/**
 * Estimated memory of a group: the metric labels and counters that all responses with the same zone, view, rcode, type
 * and plugin share.
 */
const groupBytes = 1024
const defaultMaxBytes = 32 * 2 ** 20
const maxMessageBytes = 65_535
/** Every client accepts a datagram of this size (RFC 1035 §2.3.4). */
const minUdpBytes = 512

/**
 * The pre-encoded responses of one listener. Call `answer` for each message; if it returns 0, run the plugins and pass
 * the result to `learn`.
 */
export class HotAnswers {
  // `answer` returns only a length, to avoid an allocation. The next three fields describe its last response.
  /** The metric labels of the last response. Valid only after `answer` has returned a response. */
  answered: HotGroup = {
    facts: undefined as unknown as ServerFacts,
    rcode: 0,
    type: 0,
    plugin: '',
    counters: undefined,
  }
  /** The DO bit of the last query that was answered. */
  isDnssecOk = false
  /** Set if the `log` plugin applies to the last response. The caller must then invoke it with the query. */
  logger: QueryLogger | undefined
  /** The parsed question of the current query. The object is reused to avoid allocations. */
  private readonly question: RawQuestion = {
    hash: 0,
    end: 0,
    labelCount: 0,
    hasOpt: false,
    udpSize: 0,
    dnssecOk: false,
    dnssecBits: 0,
  }
  private readonly options: HotOptions
  /** Present only with `onlyRepeated`. */
  private readonly seenNames: SeenNames | undefined
  private readonly groups = new Map<ServerFacts, Map<string, HotGroup>>()
  /** The indexes and plugins on which a change listener has been registered. */
  private readonly subscribedSources = new Set<ZoneIndex | SkippedPlugins>()
  private table = new ResponseTable()
  private groupCount = 0
  /** The label counts of the names whose NXDOMAIN entry also answers for every name below them (`coversSubtree`). */
  private subtreeDepths: number[] = []
  private readonly evictCached = (permit: ResendPermit): void => this.table.deleteByEvictionKey(permit)

  constructor(options: HotOptions = {}) {
    this.options = options
    this.seenNames = options.onlyRepeated ? new SeenNames() : undefined
  }

  /** Estimated memory in use. */
  get sizeBytes(): number {
    return this.table.bytes + groupBytes * this.groupCount
  }

  /**
   * Writes the response to the query in the first `length` bytes into `out`, and returns its length. Returns 0 if no
   * response is stored, or if it is too large for `out` or for the client. Responses that depend on the client are used
   * only if `sender` is given.
   */
  answer(
    bytes: Uint8Array,
    length: number,
    { isDatagram, family }: HotArrival,
    out: Uint8Array,
    sender?: { client(): PeerAddress },
  ): number {
    const { question } = this
    if (!readRawQuestion(bytes, length, question)) return 0
    const entry = this.find(bytes, question.hash, headerBytes) ?? this.findAncestor(bytes)
    if (entry === undefined) return 0
    // The `autopath` plugin answers according to the client's search path, so its responses carry a condition.
    const { condition } = entry
    if (condition !== undefined) {
      const isValidForClient = sender !== undefined && condition.holdsFor(sender.client())
      if (!isValidForClient) return 0
    }
    // Apply the limit of the `bufsize` plugin. The response's OPT record advertises this size too.
    question.udpSize = Math.min(question.udpSize, entry.maxUdpBytes)
    let limit = isDatagram ? Math.max(minUdpBytes, question.udpSize) : maxMessageBytes
    // A response of the cache plugin is stored without name compression. If IP would fragment the datagram, leave the
    // query to the plugin chain, whose response is compressed.
    if (isDatagram && entry.resendPermit !== undefined) limit = Math.min(limit, fragmentBytes[family])
    const written = writeResponse(entry, bytes, question, limit, out)
    // A negative length means that the entry has expired.
    if (written < 0) this.table.delete(entry)
    if (written <= 0) return 0
    condition?.count() // Updates the metrics of `autopath`.
    this.logger = entry.logger
    this.answered = entry.group
    this.isDnssecOk = question.dnssecOk
    return written
  }

  /** Stores the result of the plugin chain, if it is safe to resend. */
  learn(query: Query, answer: Answer): void {
    if (answer.kind !== 'reply') return
    const source = answer.facts.hot ?? answer.facts.cached
    if (!isPlainReply(query, answer.reply, source?.skipped?.maxUdpBytes)) return
    if (answer.repeat !== undefined) this.learnCached(query, answer)
    // `hasOtherInputs` means that the reply depends on more than the objects behind its name, as with a CNAME target.
    else if (answer.plugin === 'kubernetes' && !answer.hasOtherInputs) this.learnCluster(query, answer)
  }

  /** Drops all responses, for example after a reload. */
  clear(): void {
    this.table = new ResponseTable()
    this.groups.clear()
    this.groupCount = 0
    this.subtreeDepths = []
  }

  /**
   * Finds the entry for the name that starts at offset `start` of the message. That is the query name itself if it
   * directly follows the header, and otherwise an ancestor, which only an entry with `coversSubtree` can match.
   */
  private find(bytes: Uint8Array, hash: number, start: number): ResponseEntry | undefined {
    const isAncestor = start > headerBytes
    for (let entry = this.table.first(hash); entry !== undefined; entry = entry.next) {
      if (entry.coversSubtree === isAncestor && matchesQueryQuestion(entry, bytes, this.question, start)) return entry
    }
    return undefined
  }

  /** Finds an NXDOMAIN entry that covers the subtree of an ancestor of the queried name. */
  private findAncestor(bytes: Uint8Array): ResponseEntry | undefined {
    // Each step skips one label and its length byte. `depth` is the number of labels that remain.
    let start = headerBytes
    for (let depth = this.question.labelCount - 1; depth > 0; depth--) {
      start += (bytes[start] as number) + 1
      if (!this.subtreeDepths.includes(depth)) continue
      const entry = this.find(bytes, hashOfQuestion(bytes, start, this.question.end), start)
      if (entry !== undefined) return entry
    }
    return undefined
  }

  /** Stores a response of the kubernetes plugin. */
  private learnCluster(query: Query, answer: ReplyAnswer): void {
    const { reply, facts: serverInfo } = answer
    const source = serverInfo.hot
    if (source === undefined || !isClusterReply(query, reply) || !source.index.hasSynced()) return
    const name = foldName(query.name)
    // Except in A and AAAA records, names in the record data copy the question's letter case. Such responses are
    // learned only from lower-case questions.
    if (name !== query.name && reply.answer.some((record) => record.data.kind !== 'address')) return
    // If an ancestor of the name does not exist either, one entry for that ancestor answers for all names below it.
    const mayCoverSubtree = reply.rcode === rcode.NXDOMAIN && name === query.name
    const ancestor = mayCoverSubtree ? coveringAncestorOf(name, query.type, source) : undefined
    const entryName = ancestor ?? name
    if (this.seenNames?.add(entryName, query.type) === 'new') return
    const evictionKey = watchedEvictionKeyOf(entryName, source)
    if (evictionKey === undefined) return
    const coversSubtree = ancestor !== undefined
    this.store(coversSubtree ? { ...query, name: ancestor } : query, answer, evictionKey, coversSubtree)
  }

  /** Stores a response of the cache plugin. */
  private learnCached(query: Query, answer: ReplyAnswer): void {
    const { reply, facts: serverInfo, repeat: resendPermit } = answer
    if (serverInfo.cached === undefined || resendPermit === undefined) return
    const name = foldName(query.name)
    // `needsCondition` is set if `autopath` may change the cache's replies. Such a response is stored only if it has a
    // `condition`, which says which clients may get it. The question must also be in lower case, because the CNAME that
    // `autopath` adds copies its letter case.
    if (serverInfo.cached.needsCondition && (answer.condition === undefined || name !== query.name)) return
    if (this.seenNames?.add(name, query.type) === 'new') return
    // A stored response can imitate the shuffling of `loadbalance` only by rotating its addresses.
    if (serverInfo.cached.isShuffled && !isRotatable(reply)) return
    resendPermit.onEnd?.(this.evictCached)
    this.store(query, answer, resendPermit)
  }

  /** Stores a response. With `coversSubtree`, it is an NXDOMAIN that also answers all names below the query's. */
  private store(
    query: Query,
    answer: ReplyAnswer,
    evictionKey: ResponseEntry['evictionKey'],
    coversSubtree = false,
  ): void {
    const { reply, facts: serverInfo, condition } = answer
    const isCluster = typeof evictionKey === 'string'
    const source = isCluster ? serverInfo.hot : serverInfo.cached
    // A stored response bypasses the `skipped` plugins, so store it only if they leave this query alone.
    if (source === undefined || source.skipped?.ignores(query) === false) return
    const logger = source.skipped?.loggerFor(query, reply)
    if (logger !== undefined && !this.options.callsLogger) return
    if (this.sizeBytes >= (this.options.maxBytes ?? defaultMaxBytes)) this.clear()
    const group = this.groupOf(answer, query.type)
    const isShuffled = source.isShuffled && isRotatable(reply)
    const cluster = isCluster ? serverInfo.hot : undefined
    const maxUdpBytes = source.skipped?.maxUdpBytes ?? maxMessageBytes
    const entryOptions = { group, evictionKey, coversSubtree, logger, condition, isShuffled, cluster, maxUdpBytes }
    this.subscribe(cluster?.index, source.skipped)
    this.table.add(createResponseEntry(query, reply, entryOptions, this.table))
    if (!coversSubtree) return
    const depth = labelsOf(query.name).length
    if (!this.subtreeDepths.includes(depth)) this.subtreeDepths.push(depth)
  }

  /** Returns the object with an answer's metric labels, which all responses with the same labels share. */
  private groupOf({ facts: serverInfo, reply, plugin }: ReplyAnswer, type: number): HotGroup {
    const groups = this.groups.get(serverInfo) ?? new Map<string, HotGroup>()
    const key = `${reply.rcode} ${type} ${plugin}`
    let group = groups.get(key)
    if (group === undefined) {
      group = { facts: serverInfo, rcode: reply.rcode, type, plugin, counters: undefined }
      this.groups.set(serverInfo, groups.set(key, group))
      this.groupCount++
    }
    return group
  }

  /** Subscribes, once for each source, to the changes that invalidate stored responses. */
  private subscribe(index: ZoneIndex | undefined, skipped: SkippedPlugins | undefined): void {
    if (index !== undefined && !this.subscribedSources.has(index)) {
      this.subscribedSources.add(index)
      index.onChange((changed) => this.evictChanged(changed))
    }
    if (skipped !== undefined && !this.subscribedSources.has(skipped)) {
      this.subscribedSources.add(skipped)
      skipped.onChange?.(() => this.clear())
    }
  }

  private evictChanged(changed: ChangedNames): void {
    if (changed.isEverything) this.clear()
    else for (const evictionKey of evictionKeysOfChange(changed)) this.table.deleteByEvictionKey(evictionKey)
  }
}
