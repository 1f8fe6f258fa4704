// The addresses of ExternalNames, mirrors, auth URLs and stream targets. Each name has at most one lookup in flight, is
// kept for its TTL, and keeps its last addresses while the name servers fail.

import { type Clock, systemClock } from '@kubewire/daemon-kit'
import type { DestinationQuery } from '@kubewire/nginx-gen/internal'
import type { LookUp } from './look-up.ts'

/** Addresses, and how long they hold. */
export interface ResolvedName {
  readonly addresses: readonly string[]
  readonly ttlSeconds: number
}

/** Follows the names of ExternalName Services, and looks up others on demand. */
export interface NameResolver {
  /** The last known addresses of a followed name. */
  resolve(name: string): readonly string[]
  /** Replaces the followed names. Resolves when the new ones are looked up, or after two seconds. */
  follow(names: Iterable<string>): Promise<void>
  /** The addresses for a query of nginx; `undefined` if its namespace has too many lookups in flight. */
  query(query: DestinationQuery): Promise<ResolvedName | undefined>
  close(): void
}

interface Entry {
  addresses: readonly string[]
  expiresMs: number
  lookup: Promise<void> | undefined
}

/** The names on demand of one namespace, least recently used first. A client's `Host` header may choose them. */
interface Share {
  readonly entries: Map<string, Entry>
  inFlight: number
}

const maxNamesPerNamespace = 1000
const maxLookupsPerNamespace = 100
const maxTtlSeconds = 300
/** How long a query waits for a lookup before it gets the last addresses. */
const staleAfterMs = 500
/** An expired name on demand is forgotten after this time. */
const keepMs = 600_000

/** Creates a resolver. `onChange` gets each followed name whose addresses changed. */
export function createNameResolver(
  lookUp: LookUp,
  onChange: (name: string) => void,
  clock: Clock = systemClock,
): NameResolver {
  const followed = new Map<string, Entry & { readonly ending: AbortController }>()
  const shares = new Map<string, Share>()
  const closing = new AbortController()
  const refresh = (entry: Entry, host: string, isAbsoluteFirst: boolean): Promise<void> => {
    entry.lookup ??= lookUp(host, isAbsoluteFirst).then(({ addresses, ttlSeconds, hasFailed }) => {
      if (!hasFailed || entry.addresses.length === 0) entry.addresses = addresses
      entry.expiresMs = clock.nowMs() + 1000 * Math.min(Math.max(ttlSeconds, 1), maxTtlSeconds)
      entry.lookup = undefined
    })
    return entry.lookup
  }
  const keepFresh = async (name: string, entry: Entry, signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      const before = entry.addresses.join()
      await refresh(entry, name, false)
      if (!signal.aborted && entry.addresses.join() !== before) onChange(name)
      await clock.sleep(entry.expiresMs - clock.nowMs(), signal)
    }
  }
  const waitFor = async (work: Promise<unknown>, limitMs: number): Promise<void> => {
    const done = new AbortController()
    await Promise.race([work, clock.sleep(limitMs, done.signal)])
    done.abort()
  }
  const forgetUnused = async (): Promise<void> => {
    while (!closing.signal.aborted) {
      await clock.sleep(60_000, closing.signal)
      for (const [namespace, { entries }] of shares) {
        for (const [key, { expiresMs, lookup }] of entries)
          if (lookup === undefined && expiresMs + keepMs < clock.nowMs()) entries.delete(key)
        if (entries.size === 0) shares.delete(namespace)
      }
    }
  }
  void forgetUnused()
  return {
    resolve: (name) => followed.get(name)?.addresses ?? [],
    follow: async (names) => {
      const wanted = new Set(names)
      for (const [name, { ending }] of followed) {
        if (wanted.delete(name)) continue
        ending.abort()
        followed.delete(name)
      }
      const lookups = [...wanted].map((name) => {
        const entry = { ...newEntry(), ending: new AbortController() }
        followed.set(name, entry)
        void keepFresh(name, entry, entry.ending.signal)
        return entry.lookup
      })
      if (lookups.length > 0) await waitFor(Promise.all(lookups), 2000)
    },
    query: async ({ host, use, namespace }) => {
      const share = shares.get(namespace) ?? { entries: new Map<string, Entry>(), inFlight: 0 }
      shares.set(namespace, share)
      // With the search list first, a Service in a namespace named like a top-level domain could answer for an auth URL.
      const isAbsoluteFirst = use === 'auth'
      const entry = touch(share.entries, `${isAbsoluteFirst} ${host}`)
      if (entry.expiresMs <= clock.nowMs()) {
        if (entry.lookup === undefined && share.inFlight < maxLookupsPerNamespace) {
          share.inFlight++
          void refresh(entry, host, isAbsoluteFirst).then(() => share.inFlight--)
        }
        if (entry.lookup !== undefined)
          await (entry.addresses.length === 0 ? entry.lookup : waitFor(entry.lookup, staleAfterMs))
        else if (entry.addresses.length === 0) return undefined
      }
      return {
        addresses: entry.addresses,
        ttlSeconds: Math.max(Math.floor((entry.expiresMs - clock.nowMs()) / 1000), 1),
      }
    },
    close: () => {
      closing.abort()
      for (const { ending } of followed.values()) ending.abort()
    },
  }
}

function newEntry(): Entry {
  return { addresses: [], expiresMs: 0, lookup: undefined }
}

function touch(entries: Map<string, Entry>, key: string): Entry {
  const entry = entries.get(key) ?? newEntry()
  entries.delete(key)
  entries.set(key, entry)
  const [oldest = ''] = entries.keys()
  if (entries.size > maxNamesPerNamespace) entries.delete(oldest)
  return entry
}
