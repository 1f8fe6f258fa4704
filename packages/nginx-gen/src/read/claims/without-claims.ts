// Keeps Ingresses, Gateway API routes and listeners from serving host names that another namespace owns.
//
// A claim is an object's use of a host name, and ownership.ts decides which claims are rejected. A claim's `source` is
// the kind of use, such as a rule, a canary's rule or an alias.

import type { Ingress, ObjectRef, Problem } from '@kubewire/kube-model'
import { anyHostname, type Condition, coversHostname, type ResolvedRoute } from '@kubewire/kube-model/gateway'
import type { ListenerRejection } from '@kubewire/kube-model/internal/gateway'
import type { AcmeChallenge } from '../model/gateway.ts'
import { listHostClaims } from './claims.ts'
import { gatewayHostnamePattern, ingressHostPattern } from './name-pattern.ts'
import type { HostOwnershipDecision, RejectedClaim } from './ownership.ts'

/**
 * Returns a copy of the Ingress without the rules, aliases and redirects of the rejected claims, or `undefined` if
 * that removes its last rule, or the default backend of an Ingress without rules. `prefix` is the annotation prefix.
 */
export function ingressWithoutRejectedHosts(
  ingress: Ingress,
  rejected: readonly RejectedClaim[],
  prefix: string,
): Ingress | undefined {
  const rejectedKeys = new Set(rejected.map(({ source, name }) => `${source} ${name}`))
  const isRejected = (source: RejectedClaim['source'], name: string): boolean => rejectedKeys.has(`${source} ${name}`)
  const isHostRejected = (host: string | undefined): boolean => {
    const { name } = ingressHostPattern(host)
    return isRejected('rule', name) || isRejected('canary', name)
  }
  const { defaultBackend, rules = [], ...spec } = ingress.spec ?? {}
  const claims = listHostClaims(ingress, prefix)
  const keptRules = rules.filter(({ host }) => !isHostRejected(host))
  // A default backend can claim the catch-all host, which is the host `undefined`.
  const losesDefaultBackend =
    claims.some(({ fieldPath }) => fieldPath === 'spec.defaultBackend') && isHostRejected(undefined)
  const losesEverything = rules.length > 0 ? keptRules.length === 0 : losesDefaultBackend
  if (losesEverything) return undefined

  const annotations = { ...ingress.metadata?.annotations }
  const keptAliases = claims.filter(({ source, name }) => source === 'alias' && !isRejected('alias', name))
  if (keptAliases.length === 0) delete annotations[`${prefix}/server-alias`]
  else annotations[`${prefix}/server-alias`] = keptAliases.map(({ name }) => name).join()
  if (rejected.some(({ source }) => source === 'redirect')) delete annotations[`${prefix}/from-to-www-redirect`]
  return {
    ...ingress,
    metadata: { ...ingress.metadata, annotations },
    spec: {
      ...spec,
      rules: keptRules,
      ...(defaultBackend !== undefined && !losesDefaultBackend && { defaultBackend }),
    },
  }
}

/** Returns the warning for a rejected claim of an Ingress. */
export function rejectedClaimWarning(object: ObjectRef, { fieldPath, message }: RejectedClaim): Problem {
  return {
    code: 'NGX_HOST_OWNED',
    severity: 'warning',
    object,
    path: fieldPath,
    message,
    fallback: 'this name is ignored',
  }
}

/**
 * Returns the route without its rejected hostnames. If some hostnames remain, its status gets the condition
 * `kubewire/HostnameOwned`. Otherwise it gets `Accepted: False`.
 */
export function routeWithoutRejectedHosts(route: ResolvedRoute, rejected: readonly RejectedClaim[]): ResolvedRoute {
  const [first] = rejected
  if (first === undefined) return route
  // A wildcard hostname is removed entirely if it covers a rejected name.
  const isRejected = (hostname: string): boolean =>
    rejected.some(({ name }) => name === gatewayHostnamePattern(hostname).name || coversHostname(hostname, name))
  const hostnames = route.hostnames.filter((hostname) => !isRejected(hostname))
  const rejection = { reason: 'HostnameOwned', path: first.fieldPath, message: first.message }
  const withRejection = (conditions: readonly Condition[]): readonly Condition[] => {
    if (hostnames.length > 0) return [...conditions, { ...rejection, type: 'kubewire/HostnameOwned', status: 'True' }]
    return conditions.map((condition) =>
      condition.type === 'Accepted' ? { ...rejection, type: 'Accepted', status: 'False' } : condition,
    )
  }
  const parents = route.parents.map((parent) => ({ ...parent, conditions: withRejection(parent.conditions) }))
  return { ...route, hostnames, parents }
}

/** A route together with the restrictions and exceptions that follow from host ownership. */
export interface RestrictedRoute extends ResolvedRoute {
  /** For a route without hostnames: the hosts of other namespaces, whose requests it must not receive. */
  readonly foreignHosts?: readonly string[]
  /** The ACME challenges that the route answers on hosts that Ingresses serve. */
  readonly challenges?: readonly AcmeChallenge[]
}

/**
 * If the route has no hostnames, and so matches any host, adds the hosts of other namespaces as `foreignHosts`. For any
 * other route, `foreignHostsOf` is not called.
 */
export function withForeignHosts(
  route: ResolvedRoute,
  foreignHostsOf: (namespace: string) => readonly string[] | undefined,
): RestrictedRoute {
  if (!route.hostnames.includes(anyHostname)) return route
  const foreignHosts = foreignHostsOf(route.ref.namespace ?? 'default')
  return foreignHosts?.length ? { ...route, foreignHosts } : route
}

/** Returns the ID of each Gateway listener whose claim was rejected, with the message that explains why. */
export function rejectedListeners(rejected: HostOwnershipDecision['rejectedClaims']): readonly ListenerRejection[] {
  return [...rejected.values()]
    .flat()
    .flatMap(({ listenerId, message }) => (listenerId === undefined ? [] : { listenerId, message }))
}
