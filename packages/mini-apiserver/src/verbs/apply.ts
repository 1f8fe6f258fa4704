// Implements server-side apply (structured-merge-diff `Updater.Apply`). The configuration is merged into the live
// object. Fields that the manager applied before but now omits are removed, unless another manager owns them. Changing
// a field that another manager owns is a conflict, unless the apply is forced.
//
// A `ManagedFieldsEntry` is one entry of `metadata.managedFields`. Its paths consist of the elements of `fieldsV1`: `f:name`
// for a field, `k:{…}` for an item of a keyed list, and `v:…` for a value in a set.

import {
  type ApiObject,
  isObject,
  type JsonObject,
  printApiTimestamp,
  storageKey,
  textAt,
} from '@kubewire/kube-model/internal/api'
import { ApiStatusError, badRequest, internalError } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { apiVersionOf } from '../kinds/kind-registry.ts'
import { mergeConfiguration, withoutPaths } from '../patch/apply-merge.ts'
import { collectFieldPaths, isDescendantPath, type ManagedFieldPath, pathElements } from '../patch/field-paths.ts'
import { withLastApplied } from '../patch/last-applied.ts'
import {
  areSamePaths,
  diffFields,
  type ManagedFieldsEntry,
  mergeSchemaOf,
  parseManagedFields,
  printManagedFields,
  withoutOwnedPaths,
} from '../patch/managed-fields.ts'
import { decodeParsedObject } from '../request/decode-body.ts'
import type { WriteOptions } from '../request/write-options.ts'
import { DecodeError } from '../schema/decode-json.ts'
import type { ServerState } from '../server-state.ts'
import { checkNameMatchesUrl, createObject, type WriteRequest } from './create.ts'
import { parseApplyBody } from './patch.ts'
import { updateObject } from './update.ts'

/** The outcome of an apply. */
export interface ServerSideApplyResult {
  readonly object: ApiObject
  readonly isCreated: boolean
  readonly warnings: readonly string[]
}

/** Applies a configuration, creating the object if necessary. Throws kube-apiserver's 400, 409, 422 or 500 error. */
export function applyObject(
  state: ServerState,
  kind: ApiKind,
  body: Uint8Array,
  request: WriteRequest,
  options: WriteOptions & { readonly subresource: string },
): ServerSideApplyResult {
  const config = parseApplyBody(body)
  checkConfiguration(kind, config, request)
  const stored = state.storage.collection(kind.collectionName).get(storageKey(request.namespace, request.name))
  const live = stored && kind.fromStorage(stored)
  // The schema of the kind, which determines how each list and map is merged and owned.
  const mergeSchema = mergeSchemaOf(kind)
  // An apply owns the fields that it sets, but not the objects and lists that enclose them.
  const includesParents = false
  const appliedFields = new Set(collectFieldPaths(config, mergeSchema, includesParents).keys())
  const owners = parseManagedFields(live?.metadata.managedFields)
  const isApplierEntry = (owner: ManagedFieldsEntry) =>
    owner.manager === options.fieldManager && owner.operation === 'Apply' && owner.subresource === options.subresource
  const previousEntry = owners.find(isApplierEntry)
  const otherEntries = owners.filter((owner) => !isApplierEntry(owner))
  const pruned = live
    ? pruneUnownedFields(
        mergeConfiguration(live, config, mergeSchema),
        kind,
        previousEntry,
        otherEntries,
        appliedFields,
      )
    : config
  // For kubectl, keep the last-applied-configuration annotation up to date, so that client-side apply still works.
  const merged = options.fieldManager === 'kubectl' ? withLastApplied(pruned, config) : pruned
  // Decode the result as this kind. It is already parsed, so it has no duplicate keys to report.
  const duplicateFields: readonly string[] = []
  const decoded = decodeParsedObject(merged, duplicateFields, kind, options.fieldValidation)
  const applierEntry: ManagedFieldsEntry = {
    manager: options.fieldManager,
    operation: 'Apply',
    apiVersion: apiVersionOf(kind),
    subresource: options.subresource,
    time:
      previousEntry && areSamePaths(previousEntry.fields, appliedFields)
        ? previousEntry.time
        : printApiTimestamp(state.clock.nowMs()),
    fields: appliedFields,
  }
  if (!live) {
    const object = createObject(state, kind, decoded.object, {
      ...request,
      managedFields: printManagedFields([applierEntry]),
    })
    return { object, isCreated: true, warnings: decoded.warnings }
  }
  const difference = diffFields(live, decoded.object, kind)
  const conflicts = findConflicts(otherEntries, difference.changed, appliedFields)
  if (conflicts.length > 0 && !options.isForced) throw applyConflictError(conflicts)
  // The other managers lose ownership of the fields that this apply removes, and of those that a forced apply changes.
  const overwrittenPaths = [...difference.changed].filter((path) => appliedFields.has(path))
  const lostPaths = [...overwrittenPaths, ...difference.removed]
  const managedFields = printManagedFields([
    ...otherEntries.map((owner) => withoutOwnedPaths(owner, lostPaths)),
    applierEntry,
  ])
  const updateOptions = { subresource: options.subresource, isPatch: true, managedFields }
  const object = updateObject(state, kind, live, decoded.object, request, updateOptions)
  return { object, isCreated: false, warnings: decoded.warnings }
}

function checkConfiguration(kind: ApiKind, config: JsonObject, request: WriteRequest): void {
  const metadata = isObject(config['metadata']) ? config['metadata'] : {}
  if (Array.isArray(metadata['managedFields'])) throw badRequest('metadata.managedFields must be nil')
  const [apiVersion, kindName] = [textAt(config, 'apiVersion'), textAt(config, 'kind')]
  const objectName = `${textAt(metadata, 'namespace')}/${request.name}`
  if (apiVersion !== apiVersionOf(kind) || kindName !== kind.kind) {
    // The message has the form `GROUP/VERSION`, in which the core group is empty.
    throw badRequest(`invalid object type: ${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kindName}`)
  }
  checkNameMatchesUrl(config, request.name)
  // COMPAT: an apply that violates the schema gets a 500, regardless of `fieldValidation`.
  const problems = schemaProblems(kind, config)
  if (problems.length === 0) return
  const subject = `${objectName}; ${kind.group}/${kind.version}, Kind=${kind.kind}`
  throw internalError(`failed to create typed patch object (${subject}): ${problems.join('\n')}`)
}

function schemaProblems(kind: ApiKind, config: JsonObject): string[] {
  try {
    return kind.decode(config).unknownFields.map((path) => `.${path}: field not declared in schema`)
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    // The decoder words its errors as Go's encoding/json does. Reword a type mismatch as `.FIELD: expected TYPE`.
    const match = /cannot unmarshal \w+ into Go struct field \w+\.(\S+) of type (\S+)/.exec(error.message)
    return [match ? `.${match[1]}: expected ${match[2]}` : error.message]
  }
}

/** Removes the fields that this manager applied before and that no manager owns now. */
function pruneUnownedFields(
  merged: JsonObject,
  kind: ApiKind,
  previousEntry: ManagedFieldsEntry | undefined,
  otherEntries: readonly ManagedFieldsEntry[],
  appliedFields: ReadonlySet<ManagedFieldPath>,
): JsonObject {
  if (!previousEntry) return merged
  const ownedPaths = [...appliedFields, ...otherEntries.flatMap((owner) => [...owner.fields])]
  // A parent of a field that is kept must be kept too.
  const unownedPaths = [...previousEntry.fields].filter(
    (path) => !ownedPaths.some((keptPath) => keptPath === path || isDescendantPath(keptPath, path)),
  )
  return withoutPaths(merged, unownedPaths, mergeSchemaOf(kind))
}

interface FieldConflict {
  readonly owner: ManagedFieldsEntry
  readonly path: ManagedFieldPath
}

function findConflicts(
  otherEntries: readonly ManagedFieldsEntry[],
  changed: ReadonlySet<ManagedFieldPath>,
  appliedFields: ReadonlySet<ManagedFieldPath>,
): FieldConflict[] {
  return otherEntries.flatMap((owner) =>
    [...owner.fields].filter((path) => changed.has(path) && appliedFields.has(path)).map((path) => ({ owner, path })),
  )
}

function applyConflictError(conflicts: readonly FieldConflict[]): ApiStatusError {
  const causes = conflicts.map(({ owner, path }) => ({
    reason: 'FieldManagerConflict',
    message: `conflict with ${printOwner(owner)}`,
    field: printPath(path),
  }))
  const message = `Apply failed with ${causes.length} conflict${causes.length === 1 ? '' : 's'}: ${printConflicts(conflicts)}`
  return new ApiStatusError({
    code: 409,
    reason: 'Conflict',
    message,
    details: { causes },
  })
}

/** Prints a single conflict on one line, and several as a list of fields for each owner. */
function printConflicts(conflicts: readonly FieldConflict[]): string {
  const [first] = conflicts
  if (first && conflicts.length === 1) return `conflict with ${printOwner(first.owner)}: ${printPath(first.path)}`
  const fieldsByOwner = new Map<string, string[]>()
  for (const { owner, path } of conflicts) {
    const ownerText = printOwner(owner)
    fieldsByOwner.set(ownerText, [...(fieldsByOwner.get(ownerText) ?? []), printPath(path)])
  }
  return [...fieldsByOwner].map(([owner, fields]) => `conflicts with ${owner}:\n- ${fields.join('\n- ')}`).join('\n')
}

function printOwner({ manager, operation, apiVersion, subresource }: ManagedFieldsEntry): string {
  const name = JSON.stringify(manager)
  if (operation === 'Apply') return name
  const sub = subresource === '' ? '' : ` with subresource ${JSON.stringify(subresource)}`
  return `${name}${sub} using ${apiVersion}`
}

/** Formats a path as in conflict messages, such as `.spec.ports[port=80,protocol="TCP"].name`. */
export function printPath(path: ManagedFieldPath): string {
  return pathElements(path)
    .map((element) => {
      if (element.startsWith('f:')) return `.${element.slice(2)}`
      if (element.startsWith('v:')) return `[=${element.slice(2)}]`
      const keys = JSON.parse(element.slice(2)) as { [key: string]: unknown }
      const pairs = Object.entries(keys).map(([key, value]) => `${key}=${JSON.stringify(value)}`)
      return `[${pairs.join(',')}]`
    })
    .join('')
}
