// Combines the IP allow lists and deny lists of a Gateway and one of its routes, for target-features.ts.
//
// `features` are the parsed values of Ingress annotations. They include what the controller's ConfigMap sets, so
// `isSetExplicitly` tests whether the Gateway or route names an annotation itself.

import type { Cidr } from '@kubewire/kube-model'
import { parseRanges } from '../../../read/annotations/address-lists.ts'
import { type SourceRanges, sourceRanges } from '../../../read/annotations/source-ranges.ts'
import { featureOf } from '../../../read/model/annotation.ts'
import { isSetExplicitly } from '../../../read/model/gateway-keys.ts'
import type { FeatureValues } from '../../../read/model/location.ts'
import { accessKeys, allowKeys } from '../conflicts/access-rule-conflicts.ts'

/**
 * Combines the source ranges of a Gateway and a route. A list on either one replaces that of the controller's
 * ConfigMap. If both have a list, both apply.
 */
export function combinedRanges(gatewayFeatures: FeatureValues, routeFeatures: FeatureValues): SourceRanges {
  const gatewayRanges = featureOf(gatewayFeatures, sourceRanges)
  const routeRanges = featureOf(routeFeatures, sourceRanges)
  // `keys` are the annotations that set the list. `merge` is used if both the Gateway and the route set it.
  const combineList = (
    list: 'allowed' | 'denied',
    keys: readonly string[],
    merge: typeof intersectCidrs,
  ): readonly string[] => {
    if (!isSetExplicitly(gatewayFeatures, ...keys)) return routeRanges[list]
    return isSetExplicitly(routeFeatures, ...keys)
      ? [...new Set(merge(gatewayRanges[list], routeRanges[list]))].sort()
      : gatewayRanges[list]
  }
  const allowed = combineList('allowed', allowKeys, intersectCidrs)
  const denied = combineList('denied', ['denylist-source-range'], (a, b) => [...a, ...b])
  // An empty allow list would allow everyone, so an empty intersection must deny all addresses explicitly.
  const deniesAll = allowed.length === 0 && isSetExplicitly(gatewayFeatures, ...allowKeys)
  return {
    allowed,
    denied: deniesAll ? ['0.0.0.0/0', '::/0'] : denied,
    satisfy: isSetExplicitly(gatewayFeatures, ...accessKeys) ? gatewayRanges.satisfy : routeRanges.satisfy,
  }
}

/** Returns the CIDRs that both lists cover. It relies on the fact that two CIDRs are either disjoint or nested. */
function intersectCidrs(a: readonly string[], b: readonly string[]): readonly string[] {
  const ordered = [
    ...parseRanges(a).map((cidr) => ({ cidr, list: 'a', otherList: 'b' })),
    ...parseRanges(b).map((cidr) => ({ cidr, list: 'b', otherList: 'a' })),
  ].sort((x, y) => compareCidrs(x.cidr, y.cidr))
  // In this order, each CIDR comes after all those that contain it. So a CIDR is in the intersection if the current
  // outermost CIDR of the other list contains it.
  const outermost = new Map<string, Cidr>()
  const common: string[] = []
  for (const { cidr, list, otherList } of ordered) {
    // `container` came earlier in the order, so it does not start after `cidr`.
    const isInside = (container: Cidr | undefined): boolean =>
      container?.family === cidr.family && container.last >= cidr.last
    if (!isInside(outermost.get(list))) outermost.set(list, cidr)
    if (isInside(outermost.get(otherList))) common.push(cidr.text)
  }
  return common
}

/** Orders CIDRs by family, then by first address, then widest first. */
function compareCidrs(a: Cidr, b: Cidr): number {
  return a.family - b.family || Number(a.first - b.first) || a.bits - b.bits
}
