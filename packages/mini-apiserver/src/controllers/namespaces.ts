// The namespace controller, which deletes the contents of a terminating Namespace and then the Namespace itself. Like
// kube-controller-manager, it waits briefly first, so clients can observe the Terminating phase.

import { objectAt, storageKeyOf, textsAt } from '@kubewire/kube-model/internal/api'
import { hasNamespaceFinalizers } from '../kinds/namespace.ts'
import type { ServerState } from '../server-state.ts'
import { deleteObject } from '../verbs/delete.ts'

/** The delay before the first attempt to delete a Namespace's contents, and between further attempts. */
const namespaceDelayMs: number = 1000

/** Starts the controller and returns a function that stops it. */
export function runNamespaceController(state: ServerState): () => void {
  const timerCancellers = new Set<() => void>()
  const scheduleFinalize = (name: string): void => {
    const cancel = state.clock.after(namespaceDelayMs, () => {
      timerCancellers.delete(cancel)
      if (!finalizeNamespace(state, name)) scheduleFinalize(name)
    })
    timerCancellers.add(cancel)
  }
  const unsubscribe = state.storage.collection('namespaces').subscribe(({ key, before, after }) => {
    const startedTerminating =
      before?.metadata.deletionTimestamp === undefined && after?.metadata.deletionTimestamp !== undefined
    if (startedTerminating) scheduleFinalize(key)
  })
  // A rollback can restore a terminating Namespace, and reports no change.
  const stopOnRollBack = state.storage.onRollBack(() => {
    for (const namespace of state.storage.collection('namespaces').list()) {
      if (namespace.metadata.deletionTimestamp !== undefined) scheduleFinalize(storageKeyOf(namespace))
    }
  })
  return () => {
    unsubscribe()
    stopOnRollBack()
    for (const cancel of timerCancellers) cancel()
  }
}

/**
 * Deletes the Namespace's contents, then its `kubernetes` finalizer, and the Namespace itself unless it has other
 * finalizers. Returns false if objects remain in it, for example because of their own finalizers.
 */
function finalizeNamespace(state: ServerState, name: string): boolean {
  const namespace = state.storage.collection('namespaces').get(name)
  if (!namespace || namespace.metadata.deletionTimestamp === undefined) return true
  // With no grace period, Pods do not wait to terminate. `uid` and `resourceVersion` would be preconditions.
  const options = {
    isDryRun: false,
    gracePeriodSeconds: 0,
    uid: undefined,
    resourceVersion: undefined,
    propagationPolicy: undefined,
  }
  let isEmpty = true
  for (const kind of state.kinds.all().filter((candidate) => candidate.isNamespaced)) {
    // Kinds can share a collection, as the core and events.k8s.io Events do, so `fromStorage` converts to this kind.
    const collection = state.storage.collection(kind.collectionName)
    for (const object of collection.list().filter(({ metadata }) => metadata.namespace === name)) {
      deleteObject(state, kind, kind.fromStorage(object), options)
      if (collection.get(storageKeyOf(object))) isEmpty = false
    }
  }
  if (!isEmpty) return false
  const finalizers = textsAt(objectAt(namespace, 'spec'), 'finalizers').filter(
    (finalizer) => finalizer !== 'kubernetes',
  )
  const finalized = { ...namespace, spec: finalizers.length === 0 ? {} : { finalizers } }
  if (hasNamespaceFinalizers(finalized)) state.storage.put('namespaces', finalized)
  else state.storage.remove('namespaces', name)
  return true
}
