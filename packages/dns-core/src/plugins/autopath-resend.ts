// Decides whether a stored `autopath` response may be resent to a client, for autopath.ts. The server can store the
// bytes of a response ("pre-encode" it) and resend them without running any plugin, but the result of a search is
// correct only for clients with the same search path.
//
// A Pod in the namespace `shop` that resolves `example.com` first queries `example.com.shop.svc.cluster.local`. The
// *base name* is `example.com`, and a *candidate* is the base name with one search domain appended. A search skips the
// candidates that are known not to exist. It uses the functions at the end of this file, as the check does.

import { findCoveringAncestor } from '../chain/covering-ancestor.ts'
import type { ResendCondition, ServerFacts } from '../chain/plugin.ts'
import type { Ports } from '../chain/ports.ts'
import { foldName, joinName, type Name } from '../message/name.ts'
import { type PeerAddress, type Query, queryOf } from '../message/query.ts'

/** The state that the conditions of one listener and zone share. */
export interface SearchState {
  readonly server: ServerFacts
  /** The counter of `coredns_autopath_success_total`. */
  readonly successCounter: { value: number }
  /** Incremented whenever a name may have been added or removed. */
  changeCount: number
  searchPathOf(query: Query): readonly Name[]
}

export function createSearchState(
  server: ServerFacts,
  searchPathOf: SearchState['searchPathOf'],
  { metrics }: Ports,
): SearchState {
  const successCounter = metrics.counter('coredns_autopath_success_total', [server.server])
  const searchState: SearchState = { server, successCounter, changeCount: 0, searchPathOf }
  // The kubernetes plugin's index of Namespaces and Services.
  const cluster = server.searched
  cluster?.index.onChange(() => searchState.changeCount++)
  // `cluster.skipped` represents the other plugins, which a pre-encoded response bypasses. They too can add names.
  cluster?.skipped?.onChange?.(() => searchState.changeCount++)
  return searchState
}

/**
 * The condition for resending a pre-encoded `autopath` response: the client's search path must still lead directly to
 * the same cache entry.
 */
export class SameSearchPathCondition implements ResendCondition {
  private readonly search: SearchState
  private readonly name: Name
  private readonly type: number
  /** The first search domain. It contains the client's namespace, and determines the other domains. */
  private readonly firstDomain: Name
  private readonly skippedCount: number
  /** The value of `search.changeCount` when the skipped candidates were last verified, or -1 before that. */
  private checkedChangeCount = -1

  constructor(search: SearchState, { name, type }: Query, firstDomain: Name, skippedCount: number) {
    this.search = search
    this.name = name
    this.type = type
    this.firstDomain = firstDomain
    this.skippedCount = skippedCount
  }

  /** Reports whether the response may be sent to this client. */
  holdsFor(client: PeerAddress): boolean {
    const { search, name, type, firstDomain } = this
    const searchPath = search.searchPathOf(queryOf(name, type, { client }))
    if (searchPath[0] !== firstDomain) return false
    if (this.checkedChangeCount === search.changeCount) return true
    const base = baseNameOf(name, firstDomain)
    // The candidates that were skipped must still be known not to exist, and the next one must not be.
    const firstPossibleIndex = searchPath.findIndex(
      (domain) => !isKnownAbsent(candidateOf(base, domain), type, search.server),
    )
    if (firstPossibleIndex !== this.skippedCount) return false
    this.checkedChangeCount = search.changeCount
    return true
  }

  /** Counts a resent response as a success. */
  count(): void {
    this.search.successCounter.value++
  }
}

/**
 * Reports whether the later plugins are certain to answer NXDOMAIN, because the cluster has no such namespace or
 * Service. `server.searched` gives access to the kubernetes plugin's index of Namespaces and Services.
 */
export function isKnownAbsent(name: Name, type: number, server: ServerFacts): boolean {
  const cluster = server.searched
  return cluster !== undefined && findCoveringAncestor(foldName(name), type, cluster) !== undefined
}

/** Returns the name that the client is resolving, by removing the first search domain from the query name. */
export function baseNameOf(name: Name, firstDomain: Name): string {
  return name.slice(0, name.length - firstDomain.length).replace(/\.$/, '')
}

/** Appends a search domain to `base`. The empty entry at the end of a search path gives the bare name. */
export function candidateOf(base: string, domain: Name): Name {
  return joinName(base, domain === '' ? '.' : domain)
}
