// A caching DNS resolver for the host names of ExternalName Services, mirrors, auth URLs and TCP/UDP targets. It has
// two independent caches: names passed to `keepResolved` are refreshed in the background, and names that nginx queries
// are looked up on demand. A cache entry has at most one lookup in flight, lasts for its TTL (limited to between 1 s
// and 5 min), and keeps its last addresses while the name servers fail.

import { type Clock, systemClock } from '@kubewire/daemon-kit'
import type { DestinationQuery } from '@kubewire/nginx-gen/internal'
import type { HostLookup } from './look-up.ts'

/** The addresses of a name, and their remaining TTL. */
export interface ResolvedName {
  readonly addresses: readonly string[]
  readonly ttlSeconds: number
}

/** Keeps the names of ExternalName Services resolved, and looks up other names on demand. */
export interface NameResolver {
  /** Returns the last known addresses of a name passed to `keepResolved`, without starting a lookup. */
  cachedAddresses(name: string): readonly string[]
  /**
   * Replaces the set of names to refresh whenever their TTL expires. Resolves when the newly added names have been
   * looked up, but after two seconds at the latest.
   */
  keepResolved(names: Iterable<string>): Promise<void>
  /**
   * Resolves a name that nginx has queried. The query has the `host`, its `purpose` (`endpoint`, `mirror` or `auth`),
   * and the `namespace` of the object that names it. Expired addresses are returned if a refresh is slow or cannot
   * start. Returns `undefined` if a lookup is needed, that namespace has too many in flight, and no addresses are
   * cached.
   */
  resolveOnDemand(query: DestinationQuery): Promise<ResolvedName | undefined>
  close(): void
}

interface DnsCacheEntry {
  addresses: readonly string[]
  expiresMs: number
  /** The lookup in flight, if any. */
  pendingLookup: Promise<void> | undefined
}

/**
 * One namespace's cache of on-demand names, least recently used first. It is bounded, because a name may come from a
 * client's `Host` header.
 */
interface NamespaceCache {
  readonly entries: Map<string, DnsCacheEntry>
  lookupsInFlight: number
}

const maxNamesPerNamespace = 1000
const maxLookupsPerNamespace = 100
const maxTtlSeconds = 300
/** How long `keepResolved` waits for the first lookups of new names. */
const firstLookupWaitMs = 2000
/** How long a query waits for a refresh before it is answered with the expired addresses. */
const refreshWaitMs = 500
/** How long an on-demand name stays in the cache after it has expired. */
const keepExpiredMs = 600_000

/** Creates a resolver. `onChange` is called when the addresses of a name passed to `keepResolved` change. */
export function createNameResolver(
  lookUp: HostLookup,
  onChange: (name: string) => void,
  clock: Clock = systemClock,
): NameResolver {
  const refresh = createRefresh(lookUp, clock)
  const background = createBackgroundCache(refresh, onChange, clock)
  const onDemand = createOnDemandCache(refresh, clock)
  return {
    cachedAddresses: background.cachedAddresses,
    keepResolved: background.keepResolved,
    resolveOnDemand: onDemand.resolveOnDemand,
    close: () => {
      onDemand.close()
      background.close()
    },
  }
}

/**
 * Starts a lookup for the entry, or joins the one in flight. With `isAbsoluteFirst`, the name is tried as it is before
 * the search list of resolv.conf is applied.
 */
type Refresh = (entry: DnsCacheEntry, host: string, options?: { readonly isAbsoluteFirst?: boolean }) => Promise<void>

function createRefresh(lookUp: HostLookup, clock: Clock): Refresh {
  return (entry, host, { isAbsoluteFirst = false } = {}) => {
    entry.pendingLookup ??= lookUp(host, isAbsoluteFirst).then(({ addresses, ttlSeconds, hasNameServerFailed }) => {
      // Keep the last known addresses if the name servers failed.
      if (!hasNameServerFailed || entry.addresses.length === 0) entry.addresses = addresses
      entry.expiresMs = clock.nowMs() + 1000 * Math.min(Math.max(ttlSeconds, 1), maxTtlSeconds)
      entry.pendingLookup = undefined
    })
    return entry.pendingLookup
  }
}

function createBackgroundCache(
  refresh: Refresh,
  onChange: (name: string) => void,
  clock: Clock,
): Pick<NameResolver, 'cachedAddresses' | 'keepResolved' | 'close'> {
  const entries = new Map<string, DnsCacheEntry & { readonly stopRefreshing: AbortController }>()
  const refreshUntilAborted = async (name: string, entry: DnsCacheEntry, signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      const before = entry.addresses.join()
      await refresh(entry, name)
      if (!signal.aborted && entry.addresses.join() !== before) onChange(name)
      await clock.sleep(entry.expiresMs - clock.nowMs(), signal)
    }
  }
  return {
    cachedAddresses: (name) => entries.get(name)?.addresses ?? [],
    keepResolved: async (names) => {
      const wanted = new Set(names)
      for (const [name, { stopRefreshing }] of entries) {
        if (wanted.has(name)) continue
        stopRefreshing.abort()
        entries.delete(name)
      }
      const newNames = [...wanted].filter((name) => !entries.has(name))
      const lookups = newNames.map((name) => {
        const entry = { ...newEntry(), stopRefreshing: new AbortController() }
        entries.set(name, entry)
        // `refreshUntilAborted` starts the first lookup synchronously, so `entry.pendingLookup` is set afterwards.
        void refreshUntilAborted(name, entry, entry.stopRefreshing.signal)
        return entry.pendingLookup
      })
      if (lookups.length > 0) await waitAtMost(Promise.all(lookups), firstLookupWaitMs, clock)
    },
    close: () => {
      for (const { stopRefreshing } of entries.values()) stopRefreshing.abort()
    },
  }
}

function createOnDemandCache(refresh: Refresh, clock: Clock): Pick<NameResolver, 'resolveOnDemand' | 'close'> {
  const cachesByNamespace = new Map<string, NamespaceCache>()
  const closing = new AbortController()
  const evictExpiredPeriodically = async (): Promise<void> => {
    while (!closing.signal.aborted) {
      await clock.sleep(60_000, closing.signal)
      for (const [namespace, { entries }] of cachesByNamespace) {
        for (const [key, { expiresMs, pendingLookup }] of entries)
          if (pendingLookup === undefined && expiresMs + keepExpiredMs < clock.nowMs()) entries.delete(key)
        if (entries.size === 0) cachesByNamespace.delete(namespace)
      }
    }
  }
  void evictExpiredPeriodically()
  return {
    resolveOnDemand: async ({ host, purpose, namespace }) => {
      const cache = cachesByNamespace.get(namespace) ?? {
        entries: new Map<string, DnsCacheEntry>(),
        lookupsInFlight: 0,
      }
      cachesByNamespace.set(namespace, cache)
      // If the search list came first, the auth host `example.com` would be tried as `example.com.svc.cluster.local`,
      // so a Service `example` in a namespace `com` could impersonate it.
      const isAbsoluteFirst = purpose === 'auth'
      // The two search orders can give different addresses, so they are cached separately.
      const entry = getOrCreateEntry(cache.entries, `${isAbsoluteFirst} ${host}`)
      if (entry.expiresMs <= clock.nowMs()) {
        if (entry.pendingLookup === undefined && cache.lookupsInFlight < maxLookupsPerNamespace) {
          cache.lookupsInFlight++
          void refresh(entry, host, { isAbsoluteFirst }).then(() => cache.lookupsInFlight--)
        }
        // No lookup is in flight only if the namespace is at its limit.
        const { pendingLookup } = entry
        if (entry.addresses.length === 0) {
          if (pendingLookup === undefined) return undefined
          await pendingLookup
        } else if (pendingLookup !== undefined) {
          // The expired addresses can serve as the answer, so wait only briefly.
          await waitAtMost(pendingLookup, refreshWaitMs, clock)
        }
      }
      return {
        addresses: entry.addresses,
        ttlSeconds: Math.max(Math.floor((entry.expiresMs - clock.nowMs()) / 1000), 1),
      }
    },
    close: () => closing.abort(),
  }
}

async function waitAtMost(work: Promise<unknown>, limitMs: number, clock: Clock): Promise<void> {
  const done = new AbortController()
  await Promise.race([work, clock.sleep(limitMs, done.signal)])
  done.abort()
}

function newEntry(): DnsCacheEntry {
  return { addresses: [], expiresMs: 0, pendingLookup: undefined }
}

/**
 * Returns the entry for `key`, creating it if needed, and marks it most recently used by moving it to the end of the
 * map. Evicts the least recently used entry if the cache is over its limit.
 */
function getOrCreateEntry(entries: Map<string, DnsCacheEntry>, key: string): DnsCacheEntry {
  const entry = entries.get(key) ?? newEntry()
  entries.delete(key)
  entries.set(key, entry)
  if (entries.size > maxNamesPerNamespace) {
    const [leastRecentKey = ''] = entries.keys()
    entries.delete(leastRecentKey)
  }
  return entry
}
