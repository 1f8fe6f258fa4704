// Determines from a value's schema whether managed fields and server-side apply treat it as a whole or part by part.
//
// The kube-model package has a field table for each built-in Go struct, which gives the `FieldType` of each field. The
// type `message` is a Go struct, `Raw` is arbitrary JSON, and `Fields` is the `fieldsV1` of `metadata.managedFields`. A
// field's `listMapKeys` are its `x-kubernetes-list-map-keys`: empty for a set, and undefined for an atomic list.

import { type FieldSchema, type FieldType, isObject, type Json, schemaOf } from '@kubewire/kube-model/internal/api'

/**
 * The type for objects without a field table, such as custom resources. Objects are treated as maps, and lists as
 * atomic values.
 */
export const schemalessType: FieldType = { kind: 'map', elementType: { kind: 'Raw' } }

/** Returns the field table entry for a key, if `type` is a struct that has this field. */
export function fieldSchemaOf(type: FieldType, key: string): FieldSchema | undefined {
  return type.kind === 'message' ? schemaOf(type.name).fieldsByName.get(key) : undefined
}

/** Returns the type of the value under a key of a struct or map. */
export function typeOfKey(type: FieldType, key: string): FieldType {
  if (type.kind === 'message') return fieldSchemaOf(type, key)?.type ?? schemalessType
  return type.kind === 'map' ? type.elementType : schemalessType
}

// Types that are owned as a whole (`+structType=atomic`).
const atomicTypes: ReadonlySet<string> = new Set([
  'core.ClientIPConfig',
  'core.ConfigMapKeySelector',
  'core.EndpointAddress',
  'core.EndpointPort',
  'core.FileKeySelector',
  'core.LocalObjectReference',
  'core.NodeSelector',
  'core.NodeSelectorTerm',
  'core.ObjectFieldSelector',
  'core.ObjectReference',
  'core.ResourceFieldSelector',
  'core.ScopeSelector',
  'core.ScopedResourceSelectorRequirement',
  'core.SecretKeySelector',
  'core.SecretReference',
  'core.TopologySelectorTerm',
  'core.TypedLocalObjectReference',
  'discovery.EndpointPort',
  'meta.LabelSelector',
  'meta.OwnerReference',
  'networking.ServiceBackendPort',
  'rbac.RoleRef',
  'rbac.Subject',
])

/**
 * Returns how a value is owned: as a whole (`leaf`), by field (`object`), by list key (`keyed`) or by value (`set`).
 * An empty object is a leaf, because it has no fields to own.
 */
export function mergeGranularityOf(
  value: Json,
  type: FieldType,
  field: FieldSchema | undefined,
): 'leaf' | 'object' | 'keyed' | 'set' {
  if (isObject(value)) {
    const isAtomic =
      field?.isAtomic === true || (type.kind === 'message' && atomicTypes.has(type.name)) || type.kind === 'Fields'
    return isAtomic || Object.keys(value).length === 0 ? 'leaf' : 'object'
  }
  if (!Array.isArray(value) || field?.listMapKeys === undefined) return 'leaf'
  return field.listMapKeys.length === 0 ? 'set' : 'keyed'
}
