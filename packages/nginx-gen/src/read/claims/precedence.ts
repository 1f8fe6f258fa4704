// Orders the claims to host names for ownership.ts, which gives each name to the first claim that may own it.
//
// A *claim* is one host name or wildcard that an object wants to use, and an *entry* is a claim with that object. The
// *record* is a ConfigMap that lists the owners from the previous decision, one on each line. An owner's *guests* are
// the namespaces with which it shares its name.

import { compareText, printRef } from '@kubewire/kube-model'
import { type ClaimEntry, includesNamespace, mayOwn, namespaceClaimKey, ownedHostKey } from './claim-entry.ts'
import type { HostClaim, HostClaimant } from './claims.ts'
import { NamePatternIndex } from './name-index.ts'
import { gatewayHostnamePattern } from './name-pattern.ts'
import type { RecordedOwner } from './owner-record.ts'

/**
 * The maximum number of shared names that stay recorded while no object uses them. They are kept so that a guest that
 * is reinstalled before the owner does not become the owner.
 */
const maxUnusedNames = 1000

/**
 * Lists all claims, oldest object first. Ties are in descending order of kind, namespace and name, to match the order
 * of Ingresses of equal age.
 */
export function entriesByAge(claimants: readonly HostClaimant[]): ClaimEntry[] {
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
export function sortByPrecedence(
  entries: readonly ClaimEntry[],
  record: readonly RecordedOwner[],
): readonly ClaimEntry[] {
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
 * Returns a function that ranks entries, lowest first. A newcomer ranks directly after the recorded owner of its name:
 * if the first active owner of a name is on line 3 of the record,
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
