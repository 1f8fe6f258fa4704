// Who may use a name. With `--host-ownership` it belongs to the namespace that claimed it first. Without the flag only
// aliases give way, to older aliases and routes of other namespaces.

import { compareText, printRef } from '@kubewire/kube-model'
import { coveringHostnames } from '@kubewire/kube-model/gateway'
import { type Claimant, type NameClaim, shareAnnotation } from './claims.ts'
import { mayOverlap } from './name-pattern.ts'

/** A claim that has no effect. */
export interface RejectedClaim extends NameClaim {
  readonly message: string
}

/** The outcome for all claimants. */
export interface Ownership {
  /** By `printRef` of the claimant. */
  readonly rejected: ReadonlyMap<string, readonly RejectedClaim[]>
  /** The order in which namespaces got their names, for the next decision. */
  readonly seniority: ReadonlyMap<string, number>
}

interface Entry {
  readonly claimant: Claimant
  readonly claim: NameClaim
  readonly namespace: string
  /** The namespace and the name. */
  readonly key: string
}

/**
 * Decides every claim with `--host-ownership`.
 *
 * @param before - the previous `seniority`. Without it, an old object could take a name by being edited.
 */
export function decideOwnership(claimants: readonly Claimant[], before: Ownership['seniority'] = new Map()): Ownership {
  const rankOf = ({ key }: Entry): number => before.get(key) ?? Number.MAX_SAFE_INTEGER
  const entries = entriesByAge(claimants).sort((a, b) => rankOf(a) - rankOf(b))
  return decide(entries, (owner) => {
    const name =
      owner.claim.match === 'unclaimed' ? 'the requests without a known host belong' : `${owner.claim.name} belongs`
    return `${name} to namespace ${owner.namespace}, which can share it with the annotation ${shareAnnotation}`
  })
}

/** Why an object may not be created, or replace the one of its name, with `--host-ownership`. */
export function whyNotAdmitted(
  claimant: Claimant,
  present: readonly Claimant[],
  seniority: Ownership['seniority'] = decideOwnership(present).seniority,
): string | undefined {
  const key = printRef(claimant.ref)
  const others = present.filter(({ ref }) => printRef(ref) !== key)
  const [first] =
    decideOwnership([...others, { ...claimant, createdMs: Number.MAX_VALUE }], seniority).rejected.get(key) ?? []
  return first && `${first.path}: ${first.message}`
}

/** The claims that `decideAliases` looks at. */
export function isAliasRival({ match, source }: NameClaim): boolean {
  return match === 'exact' && (source === 'alias' || source === 'route')
}

/** Decides the aliases without `--host-ownership`. */
export function decideAliases(claimants: readonly Claimant[]): Ownership['rejected'] {
  const entries = entriesByAge(claimants).filter(({ claim }) => isAliasRival(claim))
  return decide(entries, (owner, { source }) =>
    source === 'alias' ? `${owner.claim.name} belongs to the older ${printRef(owner.claimant.ref)}` : undefined,
  ).rejected
}

function entriesByAge(claimants: readonly Claimant[]): Entry[] {
  return claimants
    .toSorted((a, b) => a.createdMs - b.createdMs || compareText(printRef(b.ref), printRef(a.ref)))
    .flatMap((claimant) => {
      const { namespace = 'default' } = claimant.ref
      return claimant.claims.map((claim) => ({ claimant, claim, namespace, key: `${namespace} ${claim.name}` }))
    })
}

/** Gives names away in the order of `entries`. A canary or a TLS entry serves nothing by itself, so it never owns one. */
function decide(entries: readonly Entry[], whyNot: (owner: Entry, claim: NameClaim) => string | undefined): Ownership {
  const mayOwn = ({ claim }: Entry): boolean => claim.source !== 'canary' && claim.source !== 'tls'
  const grants = new Set(entries.flatMap(({ key, claimant }) => claimant.sharesWith.map((other) => `${key} ${other}`)))
  const admits = (owner: Entry, namespace: string): boolean =>
    owner.namespace === namespace || grants.has(`${owner.key} ${namespace}`) || grants.has(`${owner.key} *`)
  const owners = new Owners()
  const rejected = new Map<string, RejectedClaim[]>()
  const seniority = new Map<string, number>()
  for (const entry of [...entries.filter(mayOwn), ...entries.filter((one) => !mayOwn(one))]) {
    const rival = owners.overlapping(entry.claim).find((owner) => !admits(owner, entry.namespace))
    const message = rival && whyNot(rival, entry.claim)
    if (message !== undefined) append(rejected, printRef(entry.claimant.ref), { ...entry.claim, message })
    else if (mayOwn(entry)) {
      owners.add(entry)
      if (!seniority.has(entry.key)) seniority.set(entry.key, seniority.size)
    }
  }
  return { rejected, seniority }
}

/** The first entry of each name. A regex or prefix alias only gets unclaimed hosts, so it meets only its own text. */
class Owners {
  readonly #byName = new Map<string, Entry[]>()
  /** Wildcard → the owners of names below it. */
  readonly #below = new Map<string, Entry[]>()

  add(entry: Entry): void {
    const { name, match } = entry.claim
    if (this.#byName.get(name)?.some(({ claim }) => claim.match === match)) return
    append(this.#byName, name, entry)
    for (const wildcard of wildcardsAbove(entry.claim)) append(this.#below, wildcard, entry)
  }

  overlapping(claim: NameClaim): readonly Entry[] {
    const above = [claim.name, ...wildcardsAbove(claim)].flatMap((name) => this.#byName.get(name) ?? [])
    return [...above, ...(this.#below.get(claim.name) ?? [])].filter((owner) => mayOverlap(owner.claim, claim))
  }
}

function wildcardsAbove({ name, match }: NameClaim): readonly string[] {
  return match === 'regex' || match === 'prefix' ? [] : coveringHostnames(name).slice(1, -1)
}

function append<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}
