// Implements strategic merge patch for PATCH requests. It is like a merge patch, but merges some lists by key. The
// kube-model package has a field table for each built-in Go struct (a `message`), which gives each field's type and
// `mergeKey`. Source: apimachinery `pkg/util/strategicpatch` and its design document.
//
// A list is replaced if its field has no `mergeKey`. With a key such as `name`, it is merged element by element. The
// key `''` marks a list of primitive values, which is merged as a set.
//
// A key of the patch that starts with `$` is a directive:
//
// - `$patch: replace` or `$patch: delete` replaces or empties the object that has it, instead of merging. In a list
//   that is merged by key, they replace the whole list or remove the matching element.
// - `$retainKeys` lists the fields to keep, and deletes the others.
// - `$deleteFromPrimitiveList/NAME` lists values to remove from the list NAME.
// - `$setElementOrder/NAME` gives the order of the merged list NAME.

import { deepEqual } from '@kubewire/kube-model'
import {
  copyJson,
  type FieldSchema,
  type FieldType,
  isObject,
  type Json,
  type JsonObject,
  schemaOf,
  setKey,
} from '@kubewire/kube-model/internal/api'

/** Thrown for an invalid patch, such as one with a list element that lacks its merge key. */
export class StrategicPatchError extends Error {
  override readonly name = 'StrategicPatchError'
}

/**
 * Returns `target` with the patch applied.
 *
 * @param typeName - the object's type in the field tables, such as `core.Service`
 */
export function strategicMerge(target: JsonObject, patch: JsonObject, typeName: string): JsonObject {
  return mergeObject(target, patch, { kind: 'message', name: typeName })
}

// Returns a copy of `target` with the patch applied. `type` is undefined inside a field that the tables do not have.
function mergeObject(target: JsonObject, patch: JsonObject, type: FieldType | undefined): JsonObject {
  const directive = patch['$patch']
  if (directive === 'replace') return withoutDirectives(patch)
  if (directive === 'delete') return {}
  const result: JsonObject = { ...target }
  retainKeys(result, patch['$retainKeys'])
  for (const { name, items } of directivesWithPrefix(patch, '$deleteFromPrimitiveList/')) {
    result[name] = asList(result[name]).filter((item) => !items.some((deleted) => deepEqual(deleted, item)))
  }
  for (const [key, value] of Object.entries(patch)) {
    if (key.startsWith('$') || value === undefined) continue
    if (value === null) delete result[key]
    else {
      const old = Object.hasOwn(result, key) ? result[key] : undefined
      setKey(result, key, mergeField(old, value, key, type, patch))
    }
  }
  for (const { name, items } of directivesWithPrefix(patch, '$setElementOrder/')) {
    const list = result[name]
    if (Array.isArray(list))
      result[name] = applyElementOrder(list, items, fieldSchemaOf(type, name)?.mergeKey ?? '', target[name])
  }
  return result
}

/** Returns the directives whose key is `prefix` followed by the `name` of a list, each with the `items` it gives. */
function directivesWithPrefix(patch: JsonObject, prefix: string): { readonly name: string; readonly items: Json[] }[] {
  return Object.entries(patch)
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, value]) => ({ name: key.slice(prefix.length), items: asList(value) }))
}

/**
 * Merges `value` into the `old` value of the field `key`. `parentType` and `parentPatch` are those of the enclosing
 * object, whose patch has the `$setElementOrder` of a list.
 */
function mergeField(
  old: Json | undefined,
  value: Json,
  key: string,
  parentType: FieldType | undefined,
  parentPatch: JsonObject,
): Json {
  const field = fieldSchemaOf(parentType, key)
  const valueType = field?.type ?? (parentType?.kind === 'map' ? parentType.elementType : undefined)
  if (isObject(value)) return mergeObject(isObject(old) ? old : {}, value, valueType)
  if (!Array.isArray(value) || field?.mergeKey === undefined) return copyJson(value)
  const list = asList(old)
  if (field.mergeKey === '') return mergeSet(list, value)
  const hasOrder = parentPatch[`$setElementOrder/${key}`] !== undefined
  const elementType = field.type.kind === 'list' ? field.type.elementType : undefined
  return mergeKeyedList(list, value, field.mergeKey, elementType, hasOrder)
}

function mergeSet(old: readonly Json[], added: readonly Json[]): Json[] {
  return [...old, ...added.filter((item) => !old.some((oldItem) => deepEqual(oldItem, item)))]
}

// Merges a list by its merge key. COMPAT: kube-apiserver puts new elements before the existing ones, unless the patch
// has a `$setElementOrder` (`hasOrder`).
function mergeKeyedList(
  old: readonly Json[],
  patches: readonly Json[],
  mergeKey: string,
  type: FieldType | undefined,
  hasOrder: boolean,
): Json[] {
  const elementPatches = patches.filter(isObject)
  // An element `{ $patch: 'replace' }` means that the other elements replace the whole list.
  if (elementPatches.some((patch) => patch['$patch'] === 'replace')) {
    return elementPatches.filter((patch) => patch['$patch'] === undefined).map(withoutDirectives)
  }
  let result = [...old]
  const added: Json[] = []
  for (const patch of elementPatches) {
    const key = patch[mergeKey]
    if (key === undefined)
      throw new StrategicPatchError(`map: ${printGoValue(patch)} does not contain declared merge key: ${mergeKey}`)
    const hasKey = (item: Json) => isObject(item) && deepEqual(item[mergeKey], key)
    const at = result.findIndex(hasKey)
    if (patch['$patch'] === 'delete') result = result.filter((item) => !hasKey(item))
    else if (at >= 0) result[at] = mergeObject(result[at] as JsonObject, patch, type)
    else added.push(mergeObject({}, patch, type))
  }
  return hasOrder ? [...result, ...added] : [...added, ...result]
}

// Applies `$setElementOrder`. The elements that it names are put in that order, and the others keep their position
// relative to `old`, the list before the patch. For example, the order [c, b] turns [a, b, c] into [a, c, b].
function applyElementOrder(
  list: readonly Json[],
  order: readonly Json[],
  mergeKey: string,
  old: Json | undefined,
): Json[] {
  const keyOf = (item: Json): Json | undefined => (mergeKey === '' || !isObject(item) ? item : item[mergeKey])
  const wantedIndex = (item: Json) => order.findIndex((wanted) => deepEqual(keyOf(wanted), keyOf(item)))
  const oldIndex = (item: Json) => asList(old).findIndex((oldItem) => deepEqual(keyOf(oldItem), keyOf(item)))
  const ordered = list.filter((item) => wantedIndex(item) >= 0).sort((a, b) => wantedIndex(a) - wantedIndex(b))
  const others = list.filter((item) => wantedIndex(item) < 0)
  // Interleave the two lists: before each ordered element go the others that preceded it in the old list.
  const result: Json[] = []
  for (const item of ordered) {
    while (others[0] !== undefined && oldIndex(others[0]) < oldIndex(item)) result.push(others.shift() as Json)
    result.push(item)
  }
  return [...result, ...others]
}

/** Applies `$retainKeys`, if the patch has it: deletes the fields that it does not list. */
function retainKeys(result: JsonObject, keys: Json | undefined): void {
  if (!Array.isArray(keys)) return
  for (const key of Object.keys(result)) if (!keys.includes(key)) delete result[key]
}

function withoutDirectives(patch: JsonObject): JsonObject {
  return Object.fromEntries(
    Object.entries(copyJson(patch)).filter(([key, value]) => !key.startsWith('$') && value !== null),
  )
}

function fieldSchemaOf(type: FieldType | undefined, name: string): FieldSchema | undefined {
  return type?.kind === 'message' ? schemaOf(type.name).fieldsByName.get(name) : undefined
}

function asList(value: Json | undefined): Json[] {
  return Array.isArray(value) ? value : []
}

/** Formats a value as kube-apiserver's error messages do, with Go's `%v` and sorted keys: `map[a:1 b:[x y]]`. */
export function printGoValue(value: Json | undefined): string {
  if (value === null || value === undefined) return '<nil>'
  if (Array.isArray(value)) return `[${value.map(printGoValue).join(' ')}]`
  if (!isObject(value)) return String(value)
  const pairs = Object.keys(value)
    .sort()
    .map((key) => `${key}:${printGoValue(value[key])}`)
  return `map[${pairs.join(' ')}]`
}
