// Protections that an object names, but that would have no effect: those without a value, and those in the wrong place.

import type { ConfigMap } from '../objects/config-map.ts'
import type { KubeObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { rejection } from './object-types.ts'

/** Whether an annotation, a ConfigMap key or a field of a Service restricts access. */
export type IsProtection = (key: string) => boolean

const homeByKind = new Map([
  ['Ingress', 'metadata.annotations'],
  ['ConfigMap', 'data'],
  ['Service', 'spec'],
])

/** Where a wrong indentation, or a wrong heading above it, leaves a key. */
const places = ['', 'metadata', 'metadata.labels', 'spec']

/** An error for each protection whose value is `null`, which would otherwise count as its absence. */
export function nullProtections(object: ConfigMap, isProtection: IsProtection): readonly Problem[] {
  const maps = { 'metadata.annotations': object.metadata?.annotations, data: object.data }
  return Object.entries(maps).flatMap(([path, map]) =>
    Object.entries(map ?? {})
      .filter(([key, value]) => value === null && isProtection(key))
      .map(([key]) => rejection(object, `${path}.${key}`, 'expected string, got null')),
  )
}

/** An error for each protection that stands only where nothing reads it. */
export function misplacedProtections(object: KubeObject, isProtection: IsProtection): readonly Problem[] {
  const home = homeByKind.get(object.kind ?? '')
  if (home === undefined) return []
  const inPlace = keysAt(object, home)
  return places.flatMap((place) =>
    keysAt(object, place)
      .filter((key) => !inPlace.includes(key) && isProtection(key))
      .map((key) => ({
        ...rejection(object, place === '' ? key : `${place}.${key}`, `expected it under ${home}`),
        fallback: 'this object is skipped',
      })),
  )
}

function keysAt(object: KubeObject, path: string): readonly string[] {
  let value: unknown = object
  for (const name of path === '' ? [] : path.split('.')) value = isObject(value) ? Reflect.get(value, name) : undefined
  return isObject(value) ? Object.keys(value) : []
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}
