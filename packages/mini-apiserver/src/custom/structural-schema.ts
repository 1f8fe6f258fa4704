// Applies a CRD's schema to a custom object that is being written: prunes unknown fields and fills in defaults. This
// file does not validate values or evaluate CEL rules.
// Source: apiextensions-apiserver 1.37 `pkg/apiserver/schema` (pruning, defaulting).

import { copyJson, isObject, type Json, type JsonObject, objectAt, setKey } from '@kubewire/kube-model/internal/api'

/** An `openAPIV3Schema` or a part of it. */
export type OpenApiSchema = JsonObject

const preserveUnknownKey = 'x-kubernetes-preserve-unknown-fields'

/**
 * Returns a copy of `value` without the fields that the schema does not allow. Keys are sorted, except inside values
 * that are kept without pruning.
 *
 * @param path - the position of `value`, such as `spec.ports[0]`, or `''` for the whole object
 * @param prunedPaths - receives the path of each removed field
 * @param parentPreserves - whether the enclosing object or array preserves unknown fields. If so, `value` preserves
 *   them too, unless its schema declares `properties`.
 */
export function pruneUnknownFields(
  value: Json,
  schema: OpenApiSchema,
  path: string,
  prunedPaths: string[],
  parentPreserves = false,
): Json {
  const preservesUnknown =
    schema[preserveUnknownKey] === true || (parentPreserves && schema['properties'] === undefined)
  if (Array.isArray(value)) {
    const items = objectAt(schema, 'items')
    return value.map((item, i) => pruneUnknownFields(item, items, `${path}[${i}]`, prunedPaths, preservesUnknown))
  }
  if (!isObject(value)) return value
  const properties = objectAt(schema, 'properties')
  const additionalProperties = schema['additionalProperties']
  const result: JsonObject = {}
  for (const key of Object.keys(value).sort()) {
    const item = value[key]
    if (item === undefined) continue
    const fieldPath = path === '' ? key : `${path}.${key}`
    const declaredSchema = Object.hasOwn(properties, key) ? properties[key] : undefined
    const fieldSchema = declaredSchema ?? additionalProperties
    if (isEmbeddedMetaField(schema, key)) setKey(result, key, copyJson(item))
    else if (isObject(fieldSchema))
      setKey(result, key, pruneUnknownFields(item, fieldSchema, fieldPath, prunedPaths, preservesUnknown))
    else if (preservesUnknown || additionalProperties === true) setKey(result, key, copyJson(item))
    else prunedPaths.push(fieldPath)
  }
  return result
}

/**
 * Reports whether `key` is the `apiVersion`, `kind` or `metadata` of an embedded Kubernetes object, which are never
 * pruned.
 */
function isEmbeddedMetaField(schema: OpenApiSchema, key: string): boolean {
  return schema['x-kubernetes-embedded-resource'] === true && ['apiVersion', 'kind', 'metadata'].includes(key)
}

/**
 * Fills in defaults in place. A field gets its default if it is missing, or if it is `null` and not `nullable`. Parents
 * are filled in first, so that the fields of a defaulted object get their own defaults.
 */
export function fillDefaults(value: Json, schema: OpenApiSchema): void {
  if (Array.isArray(value)) {
    for (const item of value) fillDefaults(item, objectAt(schema, 'items'))
    return
  }
  if (!isObject(value)) return
  const additionalProperties = schema['additionalProperties']
  if (isObject(additionalProperties))
    for (const item of Object.values(value)) if (item !== undefined) fillDefaults(item, additionalProperties)
  for (const [key, property] of Object.entries(objectAt(schema, 'properties'))) {
    if (!isObject(property)) continue
    const isUnset = value[key] === undefined || (value[key] === null && property['nullable'] !== true)
    if (isUnset && property['default'] !== undefined) value[key] = copyJson(property['default'])
    const item = value[key]
    if (item !== undefined) fillDefaults(item, property)
  }
}
