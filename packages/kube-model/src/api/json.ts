// Types and helpers for untyped JSON, such as a Kubernetes object that has not been validated yet. The `…At` accessors
// never throw: a missing value or one of the wrong type gives an empty result.

/** Any JSON value. */
export type Json = string | number | boolean | null | Json[] | JsonObject

/** A JSON object. A key whose value is `undefined` counts as absent. */
export interface JsonObject {
  [key: string]: Json | undefined
}

/** Reports whether a value is an object, as opposed to an array, null or a scalar. */
export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Returns the object at a key, or else a new empty object that is not attached to `parent`. */
export function objectAt(parent: JsonObject | undefined, key: string): JsonObject {
  const value = parent?.[key]
  return isObject(value) ? value : {}
}

/** Returns the objects in the array at a key, skipping other elements. */
export function objectsAt(parent: JsonObject | undefined, key: string): JsonObject[] {
  const value = parent?.[key]
  return Array.isArray(value) ? value.filter(isObject) : []
}

/** Returns the string at a key, or else an empty string. */
export function textAt(parent: JsonObject | undefined, key: string): string {
  const value = parent?.[key]
  return typeof value === 'string' ? value : ''
}

/** Returns the strings in the array at a key, skipping other elements. */
export function textsAt(parent: JsonObject | undefined, key: string): string[] {
  const value = parent?.[key]
  return Array.isArray(value) ? value.filter((item) => typeof item === 'string') : []
}

/** Returns the number at a key, or else `undefined`. */
export function numberAt(parent: JsonObject | undefined, key: string): number | undefined {
  const value = parent?.[key]
  return typeof value === 'number' ? value : undefined
}

/** Sets a key from untrusted input. `__proto__` becomes an ordinary key instead of changing the prototype. */
export function setKey(object: JsonObject, key: string, value: Json): void {
  if (key === '__proto__') {
    Object.defineProperty(object, key, { value, enumerable: true, configurable: true, writable: true })
  } else object[key] = value
}

/** Returns a deep copy of a JSON value, without `undefined` fields. */
export function copyJson<T extends Json | undefined>(value: T): T {
  if (Array.isArray(value)) return value.map(copyJson) as T
  if (!isObject(value)) return value
  const copy: JsonObject = {}
  for (const [key, item] of Object.entries(value)) if (item !== undefined) setKey(copy, key, copyJson(item))
  return copy as T
}

/** Freezes a JSON value recursively, so that it can be shared without copying. It skips any object already frozen. */
export function freezeJson<T extends Json>(value: T): T {
  if (typeof value === 'object' && value !== null && !Object.isFrozen(value)) {
    for (const item of Object.values(value)) if (item !== undefined) freezeJson(item)
    Object.freeze(value)
  }
  return value
}
