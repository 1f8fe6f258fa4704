// Who may use a name. With `--host-ownership` it belongs to the namespace that claimed it first. Without the flag only
// aliases give way, to older aliases and routes of other namespaces.

import { compareText, groupBy, printRef } from '@kubewire/kube-model'
import { type Claimant, type NameClaim, shareAnnotation } from './claims.ts'
import { append, NameIndex } from './name-index.ts'
import { hostnamePattern } from './name-pattern.ts'
import type { RecordedOwner } from './owner-record.ts'

/** A claim that has no effect. */
export interface RejectedClaim extends NameClaim {
  readonly message: string
}

/** The outcome for all claimants. */
export interface Ownership {
  /** By `printRef` of the claimant. */
  readonly rejected: ReadonlyMap<string, readonly RejectedClaim[]>
  /** What to record, so that the next decision agrees with this one. */
  readonly owners: readonly RecordedOwner[]
  /** For a namespace with a route without hostnames: the hostnames of routes whose requests it must not get. */
  readonly foreignHosts: ReadonlyMap<string, readonly string[]>
}

interface Entry {
  readonly claimant: Claimant
  readonly claim: NameClaim
  readonly namespace: string
  /** The namespace and the name. */
  readonly key: string
  /** It stands for a recorded owner that has no object with the name. */
  readonly isAbsent?: boolean
}

/** Shared names that nobody uses are remembered, so that the guest does not win if it is reinstalled first. */
const mostUnusedNames = 1000

/** Decides every claim with `--host-ownership`. Recorded owners come first, and then the older objects. */
export function decideOwnership(claimants: readonly Claimant[], record: readonly RecordedOwner[] = []): Ownership {
  return decide(inOrder(entriesByAge(claimants), record), (owner) => {
    const name =
      owner.claim.match === 'unclaimed' ? 'the requests without a known host belong' : `${owner.claim.name} belongs`
    return `${name} to namespace ${owner.namespace}, which can share it with the annotation ${shareAnnotation}`
  })
}

/** Why an object may not be created, or replace the one of its name, with `--host-ownership`. */
export function whyNotAdmitted(
  claimant: Claimant,
  present: readonly Claimant[],
  record: readonly RecordedOwner[] = [],
): string | undefined {
  const key = printRef(claimant.ref)
  const others = present.filter(({ ref }) => printRef(ref) !== key)
  const { owners } = decideOwnership(present, record)
  const [first] =
    decideOwnership([...others, { ...claimant, createdMs: Number.MAX_VALUE }], owners).rejected.get(key) ?? []
  return first && `${first.path}: ${first.message}`
}

/** The claims that `decideAliases` looks at. */
export function isAliasRival({ match, source }: NameClaim): boolean {
  return match === 'exact' && (source === 'alias' || source === 'route')
}

/** Decides the aliases without `--host-ownership`. */
export function decideAliases(claimants: readonly Claimant[]): Ownership {
  const entries = entriesByAge(claimants).filter(({ claim }) => isAliasRival(claim))
  return decide(entries, (owner, { source }) =>
    source === 'alias' ? `${owner.claim.name} belongs to the older ${printRef(owner.claimant.ref)}` : undefined,
  )
}

function entriesByAge(claimants: readonly Claimant[]): Entry[] {
  return claimants
    .toSorted((a, b) => a.createdMs - b.createdMs || compareText(printRef(b.ref), printRef(a.ref)))
    .flatMap((claimant) => {
      const { namespace = 'default' } = claimant.ref
      return claimant.claims.map((claim) => ({ claimant, claim, namespace, key: `${namespace} ${claim.name}` }))
    })
}

/** The entries that may own a name by precedence, then the others. An absent owner keeps its place while a guest uses its name. */
function inOrder(entries: readonly Entry[], record: readonly RecordedOwner[]): readonly Entry[] {
  const owning = entries.filter(mayOwn)
  const present = new Set(owning.map(placeOf))
  const recorded = record.map(absentOwner)
  const absent = recorded.filter((one) => !present.has(placeOf(one)) && one.claimant.sharesWith.length > 0)
  const index = new NameIndex<Entry>()
  for (const one of absent) index.add(one)
  const used = new Set(
    owning.flatMap(({ claim, namespace }) =>
      index.overlapping(claim).filter(({ claimant }) => lists(claimant.sharesWith, namespace)),
    ),
  )
  const ranks = new Map<string, number>()
  for (const [at, one] of [...recorded.entries()].reverse())
    if (present.has(placeOf(one)) || used.has(one)) ranks.set(placeOf(one), at).set(slotOf(one), at + 0.5)
  const ranked = [...owning, ...used]
    .map((entry) => ({ entry, rank: ranks.get(placeOf(entry)) ?? ranks.get(slotOf(entry)) ?? record.length }))
    .sort((a, b) => a.rank - b.rank)
  return [
    ...ranked.map(({ entry }) => entry),
    ...entries.filter((one) => !mayOwn(one)),
    ...absent.filter((one) => !used.has(one)).slice(0, mostUnusedNames),
  ]
}

function absentOwner({ name, kind, namespace, guests }: RecordedOwner): Entry {
  const claim: NameClaim =
    kind === 'listener'
      ? { ...hostnamePattern(name), source: kind, path: '' }
      : { name, match: kind, source: 'rule', path: '' }
  const claimant = { ref: { kind: 'Namespace', name: namespace }, createdMs: 0, claims: [claim], sharesWith: guests }
  return { claimant, claim, namespace, key: `${namespace} ${name}`, isAbsent: true }
}

/** A canary, a TLS entry or an ACME solver serves no site by itself. */
function mayOwn({ claim }: Entry): boolean {
  return claim.source !== 'canary' && claim.source !== 'tls' && !claim.isChallenge
}

function kindOf({ source, match }: NameClaim): RecordedOwner['kind'] {
  return source === 'listener' ? source : match
}

/** What has one owner. */
function slotOf({ claim }: Entry): string {
  return `${kindOf(claim)}:${claim.name}`
}

/** What has one rank. An owner keeps it when it replaces an Ingress with a route. */
function placeOf({ key, claim }: Entry): string {
  return claim.source === 'listener' ? `${key} listener` : key
}

function lists(namespaces: readonly string[], namespace: string): boolean {
  return namespaces.includes(namespace) || namespaces.includes('*')
}

/** What the objects of a namespace say together about one of its names. */
class Grants {
  readonly #byKey: ReadonlyMap<string, Record<'guests' | 'parents', readonly string[]>>

  constructor(entries: readonly Entry[]) {
    this.#byKey = new Map(
      Array.from(groupBy(entries, placeOf), ([key, all]) => {
        const guests = [...new Set(all.flatMap(({ claimant }) => claimant.sharesWith))].sort()
        return [key, { guests, parents: [...new Set(all.flatMap(({ claimant }) => claimant.parents ?? []))] }]
      }),
    )
  }

  guestsOf(owner: Entry): readonly string[] {
    return this.#byKey.get(placeOf(owner))?.guests ?? []
  }

  admits(owner: Entry, namespace: string): boolean {
    return owner.namespace === namespace || lists(this.guestsOf(owner), namespace)
  }

  /** Whether the name has a route on a Gateway or ListenerSet of that namespace. */
  isAttachedTo(entry: Entry, namespace: string): boolean {
    return this.#byKey.get(placeOf(entry))?.parents.includes(namespace) ?? false
  }
}

/** Whether an owner keeps an overlapping claim out. An Ingress gets its requests before any listener does. */
function excludes(owner: Entry, entry: Entry, grants: Grants): boolean {
  const isOfIngress = ({ claim }: Entry): boolean => claim.source !== 'route' && claim.source !== 'listener'
  const { source, match, isChallenge } = entry.claim
  if (grants.admits(owner, entry.namespace)) return false
  if (owner.claim.source === 'listener')
    return !isOfIngress(entry) && !isChallenge && !grants.isAttachedTo(entry, owner.namespace)
  if (source === 'listener' && match !== 'exact' && isOfIngress(owner)) return false
  // The owner of a wildcard may have a route for this one host.
  const ownerOfHost = { ...owner, key: `${owner.namespace} ${entry.claim.name}` }
  if (source === 'route' && isChallenge && grants.isAttachedTo(ownerOfHost, entry.namespace)) return false
  return !((source === 'listener' || isChallenge) && grants.isAttachedTo(owner, entry.namespace))
}

/** Gives names away in the order of `entries`. */
function decide(entries: readonly Entry[], whyNot: (owner: Entry, claim: NameClaim) => string | undefined): Ownership {
  const grants = new Grants(entries)
  const index = new NameIndex<Entry>()
  const owners = new Map<string, Entry>()
  const rejected = new Map<string, RejectedClaim[]>()
  const routed: Entry[] = []
  for (const entry of entries) {
    const rival = index.overlapping(entry.claim).find((owner) => excludes(owner, entry, grants))
    const message = rival && whyNot(rival, entry.claim)
    if (message !== undefined) {
      if (!entry.isAbsent) append(rejected, printRef(entry.claimant.ref), { ...entry.claim, message })
      continue
    }
    if (entry.claim.source === 'route') routed.push(entry)
    if (!mayOwn(entry) || owners.has(slotOf(entry))) continue
    owners.set(slotOf(entry), entry)
    index.add(entry)
  }
  const isHostless = ({ claim }: Entry): boolean => claim.match === 'unclaimed'
  const named = [...new Set(routed.filter((one) => !isHostless(one)).flatMap((one) => owners.get(slotOf(one)) ?? []))]
  const foreignTo = (namespace: string): readonly string[] =>
    named
      .filter((one) => !grants.admits(one, namespace) && !grants.isAttachedTo(one, namespace))
      .map(({ claim }) => claim.name)
  const hostless = new Set(routed.filter(isHostless).map(({ namespace }) => namespace))
  return {
    rejected,
    owners: Array.from(owners.values(), (one) => ({
      name: one.claim.name,
      kind: kindOf(one.claim),
      namespace: one.namespace,
      guests: grants.guestsOf(one),
    })),
    foreignHosts: new Map(Array.from(hostless, (namespace) => [namespace, foreignTo(namespace).toSorted()])),
  }
}
