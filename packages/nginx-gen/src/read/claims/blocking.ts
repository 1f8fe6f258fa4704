// Decides for ownership.ts whether the owner of a host name blocks a *claim*: another object's wish to use an
// overlapping name. An owner never blocks its own namespace, or its *guests*, the namespaces with which it shares the
// name. For any other namespace:
//
//   the claim is from     the owner is a Gateway listener       the owner is an Ingress or a route
//   an Ingress            allowed                               blocked
//   a route               blocked, unless attached (1)          blocked
//   a Gateway listener    blocked                               blocked, unless trusted (2) or a wildcard (3)
//   an ACME solver (4)    allowed                               blocked, unless trusted (2)
//
// 1. The claim's namespace has attached a route for the name to a Gateway in the owner's namespace.
// 2. The owner has attached a route for the name to a Gateway in the claim's namespace.
// 3. A wildcard listener is allowed if the owner is an Ingress.
// 4. An Ingress or route that only answers HTTP-01 challenges, as those of cert-manager do.

import { type ClaimEntry, includesNamespace, namespaceClaimKey } from './claim-entry.ts'

/**
 * Says whom a namespace trusts with a name: its guests, and the namespaces of the Gateways (`parents`) to which it has
 * attached a route for the name. Both are merged from all objects of the namespace that claim the name.
 */
export class NamespaceTrust {
  readonly #byKey: ReadonlyMap<string, Record<'guests' | 'parents', readonly string[]>>

  constructor(entries: readonly ClaimEntry[]) {
    this.#byKey = new Map(
      Array.from(Map.groupBy(entries, namespaceClaimKey), ([key, sameName]) => {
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

/** Reports whether `owner` blocks `entry`, whose name overlaps the owner's. */
export function blocksClaim(owner: ClaimEntry, entry: ClaimEntry, namespaceTrust: NamespaceTrust): boolean {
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
