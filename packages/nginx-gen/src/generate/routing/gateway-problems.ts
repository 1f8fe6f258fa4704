// Reports what keeps Gateway API objects from working in nginx. It converts status conditions into problems, and adds
// conditions to routes whose hosts are taken by an Ingress or whose access rules conflict. Used by the controller's
// pipeline and by offline translation.
//
// An `ObjectFault` is a failed condition together with its object. A `Problem` is a warning or error for the user, and
// its `fallback` says what happens as a result. A *resolution* is the set of Gateways and routes with their conditions.
// A route's hostname is *shadowed* if an Ingress serves it on the same address, because the Ingress takes precedence.
//
// The pipeline calls `withShadowedCondition` and `withAccessConflicts` for one route at a time. `withAllShadowedConditions` and
// `withAllAccessConflicts` do the same for a whole resolution.

import { groupBy, type Problem, printRef } from '@kubewire/kube-model'
import {
  anyHostname,
  type Condition,
  type GatewayResolution,
  ignoredOptionsCondition,
  isTrue,
  type ObjectFault,
  parentKey,
  type ResolvedListener,
  type ResolvedRoute,
  resolutionFaults,
  servedHostnames,
  shadowedCondition,
} from '@kubewire/kube-model/gateway'
import { shadowedByHttpRouteType } from '@kubewire/kube-model/internal/gateway'
import { aliasPatterns } from '../../read/claims/name-pattern.ts'
import type { RestrictedRoute } from '../../read/claims/without-claims.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { type GatewayOptions, sharesAddress } from '../../read/flags/gateway-options.ts'
import type { GatewayModel, GatewayPort } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { memoizeByIdentity } from '../../read/model/once-per-object.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'
import { defaultConfigPaths } from '../nginx-conf/paths.ts'
import { whyNoGateways } from './gateway-snippets.ts'
import { createRoutingContext, type RoutingContext } from './routing.ts'
import { acmeSolverPaths } from './solver-paths.ts'
import { findAccessRuleConflict } from './target-features.ts'

/**
 * Returns the failed conditions of the Gateway API objects in `model`, the translated cluster. If the controller's
 * ConfigMap or flags prevent Gateways from being served, each Gateway also gets `Programmed: False`.
 */
export function gatewayFaults(model: Model): readonly ObjectFault[] {
  if (model.gateway === undefined) return []
  const { resolution, denied: deniedReason } = model.gateway
  // `deniedReason` is a message, set if an access restriction in the ConfigMap cannot be applied.
  const message = whyNoGateways(model) ?? deniedReason
  if (message === undefined) return [...resolutionFaults(resolution)]
  const notProgrammedConditions = resolution.gateways.map(
    ({ ref }): ObjectFault => ({
      object: ref,
      path: 'spec',
      type: 'Programmed',
      status: 'False',
      reason: 'Invalid',
      message,
    }),
  )
  return [...notProgrammedConditions, ...resolutionFaults(resolution)]
}

/**
 * Converts a failed condition of a Gateway API object into a `Problem` that states its effect. With
 * `options.assumesCertificates`, a missing certificate is only a warning.
 */
export function gatewayProblem(condition: ObjectFault, options?: GatewayOptions): Problem {
  const { object, path = '', message, reason, type } = condition
  const lacksCertificate = condition.isMissing && reason === 'InvalidCertificateRef'
  if (options?.assumesCertificates && lacksCertificate)
    return {
      code: 'NGX_GATEWAY',
      severity: 'warning',
      object,
      path,
      message,
      fallback: 'it is assumed to exist in the cluster',
    }
  return {
    code: 'NGX_GATEWAY',
    // Conditions with the `kubewire/` prefix describe objects that are still accepted.
    severity: type.startsWith('kubewire/') ? 'warning' : 'error',
    object,
    path,
    message: `${message} (${reason})`,
    fallback: describeEffect(condition),
    reason: condition.isTooLarge ? 'TooLarge' : reason,
  }
}

/**
 * Describes the consequence of a condition. The text is shown after the condition's message, and its pronouns refer to
 * what that message names: a hostname for `shadowedCondition`, the gRPC calls that an HTTPRoute takes from a GRPCRoute
 * for `shadowedByHttpRouteType`, and TLS options for `ignoredOptionsCondition`.
 */
function describeEffect({ object, type, path = '', reason }: ObjectFault): string {
  if (type === shadowedCondition) return 'the route gets no requests for it until the Ingress is removed'
  if (type === shadowedByHttpRouteType) return 'the rule does not get them'
  if (type === ignoredOptionsCondition) return 'they are ignored'
  if (type === 'kubewire/ShadowedByGateway' || type === 'kubewire/HostnameOwned')
    return 'the route gets no requests for that hostname'
  if (type === 'Programmed') return 'none of its routes is served'
  if (type === 'PartiallyInvalid') return 'the other rules are served'
  if (reason === 'InvalidRouteKinds') return 'routes of those kinds do not attach'
  if (path.startsWith('spec.listeners')) return 'clients that depend on it cannot use the listener'
  if (path.startsWith('spec.parentRef')) return 'it does not attach'
  if (object.kind === 'BackendTLSPolicy')
    return reason === 'Conflicted' || reason === 'TargetNotFound'
      ? 'it has no effect there'
      : 'requests to its targets fail'
  if (type === 'Accepted') return `the ${object.kind} is rejected`
  // What remains are unresolved references, such as a Gateway's client certificate or a route's backend.
  return object.kind === 'Gateway' ? 'backends get no client certificate' : 'requests that need it fail'
}

/** A host name that Ingresses serve, and that Gateway API routes on the same address therefore do not get. */
export interface IngressHost {
  readonly name: string
  /** The Ingress, formatted for messages. */
  readonly ingress: string
  /** The namespaces whose routes may answer ACME challenges for this host. */
  readonly solverNamespaces: readonly string[]
}

/**
 * Returns the host names that Ingresses take away from routes, including exact aliases and www redirects. A host whose
 * Ingresses only answer ACME challenges is normally omitted, because routes may serve its other paths.
 */
export const indexIngressHosts: (model: Model) => ReadonlyMap<string, IngressHost> = memoizeByIdentity(
  (model: Model) => {
    const { servers, wwwRedirects } = model
    let routing: RoutingContext | undefined
    const isUnavailableToRoutes = (server: Server): boolean => {
      const hasOnlyChallengePaths = acmeSolverPaths(server) !== undefined
      if (!hasOnlyChallengePaths || whyNoGateways(model) !== undefined) return true
      // Such a host is still unavailable if it needs its own nginx `server` block, which takes all paths of the host.
      // `inspectServer` gives the reason for that need, if there is one.
      routing ??= createRoutingContext(model, defaultConfigPaths, undefined)
      const whyServerBlock = routing.inspectServer(server).whyServerBlock
      return whyServerBlock !== undefined
    }
    const byName = new Map<string, IngressHost>()
    for (const { host, aliases, locations } of servers.filter(isUnavailableToRoutes)) {
      const refs = locations.flatMap(({ route }) => route.ingress ?? [])
      const ingress = refs[0] ? printRef(refs[0]) : 'an Ingress'
      const solverNamespaces = [...new Set(refs.map(({ namespace = 'default' }) => namespace))]
      // A wildcard or regex alias serves only hosts that no Gateway API route names, so only exact aliases conflict with
      // routes.
      const exact = aliases.filter((alias) => aliasPatterns(alias)[0]?.match === 'exact')
      for (const name of [host, ...exact]) byName.set(name, { name, ingress, solverNamespaces })
    }
    for (const { from: name, to } of wwwRedirects) {
      if (byName.has(name)) continue
      const target = byName.get(to) ?? { ingress: '', solverNamespaces: [] }
      byName.set(name, { ...target, name })
    }
    return byName
  },
)

/** A lookup in the result of `indexIngressHosts`. */
export type IngressHosts = Pick<ReadonlyMap<string, IngressHost>, 'get'>

/** Returns the Ingress host that matches `host`, either exactly or by a wildcard. */
export function findIngressHost(hosts: IngressHosts, host: string): IngressHost | undefined {
  return hosts.get(host) ?? hosts.get(host.replace(/^[^.]+/, '*'))
}

/** Reports whether an Ingress serves this host, either by its exact name or by a wildcard. */
export function hasIngressHost(model: Model, host: string): boolean {
  return findIngressHost(indexIngressHosts(model), host) !== undefined
}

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
  const byRoute = groupBy(attachments, ({ ref }) => printRef(ref))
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
  const byRoute = groupBy(attachments, ({ route }) => printRef(route.ref))
  const routes = resolution.routes.map((route) =>
    withAccessConflicts(route, byRoute.get(printRef(route.ref)) ?? [], features, settings),
  )
  return { ...resolution, routes }
}
