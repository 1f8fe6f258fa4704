// Lists the fields of an object as paths, for managed fields and server-side apply. The path elements are those of
// `fieldsV1`: `f:name` for a field or map key, `k:{…}` for an element of a keyed list, and `v:…` for a value in a set.
// For example, the name of a Service port has the elements `f:spec`, `f:ports`, `k:{"port":80,"protocol":"TCP"}` and
// `f:name`.

import {
  type FieldSchema,
  type FieldType,
  isObject,
  type Json,
  type JsonObject,
} from '@kubewire/kube-model/internal/api'
import { fieldSchemaOf, mergeGranularityOf, schemalessType, typeOfKey } from './merge-schema.ts'

/** Path elements joined by NUL, which cannot occur in an element. */
export type ManagedFieldPath = string

/**
 * Maps each path to the JSON of its value, so that two versions of an object can be compared path by path. The value is
 * `''` for `null`, for an empty object, and for an object or list whose contents have paths of their own.
 *
 * For example, a Service with `spec: { ports: [{ port: 80 }] }` gives, with parents included and NUL shown as ` / `:
 *
 *     f:spec                                                       ''
 *     f:spec / f:ports                                             ''
 *     f:spec / f:ports / k:{"port":80,"protocol":"TCP"}            ''
 *     f:spec / f:ports / k:{"port":80,"protocol":"TCP"} / f:port   '80'
 */
export type FieldValuesByPath = ReadonlyMap<ManagedFieldPath, string>

const separator = '\u0000'

/**
 * Returns the paths of all fields that a manager can own.
 *
 * @param type - the schema of the object, which says what is owned as a whole and what part by part
 * @param includesParents - also include the enclosing objects and lists, which an update owns but an apply does not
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
    // kube-apiserver writes an unset list or timestamp as `null`. It is recorded as `''`, like a parent, so that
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
