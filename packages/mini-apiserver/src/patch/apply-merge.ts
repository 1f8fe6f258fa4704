// The object transformations of server-side apply: merging the applied configuration into the live object, and removing
// the fields that no manager owns any more.
//
// The schema of a value decides how it is merged. `type` describes the value itself, and `field` the struct field that
// contains it, which has a list's `x-kubernetes-list-map-keys` as `listMapKeys`. A keyed list identifies its items by
// those keys, as a Service's `ports` does by `port` and `protocol`.

import {
  copyJson,
  type FieldSchema,
  type FieldType,
  isObject,
  type Json,
  type JsonObject,
  setKey,
} from '@kubewire/kube-model/internal/api'
import { isDescendantPath, listItemPathElement, type ManagedFieldPath, pathElements } from './field-paths.ts'
import { fieldSchemaOf, mergeGranularityOf, schemalessType, typeOfKey } from './merge-schema.ts'

/**
 * Returns the live object with `config` merged in. Objects are merged by field, keyed lists by item, and sets as a
 * union. Scalars and atomic objects and lists are replaced. A `null` in `config` is ignored.
 */
export function mergeConfiguration(live: JsonObject, config: JsonObject, type: FieldType): JsonObject {
  const result: JsonObject = { ...live }
  for (const [key, value] of Object.entries(config)) {
    if (value === undefined || value === null) continue
    const before = Object.hasOwn(result, key) ? result[key] : undefined
    setKey(result, key, mergeValue(before, value, typeOfKey(type, key), fieldSchemaOf(type, key)))
  }
  return result
}

function mergeValue(live: Json | undefined, value: Json, type: FieldType, field: FieldSchema | undefined): Json {
  switch (mergeGranularityOf(value, type, field)) {
    case 'object':
      return mergeConfiguration(isObject(live) ? live : {}, value as JsonObject, type)
    case 'keyed':
      return mergeKeyedList(Array.isArray(live) ? live : [], value as Json[], type, field?.listMapKeys ?? [])
    case 'set': {
      const items = Array.isArray(live) ? live : []
      return [...items, ...(value as Json[]).filter((item) => !items.includes(item))]
    }
    default:
      // Applying an empty object takes ownership of the field but does not clear it.
      return isObject(value) && isObject(live) && Object.keys(value).length === 0 ? live : copyJson(value)
  }
}

function mergeKeyedList(
  live: readonly Json[],
  config: readonly Json[],
  type: FieldType,
  keys: readonly string[],
): Json[] {
  const itemType = type.kind === 'list' ? type.elementType : schemalessType
  const result = [...live]
  for (const item of config.filter(isObject)) {
    // The item's keys as text, such as `k:{"port":80,"protocol":"TCP"}`.
    const element = listItemPathElement(item, keys)
    const at = result.findIndex((liveItem) => isObject(liveItem) && listItemPathElement(liveItem, keys) === element)
    if (at >= 0) result[at] = mergeConfiguration(result[at] as JsonObject, item, itemType)
    else result.push(mergeConfiguration({}, item, itemType))
  }
  return result
}

/** Returns a copy of the object without the given fields and everything below them. */
export function withoutPaths(object: JsonObject, paths: Iterable<ManagedFieldPath>, type: FieldType): JsonObject {
  const result = copyJson(object)
  const all = [...paths].sort()
  // Remove only the outermost paths. If a list item's key field were removed first, the item could no longer be found.
  const outermost = all.filter((path) => !all.some((other) => isDescendantPath(path, other)))
  for (const path of outermost.reverse()) removePath(result, pathElements(path), type, undefined)
  return result
}

/**
 * Deletes the value at a path in place. The path's `elements` are written as in `fieldsV1`: `f:name` for a field,
 * `k:{…}` for an item of a keyed list, or `v:…` for a value in a set.
 */
function removePath(
  parent: Json | undefined,
  elements: readonly string[],
  type: FieldType,
  field: FieldSchema | undefined,
): void {
  const [element = '', ...rest] = elements
  if (element.startsWith('f:') && isObject(parent)) {
    const key = element.slice(2)
    if (rest.length === 0) delete parent[key]
    else removePath(parent[key], rest, typeOfKey(type, key), fieldSchemaOf(type, key))
    return
  }
  if (!Array.isArray(parent)) return
  const at = parent.findIndex((item) =>
    element.startsWith('k:')
      ? isObject(item) && listItemPathElement(item, field?.listMapKeys ?? []) === element
      : `v:${JSON.stringify(item)}` === element,
  )
  if (at < 0) return
  if (rest.length === 0) parent.splice(at, 1)
  else removePath(parent[at], rest, type.kind === 'list' ? type.elementType : schemalessType, undefined)
}
