// Builds the entries of `audit` for behaviours, which are features that no annotation or ConfigMap key names.
//
// In an entry, `here` says how ingress-ts (Kubewire's replacement for ingress-nginx) treats the behaviour, and
// `elsewhere` is its Gateway API equivalent, if any. `model` is the controller's translation of the Ingresses.

import { type ClusterSnapshot, type Ingress, type Problem, printRef } from '@kubewire/kube-model'
import type { Model } from '@kubewire/nginx-gen'
import { decideHostOwnership, readHostClaimants, readRecordedOwners, renderRouted } from '@kubewire/nginx-gen/internal'
import type { AuditEntry } from './audit-entry.ts'
import { implicitBehaviours } from './behaviours.ts'

/**
 * Returns an entry, with the reason, for each Ingress whose host needs its own nginx `server` block. Other hosts are
 * served from a routing table in shared memory, which changes without a reload.
 */
export function serverBlockEntries(model: Model): AuditEntry[] {
  // `hosts` has one plan for each of `model.servers`, in the same order. `routed` means served from the routing table.
  return renderRouted(model).hosts.flatMap((plan, index) => {
    if (plan.kind === 'routed') return []
    const objects = new Set(model.servers[index]?.locations.flatMap(({ route }) => route.ingress ?? []))
    const detail = `the host gets a server block, so changing its paths reloads nginx: ${plan.reason}`
    return [...objects].map(
      (object): AuditEntry => ({
        kind: 'behaviour',
        name: 'server-block',
        object,
        value: plan.host,
        here: 'supported',
        detail,
        elsewhere: '',
      }),
    )
  })
}

/**
 * Returns an entry for each host name that `--host-ownership` rejects, or would reject if it were enabled. That flag
 * reserves each host name for one namespace, and rejects the claims of other namespaces to it.
 */
export function ownershipEntries(snapshot: ClusterSnapshot, { options }: Model): AuditEntry[] {
  // A claimant is an Ingress or Gateway API object that uses host names. The recorded owners come from the ConfigMap in
  // which the controller stores them.
  const claimants = readHostClaimants(snapshot, options)
  const { rejectedClaims } = decideHostOwnership(claimants, readRecordedOwners(snapshot, options))
  const verb = options.hostOwnership ? 'rejects' : 'would reject'
  return claimants.flatMap(({ ref: object }) => {
    // An object claims a name once for its rules and once for TLS. Report the name only once.
    const messageByHost = new Map(rejectedClaims.get(printRef(object))?.map(({ name, message }) => [name, message]))
    return [...messageByHost].map(
      ([host, message]): AuditEntry => ({
        kind: 'behaviour',
        name: 'host-ownership',
        object,
        value: host,
        here: options.hostOwnership ? 'refused' : 'supported',
        detail: `--host-ownership ${verb} this claim: ${message}`,
        elsewhere: '',
      }),
    )
  })
}

/** Returns the entry for an Ingress field that the controller rejects. */
export function invalidFieldEntry({ object, path, message, fallback }: Problem): AuditEntry {
  const detail = `${path}: ${message}; ${fallback}`
  return { kind: 'behaviour', name: 'invalid-field', object, here: 'refused', detail, elsewhere: '' }
}

/** Returns an entry for each object that a default behaviour of ingress-nginx affects, such as the HTTPS redirect. */
export function implicitEntries(model: Model, acceptedIngresses: readonly Ingress[]): AuditEntry[] {
  return implicitBehaviours.flatMap(
    ({ name, summary: detail, gatewayEquivalent, findAffectedObjects }): AuditEntry[] => {
      const unique = new Map(findAffectedObjects(model, acceptedIngresses).map((object) => [printRef(object), object]))
      return [...unique.values()].map((object) => ({
        kind: 'behaviour',
        name,
        object,
        here: 'supported',
        detail,
        elsewhere: gatewayEquivalent,
      }))
    },
  )
}
