// Determines which objects the sample requests of `kubewire diff` exercised on its two sides, the old and the new
// input. A change to any other object may go unnoticed, so unsimulated.ts compares its settings as written.

import { type KubeObject, keyOf, printRef, refOf } from '@kubewire/kube-model'
import type { Gateway, GatewayRoute } from '@kubewire/kube-model/gateway'
import { listIngressPathRules, nginxAnnotationPrefix } from '../../engine/ingress/ingress-rules.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import { unservedObjects, unsimulatedIngresses } from '../evaluate/served-objects.ts'
import type { DiffSide } from '../evaluate/sides.ts'
import { differingObjects, objectsByName } from '../samples/workloads.ts'

/**
 * Describes which objects the sample requests did and did not exercise.
 */
export interface RequestCoverage {
  /**
   * Reports whether both sides have the object. `diff` already reports the access that an added or removed object opens
   * or cuts, so its Ingress or Gateway class need not be compared.
   */
  isOnBothSides(object: KubeObject): boolean
  /** Reports whether, on either side, the object is not simulated or has a rule that no request matched. */
  isUntested(object: KubeObject): boolean
  /** Reports whether an HTTPRoute, a GRPCRoute or a changed Ingress has a rule that no request matched. */
  hasUnreachedRule(object: KubeObject): boolean
  /**
   * Reports whether both sides have this Gateway and neither has a route for it. Its routes are then presumably defined
   * outside the input, and no sample request reaches its listeners.
   */
  hasRoutesElsewhere(gateway: Gateway): boolean
}

/** `reachedRuleIds` has the rules that matched a sample request, such as `Ingress shop/web /path`. */
export function buildRequestCoverage(
  sides: readonly [DiffSide, DiffSide],
  reachedRuleIds: ReadonlySet<string>,
): RequestCoverage {
  const inputs = [sides[0].input, sides[1].input] as const
  const changed = differingObjects(inputs)
  const unreached = new Set(inputs.flatMap((input) => objectsWithUnreachedRules(input, reachedRuleIds, changed)))
  // The objects that a simulated controller rejects, and the Ingresses of other controllers.
  const notSimulated = new Set(
    sides.flatMap((side) => [...unservedObjects(side), ...unsimulatedIngresses(side).map(nameOf)]),
  )
  const gatewaysWithRoutes = new Set(
    inputs.flatMap(({ snapshot }) => gatewayRoutesOf(snapshot).flatMap(parentGatewayKeys)),
  )
  const isOnBothSides = (object: KubeObject): boolean =>
    inputs.every((input) => objectsByName(input).has(nameOf(object)))
  return {
    isOnBothSides,
    hasRoutesElsewhere: (gateway) => isOnBothSides(gateway) && !gatewaysWithRoutes.has(keyOf(gateway)),
    isUntested: (object) => notSimulated.has(nameOf(object)) || unreached.has(nameOf(object)),
    hasUnreachedRule: (object) => unreached.has(nameOf(object)),
  }
}

const nameOf = (object: KubeObject): string => printRef(refOf(object))

function parentGatewayKeys({ metadata, spec }: GatewayRoute): readonly string[] {
  return (spec?.parentRefs ?? []).map(({ name, namespace = metadata?.namespace }) => `${namespace}/${name}`)
}

/**
 * Returns the objects that have a rule that no request matched, among the changed Ingresses and all HTTPRoutes and
 * GRPCRoutes. This happens if no sample matches the rule's regex, or if another rule shadows it.
 */
function objectsWithUnreachedRules(
  { snapshot }: Input,
  reachedRuleIds: ReadonlySet<string>,
  changedObjectsByName: ReadonlyMap<string, unknown>,
): readonly string[] {
  const ofIngresses = listIngressPathRules(
    [...snapshot.ingresses].filter((ingress) => changedObjectsByName.has(nameOf(ingress))),
  )
    // Skip default backends and canaries, because `reachedRuleIds` never lists them as the rule that matched.
    .filter(
      ({ pathType, ingress }) =>
        pathType !== 'default' && ingress.metadata?.annotations?.[`${nginxAnnotationPrefix}canary`] !== 'true',
    )
    // The entries of `reachedRuleIds` are like `Ingress shop/web /path` and `HTTPRoute shop/web spec.rules[0]`.
    .filter(({ ingress, path }) => !reachedRuleIds.has(`${nameOf(ingress)} ${path || '/'}`))
  const ofRoutes = gatewayRoutesOf(snapshot)
    .filter(({ kind }) => kind === 'HTTPRoute' || kind === 'GRPCRoute')
    .filter((route) =>
      route.spec?.rules?.some((_, index) => !reachedRuleIds.has(`${nameOf(route)} spec.rules[${index}]`)),
    )
  return [...ofIngresses.map(({ ingress }) => ingress), ...ofRoutes].map(nameOf)
}
