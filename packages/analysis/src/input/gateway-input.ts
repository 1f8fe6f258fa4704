// Helpers for the Gateway API objects of an input: they validate the objects, list the rules and backends that Gateways
// serve, and find parentRefs that the controller does not handle. Used by `explain`, `diff` and `lint`.
// A `Resolved...` object has its references followed: a listener lists its attached routes, and a rule has one `target`
// for each backendRef with a positive weight.

import { type KubeObject, type ObjectRef, type Problem, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import {
  type GatewayKind,
  type GatewayReference,
  type GatewayRoute,
  type GatewaySnapshot,
  gatewayKinds,
  gatewaySchemaFaults,
  parentKey,
  type ResolvedGateway,
  type ResolvedListener,
  type ResolvedMatch,
  type ResolvedRoute,
  type RuleTarget,
  servedHostnames,
  wellFormed,
} from '@kubewire/kube-model/gateway'
import { parseFieldPath } from '@kubewire/kube-model/internal'
import { isStreamRouteKind, routeKinds } from '@kubewire/kube-model/internal/gateway'
import type { ManifestObject } from '@kubewire/kube-model/manifest'

/**
 * Validates an object against its CRD, and returns the problems. Also returns the object, even if the API server would
 * reject it, unless it is `Malformed`: the references of such an object cannot be followed.
 */
export function checkGatewayObject(
  kind: GatewayKind,
  object: KubeObject,
  positionOf: ManifestObject['positionOf'],
): { readonly object?: KubeObject; readonly problems: readonly Problem[] } {
  const rejected = { code: 'CLI_REFUSED', severity: 'error', fallback: `the API server rejects this ${kind}` } as const
  // The problem to report for each kind of schema error. `fallback` tells the user what happens to the object.
  const problemByReason = {
    Malformed: { code: 'CLI_OBJECT_SHAPE', severity: 'error', fallback: 'this object is skipped' },
    InvalidName: rejected,
    TooMany: rejected,
    UnknownField: { code: 'CLI_UNKNOWN_FIELD', severity: 'warning', fallback: 'kubectl apply rejects the object' },
  } as const
  const errors = gatewaySchemaFaults(kind, object)
  const problems = errors.map(({ reason, path, message }) => ({
    ...problemByReason[reason],
    object: refOf(withDefaultNamespace(object)),
    path,
    message,
    position: positionOf(parseFieldPath(path)),
  }))
  return errors.some(({ reason }) => reason === 'Malformed') ? { problems } : { object, problems }
}

/** Returns the well-formed routes of every kind. */
export function gatewayRoutesOf(snapshot: GatewaySnapshot): readonly GatewayRoute[] {
  return routeKinds.flatMap((kind) => wellFormed(kind, snapshot[gatewayKinds[kind]]))
}

/** Returns the manifest of a route, including the vendor filters and status that resolution drops. */
export function routeManifest(
  snapshot: GatewaySnapshot,
  { kind, name, namespace }: ObjectRef,
): GatewayRoute | undefined {
  return snapshot[gatewayKinds[kind as (typeof routeKinds)[number]]]?.get(name, namespace)
}

/** A parentRef for which the controller writes no status. */
export interface UnhandledParent {
  readonly path: string
  readonly message: string
  /** True if the parent does not exist. Otherwise it belongs to another controller. */
  readonly isMissing: boolean
}

/**
 * Returns the Gateways and ListenerSets in a route's parentRefs that do not exist, or that are not handled by the
 * simulated Gateway controller for which the route was resolved.
 */
export function unhandledParents(
  snapshot: GatewaySnapshot,
  { ref, object, parents }: ResolvedRoute,
): readonly UnhandledParent[] {
  return (object.spec?.parentRefs ?? []).flatMap((parentRef, refIndex) => {
    const { kind = 'Gateway', name, namespace = ref.namespace } = parentRef
    const key = parentKey(ref, parentRef)
    // `key` names the parent, and is empty if the parent is in another API group. Skip such a parent, and those that
    // the controller handles (`parents`).
    if (key === '' || parents.some((one) => one.parentRef === parentRef)) return []
    const gateway = kind === 'Gateway' ? snapshot.gateways?.get(name, namespace) : undefined
    const isMissing = (kind === 'ListenerSet' ? snapshot.listenerSets?.get(name, namespace) : gateway) === undefined
    const unhandledReason =
      gateway === undefined
        ? 'belongs to no handled Gateway'
        : `has the class ${gateway.spec?.gatewayClassName}, which is not handled (see --gateway-class)`
    return {
      path: `spec.parentRefs[${refIndex}]`,
      message: `${key} ${isMissing ? 'does not exist' : unhandledReason}`,
      isMissing,
    }
  })
}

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
}

/**
 * Returns the backends that can receive connections from a Gateway's TLS, TCP and UDP listeners: those with a positive
 * weight and, if required, a ReferenceGrant.
 *
 * @param isAssumed - the Gateway is a placeholder for one that is not in the input, so a listener's port is real only
 * if a route names it
 */
export function servedStreams(
  { listeners }: Pick<ResolvedGateway, 'listeners'>,
  isPlaceholderGateway = false,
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
  const backends = permittedBackends(route)
  return hostnames.flatMap((hostname) =>
    backends.map((backend) => ({ route: route.ref, listener, port, hostname, backend })),
  )
}

/** Returns a route's backendRefs that have a positive weight and, if they need one, a ReferenceGrant. */
function permittedBackends({ ref, object, rules }: ResolvedRoute): readonly ServedStream['backend'][] {
  return rules.flatMap(({ index, targets }) =>
    backendRefsWithWeight(object.spec?.rules?.[index]?.backendRefs)
      .filter((_, targetIndex) => !targets[targetIndex]?.lacksGrant)
      .map(({ reference }) => {
        const { kind = 'Service', namespace = ref.namespace ?? '', name, port } = reference
        return { kind, namespace, name, port }
      }),
  )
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
