// Determines which objects the sample requests of `kubewire diff` exercised on its two sides, the old and the new
// input. A change to any other object may go unnoticed, so its settings are compared as written.

import { type KubeObject, keyOf, printRef, refOf } from '@kubewire/kube-model'
import type { Gateway, GatewayRoute, GatewaySnapshot } from '@kubewire/kube-model/gateway'
import { listIngressPathRules, nginxAnnotationPrefix } from '../../engine/ingress/ingress-rules.ts'
import { gatewayRoutesOf } from '../../input/gateway-input.ts'
import { placeholderPattern } from '../../input/repository-files.ts'
import { settingRefsOf } from '../../input/settings-references.ts'
import { valuesAt } from '../../input/values-at.ts'
import { isAccessControlKey } from '../../input/vendor-annotations.ts'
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
  /** Reports whether no request may get through the object or its Gateway, as with an unknown variable in its list. */
  isClosed(object: KubeObject): boolean
  /** Reports whether the object is closed, or is a route or a changed Ingress with a rule that no request matched. */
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
  const unreached = new Set(sides.flatMap((side) => objectsWithUnreachedRules(side, reachedRuleIds, changed)))
  const unserved = new Set(sides.flatMap(listUnservedObjects))
  const notSimulated = new Set([...unserved, ...sides.flatMap(unsimulatedIngresses).map(nameOf)])
  const behindUnserved = new Set(
    inputs
      .flatMap(({ snapshot }) => gatewayRoutesOf(snapshot))
      .filter((route) => parentGatewayKeys(route).some((key) => unserved.has(`Gateway ${key}`)))
      .map(nameOf),
  )
  const gatewaysWithRoutes = new Set(
    inputs.flatMap(({ snapshot }) => gatewayRoutesOf(snapshot).flatMap(parentGatewayKeys)),
  )
  const isOnBothSides = (object: KubeObject): boolean =>
    inputs.every((input) => objectsByName(input).has(nameOf(object)))
  const isClosed = (object: KubeObject): boolean => unserved.has(nameOf(object)) || behindUnserved.has(nameOf(object))
  return {
    isOnBothSides,
    hasRoutesElsewhere: (gateway) => isOnBothSides(gateway) && !gatewaysWithRoutes.has(keyOf(gateway)),
    isUntested: (object) => notSimulated.has(nameOf(object)) || unreached.has(nameOf(object)),
    isClosed,
    hasUnreachedRule: (object) => unreached.has(nameOf(object)) || isClosed(object),
  }
}

const nameOf = (object: KubeObject): string => printRef(refOf(object))

/** Adds the Ingresses and Gateways of any controller that have an unknown variable in a list or login. */
function listUnservedObjects(side: DiffSide): readonly string[] {
  const snapshot: GatewaySnapshot = side.input.snapshot
  const hasUnknownProtection = (object: KubeObject): boolean =>
    [
      ...valuesAt(object, 'metadata.annotations'),
      ...valuesAt(object, 'spec.infrastructure.annotations'),
      ...settingRefsOf(object).map(({ name, namespace }) => snapshot.configMaps.get(name, namespace)?.data),
    ]
      .flatMap((settings) => Object.entries(settings ?? {}))
      .some(([key, value]) => isAccessControlKey(key) && placeholderPattern.test(String(value)))
  const candidates = [...unsimulatedIngresses(side), ...(snapshot.gateways ?? [])]
  return [...unservedObjects(side), ...candidates.filter(hasUnknownProtection).map(nameOf)]
}

function parentGatewayKeys({ metadata, spec }: GatewayRoute): readonly string[] {
  return (spec?.parentRefs ?? []).map(({ name, namespace = metadata?.namespace }) => `${namespace}/${name}`)
}

/**
 * Returns the objects that have a rule that no request matched, among the changed Ingresses and all HTTPRoutes and
 * GRPCRoutes. This happens if no sample matches the rule's regex, or if another rule shadows it.
 */
function objectsWithUnreachedRules(
  side: DiffSide,
  reachedRuleIds: ReadonlySet<string>,
  changedObjectsByName: ReadonlyMap<string, unknown>,
): readonly string[] {
  const { snapshot } = side.input
  const unsimulated = new Set(unsimulatedIngresses(side).map(nameOf))
  const isSimulatedCanary = (ingress: KubeObject): boolean =>
    ingress.metadata?.annotations?.[`${nginxAnnotationPrefix}canary`] === 'true' && !unsimulated.has(nameOf(ingress))
  const ofIngresses = listIngressPathRules(
    [...snapshot.ingresses].filter((ingress) => changedObjectsByName.has(nameOf(ingress))),
  )
    // Skip default backends and canaries, because `reachedRuleIds` never lists them as the rule that matched.
    .filter(({ pathType, ingress }) => pathType !== 'default' && !isSimulatedCanary(ingress))
    // The entries of `reachedRuleIds` are like `Ingress shop/web /path` and `HTTPRoute shop/web spec.rules[0]`.
    .filter(({ ingress, path }) => !reachedRuleIds.has(`${nameOf(ingress)} ${path || '/'}`))
  const ofRoutes = gatewayRoutesOf(snapshot)
    .filter(({ kind }) => kind === 'HTTPRoute' || kind === 'GRPCRoute')
    .filter((route) =>
      route.spec?.rules?.some((_, index) => !reachedRuleIds.has(`${nameOf(route)} spec.rules[${index}]`)),
    )
  return [...ofIngresses.map(({ ingress }) => ingress), ...ofRoutes].map(nameOf)
}
