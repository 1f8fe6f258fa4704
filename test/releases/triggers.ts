// For each kind in corrected-results.ts, an object without what triggers it. `undefined` removes the object.

import { isDeepStrictEqual } from 'node:util'
import { type Fields, fieldsAt, namespaceOf, textAt, withoutEntries } from './fields.ts'

/** Keeps only the first of the load balancers that select the same Pods. */
export function withoutFurtherLoadBalancers(object: Fields, all: readonly Fields[]): Fields | undefined {
  const isLoadBalancer = (one: Fields): boolean => textAt(one, 'spec.type') === 'LoadBalancer'
  const targetOf = (one: Fields): unknown => [namespaceOf(one), fieldsAt(one, 'spec.selector')]
  const first = all.find((one) => isLoadBalancer(one) && isDeepStrictEqual(targetOf(one), targetOf(object)))
  return !isLoadBalancer(object) || isDeepStrictEqual(first, object) ? object : undefined
}

export function withoutDaemonSetConstraints(object: Fields): Fields {
  const isConstraint = (key: string): boolean => key === 'affinity' || key === 'nodeSelector'
  return object['kind'] === 'DaemonSet' ? withoutEntries(object, 'spec.template.spec', isConstraint) : object
}

export function withoutAwsRoutes(object: Fields): Fields | undefined {
  const hasAction = Object.keys(fieldsAt(object, 'metadata.annotations')).some((key) => key.includes('/actions.'))
  return hasAction || object['kind'] === 'TargetGroupBinding' ? undefined : object
}
