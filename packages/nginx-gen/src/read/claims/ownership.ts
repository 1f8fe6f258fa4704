// Decides which objects may use a host name when several namespaces want it.
//
// A "claimant" is an Ingress, route, Gateway or ListenerSet, and a "claim" is one host name or wildcard in it. A
// claim's `source` says what the name is used for (such as `rule`, `alias`, `route` or `listener`), and its `match`
// what kind of pattern it is (such as `exact`, or `unclaimed` for the catch-all).
//
// With `--host-ownership`, a name belongs to the namespace that claimed it first, which can share it with other
// namespaces ("guests"). If `shop` has an Ingress for `tea.example`, a later one in `blog` loses that host, unless the
// first has `kubewire/share-hosts-with: blog`. Without the flag, only aliases (names in the `server-alias` annotation)
// are rejected: they lose to older aliases and routes of other namespaces.
//
// The "record" is a ConfigMap that lists the owners from the previous decision (owner-record.ts). precedence.ts orders
// the claims, and blocking.ts says which claims an owner blocks.

import { printRef } from '@kubewire/kube-model'
import { blocksClaim, NamespaceTrust } from './blocking.ts'
import { type ClaimEntry, mayOwn, ownedHostKey, recordKindOf } from './claim-entry.ts'
import { type HostClaim, type HostClaimant, shareHostsAnnotation } from './claims.ts'
import { appendToGroup, NamePatternIndex } from './name-index.ts'
import type { RecordedOwner } from './owner-record.ts'
import { entriesByAge, sortByPrecedence } from './precedence.ts'

/** A claim that was rejected because another namespace owns the name. */
export interface RejectedClaim extends HostClaim {
  readonly message: string
}

/** The result of deciding all claims. */
export interface HostOwnershipDecision {
  /** The rejected claims of each object, keyed by `printRef` of the object. */
  readonly rejectedClaims: ReadonlyMap<string, readonly RejectedClaim[]>
  /** The owners to store in the record, so that the next decision agrees with this one. */
  readonly owners: readonly RecordedOwner[]
  /**
   * For each namespace that has a route without hostnames: the hostnames of other namespaces' routes, whose requests
   * that route must not receive.
   */
  readonly foreignHosts: ReadonlyMap<string, readonly string[]>
}

/** Decides all claims under `--host-ownership`. Recorded owners take precedence, then older objects. */
export function decideHostOwnership(
  claimants: readonly HostClaimant[],
  record: readonly RecordedOwner[] = [],
): HostOwnershipDecision {
  return assignOwners(sortByPrecedence(entriesByAge(claimants), record), (owner) => {
    const isCatchAll = owner.claim.match === 'unclaimed'
    const subject = isCatchAll ? 'the requests without a known host belong' : `${owner.claim.name} belongs`
    return `${subject} to namespace ${owner.namespace}, which can share it with the annotation ${shareHostsAnnotation}`
  })
}

/**
 * Returns why the webhook must reject a new or updated object under `--host-ownership`, or `undefined` if it may be
 * admitted.
 */
export function whyHostClaimsRejected(
  claimant: HostClaimant,
  existing: readonly HostClaimant[],
  record: readonly RecordedOwner[] = [],
): string | undefined {
  const key = printRef(claimant.ref)
  const others = existing.filter(({ ref }) => printRef(ref) !== key)
  // The existing owners are fixed first and the object counts as the newest, so an edit to an old object cannot take
  // over a name.
  const { owners } = decideHostOwnership(existing, record)
  const { rejectedClaims } = decideHostOwnership([...others, { ...claimant, createdMs: Number.MAX_VALUE }], owners)
  const first = rejectedClaims.get(key)?.[0]
  return first && `${first.fieldPath}: ${first.message}`
}

/** Reports whether a claim takes part in `decideAliasOwnership`: an exact name of an alias or a route. */
export function competesWithAliases({ match, source }: HostClaim): boolean {
  return match === 'exact' && (source === 'alias' || source === 'route')
}

/** Decides the claims without `--host-ownership`: an alias loses to an older alias or route of another namespace. */
export function decideAliasOwnership(claimants: readonly HostClaimant[]): HostOwnershipDecision {
  const entries = entriesByAge(claimants).filter(({ claim }) => competesWithAliases(claim))
  return assignOwners(entries, (owner, { source }) =>
    source === 'alias' ? `${owner.claim.name} belongs to the older ${printRef(owner.claimant.ref)}` : undefined,
  )
}

/**
 * Assigns each name to the first of `entries` that may own it. A claim that an owner blocks is rejected if
 * `rejectionMessage` returns a message for it.
 */
function assignOwners(
  entries: readonly ClaimEntry[],
  rejectionMessage: (owner: ClaimEntry, claim: HostClaim) => string | undefined,
): HostOwnershipDecision {
  // Knows each owner's guests, and the namespaces of the Gateways to which its routes are attached.
  const namespaceTrust = new NamespaceTrust(entries)
  const index = new NamePatternIndex<ClaimEntry>()
  const owners = new Map<string, ClaimEntry>()
  const rejectedClaims = new Map<string, RejectedClaim[]>()
  const routeEntries: ClaimEntry[] = []
  for (const entry of entries) {
    const blockingOwner = index.overlapping(entry.claim).find((owner) => blocksClaim(owner, entry, namespaceTrust))
    const message = blockingOwner && rejectionMessage(blockingOwner, entry.claim)
    if (message !== undefined) {
      if (!entry.isFromRecord) appendToGroup(rejectedClaims, printRef(entry.claimant.ref), { ...entry.claim, message })
      continue
    }
    if (entry.claim.source === 'route') routeEntries.push(entry)
    if (!mayOwn(entry) || owners.has(ownedHostKey(entry))) continue
    owners.set(ownedHostKey(entry), entry)
    index.add(entry)
  }
  return {
    rejectedClaims,
    owners: Array.from(owners.values(), (entry) => ({
      name: entry.claim.name,
      kind: recordKindOf(entry.claim),
      namespace: entry.namespace,
      guestNamespaces: namespaceTrust.guestsOf(entry),
    })),
    foreignHosts: findForeignHosts(routeEntries, owners, namespaceTrust),
  }
}

/**
 * Returns, for each namespace that has a route without hostnames, the hosts of other namespaces' routes that this route
 * must not serve. A host is not listed if its owner shares it with that namespace, or has attached it to a Gateway
 * there.
 */
function findForeignHosts(
  routeEntries: readonly ClaimEntry[],
  owners: ReadonlyMap<string, ClaimEntry>,
  namespaceTrust: NamespaceTrust,
): HostOwnershipDecision['foreignHosts'] {
  const hostlessNamespaces = new Set<string>()
  const hostOwners = new Set<ClaimEntry>()
  for (const entry of routeEntries) {
    const owner = owners.get(ownedHostKey(entry))
    if (entry.claim.match === 'unclaimed') hostlessNamespaces.add(entry.namespace)
    else if (owner !== undefined) hostOwners.add(owner)
  }
  const hostsForeignTo = (namespace: string): readonly string[] =>
    [...hostOwners]
      .filter(
        (owner) =>
          !namespaceTrust.isOwnerOrGuest(owner, namespace) && !namespaceTrust.hasRouteAttachedIn(owner, namespace),
      )
      .map(({ claim }) => claim.name)
      .sort()
  return new Map(Array.from(hostlessNamespaces, (namespace) => [namespace, hostsForeignTo(namespace)]))
}
