// Recognizes an unsimulated setting that only moves between an Ingress's annotation and a route's ExtensionRef.

import { deepEqual, type Ingress } from '@kubewire/kube-model'
import type { GatewayRoute, RouteRule } from '@kubewire/kube-model/gateway'
import { listIngressPathRules } from '../../engine/ingress/ingress-rules.ts'
import { printObjectRef } from '../../input/environments.ts'
import { accessImpactByAnnotation } from './access-impact.ts'
import type { ObjectValues } from './object-values.ts'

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
  const candidates = new Set(onlyIn(side, otherSide))
  const ofKind = (objects: Iterable<ObjectValues>, kind: string): readonly ObjectValues[] =>
    [...objects].filter(({ object }) => object.kind === kind)
  const index = (kind: string, otherKind: string) =>
    [usesByHost(ofKind(candidates, kind)), usesByHost(ofKind(counterparts, otherKind))] as const
  const [ofIngresses, ofRoutes] = [index('Ingress', 'HTTPRoute'), index('HTTPRoute', 'Ingress')]
  return side.map((one) => {
    if (!candidates.has(one)) return one
    const [own, other] = one.object.kind === 'Ingress' ? ofIngresses : ofRoutes
    const hosts = [...usesByHost([one]).keys()]
    const hasMoved = (key: string): boolean => {
      const name = nameOf(key)
      // A `simulated` value is listed only if the sample requests missed its object.
      if (!accessImpactByAnnotation.has(name) || accessImpactByAnnotation.get(name) === 'simulated') return false
      // The paths without the value must agree too, because a longer path takes requests from a shorter one.
      const textsOf = (uses: readonly Use[] = []): readonly string[] =>
        [...new Set(uses.map(({ match, values }) => JSON.stringify([match, values[name]])))].sort()
      return hosts.length > 0 && hosts.every((host) => deepEqual(textsOf(own.get(host)), textsOf(other.get(host))))
    }
    return { ...one, values: Object.fromEntries(Object.entries(one.values).filter(([key]) => !hasMoved(key))) }
  })
}

/** A path with a backend, and the values that apply to it, by annotation name. */
interface Use {
  /** The namespace and the host name. */
  readonly host: string
  readonly match: unknown
  readonly values: ObjectValues['values']
}

const nameOf = (key: string): string => key.slice(key.indexOf('/') + 1)

function usesByHost(objects: readonly ObjectValues[]): ReadonlyMap<string, readonly Use[]> {
  return Map.groupBy(objects.flatMap(usesOf), ({ host }) => host)
}

function usesOf({ object, values }: ObjectValues): readonly Use[] {
  type Entry = readonly [key: string, value: unknown]
  const use = (host: string, path: string, entries: readonly Entry[], conditions: object = {}): Use => ({
    host: `${object.metadata?.namespace} ${host}`,
    match: [path.replace(/\/$/, ''), conditions],
    values: Object.fromEntries(entries.map(([key, value]) => [nameOf(key), value])),
  })
  if (object.kind === 'Ingress')
    return listIngressPathRules([object as Ingress]).map(({ host, path }) => use(host, path, Object.entries(values)))
  if (object.kind !== 'HTTPRoute') return []
  const { hostnames = [''], rules = [] } = (object as GatewayRoute).spec ?? {}
  return rules.flatMap(({ matches, backendRefs = [] }) => {
    // `routeValues` pairs each value of a filter with the matches of its rule.
    const entries = Object.entries(values).flatMap(([key, pairs]): readonly Entry[] =>
      accessImpactByAnnotation.has(key)
        ? (pairs as readonly (readonly [RouteRule['matches'], unknown])[])
            .filter(([ofRule]) => ofRule === matches)
            .map(([, value]) => [key, value])
        : [],
    )
    if (backendRefs.length === 0 && entries.length === 0) return []
    return (matches?.length ? matches : [{}]).flatMap(({ path, ...conditions }) =>
      hostnames.map((host) => use(host, path?.value ?? '/', entries, conditions)),
    )
  })
}
