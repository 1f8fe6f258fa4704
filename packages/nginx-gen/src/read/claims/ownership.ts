// Decides which objects may use a host name when several namespaces claim it (see claims.ts). Used by the controller,
// the admission webhook and the offline tools.
//
// With `--host-ownership`, a name belongs to the namespace that claimed it first, which can share it with other
// namespaces ("guests"). Without the flag, only aliases are rejected: they lose to older aliases and routes of other
// namespaces.
//
// The "record" is a ConfigMap that lists the owners from the previous decision (owner-record.ts). An "ACME solver"
// (`isChallenge`) is an Ingress or route that only answers HTTP-01 challenges, as those of cert-manager do.

import { compareText, groupBy, printRef } from '@kubewire/kube-model'
import { type Claimant, type NameClaim, shareAnnotation } from './claims.ts'
import { append, NameIndex } from './name-index.ts'
import { gatewayHostnamePattern } from './name-pattern.ts'
import type { RecordedOwner } from './owner-record.ts'

/** A claim that was rejected because another namespace owns the name. */
export interface RejectedClaim extends NameClaim {
  readonly message: string
}

/** The result of deciding all claims. */
export interface Ownership {
  /** The rejected claims of each object, keyed by `printRef` of the object. */
  readonly rejected: ReadonlyMap<string, readonly RejectedClaim[]>
  /** The owners to store in the record, so that the next decision agrees with this one. */
  readonly owners: readonly RecordedOwner[]
  /**
   * For each namespace that has a route without hostnames: the hostnames of other namespaces' routes, whose requests
   * that route must not receive.
   */
  readonly foreignHosts: ReadonlyMap<string, readonly string[]>
}

/** One claim together with the object that makes it. */
interface Entry {
  readonly claimant: Claimant
  readonly claim: NameClaim
  readonly namespace: string
  /** The namespace and the claimed name, separated by a space. */
  readonly key: string
  /** Whether the entry was made from a line of the record, rather than from an object. */
  readonly isFromRecord?: boolean
}

/**
 * The maximum number of shared names that stay recorded while no object uses them. They are kept so that a guest that
 * is reinstalled before the owner does not become the owner.
 */
const maxUnusedNames = 1000

/** Decides all claims under `--host-ownership`. Recorded owners take precedence, then older objects. */
export function decideOwnership(claimants: readonly Claimant[], record: readonly RecordedOwner[] = []): Ownership {
  return decide(sortByPrecedence(entriesByAge(claimants), record), (owner) => {
    // `unclaimed` is the catch-all pattern, which an Ingress rule or a route without a host has.
    const isCatchAll = owner.claim.match === 'unclaimed'
    const subject = isCatchAll ? 'the requests without a known host belong' : `${owner.claim.name} belongs`
    return `${subject} to namespace ${owner.namespace}, which can share it with the annotation ${shareAnnotation}`
  })
}

/**
 * Returns why the webhook must reject a new or updated object under `--host-ownership`, or `undefined` if it may be
 * admitted.
 */
export function whyNotAdmitted(
  claimant: Claimant,
  existing: readonly Claimant[],
  record: readonly RecordedOwner[] = [],
): string | undefined {
  const key = printRef(claimant.ref)
  const others = existing.filter(({ ref }) => printRef(ref) !== key)
  // The existing owners are fixed first and the object counts as the newest, so an edit to an old object cannot take
  // over a name.
  const { owners } = decideOwnership(existing, record)
  const { rejected } = decideOwnership([...others, { ...claimant, createdMs: Number.MAX_VALUE }], owners)
  const first = rejected.get(key)?.[0]
  return first && `${first.path}: ${first.message}`
}

/** Reports whether a claim takes part in `decideAliases`: an exact name of an alias or a route. */
export function competesWithAliases({ match, source }: NameClaim): boolean {
  return match === 'exact' && (source === 'alias' || source === 'route')
}

/** Decides the claims without `--host-ownership`: an alias loses to an older alias or route of another namespace. */
export function decideAliases(claimants: readonly Claimant[]): Ownership {
  const entries = entriesByAge(claimants).filter(({ claim }) => competesWithAliases(claim))
  return decide(entries, (owner, { source }) =>
    source === 'alias' ? `${owner.claim.name} belongs to the older ${printRef(owner.claimant.ref)}` : undefined,
  )
}

/** Lists all claims, oldest object first. Objects of equal age are in descending order of name, as Ingresses are. */
function entriesByAge(claimants: readonly Claimant[]): Entry[] {
  return claimants
    .toSorted((a, b) => a.createdMs - b.createdMs || compareText(printRef(b.ref), printRef(a.ref)))
    .flatMap((claimant) => {
      const { namespace = 'default' } = claimant.ref
      return claimant.claims.map((claim) => ({ claimant, claim, namespace, key: `${namespace} ${claim.name}` }))
    })
}

/**
 * Sorts entries by precedence, and adds the recorded owners that shared a name but have no object with it any more:
 *
 * 1. the entries that can own a name, in the order of the record and then by age. An absent owner keeps its position
 *    here as long as a guest uses its name.
 * 2. the entries that cannot own a name;
 * 3. the absent owners whose name no guest uses, so that they stay in the record.
 */
function sortByPrecedence(entries: readonly Entry[], record: readonly RecordedOwner[]): readonly Entry[] {
  const owning = entries.filter(mayOwn)
  const existing = new Set(owning.map(precedenceKey))
  const recorded = record.map(recordedEntry)
  // Recorded owners that have no object with the name any more, but that shared it with guests.
  const absent = recorded.filter((entry) => !existing.has(precedenceKey(entry)) && entry.claimant.sharesWith.length > 0)
  const index = new NameIndex<Entry>()
  for (const entry of absent) index.add(entry)
  // The absent owners whose name a guest still uses.
  const usedByGuests = new Set(
    owning.flatMap(({ claim, namespace }) =>
      index.overlapping(claim).filter(({ claimant }) => includesNamespace(claimant.sharesWith, namespace)),
    ),
  )
  const isActive = (owner: Entry): boolean => existing.has(precedenceKey(owner)) || usedByGuests.has(owner)
  const rankOf = createRanking(recorded, isActive)
  const ranked = [...owning, ...usedByGuests]
    .map((entry) => ({ entry, rank: rankOf(entry) }))
    .sort((a, b) => a.rank - b.rank)
  return [
    ...ranked.map(({ entry }) => entry),
    ...entries.filter((entry) => !mayOwn(entry)),
    ...absent.filter((entry) => !usedByGuests.has(entry)).slice(0, maxUnusedNames),
  ]
}

/**
 * Returns a function that ranks entries, lowest first. An active recorded owner ranks at its line in the record. Other
 * claims of the same name come directly after it, and names that are not in the record come last.
 */
function createRanking(recorded: readonly Entry[], isActive: (owner: Entry) => boolean): (entry: Entry) => number {
  const ranks = new Map<string, number>()
  // Backwards, so that the first line for a key wins.
  for (const [line, owner] of [...recorded.entries()].reverse()) {
    if (!isActive(owner)) continue
    ranks.set(precedenceKey(owner), line)
    ranks.set(ownedNameKey(owner), line + 0.5)
  }
  return (entry) => ranks.get(precedenceKey(entry)) ?? ranks.get(ownedNameKey(entry)) ?? recorded.length
}

/** Converts a line of the record to an entry, so that it can be compared with the claims of real objects. */
function recordedEntry({ name, kind, namespace, guests }: RecordedOwner): Entry {
  const claim: NameClaim =
    kind === 'listener'
      ? { ...gatewayHostnamePattern(name), source: kind, path: '' }
      : { name, match: kind, source: 'rule', path: '' }
  const claimant = { ref: { kind: 'Namespace', name: namespace }, createdMs: 0, claims: [claim], sharesWith: guests }
  return { claimant, claim, namespace, key: `${namespace} ${name}`, isFromRecord: true }
}

/**
 * Reports whether a claim can own a name. Canaries, `spec.tls` entries and ACME solvers cannot, since they serve no
 * site themselves.
 */
function mayOwn({ claim }: Entry): boolean {
  return claim.source !== 'canary' && claim.source !== 'tls' && !claim.isChallenge
}

function kindOf({ source, match }: NameClaim): RecordedOwner['kind'] {
  return source === 'listener' ? source : match
}

/** Returns the key of what is being owned: the kind of pattern and the name. Each such key has one owner. */
function ownedNameKey({ claim }: Entry): string {
  return `${kindOf(claim)}:${claim.name}`
}

/**
 * Returns the key by which precedence is tracked: the namespace and the name. It is the same for Ingresses and routes,
 * so an owner that migrates from one to the other keeps its precedence.
 */
function precedenceKey({ key, claim }: Entry): string {
  return claim.source === 'listener' ? `${key} listener` : key
}

function includesNamespace(namespaces: readonly string[], namespace: string): boolean {
  return namespaces.includes(namespace) || namespaces.includes('*')
}

/**
 * For each namespace and name, merges what all objects of that namespace declare: their guests and their parent
 * Gateways.
 */
class Grants {
  readonly #byKey: ReadonlyMap<string, Record<'guests' | 'parents', readonly string[]>>

  constructor(entries: readonly Entry[]) {
    this.#byKey = new Map(
      Array.from(groupBy(entries, precedenceKey), ([key, sameName]) => {
        const guests = [...new Set(sameName.flatMap(({ claimant }) => claimant.sharesWith))].sort()
        const parents = [...new Set(sameName.flatMap(({ claimant }) => claimant.parents ?? []))]
        return [key, { guests, parents }]
      }),
    )
  }

  /** Returns the namespaces with which the owner shares its name. */
  guestsOf(owner: Entry): readonly string[] {
    return this.#byKey.get(precedenceKey(owner))?.guests ?? []
  }

  /** Reports whether `namespace` is that of the owner or of one of its guests. */
  admits(owner: Entry, namespace: string): boolean {
    return owner.namespace === namespace || includesNamespace(this.guestsOf(owner), namespace)
  }

  /** Reports whether the entry's name has a route that is attached to a Gateway or ListenerSet in `namespace`. */
  isAttachedTo(entry: Entry, namespace: string): boolean {
    return this.#byKey.get(precedenceKey(entry))?.parents.includes(namespace) ?? false
  }
}

/**
 * Reports whether `owner` blocks an overlapping claim. A listener never blocks an Ingress, because Ingresses receive
 * their requests before any listener does.
 */
function blocksClaim(owner: Entry, entry: Entry, grants: Grants): boolean {
  const isFromIngress = ({ claim }: Entry): boolean => claim.source !== 'route' && claim.source !== 'listener'
  const { source, match, isChallenge } = entry.claim
  if (grants.admits(owner, entry.namespace)) return false
  // A listener blocks other listeners. It also blocks a route, unless the route is an ACME solver or is attached to a
  // Gateway in the listener's namespace.
  if (owner.claim.source === 'listener') {
    if (isFromIngress(entry) || isChallenge) return false
    return !grants.isAttachedTo(entry, owner.namespace)
  }
  // An Ingress does not block a wildcard listener, because the Ingress receives the requests for its own hosts first
  // anyway.
  const isWildcardListener = source === 'listener' && match !== 'exact'
  if (isWildcardListener && isFromIngress(owner)) return false
  // An ACME solver is allowed if the owner of a wildcard also has a route for exactly this host, on a Gateway in the
  // solver's namespace. `ownerOfHost` looks up the owner's routes under the solver's host instead of the wildcard.
  const ownerOfHost = { ...owner, key: `${owner.namespace} ${entry.claim.name}` }
  const isSolverRoute = source === 'route' && isChallenge
  if (isSolverRoute && grants.isAttachedTo(ownerOfHost, entry.namespace)) return false
  // A listener or ACME solver is allowed if the owner has attached a route for the name to a Gateway in the namespace
  // of that listener or solver.
  if (source === 'listener' || isChallenge) return !grants.isAttachedTo(owner, entry.namespace)
  return true
}

/**
 * Assigns each name to the first of `entries` that may own it. A claim that an owner blocks is rejected if
 * `rejectionMessage` returns a message for it.
 */
function decide(
  entries: readonly Entry[],
  rejectionMessage: (owner: Entry, claim: NameClaim) => string | undefined,
): Ownership {
  const grants = new Grants(entries)
  const index = new NameIndex<Entry>()
  const owners = new Map<string, Entry>()
  const rejected = new Map<string, RejectedClaim[]>()
  const routeEntries: Entry[] = []
  for (const entry of entries) {
    const blockingOwner = index.overlapping(entry.claim).find((owner) => blocksClaim(owner, entry, grants))
    const message = blockingOwner && rejectionMessage(blockingOwner, entry.claim)
    if (message !== undefined) {
      if (!entry.isFromRecord) append(rejected, printRef(entry.claimant.ref), { ...entry.claim, message })
      continue
    }
    if (entry.claim.source === 'route') routeEntries.push(entry)
    if (!mayOwn(entry) || owners.has(ownedNameKey(entry))) continue
    owners.set(ownedNameKey(entry), entry)
    index.add(entry)
  }
  return {
    rejected,
    owners: Array.from(owners.values(), (entry) => ({
      name: entry.claim.name,
      kind: kindOf(entry.claim),
      namespace: entry.namespace,
      guests: grants.guestsOf(entry),
    })),
    foreignHosts: findForeignHosts(routeEntries, owners, grants),
  }
}

/**
 * Returns, for each namespace that has a route without hostnames, the hosts of other namespaces' routes that this route
 * must not serve. A host is not listed if its owner shares it with that namespace, or has attached it to a Gateway
 * there.
 */
function findForeignHosts(
  routeEntries: readonly Entry[],
  owners: ReadonlyMap<string, Entry>,
  grants: Grants,
): Ownership['foreignHosts'] {
  const hostlessNamespaces = new Set<string>()
  const hostOwners = new Set<Entry>()
  for (const entry of routeEntries) {
    const owner = owners.get(ownedNameKey(entry))
    if (entry.claim.match === 'unclaimed') hostlessNamespaces.add(entry.namespace)
    else if (owner !== undefined) hostOwners.add(owner)
  }
  const hostsForeignTo = (namespace: string): readonly string[] =>
    [...hostOwners]
      .filter((owner) => !grants.admits(owner, namespace) && !grants.isAttachedTo(owner, namespace))
      .map(({ claim }) => claim.name)
      .sort()
  return new Map(Array.from(hostlessNamespaces, (namespace) => [namespace, hostsForeignTo(namespace)]))
}
