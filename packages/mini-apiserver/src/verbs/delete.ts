// Implements delete for the request handlers and the controllers, with preconditions, grace periods, finalizers and the
// Terminating phase of Namespaces. `kind.toStorage` and `kind.fromStorage` convert an object to and from its stored
// form, which for most kinds is the object itself.

import { deepEqual } from '@kubewire/kube-model'
import {
  type ApiObject,
  copyJson,
  type JsonObject,
  printApiTimestamp,
  storageKeyOf,
} from '@kubewire/kube-model/internal/api'
import { ApiStatusError, forbidden, resourceDetails } from '../api-status.ts'
import { removeKindsIfCrd } from '../custom/define-custom-kinds.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import type { DeleteOptions } from '../request/write-options.ts'
import type { ServerState } from '../server-state.ts'

/**
 * Deletes an object. A Namespace, or an object with finalizers or a grace period, is only marked as terminating.
 *
 * @returns the response body: the object if it was only marked, or if its kind has `deleteReturnsObject` (as Pod does),
 * and otherwise a `Status`
 */
export function deleteObject(state: ServerState, kind: ApiKind, object: ApiObject, options: DeleteOptions): JsonObject {
  checkPreconditions(kind, object, options)
  if (kind.collectionName === 'namespaces') return deleteNamespace(state, kind, object, options)
  const graceSeconds = graceSecondsOf(kind, object, options)
  const finalizers = finalizersForPolicy(object, options.propagationPolicy)
  if (graceSeconds > 0 || finalizers.length > 0) {
    if (isRedundantDelete(object, graceSeconds, finalizers)) return object
    const withFinalizers =
      finalizers.length === 0 ? object : { ...object, metadata: { ...object.metadata, finalizers } }
    return markTerminating(state, kind, withFinalizers, graceSeconds, options)
  }
  if (options.isDryRun) return responseBody(kind, object)
  // COMPAT: when a scheduled Pod is deleted immediately, watchers first see it marked with a grace period of 0.
  // The response shows it in that state too.
  if (isScheduledPod(kind, object)) {
    const marked = markTerminating(state, kind, object, 0, options)
    removeFromStorage(state, kind, object)
    return responseBody(kind, marked)
  }
  // A response that contains the object uses the removed copy, because that has the resourceVersion of the deletion.
  const removed = removeFromStorage(state, kind, object) ?? object
  return responseBody(kind, kind.deleteReturnsObject ? removed : object)
}

/** Removes an object from storage, ignoring finalizers and grace periods. */
export function removeFromStorage(state: ServerState, kind: ApiKind, object: ApiObject): ApiObject | undefined {
  const removed = state.storage.remove(kind.collectionName, storageKeyOf(kind.toStorage(object)))
  // If the object is a CRD, stop serving its kinds.
  removeKindsIfCrd(state, object)
  return removed && kind.fromStorage(removed)
}

/** The finalizer that keeps an owner until the garbage collector has orphaned its dependents. */
export const orphanFinalizer = 'orphan'
/** The finalizer that keeps an owner until its dependents are deleted. */
export const foregroundFinalizer = 'foregroundDeletion'

// Returns the object's finalizers, adjusted for the propagation policy. Source: apiserver 0.37
// `registry/generic/registry/store.go`, deletionFinalizersForGarbageCollection.
function finalizersForPolicy({ metadata }: ApiObject, policy: string | undefined): string[] {
  const currentFinalizers = metadata.finalizers ?? []
  if (policy === undefined) return currentFinalizers
  const others = currentFinalizers.filter(
    (finalizer) => finalizer !== orphanFinalizer && finalizer !== foregroundFinalizer,
  )
  if (policy === 'Background') return others
  return [...others, policy === 'Orphan' ? orphanFinalizer : foregroundFinalizer]
}

/** Reports whether a delete is a repeated one that neither shortens the grace period nor changes the finalizers. */
function isRedundantDelete({ metadata }: ApiObject, graceSeconds: number, finalizers: readonly string[]): boolean {
  return (
    metadata.deletionTimestamp !== undefined &&
    (metadata.deletionGracePeriodSeconds ?? 0) <= graceSeconds &&
    deepEqual(finalizers, metadata.finalizers ?? [])
  )
}

function responseBody(kind: ApiKind, object: ApiObject): JsonObject {
  if (kind.deleteReturnsObject) return object
  const { name = '', uid } = object.metadata
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: { ...resourceDetails(kind, name), ...(uid ? { uid } : {}) },
  }
}

/** Marks an object as terminating by setting its `deletionTimestamp` and grace period. */
function markTerminating(
  state: ServerState,
  kind: ApiKind,
  object: ApiObject,
  graceSeconds: number,
  { isDryRun }: DeleteOptions,
): ApiObject {
  const marked = copyJson(object)
  marked.metadata = {
    ...marked.metadata,
    deletionTimestamp: printApiTimestamp(state.clock.nowMs() + graceSeconds * 1000),
    deletionGracePeriodSeconds: graceSeconds,
  }
  if (kind.hasGeneration && object.metadata.deletionTimestamp === undefined) {
    marked.metadata.generation = (object.metadata.generation ?? 0) + 1
  }
  return isDryRun ? marked : kind.fromStorage(state.storage.put(kind.collectionName, kind.toStorage(marked)))
}

function isScheduledPod(kind: ApiKind, object: ApiObject): boolean {
  const spec = object['spec'] as JsonObject | undefined
  return kind.collectionName === 'pods' && typeof spec?.['nodeName'] === 'string' && spec['nodeName'] !== ''
}

/** Returns the grace period in seconds. Only a Pod that is scheduled and has not finished gets one. */
function graceSecondsOf(kind: ApiKind, object: ApiObject, { gracePeriodSeconds }: DeleteOptions): number {
  if (!isScheduledPod(kind, object)) return 0
  const status = object['status'] as JsonObject | undefined
  if (status?.['phase'] === 'Failed' || status?.['phase'] === 'Succeeded') return 0
  const spec = object['spec'] as JsonObject
  // 30 seconds is the Kubernetes default of `terminationGracePeriodSeconds`.
  const defaultGrace =
    typeof spec['terminationGracePeriodSeconds'] === 'number' ? spec['terminationGracePeriodSeconds'] : 30
  return Math.max(0, gracePeriodSeconds ?? defaultGrace)
}

const protectedNamespaces = new Set(['default', 'kube-system', 'kube-public'])

/** Marks a Namespace as terminating. The namespace controller then deletes its contents, and finally the Namespace. */
function deleteNamespace(state: ServerState, kind: ApiKind, object: ApiObject, options: DeleteOptions): JsonObject {
  const name = object.metadata.name ?? ''
  if (protectedNamespaces.has(name)) throw forbidden(kind, name, 'this namespace may not be deleted')
  if (object.metadata.deletionTimestamp !== undefined) return object
  const marked = copyJson(object)
  marked.metadata = { ...marked.metadata, deletionTimestamp: printApiTimestamp(state.clock.nowMs()) }
  marked['status'] = { ...(marked['status'] as JsonObject), phase: 'Terminating' }
  return options.isDryRun ? marked : state.storage.put(kind.collectionName, marked)
}

function checkPreconditions(kind: ApiKind, { metadata }: ApiObject, { uid, resourceVersion }: DeleteOptions): void {
  const name = metadata.name ?? ''
  if (uid !== undefined && uid !== metadata.uid) {
    throw preconditionFailed(
      kind,
      name,
      `the UID in the precondition (${uid}) does not match the UID in record (${metadata.uid}). The object might have been deleted and then recreated`,
    )
  }
  if (resourceVersion !== undefined && resourceVersion !== metadata.resourceVersion) {
    throw preconditionFailed(
      kind,
      name,
      `the ResourceVersion in the precondition (${resourceVersion}) does not match the ResourceVersion in record (${metadata.resourceVersion}). The object might have been modified`,
    )
  }
}

// Creates the 409 error for a failed precondition.
// COMPAT: kube-apiserver names the kind here (`Pod`), whereas its other conflict errors name the resource (`pods`).
function preconditionFailed(kind: ApiKind, name: string, detail: string): ApiStatusError {
  const qualifiedKind = kind.group === '' ? kind.kind : `${kind.kind}.${kind.group}`
  return new ApiStatusError({
    code: 409,
    reason: 'Conflict',
    message: `Operation cannot be fulfilled on ${qualifiedKind} "${name}": ${detail}`,
    details: { name, ...(kind.group === '' ? {} : { group: kind.group }), kind: kind.kind },
  })
}
