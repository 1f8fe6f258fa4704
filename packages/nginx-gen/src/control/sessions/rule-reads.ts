// Limits how many open sessions, such as WebSockets, must be re-authorized after a configuration change.
//
// Whether a session is allowed depends only on calls to `SessionRules`, a read-only view of the configuration. Each of
// its methods takes at most one string, the key, as in `serverNamed('shop.example')`. This file caches these lookups
// and records who made them, so that a session is checked again only if one of its lookups gives a different result.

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
export class RuleLookupTracker<Reader> {
  /** The cached lookups, by method name and key. */
  readonly #lookups = new Map<string, CachedLookup<Reader>>()
  readonly #byReader = new Map<Reader, Set<CachedLookup<Reader>>>()
  #rules: SessionRules | undefined

  /** The number of cached lookups. */
  get size(): number {
    return this.#lookups.size
  }

  /**
   * Switches to new rules. Returns the readers for which a lookup now gives a different result, and forgets their
   * lookups.
   */
  switchRules(rules: SessionRules): ReadonlySet<Reader> {
    const affected = new Set<Reader>()
    if (rules === this.#rules) return affected
    for (const cached of this.#lookups.values()) {
      const value = rules[cached.method](cached.key)
      // An equal value is replaced too, so that the cache does not retain objects of the old rules.
      if (deepEqual(value, cached.value)) cached.value = value
      else for (const reader of cached.readers) affected.add(reader)
    }
    for (const reader of affected) this.forget(reader)
    this.#rules = rules
    return affected
  }

  /** Returns the current rules, wrapped so that every lookup is recorded for this reader. Call `switchRules` first. */
  trackedRulesFor(reader: Reader): SessionRules {
    const lookupsOfReader = this.#byReader.get(reader) ?? new Set()
    this.#byReader.set(reader, lookupsOfReader)
    // Reading a property of this JavaScript Proxy returns a function that calls the `SessionRules` method of that name
    // and records the call.
    return new Proxy(this.#rules as SessionRules, {
      get: (rules: SessionRules, method: keyof SessionRules) => {
        return (key = ''): unknown => {
          const name = `${method} ${key}`
          const cached = this.#lookups.get(name) ?? { method, key, value: rules[method](key), readers: new Set() }
          this.#lookups.set(name, cached)
          cached.readers.add(reader)
          lookupsOfReader.add(cached)
          return cached.value
        }
      },
    })
  }

  /** Removes a reader, and the cached lookups that no other reader has made. */
  forget(reader: Reader): void {
    for (const { method, key, readers } of this.#byReader.get(reader) ?? []) {
      readers.delete(reader)
      if (readers.size === 0) this.#lookups.delete(`${method} ${key}`)
    }
    this.#byReader.delete(reader)
  }
}
