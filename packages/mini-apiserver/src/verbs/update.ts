// Implements the update of an object or its status: checks the resourceVersion, preserves the fields that clients
// cannot change, fills in defaults, validates and stores. PUT, PATCH and server-side apply all end in `updateObject`.

import { deepEqual } from '@kubewire/kube-model'
import {
  type ApiObject,
  copyJson,
  type JsonObject,
  storageKeyOf,
  validateMetaUpdate,
} from '@kubewire/kube-model/internal/api'
import { conflict, type FieldError, internalError, invalidObject, missingResourceVersion } from '../api-status.ts'
import { registerKindsIfCrd } from '../custom/define-custom-kinds.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { hasNamespaceFinalizers } from '../kinds/namespace.ts'
import { type ManagedFieldsEntry, managedFieldsAfterUpdate, parseManagedFields } from '../patch/managed-fields.ts'
import { createWriteContext, type ServerState } from '../server-state.ts'
import { inGoFieldOrder, type WriteRequest } from './create.ts'
import { namespaceMismatchError } from './url-name.ts'

/** Options of `updateObject`. */
export interface UpdateOptions {
  /** The subresource being written, such as `status`, or `''` for the object itself. */
  readonly subresource: string
  /** True for a patch, which may omit the resourceVersion even if the kind requires one in a PUT. */
  readonly isPatch: boolean
  /** The `managedFields` that a server-side apply has computed. If omitted, they are derived from the changes. */
  readonly managedFields?: readonly JsonObject[]
}

/**
 * Replaces an existing object with `body`. The hooks in `kind.strategy` do the kind-specific steps: defaulting,
 * adjusting the update (`prepareUpdate`, `prepareStatus`), validation, and allocating a Service's cluster IPs and node
 * ports.
 *
 * @returns the updated object in the kind's API version, or `old` if nothing changed
 * @throws ApiStatusError
 */
export function updateObject(
  state: ServerState,
  kind: ApiKind,
  old: ApiObject,
  body: JsonObject,
  request: WriteRequest,
  options: UpdateOptions,
): ApiObject {
  const sent = copyJson(body) as ApiObject
  sent.metadata ??= {}
  checkIdentity(sent, old, kind, request, options)
  sent.metadata = mergedMetadata(sent, old)
  const context = createWriteContext(state, request)
  const writer = { manager: request.fieldManager, subresource: options.subresource }
  // Called before `prepareStatus` or `prepareUpdate`, so that the fields they copy or drop do not affect ownership.
  const managedFieldsOf = (next: ApiObject): readonly JsonObject[] =>
    options.managedFields ??
    managedFieldsAfterUpdate(next, old, kind, writer, sentOrStoredOwners(body, old), context.nowMs)
  const throwIfAny = (causes: readonly FieldError[] = []): void => {
    if (causes.length > 0) throw invalidObject(kind.kindInErrors ?? kind, old.metadata.name ?? '', causes)
  }
  const isStatusWrite = options.subresource === 'status'
  // The object to store. The kind's rules modify it in place.
  const next = isStatusWrite ? withStatusOf(old, sent, kind) : sent
  let managedFields: readonly JsonObject[]
  if (isStatusWrite) {
    managedFields = managedFieldsOf(next)
    kind.strategy.prepareStatus?.(next, old, context, sent)
    if (kind.hasGeneration) next.metadata.generation = nextGeneration(next, old, kind)
    throwIfAny([...validateMetaUpdate(next, old, kind), ...(kind.strategy.validateStatus?.(next, context, old) ?? [])])
  } else {
    keepStatus(next, old, kind)
    kind.strategy.setDefaults?.(next, context)
    managedFields = managedFieldsOf(next)
    kind.strategy.prepareUpdate?.(next, old, context)
    // Defaults are filled in again, because `prepareUpdate` may have dropped fields.
    kind.strategy.setDefaults?.(next, context)
    if (kind.hasGeneration) next.metadata.generation = nextGeneration(next, old, kind)
    throwIfAny([...validateMetaUpdate(next, old, kind), ...(kind.strategy.validate?.(next, context, old) ?? [])])
    throwIfAny(kind.strategy.allocate?.(next, context, old))
  }
  next.metadata.managedFields = [...managedFields]
  if (next.metadata.managedFields.length === 0) delete next.metadata.managedFields
  // kube-apiserver returns the fields in the order of the kind's Go struct, and omits empty optional ones.
  return storeOrDelete(state, kind, inGoFieldOrder(next, kind), old, request.isDryRun)
}

// Returns the managed fields to start from. A client can transfer ownership by sending its own entries; if it sends
// none, the stored ones apply.
function sentOrStoredOwners(body: JsonObject, old: ApiObject): readonly ManagedFieldsEntry[] {
  const sentEntries = (body['metadata'] as ApiObject['metadata'] | undefined)?.managedFields
  return parseManagedFields(
    sentEntries !== undefined && sentEntries.length > 0 ? sentEntries : old.metadata.managedFields,
  )
}

/**
 * Stores the updated object, unless nothing changed or this is a dry run. If the object is terminating, and has neither
 * finalizers left nor a grace period, it is deleted instead.
 */
function storeOrDelete(
  state: ServerState,
  kind: ApiKind,
  next: ApiObject,
  old: ApiObject,
  isDryRun: boolean,
): ApiObject {
  if (isUnchanged(next, old)) return old
  const result = { ...next, metadata: { ...next.metadata, resourceVersion: old.metadata.resourceVersion ?? '' } }
  if (isDryRun) return result
  if (isReadyForRemoval(kind, next)) {
    state.storage.remove(kind.collectionName, storageKeyOf(kind.toStorage(old)))
    return result
  }
  const written = kind.fromStorage(state.storage.put(kind.collectionName, kind.toStorage(result)))
  // If the object is a CRD, update the kinds that it defines.
  registerKindsIfCrd(state, written)
  return written
}

/**
 * Throws if the client sent a namespace, uid or resourceVersion other than that of the stored object. Each may be
 * omitted, except that some kinds require the resourceVersion in a PUT.
 */
function checkIdentity(
  sent: ApiObject,
  old: ApiObject,
  kind: ApiKind,
  { namespace }: WriteRequest,
  { isPatch }: UpdateOptions,
): void {
  const { metadata } = sent
  const name = old.metadata.name ?? ''
  if (kind.isNamespaced && (metadata.namespace ?? '') !== '' && metadata.namespace !== namespace) {
    throw namespaceMismatchError()
  }
  const version = metadata.resourceVersion ?? ''
  if (version === '' && kind.requiresResourceVersion && !isPatch) {
    throw missingResourceVersion(kind, name)
  }
  if (metadata.uid && metadata.uid !== old.metadata.uid) {
    const why = `Precondition failed: UID in precondition: ${metadata.uid}, UID in object meta: ${old.metadata.uid}`
    throw conflict(kind, name, why)
  }
  if (!/^[0-9]*$/.test(version))
    throw internalError(`strconv.ParseUint: parsing ${JSON.stringify(version)}: invalid syntax`)
  if (version !== '' && version !== old.metadata.resourceVersion) throw conflict(kind, name)
}

/**
 * Returns the metadata after an update. The client sets the labels, annotations, owner references and finalizers, and
 * the other fields come from the old object. `managedFields` is left out, because the caller computes it.
 */
function mergedMetadata(sent: ApiObject, old: ApiObject): ApiObject['metadata'] {
  const { name, generateName, namespace, uid, generation, creationTimestamp, deletionTimestamp } = old.metadata
  const { deletionGracePeriodSeconds } = old.metadata
  const { labels, annotations, ownerReferences, finalizers } = sent.metadata
  // Only an object without a stored generation takes the client's.
  const keptGeneration = generation ?? sent.metadata.generation
  return {
    ...(name ? { name } : {}),
    ...(generateName ? { generateName } : {}),
    ...(namespace ? { namespace } : {}),
    ...(uid ? { uid } : {}),
    resourceVersion: old.metadata.resourceVersion ?? '',
    ...(keptGeneration === undefined ? {} : { generation: keptGeneration }),
    ...(creationTimestamp ? { creationTimestamp } : {}),
    ...(deletionTimestamp ? { deletionTimestamp } : {}),
    ...(deletionGracePeriodSeconds === undefined ? {} : { deletionGracePeriodSeconds }),
    ...(labels ? { labels } : {}),
    ...(annotations ? { annotations } : {}),
    ...(ownerReferences ? { ownerReferences } : {}),
    ...(finalizers && finalizers.length > 0 ? { finalizers } : {}),
  }
}

// Returns a copy of `old` with the status that the client sent. A built-in kind also takes the sent metadata, so a
// status write can change its labels, for example. A custom kind takes only the status.
function withStatusOf(old: ApiObject, sent: ApiObject, kind: ApiKind): ApiObject {
  const next = copyJson(old)
  if (sent['status'] === undefined) delete next['status']
  else next['status'] = sent['status']
  next.metadata = kind.isCustom ? { ...next.metadata } : sent.metadata
  return next
}

/** Restores the old status if the kind has a status subresource, because only a write to that may change it. */
function keepStatus(next: ApiObject, old: ApiObject, kind: ApiKind): void {
  if (!kind.subresources.some(({ name }) => name === 'status')) return
  if (old['status'] === undefined) delete next['status']
  else next['status'] = copyJson(old['status'])
}

/**
 * Returns the generation after the update, which is one higher if anything outside `metadata` and `status` changed. For
 * some kinds, the labels or annotations count too (`generationAlsoTracks`).
 */
function nextGeneration(next: ApiObject, old: ApiObject, { generationAlsoTracks }: ApiKind): number {
  const content = ({ metadata, status: _status, ...rest }: ApiObject) => ({
    rest,
    trackedMetadata: (generationAlsoTracks && metadata[generationAlsoTracks]) ?? {},
  })
  const before = old.metadata.generation ?? 1
  return deepEqual(content(next), content(old)) ? before : before + 1
}

function isUnchanged(next: ApiObject, old: ApiObject): boolean {
  if (!deepEqual(withoutBookkeeping(next), withoutBookkeeping(old))) return false
  return deepEqual(managedFieldsWithoutTimes(next), managedFieldsWithoutTimes(old))
}

function withoutBookkeeping(object: ApiObject): ApiObject {
  const { managedFields: _managedFields, resourceVersion: _resourceVersion, ...metadata } = object.metadata
  return { ...object, metadata }
}

// Returns the managed fields without their timestamps, which do not count as a change.
function managedFieldsWithoutTimes({ metadata }: ApiObject): JsonObject[] {
  return (metadata.managedFields ?? []).map(({ time: _time, ...entry }) => entry)
}

function isReadyForRemoval(kind: ApiKind, object: ApiObject): boolean {
  const { metadata } = object
  const hasFinalizers =
    kind.collectionName === 'namespaces' ? hasNamespaceFinalizers(object) : (metadata.finalizers ?? []).length > 0
  return metadata.deletionTimestamp !== undefined && !hasFinalizers && (metadata.deletionGracePeriodSeconds ?? 0) === 0
}
