// Parses, prints and updates `metadata.managedFields`, which records the manager that owns each field. Source:
// structured-merge-diff `merge/update.go`, apiserver `managedfields`.
//
// A path (`ManagedFieldPath`) identifies one field by its keys in `fieldsV1`, such as `f:spec` followed by `f:type`.

import {
  type ApiObject,
  type FieldType,
  isObject,
  type JsonObject,
  printApiTimestamp,
  textAt,
} from '@kubewire/kube-model/internal/api'
import type { ApiKind } from '../kinds/define-kind.ts'
import { apiVersionOf } from '../kinds/kind-registry.ts'
import { collectFieldPaths, type FieldValuesByPath, isDescendantPath, type ManagedFieldPath } from './field-paths.ts'
import { parseFieldSet, printFieldSet } from './field-set.ts'
import { schemalessType } from './merge-schema.ts'

/** One parsed entry of `metadata.managedFields`. */
export interface ManagedFieldsEntry {
  readonly manager: string
  readonly operation: 'Apply' | 'Update'
  readonly apiVersion: string
  readonly subresource: string
  readonly time: string
  readonly fields: ReadonlySet<ManagedFieldPath>
}

/**
 * Returns the schema that says which of a kind's fields are owned as a whole, and which part by part. A built-in kind
 * is described by its Go struct (a `message`). A custom kind is `schemalessType`: its objects are maps, and its lists
 * atomic.
 */
export function mergeSchemaOf({ goTypeName }: ApiKind): FieldType {
  return goTypeName === undefined ? schemalessType : { kind: 'message', name: goTypeName }
}

/**
 * Returns the managed fields of a new object. Its creator owns every field that differs from an empty object, but not
 * `status` if the kind has a status subresource.
 */
export function managedFieldsAfterCreate(
  object: ApiObject,
  kind: ApiKind,
  manager: string,
  nowMs: number,
): JsonObject[] {
  // The server resets the status of a new object, so the creator does not own it.
  const hasStatus = kind.subresources.some(({ name }) => name === 'status')
  const isInStatus = (path: ManagedFieldPath) => hasStatus && isWithin(path, 'f:status')
  // `emptyBody` has the fields that even an empty object of this kind has, such as an empty `spec`.
  const { changed } = diffFields({ metadata: {}, ...kind.emptyBody }, object, kind)
  const fields = new Set([...changed].filter((path) => !isInStatus(path)))
  if (fields.size === 0) return []
  const owner = { manager, operation: 'Update', apiVersion: apiVersionOf(kind), subresource: '', fields } as const
  return printManagedFields([{ ...owner, time: printApiTimestamp(nowMs) }])
}

function isWithin(path: ManagedFieldPath, ancestor: ManagedFieldPath): boolean {
  return path === ancestor || isDescendantPath(path, ancestor)
}

/**
 * Returns the managed fields after `writer` updates `old` to `next`, starting from the entries in `owners`. The writer
 * takes over the added and changed fields, and removed fields lose their owners.
 */
export function managedFieldsAfterUpdate(
  next: ApiObject,
  old: ApiObject,
  kind: ApiKind,
  writer: { readonly manager: string; readonly subresource: string },
  owners: readonly ManagedFieldsEntry[],
  nowMs: number,
): JsonObject[] {
  const difference = diffFields(old, next, kind)
  const isWriterEntry = (owner: ManagedFieldsEntry) =>
    owner.manager === writer.manager && owner.operation === 'Update' && owner.subresource === writer.subresource
  const previousEntry = owners.find(isWriterEntry)
  const otherEntries = owners
    .filter((owner) => !isWriterEntry(owner))
    .map((owner) => withoutOwnedPaths(owner, [...difference.changed, ...difference.removed]))
  const keptPaths = previousEntry ? [...previousEntry.fields].filter((path) => !difference.removed.has(path)) : []
  const fields = new Set([...keptPaths, ...difference.changed])
  const writerEntry: ManagedFieldsEntry = {
    ...writer,
    operation: 'Update',
    apiVersion: apiVersionOf(kind),
    time: previousEntry && areSamePaths(previousEntry.fields, fields) ? previousEntry.time : printApiTimestamp(nowMs),
    fields,
  }
  return printManagedFields([...otherEntries, writerEntry])
}

/** The paths that differ between two versions of an object. */
export interface FieldDifference {
  /** The paths that were added or whose value changed. */
  readonly changed: ReadonlySet<ManagedFieldPath>
  readonly removed: ReadonlySet<ManagedFieldPath>
}

/** Compares two versions of an object. A nested object or list that is added or removed counts as a path too. */
export function diffFields(before: JsonObject, after: JsonObject, kind: ApiKind): FieldDifference {
  const type = mergeSchemaOf(kind)
  const includesParents = true
  return compareFields(
    collectFieldPaths(before, type, includesParents),
    collectFieldPaths(after, type, includesParents),
  )
}

function compareFields(before: FieldValuesByPath, after: FieldValuesByPath): FieldDifference {
  const changed = new Set([...after].filter(([path, text]) => before.get(path) !== text).map(([path]) => path))
  const removed = new Set([...before.keys()].filter((path) => !after.has(path)))
  return { changed, removed }
}

/** Returns a copy of the entry without the given paths. */
export function withoutOwnedPaths(owner: ManagedFieldsEntry, paths: Iterable<ManagedFieldPath>): ManagedFieldsEntry {
  const fields = new Set(owner.fields)
  for (const path of paths) fields.delete(path)
  return { ...owner, fields }
}

export function areSamePaths(a: ReadonlySet<ManagedFieldPath>, b: ReadonlySet<ManagedFieldPath>): boolean {
  return a.size === b.size && [...a].every((path) => b.has(path))
}

/** Parses `metadata.managedFields`, skipping entries that have neither a manager nor `fieldsV1`. */
export function parseManagedFields(entries: readonly JsonObject[] | undefined): ManagedFieldsEntry[] {
  return (entries ?? [])
    .filter((entry) => textAt(entry, 'manager') !== '' || isObject(entry['fieldsV1']))
    .map((entry) => ({
      manager: textAt(entry, 'manager'),
      operation: entry['operation'] === 'Apply' ? 'Apply' : 'Update',
      apiVersion: textAt(entry, 'apiVersion'),
      subresource: textAt(entry, 'subresource'),
      time: textAt(entry, 'time'),
      fields: parseFieldSet(isObject(entry['fieldsV1']) ? entry['fieldsV1'] : undefined),
    }))
}

/**
 * Returns the value of `metadata.managedFields`. Entries without fields are dropped. The others are sorted by operation
 * (Apply first), then by time, then by manager.
 */
export function printManagedFields(owners: readonly ManagedFieldsEntry[]): JsonObject[] {
  // NUL sorts before every other character, so comparing these strings compares their parts in turn.
  const sortKey = ({ operation, time, manager }: ManagedFieldsEntry) => `${operation}\u0000${time}\u0000${manager}`
  return owners
    .filter(({ fields }) => fields.size > 0)
    .sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))
    .map(({ manager, operation, apiVersion, time, fields, subresource }) => ({
      manager,
      operation,
      apiVersion,
      ...(time === '' ? {} : { time }),
      fieldsType: 'FieldsV1',
      fieldsV1: printFieldSet(fields),
      ...(subresource === '' ? {} : { subresource }),
    }))
}
