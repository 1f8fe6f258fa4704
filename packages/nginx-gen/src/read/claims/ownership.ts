// Decides which objects may use a host name when several namespaces want it. Used by the controller, the admission
// webhook and the offline tools.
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
// The "record" is a ConfigMap that lists the owners from the previous decision (owner-record.ts). An "ACME solver"
// (`isAcmeSolver`) is an Ingress or route that only answers HTTP-01 challenges, as those of cert-manager do.

import { compareText, groupBy, printRef } from '@kubewire/kube-model'
import { type HostClaim, type HostClaimant, shareHostsAnnotation } from './claims.ts'
import { appendToGroup, NamePatternIndex } from './name-index.ts'
import { gatewayHostnamePattern } from './name-pattern.ts'
import type { RecordedOwner } from './owner-record.ts'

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

/** One claim together with the object that makes it. */
interface ClaimEntry {
  readonly claimant: HostClaimant
  readonly claim: HostClaim
  readonly namespace: string
  /** The namespace and the claimed name, such as `shop tea.example`. */
  readonly namespaceAndHost: string
  /** Whether the entry was made from a line of the record, rather than from an object. */
  readonly isFromRecord?: boolean
}

/**
 * The maximum number of shared names that stay recorded while no object uses them. They are kept so that a guest that
 * is reinstalled before the owner does not become the owner.
 */
const maxUnusedNames = 1000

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

function recordKindOf({ source, match }: HostClaim): RecordedOwner['kind'] {
  return source === 'listener' ? source : match
}

/** Returns the key of what is being owned, such as `exact:tea.example`. Each such key has one owner. */
function ownedHostKey({ claim }: ClaimEntry): string {
  return `${recordKindOf(claim)}:${claim.name}`
}

/**
 * Returns the key of one namespace's use of a name, such as `shop tea.example`. It is the same for Ingresses and
 * routes, so an owner that migrates from one to the other keeps its precedence. Listeners have separate keys.
 */
function namespaceClaimKey({ namespaceAndHost, claim }: ClaimEntry): string {
  return claim.source === 'listener' ? `${namespaceAndHost} listener` : namespaceAndHost
}

/**
 * Lists all claims, oldest object first. Ties are in descending order of kind, namespace and name, to match the order
 * of Ingresses of equal age.
 */
function entriesByAge(claimants: readonly HostClaimant[]): ClaimEntry[] {
  return claimants
    .toSorted((a, b) => a.createdMs - b.createdMs || compareText(printRef(b.ref), printRef(a.ref)))
    .flatMap((claimant) => {
      const { namespace = 'default' } = claimant.ref
      return claimant.claims.map((claim) => ({
        claimant,
        claim,
        namespace,
        namespaceAndHost: `${namespace} ${claim.name}`,
      }))
    })
}

/**
 * Sorts entries by precedence, and adds the "absent owners": namespaces that the record lists as sharing a name, but
 * that no longer have an object with that name. The order is:
 *
 * 1. the entries that can own a name, in the order of the record and then by age. An absent owner keeps its position
 *    here as long as a guest uses its name.
 * 2. the entries that cannot own a name;
 * 3. the absent owners whose name no guest uses, so that they stay in the record.
 */
function sortByPrecedence(entries: readonly ClaimEntry[], record: readonly RecordedOwner[]): readonly ClaimEntry[] {
  const ownerCandidates = entries.filter(mayOwn)
  const existingKeys = new Set(ownerCandidates.map(namespaceClaimKey))
  const recordedEntries = record.map(recordedEntry)
  const absentOwners = recordedEntries.filter(
    (entry) => !existingKeys.has(namespaceClaimKey(entry)) && entry.claimant.guestNamespaces.length > 0,
  )
  const usedByGuests = ownersWithGuests(absentOwners, ownerCandidates)
  // A recorded owner is active while it or one of its guests still claims the name.
  const isActive = (owner: ClaimEntry): boolean => existingKeys.has(namespaceClaimKey(owner)) || usedByGuests.has(owner)
  const rankOf = createRanking(recordedEntries, isActive)
  const ranked = [...ownerCandidates, ...usedByGuests]
    .map((entry) => ({ entry, rank: rankOf(entry) }))
    .sort((a, b) => a.rank - b.rank)
  return [
    ...ranked.map(({ entry }) => entry),
    ...entries.filter((entry) => !mayOwn(entry)),
    ...absentOwners.filter((entry) => !usedByGuests.has(entry)).slice(0, maxUnusedNames),
  ]
}

/** Returns the `owners` whose name one of their guests claims in `entries`. */
function ownersWithGuests(owners: readonly ClaimEntry[], entries: readonly ClaimEntry[]): ReadonlySet<ClaimEntry> {
  const index = new NamePatternIndex<ClaimEntry>()
  for (const owner of owners) index.add(owner)
  return new Set(
    entries.flatMap(({ claim, namespace }) =>
      index.overlapping(claim).filter(({ claimant }) => includesNamespace(claimant.guestNamespaces, namespace)),
    ),
  )
}

/**
 * Returns a function that ranks entries, lowest first. If the first active owner of a name is on line 3 of the record,
 * its own claims of that name rank 3, and those of unrecorded namespaces 3.5. Names without an active owner come last.
 */
function createRanking(
  recordedEntries: readonly ClaimEntry[],
  isActive: (owner: ClaimEntry) => boolean,
): (entry: ClaimEntry) => number {
  const ranks = new Map<string, number>()
  const setIfFirst = (key: string, rank: number): void => {
    if (!ranks.has(key)) ranks.set(key, rank)
  }
  for (const [line, owner] of recordedEntries.entries()) {
    if (!isActive(owner)) continue
    setIfFirst(namespaceClaimKey(owner), line)
    setIfFirst(ownedHostKey(owner), line + 0.5)
  }
  return (entry) => ranks.get(namespaceClaimKey(entry)) ?? ranks.get(ownedHostKey(entry)) ?? recordedEntries.length
}

/** Converts a line of the record to an entry, so that it can be compared with the claims of real objects. */
function recordedEntry({ name, kind, namespace, guestNamespaces }: RecordedOwner): ClaimEntry {
  const claim: HostClaim =
    kind === 'listener'
      ? { ...gatewayHostnamePattern(name), source: kind, fieldPath: '' }
      : { name, match: kind, source: 'rule', fieldPath: '' }
  const claimant = { ref: { kind: 'Namespace', name: namespace }, createdMs: 0, claims: [claim], guestNamespaces }
  return { claimant, claim, namespace, namespaceAndHost: `${namespace} ${name}`, isFromRecord: true }
}

/**
 * Reports whether a claim can own a name. Canaries, `spec.tls` entries and ACME solvers cannot, since they serve no
 * site themselves.
 */
function mayOwn({ claim }: ClaimEntry): boolean {
  return claim.source !== 'canary' && claim.source !== 'tls' && !claim.isAcmeSolver
}

function includesNamespace(namespaces: readonly string[], namespace: string): boolean {
  return namespaces.includes(namespace) || namespaces.includes('*')
}

/**
 * Says whom a namespace trusts with a name: its guests, and the namespaces of the Gateways (`parents`) to which it has
 * attached a route for the name. Both are merged from all objects of the namespace that claim the name.
 */
class NamespaceTrust {
  readonly #byKey: ReadonlyMap<string, Record<'guests' | 'parents', readonly string[]>>

  constructor(entries: readonly ClaimEntry[]) {
    this.#byKey = new Map(
      Array.from(groupBy(entries, namespaceClaimKey), ([key, sameName]) => {
        const guests = [...new Set(sameName.flatMap(({ claimant }) => claimant.guestNamespaces))].sort()
        const parents = [...new Set(sameName.flatMap(({ claimant }) => claimant.parentNamespaces ?? []))]
        return [key, { guests, parents }]
      }),
    )
  }

  /** Returns the namespaces with which the owner shares its name. */
  guestsOf(owner: ClaimEntry): readonly string[] {
    return this.#byKey.get(namespaceClaimKey(owner))?.guests ?? []
  }

  /** Reports whether `namespace` is that of the owner or of one of its guests. */
  isOwnerOrGuest(owner: ClaimEntry, namespace: string): boolean {
    return owner.namespace === namespace || includesNamespace(this.guestsOf(owner), namespace)
  }

  /** Reports whether the entry's name has a route that is attached to a Gateway or ListenerSet in `namespace`. */
  hasRouteAttachedIn(entry: ClaimEntry, namespace: string): boolean {
    return this.#byKey.get(namespaceClaimKey(entry))?.parents.includes(namespace) ?? false
  }
}

/**
 * Assigns each name to the first of `entries` that may own it. A claim that an owner blocks is rejected if
 * `rejectionMessage` returns a message for it.
 */
function assignOwners(
  entries: readonly ClaimEntry[],
  rejectionMessage: (owner: ClaimEntry, claim: HostClaim) => string | undefined,
): HostOwnershipDecision {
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

/** Reports whether `owner` blocks `entry`, whose name overlaps the owner's. */
function blocksClaim(owner: ClaimEntry, entry: ClaimEntry, namespaceTrust: NamespaceTrust): boolean {
  if (namespaceTrust.isOwnerOrGuest(owner, entry.namespace)) return false
  if (owner.claim.source === 'listener') return listenerBlocks(owner, entry, namespaceTrust)
  return ingressOrRouteBlocks(owner, entry, namespaceTrust)
}

/** A listener blocks other listeners, and the routes that are not attached to a Gateway in its namespace. */
function listenerBlocks(owner: ClaimEntry, entry: ClaimEntry, namespaceTrust: NamespaceTrust): boolean {
  // An Ingress receives its requests before any listener does, so a listener never blocks one.
  if (isFromIngress(entry) || entry.claim.isAcmeSolver) return false
  return !namespaceTrust.hasRouteAttachedIn(entry, owner.namespace)
}

/** An Ingress or a route blocks everything but some listeners and ACME solvers. */
function ingressOrRouteBlocks(owner: ClaimEntry, entry: ClaimEntry, namespaceTrust: NamespaceTrust): boolean {
  const { source, match, isAcmeSolver } = entry.claim
  if (source !== 'listener' && !isAcmeSolver) return true
  // A wildcard listener takes nothing from an Ingress, which receives the requests for its own hosts first.
  if (source === 'listener' && match !== 'exact' && isFromIngress(owner)) return false
  // The owner trusts a namespace if it has attached a route for its name to a Gateway there.
  if (namespaceTrust.hasRouteAttachedIn(owner, entry.namespace)) return false
  if (source !== 'route') return true
  // Only ACME solver routes are left. If the owner holds `*.tea.example` and the solver wants `a.tea.example`, it is
  // enough that the owner has attached a route for `a.tea.example` to a Gateway in the solver's namespace.
  const ownerAtSolverHost = { ...owner, namespaceAndHost: `${owner.namespace} ${entry.claim.name}` }
  return !namespaceTrust.hasRouteAttachedIn(ownerAtSolverHost, entry.namespace)
}

function isFromIngress({ claim }: ClaimEntry): boolean {
  return claim.source !== 'route' && claim.source !== 'listener'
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
