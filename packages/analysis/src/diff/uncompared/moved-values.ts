// Recognizes an unsimulated setting that only moves between an Ingress's annotation and a route's ExtensionRef.

import type { Ingress } from '@kubewire/kube-model'
import type { GatewayRoute, RouteRule } from '@kubewire/kube-model/gateway'
import { listIngressPathRules } from '../../engine/ingress/ingress-rules.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { ObjectValues } from './object-values.ts'
import { accessImpactByAnnotation } from './unsimulated-values.ts'

/** Removes each value of an added or removed object that the other side has for the same hosts and paths. */
export function withoutMovedValues(
  side: readonly ObjectValues[],
  otherSide: readonly ObjectValues[],
): readonly ObjectValues[] {
  const onlyIn = (own: readonly ObjectValues[], other: readonly ObjectValues[]): readonly ObjectValues[] => {
    const names = new Set(other.map(({ object }) => printObjectRef(object)))
    return own.filter(({ object }) => !names.has(printObjectRef(object)))
  }
  const counterparts = onlyIn(otherSide, side)
  const usesOfKind = (kind: string): ReadonlySet<string> =>
    new Set(
      counterparts
        .filter(({ object }) => object.kind === kind)
        .flatMap((one) => Object.keys(one.values).flatMap((key) => usesOf(one, key))),
    )
  const [ofIngresses, ofRoutes] = [usesOfKind('Ingress'), usesOfKind('HTTPRoute')]
  const candidates = new Set(onlyIn(side, otherSide))
  return side.map((one) => {
    if (!candidates.has(one)) return one
    const otherUses = one.object.kind === 'Ingress' ? ofRoutes : ofIngresses
    const hasMoved = (key: string): boolean => {
      const uses = usesOf(one, key)
      return uses.length > 0 && uses.every((use) => otherUses.has(use))
    }
    return { ...one, values: Object.fromEntries(Object.entries(one.values).filter(([key]) => !hasMoved(key))) }
  })
}

/** Returns a text for each host and path to which an annotation applies, with its name and value. */
function usesOf({ object, values }: ObjectValues, key: string): readonly string[] {
  const name = key.slice(key.indexOf('/') + 1)
  // A `simulated` value is listed only if the sample requests missed its object.
  if (!accessImpactByAnnotation.has(name) || accessImpactByAnnotation.get(name) === 'simulated') return []
  const use = (host: string, path: string, value: unknown, conditions: object = {}): string =>
    JSON.stringify([object.metadata?.namespace, host, path.replace(/\/$/, ''), conditions, name, value])
  if (object.kind === 'Ingress')
    return listIngressPathRules([object as Ingress]).map(({ host, path }) => use(host, path, values[key]))
  if (object.kind !== 'HTTPRoute') return []
  const { hostnames = [''] } = (object as GatewayRoute).spec ?? {}
  // `routeValues` pairs each value with the matches of its rule.
  return (values[key] as readonly (readonly [RouteRule['matches'], unknown])[]).flatMap(([matches, value]) =>
    (matches?.length ? matches : [{}]).flatMap(({ path, ...conditions }) =>
      hostnames.map((host) => use(host, path?.value ?? '/', value, conditions)),
    ),
  )
}
