// The form in which ownership.ts, precedence.ts and blocking.ts compare claims when they decide which namespace owns a
// host name, and the keys by which they group them. A *claim* is one host name or wildcard that an Ingress, route,
// Gateway or ListenerSet (the *claimant*) wants to use.

import type { HostClaim, HostClaimant } from './claims.ts'
import type { RecordedOwner } from './owner-record.ts'

/** One claim together with the object that makes it. */
export interface ClaimEntry {
  readonly claimant: HostClaimant
  readonly claim: HostClaim
  readonly namespace: string
  /** The namespace and the claimed name, such as `shop tea.example`. */
  readonly namespaceAndHost: string
  /** Whether the entry was made from a line of the ConfigMap that records the owners, rather than an object. */
  readonly isFromRecord?: boolean
}

/** Returns the kind under which a name is recorded: `listener`, or else its kind of pattern, such as `exact`. */
export function recordKindOf({ source, match }: HostClaim): RecordedOwner['kind'] {
  return source === 'listener' ? source : match
}

/** Returns the key of what is being owned, such as `exact:tea.example`. Each such key has one owner. */
export function ownedHostKey({ claim }: ClaimEntry): string {
  return `${recordKindOf(claim)}:${claim.name}`
}

/**
 * Returns the key of one namespace's use of a name, such as `shop tea.example`. It is the same for Ingresses and
 * routes, so an owner that migrates from one to the other keeps its precedence. Listeners have separate keys.
 */
export function namespaceClaimKey({ namespaceAndHost, claim }: ClaimEntry): string {
  return claim.source === 'listener' ? `${namespaceAndHost} listener` : namespaceAndHost
}

/**
 * Reports whether a claim can own a name. Canaries, `spec.tls` entries and ACME HTTP-01 solvers cannot, since they
 * serve no site themselves.
 */
export function mayOwn({ claim }: ClaimEntry): boolean {
  return claim.source !== 'canary' && claim.source !== 'tls' && !claim.isAcmeSolver
}

/** Reports whether a list of namespaces contains this one, or `*` for all. */
export function includesNamespace(namespaces: readonly string[], namespace: string): boolean {
  return namespaces.includes(namespace) || namespaces.includes('*')
}
