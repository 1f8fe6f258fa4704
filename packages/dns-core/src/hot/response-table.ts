// A hash table of DNS responses in wire format, with which the server (`HotAnswers`) answers repeated queries without
// running the plugins. It indexes each response by the hash of its question, and by its eviction key: the Service, name
// or cache entry whose change makes it invalid. It also estimates the memory that the responses use.

import { hasSameQuestion, type ResponseEntry } from './response-entry.ts'

/** The size of a block, which is a byte array that stores the responses of several entries. */
const blockBytes = 8192
/** Estimated memory of an entry apart from its bytes. */
const entryBytes = 400
/** Estimated memory of one item of `ttlOffsets`, an entry's list of the positions of its TTL fields. */
const bytesPerTtlOffset = 8
/** Limits the entries with one hash, so that names crafted to collide cannot slow down lookups. */
const maxChainLength = 12

/** The stored responses. Those with the same hash form a linked list, newest first. */
export class ResponseTable {
  /** The estimated memory of all entries and their blocks. */
  bytes = 0
  private readonly byHash = new Map<number, ResponseEntry>()
  private readonly byEvictionKey = new Map<ResponseEntry['evictionKey'], ResponseEntry[]>()
  /**
   * The number of entries in each block, so that a block counts towards `bytes` only while it has entries. Entries
   * share blocks, because the overhead of a typed array exceeds the size of most responses.
   */
  private readonly entryCountByBlock = new Map<Uint8Array, number>()
  /** The block that `allocate` is filling. The space of a deleted entry is not reused. */
  private block = new Uint8Array(0)
  private blockUsedBytes = 0

  /** Returns the first entry with this hash. The others are linked through `next`. */
  first(hash: number): ResponseEntry | undefined {
    return this.byHash.get(hash)
  }

  /** Reserves space for the bytes of a new entry. Returns the block (`memory`) and the offset in it (`at`). */
  allocate(length: number): { readonly memory: Uint8Array; readonly at: number } {
    if (this.blockUsedBytes + length > this.block.length) {
      this.block = new Uint8Array(Math.max(blockBytes, length))
      this.blockUsedBytes = 0
    }
    this.blockUsedBytes += length
    return { memory: this.block, at: this.blockUsedBytes - length }
  }

  /** Adds an entry, replacing one for the same query. If the list for its hash is full, the oldest is removed. */
  add(entry: ResponseEntry): void {
    // The length of the list so far, including the new entry.
    let chainLength = 1
    for (let other = this.first(entry.hash); other !== undefined; other = other.next) {
      if (hasSameQuestion(other, entry) || chainLength >= maxChainLength) this.delete(other)
      else chainLength++
    }
    entry.next = this.first(entry.hash)
    this.byHash.set(entry.hash, entry)
    const keyEntries = this.byEvictionKey.get(entry.evictionKey)
    if (keyEntries === undefined) this.byEvictionKey.set(entry.evictionKey, [entry])
    else keyEntries.push(entry)
    this.updateMemoryUse(entry, 1)
  }

  /** Removes an entry, which must be in the table. */
  delete(entry: ResponseEntry): void {
    const keyEntries = this.byEvictionKey.get(entry.evictionKey) ?? []
    keyEntries.splice(keyEntries.lastIndexOf(entry), 1)
    if (keyEntries.length === 0) this.byEvictionKey.delete(entry.evictionKey)
    this.unlink(entry)
  }

  /** Removes every entry that depends on a Service, name or cache entry. */
  deleteByEvictionKey(evictionKey: ResponseEntry['evictionKey']): void {
    for (const entry of this.byEvictionKey.get(evictionKey) ?? []) this.unlink(entry)
    this.byEvictionKey.delete(evictionKey)
  }

  /** Removes an entry from `byHash` and from the memory estimate. The caller updates `byEvictionKey`. */
  private unlink(entry: ResponseEntry): void {
    let previous = this.first(entry.hash)
    while (previous !== undefined && previous.next !== entry) previous = previous.next
    // An entry without a predecessor is the first of its list.
    if (previous !== undefined) previous.next = entry.next
    else if (entry.next !== undefined) this.byHash.set(entry.hash, entry.next)
    else this.byHash.delete(entry.hash)
    this.updateMemoryUse(entry, -1)
  }

  /** Adds an entry to the memory estimate (`change` is 1), or subtracts it (-1). */
  private updateMemoryUse(entry: ResponseEntry, change: 1 | -1): void {
    const block = entry.memory
    const oldCount = this.entryCountByBlock.get(block) ?? 0
    const newCount = oldCount + change
    if (newCount === 0) this.entryCountByBlock.delete(block)
    else this.entryCountByBlock.set(block, newCount)
    const isFirstOrLastInBlock = oldCount === 0 || newCount === 0
    if (isFirstOrLastInBlock) this.bytes += change * block.length
    this.bytes += change * overheadBytesOf(entry)
  }
}

/** Estimates the memory of an entry apart from its block. */
function overheadBytesOf({ questionLength, ttlOffsets, logger, condition }: ResponseEntry): number {
  let bytes = entryBytes + questionLength + bytesPerTtlOffset * ttlOffsets.length
  // A query logger, and a condition on the clients that may get the response, each count like one more entry.
  if (logger !== undefined) bytes += entryBytes
  if (condition !== undefined) bytes += entryBytes + questionLength
  return bytes
}
