// Lists the host names that Gateway API routes and listeners claim (want to use) when they share an address with
// Ingresses. claims.ts does the same for Ingresses, and ownership.ts decides who may use a name that several objects
// claim. A "claimant" is an object together with its claims.
//
// A "multi-tenant" Gateway accepts routes from other namespaces, as that of a platform team does.

import {
  anyHostname,
  type Gateway,
  type ResolvedGateway,
  type ResolvedRoute,
  type ResolvedRule,
  servedHostnames,
} from '@kubewire/kube-model/gateway'
import { type AttachableListener, listenerId, listenersIncludingWaiting } from '@kubewire/kube-model/internal/gateway'
import { acmeChallengePath, buildClaimant, type HostClaim, type HostClaimant } from './claims.ts'
import { gatewayHostnamePattern } from './name-pattern.ts'

/** A listener that a route is attached to. */
export interface AttachedListener extends Pick<AttachableListener, 'ref' | 'gateway' | 'hostname'> {
  /** Whether the listener's Gateway is multi-tenant. */
  readonly isMultiTenant: boolean
}

/** Reports whether a Gateway is multi-tenant: it accepts routes or ListenerSets from other namespaces. */
export function isMultiTenant({ spec }: Gateway): boolean {
  const rules = [spec?.allowedListeners, ...(spec?.listeners ?? []).map(({ allowedRoutes }) => allowedRoutes)]
  return rules.some((rule) => ['All', 'Selector'].includes(rule?.namespaces?.from ?? ''))
}

/** Reports whether a route matches only ACME challenge paths, as the solver routes of cert-manager do. */
export function isAcmeSolverRoute({ rules }: Pick<ResolvedRoute, 'rules'>): boolean {
  const isSolver = ({ matches }: ResolvedRule): boolean =>
    matches.length > 0 && matches.every(({ pathType, path }) => pathType === 'Exact' && acmeChallengePath.test(path))
  return rules.length > 0 && rules.every(isSolver)
}

/**
 * Returns a route with the host names that it claims. A route that only redirects to HTTPS claims nothing on a
 * multi-tenant Gateway in its own namespace, so that the platform team's redirect does not take the tenants' hosts.
 */
export function buildRouteClaimant(
  { ref, object, hostnames, rules }: ResolvedRoute,
  listeners: readonly AttachedListener[],
): HostClaimant {
  const isRedirect = rules.length > 0 && rules.every(redirectsToHttps)
  const isSolver = isAcmeSolverRoute({ rules })
  const isOnOwnMultiTenantGateway = (listener: AttachedListener): boolean =>
    listener.isMultiTenant && listener.gateway.namespace === ref.namespace
  const claimingListeners = isRedirect
    ? listeners.filter((listener) => !isOnOwnMultiTenantGateway(listener))
    : listeners
  const names = claimingListeners.flatMap(({ hostname }) => servedHostnames(hostnames, hostname))
  const claims = [...new Set(names)].map(
    (name): HostClaim => ({
      ...gatewayHostnamePattern(name),
      source: 'route',
      fieldPath: 'spec.hostnames',
      ...(isSolver && { isAcmeSolver: true }),
    }),
  )
  // The namespaces of the route's Gateways and ListenerSets, which already receive its traffic.
  const parentNamespaces = new Set(
    listeners.flatMap((listener) => [listener.ref.namespace ?? '', listener.gateway.namespace ?? '']),
  )
  return { ...buildClaimant(ref, object, claims), parentNamespaces: [...parentNamespaces] }
}

/**
 * Returns the claimants among a Gateway and its ListenerSets. Each claims the hostnames of its listeners, even a
 * ListenerSet that is still waiting for the Gateway to be accepted. Two kinds of listener claim nothing: those without
 * a hostname, and those from a multi-tenant Gateway's own namespace, which are provided for other namespaces.
 */
export function buildListenerClaimants(gateway: ResolvedGateway): readonly HostClaimant[] {
  // A listener's `ref` is the Gateway or ListenerSet that defines it.
  const listenersByOwner = Map.groupBy(
    listenersIncludingWaiting(gateway).filter(({ hostname }) => hostname !== anyHostname),
    ({ ref }) => ref,
  )
  const isMultiTenantGateway = isMultiTenant(gateway.object)
  const isProvidedForOthers = (namespace: string | undefined): boolean =>
    isMultiTenantGateway && namespace === gateway.ref.namespace
  return [gateway, ...gateway.listenerSets]
    .filter(({ ref }) => listenersByOwner.has(ref) && !isProvidedForOthers(ref.namespace))
    .map(({ ref, object }) => {
      const claims = (listenersByOwner.get(ref) ?? []).map(
        (listener): HostClaim => ({
          ...gatewayHostnamePattern(listener.hostname),
          source: 'listener',
          fieldPath: 'spec.listeners',
          listenerId: listenerId(listener),
        }),
      )
      return buildClaimant(ref, object, claims)
    })
}

/** Reports whether a rule does nothing but redirect to HTTPS, with the same host and path. */
function redirectsToHttps({ targets }: ResolvedRule): boolean {
  return targets.every(({ filters: { redirect } }) => {
    const keepsHostAndPath = redirect?.hostname === undefined && redirect?.path === undefined
    return redirect?.scheme === 'https' && keepsHostAndPath
  })
}
