// Prints the spec of a Gateway API route, and the fields of any other object, as lines of stable text.

import { refOf } from '@kubewire/kube-model'
import { type GatewayRoute, parentKey, type RouteRule } from '@kubewire/kube-model/gateway'
import { withSortedKeys } from '../diff/report/flatten-value.ts'
import { printFlowYaml } from '../engine/edit.ts'

/**
 * Prints a route's parents, hostnames, rules and other fields. For example:
 *
 *     on Gateway shop/edge
 *     hosts: shop.example.org
 *     / (PathPrefix) → Service tea:80
 */
export function routeLines(route: GatewayRoute): readonly string[] {
  const { parentRefs = [], hostnames = ['*'], rules = [], ...rest } = route.spec ?? {}
  const parents = parentRefs.map((parentRef) => {
    // `parentKey` is `Kind namespace/name`, or empty for a parent of another API group.
    const parent = parentKey(refOf(route), parentRef) || `${parentRef.kind} ${parentRef.name}`
    return [parent, parentRef.sectionName ?? [], parentRef.port ?? []].flat().join(' ')
  })
  return [
    ...parents.map((parent) => `on ${parent}`),
    `hosts: ${hostnames.toSorted().join(', ')}`,
    ...rules.flatMap(ruleLines),
    ...fieldLines(rest),
  ]
}

/** Prints one line for each field that is set. A list of objects gets one line for each item. */
export function fieldLines(value: object): readonly string[] {
  return Object.entries(withSortedKeys(value)).flatMap(([key, part]: [string, unknown]) => {
    if (part === undefined) return []
    const items = Array.isArray(part) && typeof part[0] === 'object' ? part : [part]
    return items.map((item) => `${key}: ${printFlowYaml(item)}`)
  })
}

/** Prints a route rule as `MATCHES → BACKENDS`, followed by its other fields, indented. */
function ruleLines({ matches = [{}], backendRefs = [], ...settings }: RouteRule): readonly string[] {
  const backends = backendRefs.map(({ kind = 'Service', group: _, namespace, name, port, weight = 1, ...more }) =>
    [
      `${kind} ${namespace ? `${namespace}/` : ''}${name}:${port}`,
      ...(backendRefs.length > 1 || weight === 0 ? [`weight ${weight}`] : []),
      ...fieldLines(more),
    ].join(' '),
  )
  const conditions = matches.map(({ path, ...more }) =>
    [`${path?.value ?? '/'} (${path?.type ?? 'PathPrefix'})`, ...fieldLines(more)].join(' '),
  )
  return [
    `${conditions.join(' or ')} → ${backends.join(', ') || 'no backend'}`,
    ...fieldLines(settings).map((line) => `  ${line}`),
  ]
}
