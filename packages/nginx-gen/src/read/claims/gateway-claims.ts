// Which host names routes and listeners claim on the address of the Ingresses.

import { groupBy } from '@kubewire/kube-model'
import {
  anyHostname,
  type Gateway,
  type ResolvedGateway,
  type ResolvedRoute,
  type ResolvedRule,
  servedHostnames,
} from '@kubewire/kube-model/gateway'
import { listenerId, type ParentListener, withWaitingListeners } from '@kubewire/kube-model/internal/gateway'
import { type Claimant, challengePath, claimantOf, type NameClaim } from './claims.ts'
import { hostnamePattern } from './name-pattern.ts'

/** A listener that a route is attached to. */
export interface ClaimedListener extends Pick<ParentListener, 'ref' | 'gateway' | 'hostname'> {
  /** What `servesOthers` says of its Gateway. */
  readonly servesOthers: boolean
}

/** Whether a Gateway admits routes or ListenerSets of other namespaces, as that of a platform team does. */
export function servesOthers({ spec }: Gateway): boolean {
  const rules = [spec?.allowedListeners, ...(spec?.listeners ?? []).map(({ allowedRoutes }) => allowedRoutes)]
  return rules.some((rule) => ['All', 'Selector'].includes(rule?.namespaces?.from ?? ''))
}

/** Whether a route matches only ACME challenges, as those of cert-manager do. */
export function isSolverRoute({ rules }: Pick<ResolvedRoute, 'rules'>): boolean {
  const isSolver = ({ matches }: ResolvedRule): boolean =>
    matches.length > 0 && matches.every(({ pathType, path }) => pathType === 'Exact' && challengePath.test(path))
  return rules.length > 0 && rules.every(isSolver)
}

/** A route as a claimant. A platform's redirect to HTTPS on its own Gateway claims nothing. */
export function routeClaimant(
  { ref, object, hostnames, rules }: ResolvedRoute,
  listeners: readonly ClaimedListener[],
): Claimant {
  const isRedirect = rules.length > 0 && rules.every(redirectsToHttps)
  const isSolver = isSolverRoute({ rules })
  const names = listeners
    .filter((listener) => !(isRedirect && listener.servesOthers && listener.gateway.namespace === ref.namespace))
    .flatMap(({ hostname }) => servedHostnames(hostnames, hostname))
  const claims = [...new Set(names)].map(
    (name): NameClaim => ({
      ...hostnamePattern(name),
      source: 'route',
      path: 'spec.hostnames',
      ...(isSolver && { isChallenge: true }),
    }),
  )
  const parents = new Set(
    listeners.flatMap((listener) => [listener.ref.namespace ?? '', listener.gateway.namespace ?? '']),
  )
  return { ...claimantOf(ref, object, claims), parents: [...parents] }
}

/** A Gateway and its ListenerSets as claimants. The listeners that a platform provides for others claim nothing. */
export function listenerClaimants(gateway: ResolvedGateway): readonly Claimant[] {
  const named = groupBy(
    withWaitingListeners(gateway).filter(({ hostname }) => hostname !== anyHostname),
    ({ ref }) => ref,
  )
  const isPlatform = servesOthers(gateway.object)
  return [gateway, ...gateway.listenerSets]
    .filter(({ ref }) => named.has(ref) && !(isPlatform && ref.namespace === gateway.ref.namespace))
    .map(({ ref, object }) => {
      const claims = (named.get(ref) ?? []).map(
        (one): NameClaim => ({
          ...hostnamePattern(one.hostname),
          source: 'listener',
          path: 'spec.listeners',
          listener: listenerId(one),
        }),
      )
      return claimantOf(ref, object, claims)
    })
}

function redirectsToHttps({ targets }: ResolvedRule): boolean {
  return targets.every(
    ({ filters: { redirect } }) => redirect?.scheme === 'https' && (redirect.hostname ?? redirect.path) === undefined,
  )
}
