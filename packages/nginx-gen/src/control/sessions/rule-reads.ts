// Records and caches the `SessionRules` lookups that decide whether an open session, such as a WebSocket, is still
// allowed. After a configuration change, worker-answers.ts re-authorizes only the sessions whose lookups now give a
// different result.

import { deepEqual } from '@kubewire/kube-model'
import type { SessionRules } from './session-rules.ts'

/** One call of a `SessionRules` method, its result, and the readers that made it. */
interface CachedLookup<Reader> {
  readonly method: keyof SessionRules
  readonly key: string
  value: unknown
  readonly readers: Set<Reader>
}

/**
 * Tracks which reader has made which lookups. In the controller, a reader is the set of sessions on one host and port
 * of one nginx worker.
 */
export class RuleReads<Reader> {
  readonly #reads = new Map<string, CachedLookup<Reader>>()
  readonly #byReader = new Map<Reader, Set<CachedLookup<Reader>>>()
  #rules: SessionRules | undefined

  get size(): number {
    return this.#reads.size
  }

  /**
   * Switches to new rules. Returns the readers for which a lookup now gives a different result, and forgets their
   * lookups.
   */
  follow(rules: SessionRules): ReadonlySet<Reader> {
    const affected = new Set<Reader>()
    if (rules === this.#rules) return affected
    for (const cached of this.#reads.values()) {
      const value = rules[cached.method](cached.key)
      if (deepEqual(value, cached.value)) cached.value = value
      else for (const reader of cached.readers) affected.add(reader)
    }
    for (const reader of affected) this.forget(reader)
    this.#rules = rules
    return affected
  }

  /** Returns the rules of the last `follow`, wrapped so that every lookup is recorded for this reader. */
  rulesFor(reader: Reader): SessionRules {
    const readsOfReader = this.#byReader.get(reader) ?? new Set()
    this.#byReader.set(reader, readsOfReader)
    const recordingLookup =
      (rules: SessionRules, method: keyof SessionRules) =>
      (key = ''): unknown => {
        const name = `${method} ${key}`
        const cached = this.#reads.get(name) ?? { method, key, value: rules[method](key), readers: new Set() }
        this.#reads.set(name, cached)
        cached.readers.add(reader)
        readsOfReader.add(cached)
        return cached.value
      }
    // Reading a property of this JavaScript Proxy returns a function that calls the `SessionRules` method of that name
    // and records the call.
    return new Proxy(this.#rules as SessionRules, { get: recordingLookup })
  }

  forget(reader: Reader): void {
    for (const { method, key, readers } of this.#byReader.get(reader) ?? []) {
      readers.delete(reader)
      if (readers.size === 0) this.#reads.delete(`${method} ${key}`)
    }
    this.#byReader.delete(reader)
  }
}
