// Validates Gateway API objects, looks up routes, and finds the parentRefs that the controller does not handle.

import { type KubeObject, type ObjectRef, type Problem, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import {
  type GatewayKind,
  type GatewayRoute,
  type GatewaySnapshot,
  gatewayKinds,
  gatewaySchemaFaults,
  parentKey,
  type ResolvedRoute,
  wellFormed,
} from '@kubewire/kube-model/gateway'
import { parseFieldPath } from '@kubewire/kube-model/internal'
import { routeKinds } from '@kubewire/kube-model/internal/gateway'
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
