// The hash table behind `HotAnswers`. It indexes pre-encoded responses by the hash of their question, and by their
// *subject* (the Service, name or cache entry that they depend on) for eviction. It also tracks their memory use.

import { type HotEntry, hasSameQuestion } from './hot-entry.ts'

const blockBytes = 8192
/** Estimated memory of an entry apart from its bytes. */
const entryBytes = 400
/** Limits the entries with one hash, so that names crafted to collide cannot slow down lookups. */
const maxChainLength = 12

/** The entries of one `HotAnswers`. */
export class HotTable {
  bytes = 0
  private readonly byHash = new Map<number, HotEntry>()
  private readonly bySubject = new Map<HotEntry['subject'], HotEntry[]>()
  /**
   * The number of entries in each block. Entries share blocks, because the overhead of a typed array exceeds the size
   * of most responses.
   */
  private readonly blockUsers = new Map<Uint8Array, number>()
  private block = new Uint8Array(0)
  private used = 0

  /** Returns the first entry with this hash. The others are linked through `next`. */
  first(hash: number): HotEntry | undefined {
    return this.byHash.get(hash)
  }

  /** Reserves space for the bytes of a new entry. */
  allocate(length: number): { readonly memory: Uint8Array; readonly at: number } {
    if (this.used + length > this.block.length) {
      this.block = new Uint8Array(Math.max(blockBytes, length))
      this.used = 0
    }
    this.used += length
    return { memory: this.block, at: this.used - length }
  }

  /** Adds an entry, replacing one for the same query. */
  add(entry: HotEntry): void {
    let length = 0
    for (let other = this.first(entry.hash); other !== undefined; other = other.next) {
      if (hasSameQuestion(other, entry) || ++length >= maxChainLength) this.delete(other)
    }
    entry.next = this.first(entry.hash)
    this.byHash.set(entry.hash, entry)
    const subjectEntries = this.bySubject.get(entry.subject)
    if (subjectEntries === undefined) this.bySubject.set(entry.subject, [entry])
    else subjectEntries.push(entry)
    this.account(entry, 1)
  }

  /** Removes an entry, which must be in the table. */
  delete(entry: HotEntry): void {
    const subjectEntries = this.bySubject.get(entry.subject) ?? []
    subjectEntries.splice(subjectEntries.lastIndexOf(entry), 1)
    if (subjectEntries.length === 0) this.bySubject.delete(entry.subject)
    this.unlink(entry)
  }

  /** Removes every entry that depends on a Service, name or cache entry. */
  deleteSubject(subject: HotEntry['subject']): void {
    for (const entry of this.bySubject.get(subject) ?? []) this.unlink(entry)
    this.bySubject.delete(subject)
  }

  private unlink(entry: HotEntry): void {
    let before = this.first(entry.hash)
    while (before !== undefined && before.next !== entry) before = before.next
    if (before !== undefined) before.next = entry.next
    else if (entry.next !== undefined) this.byHash.set(entry.hash, entry.next)
    else this.byHash.delete(entry.hash)
    this.account(entry, -1)
  }

  private account({ memory, questionLength, ttlOffsets, logger, condition }: HotEntry, change: 1 | -1): void {
    const before = this.blockUsers.get(memory) ?? 0
    const after = before + change
    if (after === 0) this.blockUsers.delete(memory)
    else this.blockUsers.set(memory, after)
    if (before === 0 || after === 0) this.bytes += change * memory.length
    this.bytes += change * ((logger === undefined ? 1 : 2) * entryBytes + questionLength + 8 * ttlOffsets.length)
    if (condition !== undefined) this.bytes += change * (entryBytes + questionLength)
  }
}
