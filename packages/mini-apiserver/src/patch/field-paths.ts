// Lists the fields of an object as paths, for managed fields and server-side apply. The path elements are those of
// `fieldsV1`: `f:name` for a field or map key, `k:{…}` for an element of a keyed list, and `v:…` for a value in a set.
// For example, the name of a Service port has the elements `f:spec`, `f:ports`, `k:{"port":80,"protocol":"TCP"}` and
// `f:name`.
//
// The kube-model package has a field table for each built-in Go type, which gives the `FieldType` of each field. The
// type `message` is a Go struct, `Raw` is arbitrary JSON, and `Fields` is `fieldsV1` itself. A field's `listKeys` are
// its `x-kubernetes-list-map-keys`: empty for a set, and undefined for an atomic list.

import {
  type FieldSchema,
  type FieldType,
  isObject,
  type Json,
  type JsonObject,
  schemaOf,
} from '@kubewire/kube-model/internal/api'

/** Path elements joined by NUL, which cannot occur in an element. */
export type ManagedFieldPath = string

/**
 * Maps each path to the JSON of its value, so that two versions of an object can be compared path by path. The value is
 * `''` for `null`, for an empty object, and for an object or list whose contents have paths of their own.
 */
export type FieldValuesByPath = ReadonlyMap<ManagedFieldPath, string>

const separator = '\u0000'

/**
 * The type for objects without a field table, such as custom resources. Objects are treated as maps, and lists as
 * atomic values.
 */
export const schemalessType: FieldType = { kind: 'map', elementType: { kind: 'Raw' } }

/**
 * Returns the paths of all fields that a manager can own.
 *
 * @param withContainers - also include the enclosing objects and lists, which an update owns but an apply does not
 */
export function collectFieldPaths(object: JsonObject, type: FieldType, includesParents: boolean): FieldValuesByPath {
  const paths = new Map<ManagedFieldPath, string>()
  const { kind: _kind, apiVersion: _version, ...rest } = object
  walkChildren(rest, type, '', { includesParents, paths })
  for (const path of paths.keys()) if (isUnowned(path)) paths.delete(path)
  return paths
}

/** Splits a path into its elements. */
export function pathElements(path: ManagedFieldPath): readonly string[] {
  return path.split(separator)
}

/** Appends an element to a path. */
export function childPath(path: ManagedFieldPath, element: string): ManagedFieldPath {
  return path === '' ? element : `${path}${separator}${element}`
}

/** Reports whether `path` is a descendant of `ancestor`. */
export function isDescendantPath(path: ManagedFieldPath, ancestor: ManagedFieldPath): boolean {
  return path.startsWith(`${ancestor}${separator}`)
}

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

/** Returns the path element for an item of a keyed list, such as `k:{"port":80,"protocol":"TCP"}`. */
export function listItemPathElement(item: JsonObject, keys: readonly string[]): string {
  const pairs: [string, Json][] = []
  for (const key of [...keys].sort()) {
    // An omitted key takes its default from the schema. The only known case is the `protocol` of a port.
    const defaultValue = key === 'protocol' ? 'TCP' : undefined
    const value = item[key] ?? defaultValue
    if (value !== undefined) pairs.push([key, value])
  }
  return `k:${JSON.stringify(Object.fromEntries(pairs))}`
}

/** The option and the result of one call of `collectFieldPaths`. */
interface Collector {
  readonly includesParents: boolean
  readonly paths: Map<ManagedFieldPath, string>
}

function walkChildren(object: JsonObject, type: FieldType, path: ManagedFieldPath, collector: Collector): void {
  const { includesParents, paths } = collector
  for (const [key, value] of Object.entries(object)) {
    // kube-apiserver writes an unset list or timestamp as `null`. It is recorded as `''`, like a container, so that
    // adding the first item to a keyed list does not count as a change of the list's own path.
    if (value === null && includesParents) paths.set(childPath(path, `f:${key}`), '')
    if (value === undefined || value === null) continue
    walk(value, typeOfKey(type, key), fieldSchemaOf(type, key), childPath(path, `f:${key}`), collector)
  }
}

/** Records the paths of a value and of everything inside it. */
function walk(
  value: Json,
  type: FieldType,
  field: FieldSchema | undefined,
  path: ManagedFieldPath,
  collector: Collector,
): void {
  const { includesParents, paths } = collector
  const granularity = mergeGranularityOf(value, type, field)
  if (granularity === 'leaf') {
    // An empty object is recorded as `''`, like an object with fields. Adding its first field then changes only that
    // field's path.
    paths.set(path, isObject(value) && Object.keys(value).length === 0 ? '' : JSON.stringify(value))
    return
  }
  if (includesParents) paths.set(path, '')
  if (granularity === 'object') walkChildren(value as JsonObject, type, path, collector)
  else if (granularity === 'keyed') walkKeyedItems(value as Json[], type, field?.listMapKeys ?? [], path, collector)
  else for (const item of value as Json[]) paths.set(childPath(path, `v:${JSON.stringify(item)}`), JSON.stringify(item))
}

/** Records the items of a keyed list. Each item gets a path even without `includesParents`. */
function walkKeyedItems(
  items: readonly Json[],
  listType: FieldType,
  listKeys: readonly string[],
  path: ManagedFieldPath,
  collector: Collector,
): void {
  const itemType = listType.kind === 'list' ? listType.elementType : schemalessType
  for (const item of items.filter(isObject)) {
    const itemPath = childPath(path, listItemPathElement(item, listKeys))
    const isLeaf = mergeGranularityOf(item, itemType, undefined) === 'leaf'
    collector.paths.set(itemPath, isLeaf ? JSON.stringify(item) : '')
    if (!isLeaf) walkChildren(item, itemType, itemPath, collector)
  }
}

const unownedPaths: ReadonlySet<string> = new Set(
  ['name', 'namespace', 'creationTimestamp', 'selfLink', 'uid', 'generation', 'managedFields', 'resourceVersion'].map(
    (key) => `f:metadata${separator}f:${key}`,
  ),
)
const managedFieldsPrefix = `f:metadata${separator}f:managedFields${separator}`

// Reports whether a path is identity or bookkeeping metadata, which no manager owns.
function isUnowned(path: ManagedFieldPath): boolean {
  return path === 'f:metadata' || unownedPaths.has(path) || path.startsWith(managedFieldsPrefix)
}
