// Implements server-side apply (structured-merge-diff `Updater.Apply`). The configuration is merged into the live
// object. Fields that the manager applied before but now omits are removed, unless another manager owns them. Changing
// a field that another manager owns is a conflict, unless the apply is forced.

import {
  type ApiObject,
  isObject,
  type JsonObject,
  printApiTimestamp,
  storageKey,
  textAt,
} from '@kubewire/kube-model/internal/api'
import { badRequest, internalError } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { apiVersionOf } from '../kinds/kind-registry.ts'
import { mergeConfiguration, withoutPaths } from '../patch/apply-merge.ts'
import { collectFieldPaths, isDescendantPath, type ManagedFieldPath } from '../patch/field-paths.ts'
import { withLastApplied } from '../patch/last-applied.ts'
import {
  areSamePaths,
  diffFields,
  type FieldDifference,
  type ManagedFieldsEntry,
  mergeSchemaOf,
  parseManagedFields,
  printManagedFields,
  withoutOwnedPaths,
} from '../patch/managed-fields.ts'
import { decodeParsedObject } from '../request/decode-body.ts'
import type { WriteOptions } from '../request/write-options.ts'
import { DecodeError } from '../schema/decode-errors.ts'
import type { ServerState } from '../server-state.ts'
import { applyConflictError, findConflicts } from './apply-conflicts.ts'
import { createObject, type WriteRequest } from './create.ts'
import { parseApplyBody } from './patch.ts'
import { updateObject } from './update.ts'
import { checkNameMatchesUrl } from './url-name.ts'

/** The outcome of an apply. */
export interface ServerSideApplyResult {
  readonly object: ApiObject
  readonly isCreated: boolean
  readonly warnings: readonly string[]
}

type ApplyOptions = WriteOptions & { readonly subresource: string }

/** Who owns which fields, from the point of view of the manager that applies. */
interface Ownership {
  /** The fields that this apply sets. */
  readonly appliedFields: ReadonlySet<ManagedFieldPath>
  /** The entry of `metadata.managedFields` from this manager's previous apply, if there was one. */
  readonly previousEntry: ManagedFieldsEntry | undefined
  /** All other entries of `metadata.managedFields`. */
  readonly otherEntries: readonly ManagedFieldsEntry[]
}

/** Applies a configuration, creating the object if necessary. Throws kube-apiserver's 400, 409, 422 or 500 error. */
export function applyObject(
  state: ServerState,
  kind: ApiKind,
  body: Uint8Array,
  request: WriteRequest,
  options: ApplyOptions,
): ServerSideApplyResult {
  const { config, duplicates } = parseApplyBody(body)
  checkConfiguration(kind, config, request)
  const stored = state.storage.collection(kind.collectionName).get(storageKey(request.namespace, request.name))
  const live = stored && kind.fromStorage(stored)
  const ownership = ownershipOf(kind, config, live, options)
  const merged = mergeAndPrune(kind, config, live, ownership, options)
  const { object, warnings } = decodeParsedObject(merged, duplicates, kind, options.fieldValidation)
  const applierEntry = buildApplierEntry(state, kind, ownership, options)
  if (!live) {
    const createRequest = { ...request, managedFields: printManagedFields([applierEntry]) }
    return { object: createObject(state, kind, object, createRequest), isCreated: true, warnings }
  }
  const otherEntries = takeOverFields(diffFields(live, object, kind), ownership, options)
  const managedFields = printManagedFields([...otherEntries, applierEntry])
  const updateOptions = { subresource: options.subresource, isPatch: true, managedFields }
  return { object: updateObject(state, kind, live, object, request, updateOptions), isCreated: false, warnings }
}

function ownershipOf(kind: ApiKind, config: JsonObject, live: ApiObject | undefined, options: ApplyOptions): Ownership {
  // An apply owns the fields that it sets, but not the objects and lists that enclose them.
  const includesParents = false
  const appliedFields = new Set(collectFieldPaths(config, mergeSchemaOf(kind), includesParents).keys())
  const entries = parseManagedFields(live?.metadata.managedFields)
  const isApplierEntry = (entry: ManagedFieldsEntry): boolean =>
    entry.manager === options.fieldManager && entry.operation === 'Apply' && entry.subresource === options.subresource
  return {
    appliedFields,
    previousEntry: entries.find(isApplierEntry),
    otherEntries: entries.filter((entry) => !isApplierEntry(entry)),
  }
}

/** Returns the object as the apply leaves it, before defaults and validation. */
function mergeAndPrune(
  kind: ApiKind,
  config: JsonObject,
  live: ApiObject | undefined,
  ownership: Ownership,
  { fieldManager }: ApplyOptions,
): JsonObject {
  const merged = live
    ? pruneUnownedFields(mergeConfiguration(live, config, mergeSchemaOf(kind)), kind, ownership)
    : config
  // For kubectl, keep the last-applied-configuration annotation up to date, so that client-side apply still works.
  return fieldManager === 'kubectl' ? withLastApplied(merged, config) : merged
}

/** Returns this manager's new entry of `metadata.managedFields`. Its time changes only if its set of fields does. */
function buildApplierEntry(
  state: ServerState,
  kind: ApiKind,
  { appliedFields, previousEntry }: Ownership,
  options: ApplyOptions,
): ManagedFieldsEntry {
  const hasSameFields = previousEntry !== undefined && areSamePaths(previousEntry.fields, appliedFields)
  return {
    manager: options.fieldManager,
    operation: 'Apply',
    apiVersion: apiVersionOf(kind),
    subresource: options.subresource,
    time: hasSameFields ? previousEntry.time : printApiTimestamp(state.clock.nowMs()),
    fields: appliedFields,
  }
}

/**
 * Returns the other managers' entries without the fields that this apply changes or removes. Changing one of their
 * fields throws a 409 error, unless the apply is forced.
 */
function takeOverFields(
  { changed, removed }: FieldDifference,
  { appliedFields, otherEntries }: Ownership,
  { isForced }: ApplyOptions,
): ManagedFieldsEntry[] {
  const conflicts = findConflicts(otherEntries, changed, appliedFields)
  if (conflicts.length > 0 && !isForced) throw applyConflictError(conflicts)
  const overwrittenPaths = [...changed].filter((path) => appliedFields.has(path))
  const lostPaths = [...overwrittenPaths, ...removed]
  return otherEntries.map((entry) => withoutOwnedPaths(entry, lostPaths))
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
  { appliedFields, previousEntry, otherEntries }: Ownership,
): JsonObject {
  if (!previousEntry) return merged
  const ownedPaths = [...appliedFields, ...otherEntries.flatMap((owner) => [...owner.fields])]
  // A parent of a field that is kept must be kept too.
  const unownedPaths = [...previousEntry.fields].filter(
    (path) => !ownedPaths.some((keptPath) => keptPath === path || isDescendantPath(keptPath, path)),
  )
  return withoutPaths(merged, unownedPaths, mergeSchemaOf(kind))
}
