// Lists what Gateways serve: the rules of their routes, and the backends of their TLS, TCP and UDP listeners. A
// `Resolved...` object has its references followed: a listener lists its attached routes, and a rule has one entry in
// `targets` for each backendRef with a positive weight.

import type { ObjectRef } from '@kubewire/kube-model'
import {
  type GatewayReference,
  type ResolvedGateway,
  type ResolvedListener,
  type ResolvedMatch,
  type ResolvedRoute,
  type RuleTarget,
  servedHostnames,
} from '@kubewire/kube-model/gateway'
import { isStreamRouteKind } from '@kubewire/kube-model/internal/gateway'

/** One combination of listener, hostname, route match and backend that a Gateway serves. */
export interface ServedRule {
  readonly route: ObjectRef
  readonly listener: ResolvedListener
  /** The intersection of the route's hostname and the listener's. */
  readonly hostname: string
  /** The index of the rule in `spec.rules`. */
  readonly ruleIndex: number
  readonly match: ResolvedMatch
  readonly target: RuleTarget
}

/**
 * Returns every combination of listener, hostname, match and backend that a controller serves. The argument is the
 * controller's configuration, in which `gateway.ports` groups the listeners of its Gateways by port.
 */
export function servedRules({
  gateway,
}: {
  readonly gateway?: { readonly ports: readonly { readonly listeners: readonly ResolvedListener[] }[] } | undefined
}): readonly ServedRule[] {
  const listeners = (gateway?.ports ?? []).flatMap((port) => port.listeners)
  return listeners.flatMap((listener) => listener.routes.flatMap((route) => servedRulesOfRoute(listener, route)))
}

function servedRulesOfRoute(listener: ResolvedListener, route: ResolvedRoute): readonly ServedRule[] {
  const served: ServedRule[] = []
  for (const hostname of servedHostnames(route.hostnames, listener.hostname)) {
    for (const { index: ruleIndex, matches, targets } of route.rules) {
      for (const match of matches) {
        for (const target of targets) served.push({ ruleIndex, match, target, route: route.ref, listener, hostname })
      }
    }
  }
  return served
}

/** One backend of a TLSRoute, TCPRoute or UDPRoute, on one listener and server name. */
export interface ServedStream {
  readonly route: ObjectRef
  readonly listener: ResolvedListener
  /** `undefined` if the Gateway is not in the input and the route names no port. */
  readonly port: number | undefined
  /** `*` for any server name. */
  readonly hostname: string
  /** The backendRef with defaults applied. The object that it refers to may be missing from the input. */
  readonly backend: ObjectRef & { readonly port: number | undefined }
  readonly lacksGrant: boolean
}

/**
 * Returns the backends that can receive connections from a Gateway's TLS, TCP and UDP listeners: those with a positive
 * weight and, if required, a ReferenceGrant.
 *
 * @param isPlaceholderGateway - the Gateway stands for one that is not in the input, so a listener's port is real only
 * if a route names it
 */
export function servedStreams(
  gateway: Pick<ResolvedGateway, 'listeners'>,
  isPlaceholderGateway = false,
): readonly ServedStream[] {
  return declaredStreams(gateway, isPlaceholderGateway).filter(({ lacksGrant }) => !lacksGrant)
}

/** Like `servedStreams`, but includes the backends that lack a ReferenceGrant. */
export function declaredStreams(
  { listeners }: Pick<ResolvedGateway, 'listeners'>,
  isPlaceholderGateway: boolean,
): readonly ServedStream[] {
  return listeners.flatMap((listener) =>
    listener.routes
      .filter(({ ref }) => isStreamRouteKind(ref.kind))
      .flatMap((route) => servedStreamsOfRoute(listener, route, isPlaceholderGateway)),
  )
}

function servedStreamsOfRoute(
  listener: ResolvedListener,
  route: ResolvedRoute,
  isPlaceholderGateway: boolean,
): readonly ServedStream[] {
  const { protocol, port: listenerPort } = listener.object
  const hostnames = protocol === 'TLS' ? servedHostnames(route.hostnames, listener.hostname) : ['*']
  const isPortKnown = !isPlaceholderGateway || route.object.spec?.parentRefs?.some((one) => one.port === listenerPort)
  const port = isPortKnown ? listenerPort : undefined
  const backends = weightedBackends(route)
  return hostnames.flatMap((hostname) =>
    backends.map((backend) => ({ route: route.ref, listener, port, hostname, ...backend })),
  )
}

/** Returns a route's backendRefs that have a positive weight. */
function weightedBackends({
  ref,
  object,
  rules,
}: ResolvedRoute): readonly Pick<ServedStream, 'backend' | 'lacksGrant'>[] {
  return rules.flatMap(({ index: ruleIndex, targets }) => {
    const backendRefs = backendRefsWithWeight(object.spec?.rules?.[ruleIndex]?.backendRefs)
    // `targets` has the resolved form of each of these backendRefs, in the same order.
    return backendRefs.map(({ reference }, targetIndex) => {
      const { kind = 'Service', namespace = ref.namespace ?? '', name, port } = reference
      return { backend: { kind, namespace, name, port }, lacksGrant: targets[targetIndex]?.lacksGrant === true }
    })
  })
}

/**
 * Returns the backendRefs with a positive weight, each with its original index. Their order matches the resolved
 * rule's `targets`.
 */
export function backendRefsWithWeight<T extends GatewayReference & { readonly weight?: number }>(
  backendRefs: readonly T[] = [],
): readonly { readonly reference: T; readonly refIndex: number }[] {
  return backendRefs
    .map((reference, refIndex) => ({ reference, refIndex }))
    .filter(({ reference }) => (reference.weight ?? 1) > 0)
}
