// Lets a "solver" HTTPRoute answer ACME HTTP-01 challenges for a host that an Ingress still serves, as happens during a
// migration to Gateway API. A solver, such as cert-manager creates, matches only exact challenge paths, and gets only
// those paths of the host. This file decides which challenges a route may answer, and solver-locations.ts adds them to
// nginx.conf.

import { coveringHostnames, coversHostname } from '@kubewire/kube-model/gateway'
import type { HostClaimant } from '../../../read/claims/claims.ts'
import { isAcmeSolverRoute } from '../../../read/claims/gateway-claims.ts'
import type { RestrictedRoute } from '../../../read/claims/without-claims.ts'
import type { AcmeChallenge, GatewayModel } from '../../../read/model/gateway.ts'
import { findIngressHost, type IngressHosts } from '../hosts/ingress-hosts.ts'

/** The information needed to decide whether a solver route may answer for a host. */
export interface SolverContext {
  readonly ingressHosts: IngressHosts
  /** Reports whether any route has this key among its `attachmentKeys`. */
  readonly hasAttachment: (key: string) => boolean
  /** Returns the hostnames of the route's HTTP listeners, on Gateways that use the same IP address as Ingresses. */
  readonly listenerHostnames: () => readonly string[]
}

/**
 * Returns the keys that record where a route attaches outside its own namespace. `withAcmeChallenges` uses them to
 * decide whether to trust a solver. For example, a route in `shop` for `a.example` whose parent (a Gateway or
 * ListenerSet) is in `infra` has the key `shop a.example infra`. `claims` are the route's hostnames, of which those
 * used only for an ACME challenge are skipped. `parentNamespaces` are the namespaces of its parents.
 */
export function attachmentKeys({
  ref: { namespace = 'default' },
  claims,
  parentNamespaces = [],
}: HostClaimant): readonly string[] {
  const otherNamespaces = parentNamespaces.filter((parent) => parent !== namespace)
  return claims
    .filter(({ isAcmeSolver }) => !isAcmeSolver)
    .flatMap(({ name }) => otherNamespaces.map((parent) => attachmentKey(namespace, name, parent)))
}

function attachmentKey(namespace: string, name: string, parent: string): string {
  return `${namespace} ${name} ${parent}`
}

/**
 * Adds to a solver route the challenges that it may answer for hosts of Ingresses. A solver is trusted in two cases:
 *
 * - It is in the namespace of the Ingress.
 * - The Ingress's namespace has attached a route for that host to a Gateway in the solver's namespace. That Gateway
 *   will get the host's requests anyway.
 */
export function withAcmeChallenges(
  route: RestrictedRoute,
  { ingressHosts, hasAttachment, listenerHostnames }: SolverContext,
): RestrictedRoute {
  if (!isAcmeSolverRoute(route)) return route
  const { namespace = 'default' } = route.ref
  const paths = route.rules.flatMap(({ matches }) => matches.map(({ path }) => path))
  const challenges = route.hostnames.flatMap((host) => {
    const owner = findIngressHost(ingressHosts, host)
    if (owner === undefined || host.startsWith('*')) return []
    if (!listenerHostnames().some((hostname) => coversHostname(hostname, host))) return []
    const trustsSolver = (ingressNamespace: string): boolean =>
      ingressNamespace === namespace ||
      coveringHostnames(host).some((name) => hasAttachment(attachmentKey(ingressNamespace, name, namespace)))
    return owner.solverNamespaces.some(trustsSolver)
      ? paths.map((path) => ({ host, path, serverName: owner.name }))
      : []
  })
  return challenges.length === 0 ? route : { ...route, challenges }
}

/** Returns the challenges of all solver routes. The controller supplies the list; otherwise it is collected here. */
export function challengesOf({ challenges, resolution }: GatewayModel): readonly AcmeChallenge[] {
  return challenges ?? resolution.routes.flatMap((route: RestrictedRoute) => route.challenges ?? [])
}
