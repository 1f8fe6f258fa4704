// Remembers which lookups each reader has made, so that a change finds the sessions that it bears on. It caches them too.

import { deepEqual } from '@kubewire/kube-model'
import type { SessionRules } from './session-rules.ts'

interface Read<Reader> {
  readonly lookup: keyof SessionRules
  readonly key: string
  value: unknown
  readonly readers: Set<Reader>
}

/** The lookups of all readers. */
export class RuleReads<Reader> {
  readonly #reads = new Map<string, Read<Reader>>()
  readonly #byReader = new Map<Reader, Set<Read<Reader>>>()
  #rules: SessionRules | undefined

  get size(): number {
    return this.#reads.size
  }

  /** Moves on to these rules. Returns the readers for which a lookup now gives something else, and forgets them. */
  follow(rules: SessionRules): ReadonlySet<Reader> {
    const affected = new Set<Reader>()
    if (rules === this.#rules) return affected
    for (const read of this.#reads.values()) {
      const value = rules[read.lookup](read.key)
      if (deepEqual(value, read.value)) read.value = value
      else for (const reader of read.readers) affected.add(reader)
    }
    for (const reader of affected) this.forget(reader)
    this.#rules = rules
    return affected
  }

  /** The rules of the last `follow`, with every lookup noted for a reader. */
  rulesFor(reader: Reader): SessionRules {
    const own = this.#byReader.get(reader) ?? new Set()
    this.#byReader.set(reader, own)
    const noting =
      (rules: SessionRules, lookup: keyof SessionRules) =>
      (key = ''): unknown => {
        const name = `${lookup} ${key}`
        const read = this.#reads.get(name) ?? { lookup, key, value: rules[lookup](key), readers: new Set() }
        this.#reads.set(name, read)
        read.readers.add(reader)
        own.add(read)
        return read.value
      }
    return new Proxy(this.#rules as SessionRules, { get: noting })
  }

  forget(reader: Reader): void {
    for (const { lookup, key, readers } of this.#byReader.get(reader) ?? []) {
      readers.delete(reader)
      if (readers.size === 0) this.#reads.delete(`${lookup} ${key}`)
    }
    this.#byReader.delete(reader)
  }
}
