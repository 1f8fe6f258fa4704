// Adds status conditions to Gateway API routes for two kinds of conflict:
//
// - A hostname is *shadowed*: an Ingress serves it on the same address, and takes precedence.
// - The access rules of a route cannot be combined with each other, or with those of its Gateway.
//
// The controller's pipeline checks one route at a time. Offline translation calls the `withAll…` functions on a whole
// *resolution*: the set of Gateways and routes with their conditions.

import { printRef } from '@kubewire/kube-model'
import {
  anyHostname,
  type Condition,
  type GatewayResolution,
  isTrue,
  parentKey,
  type ResolvedListener,
  type ResolvedRoute,
  servedHostnames,
  shadowedCondition,
} from '@kubewire/kube-model/gateway'
import type { RestrictedRoute } from '../../../read/claims/without-claims.ts'
import type { Settings } from '../../../read/config-map/registry.ts'
import { sharesAddress } from '../../../read/flags/gateway-options.ts'
import type { GatewayModel, GatewayPort } from '../../../read/model/gateway.ts'
import type { Model } from '../../../read/model/model.ts'
import { catchAllHost } from '../../../read/model/server.ts'
import { findIngressHost, type IngressHosts, indexIngressHosts } from '../hosts/ingress-hosts.ts'
import { findAccessRuleConflict } from './access-rule-conflicts.ts'

/**
 * Adds a condition with the reason `HostnameConflict` to each parent on which an Ingress shadows a route's hostname.
 *
 * @param listeners - the route's listeners on the address shared with Ingresses
 * @param hasCatchAll - whether an Ingress on the default server also takes the requests of routes without a hostname
 */
export function withShadowedCondition(
  route: RestrictedRoute,
  listeners: readonly Pick<ResolvedListener, 'ref' | 'hostname'>[],
  hosts: IngressHosts,
  hasCatchAll = false,
): ResolvedRoute {
  const conflicts = new Map<string, Condition>()
  for (const { ref, hostname } of listeners) {
    const conflict = firstHostnameConflict(route, hostname, hosts, hasCatchAll)
    // A parent gets one condition: that of its last listener with a conflict.
    if (conflict !== undefined) conflicts.set(printRef(ref), conflict)
  }
  if (conflicts.size === 0) return route
  const parents = route.parents.map((parent) => {
    const conflict = conflicts.get(parentKey(route.ref, parent.parentRef))
    return conflict === undefined || isTrue(parent.conditions, shadowedCondition)
      ? parent
      : { ...parent, conditions: [...parent.conditions, conflict] }
  })
  return { ...route, parents }
}

/** Returns the condition for the first hostname of a route on one listener that an Ingress shadows. */
function firstHostnameConflict(
  route: RestrictedRoute,
  listenerHostname: ResolvedListener['hostname'],
  hosts: IngressHosts,
  hasCatchAll: boolean,
): Condition | undefined {
  let message: string | undefined
  for (const host of servedHostnames(route.hostnames, listenerHostname)) {
    const owner = findIngressHost(hosts, hasCatchAll && host === anyHostname ? catchAllHost : host)
    // An ACME solver route may answer challenges on the host of an Ingress, so that is not a conflict.
    if (owner === undefined || route.challenges?.some((challenge) => challenge.host === host)) continue
    const hostText = host === anyHostname ? 'all other hosts' : host
    message ??= `${owner.ingress} serves ${hostText} on the same address`
  }
  if (message === undefined) return undefined
  return { type: shadowedCondition, status: 'True', reason: 'HostnameConflict', path: 'spec.hostnames', message }
}

/** Applies `withShadowedCondition` to every route of a resolution. */
export function withAllShadowedConditions(
  resolution: GatewayResolution,
  ports: readonly GatewayPort[],
  model: Model,
  hasCatchAll = false,
): GatewayResolution {
  const attachments = listenersOnSharedAddress(resolution, ports, model).flatMap((listener) =>
    listener.routes.map(({ ref }) => ({ ref, listener })),
  )
  const byRoute = Map.groupBy(attachments, ({ ref }) => printRef(ref))
  const routes = resolution.routes.map((route) =>
    withShadowedCondition(
      route,
      byRoute.get(printRef(route.ref))?.map(({ listener }) => listener) ?? [],
      indexIngressHosts(model),
      hasCatchAll,
    ),
  )
  return { ...resolution, routes }
}

/**
 * Returns the listeners on the address shared with Ingresses: HTTP or HTTPS listeners whose port has no `localPort` (a
 * separate port on which nginx listens for that Gateway), and TLS passthrough listeners.
 */
function listenersOnSharedAddress(
  { gateways }: GatewayResolution,
  ports: readonly GatewayPort[],
  { options }: Model,
): readonly ResolvedListener[] {
  const httpListeners = ports.filter(({ localPort }) => localPort === undefined).flatMap(({ listeners }) => listeners)
  const tlsListeners = gateways
    .filter(({ object }) => options.gateway && sharesAddress(options.gateway, object))
    .flatMap(({ listeners }) => listeners.filter(({ object }) => object.protocol === 'TLS'))
  return [...httpListeners, ...tlsListeners]
}

/**
 * Sets `ResolvedRefs` to False on each parent where the access rules of one route rule, such as IP allow lists or
 * authentication, cannot be combined with each other or with the Gateway's. Such a route rule denies requests.
 *
 * @param listeners - the route's listeners, each with the `policy` that its Gateway applies to all its routes
 * @param features - the settings that the ExtensionRef filters of routes define
 */
export function withAccessConflicts(
  route: ResolvedRoute,
  listeners: readonly (Pick<ResolvedListener, 'ref'> & Pick<GatewayPort, 'policy'>)[],
  features: GatewayModel['features'],
  settings: Settings,
): ResolvedRoute {
  const parents = route.parents.map((parent) => {
    const listener = listeners.find(({ ref }) => printRef(ref) === parentKey(route.ref, parent.parentRef))
    if (listener === undefined) return parent
    const conflict = firstAccessConflict(route, { features, policy: listener.policy, settings })
    if (conflict === undefined) return parent
    const conditions = parent.conditions.map((existing) => (existing.type === conflict.type ? conflict : existing))
    return { ...parent, conditions }
  })
  return parents.every((parent, index) => parent === route.parents[index]) ? route : { ...route, parents }
}

/** Returns the `ResolvedRefs` condition for the first rule of a route whose access rules conflict. */
function firstAccessConflict(
  route: ResolvedRoute,
  context: Parameters<typeof findAccessRuleConflict>[0],
): Condition | undefined {
  for (const { index, targets } of route.rules)
    for (const target of targets) {
      const message = findAccessRuleConflict(context, route.ref.namespace, target)
      if (message === undefined) continue
      const path = `spec.rules[${index}]`
      return { type: 'ResolvedRefs', status: 'False', reason: 'IncompatibleFilters', path, message }
    }
  return undefined
}

/** Applies `withAccessConflicts` to every route of a resolution. */
export function withAllAccessConflicts(
  resolution: GatewayResolution,
  ports: readonly GatewayPort[],
  features: GatewayModel['features'],
  settings: Settings,
): GatewayResolution {
  const attachments = ports.flatMap(({ listeners, policy }) =>
    listeners.flatMap(({ ref, routes }) => routes.map((route) => ({ route, ref, policy }))),
  )
  const byRoute = Map.groupBy(attachments, ({ route }) => printRef(route.ref))
  const routes = resolution.routes.map((route) =>
    withAccessConflicts(route, byRoute.get(printRef(route.ref)) ?? [], features, settings),
  )
  return { ...resolution, routes }
}
