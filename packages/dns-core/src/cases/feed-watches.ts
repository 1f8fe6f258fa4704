// Plays the API server's part for library-bench.ts, by passing the objects of a DNS test case to the plugins that watch
// them. The kubernetes plugin receives objects in its `ZoneIndex`, from which it answers queries. Any other plugin
// receives them through callbacks, an `ObjectSink`.

import { type KubeObject, objectKey, snapshotOf } from '@kubewire/kube-model'
import type { ObjectSink } from '../chain/ports.ts'
import type { WatchedKind, WatchedResource, WatchRequest } from '../kube/cluster-view.ts'
import type { ZoneIndex } from '../kube/zone-index.ts'
import { isOfResource, simulateWatchEvent } from '../server/plain-objects.ts'
import { applyObject, isWatched, watchedObjects } from '../server/watch-selection.ts'

/** The watch of one kubernetes plugin: which objects it wants, and the index of DNS names that they are fed into. */
export interface IndexWatch {
  readonly request: WatchRequest
  readonly index: ZoneIndex
}

/** A created or updated object or, without `object`, a deletion. */
export interface ObjectChange {
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly object?: KubeObject
}

/** Simulates the initial list: adds the objects that `request` selects to the index, and marks it as synced. */
export function fillIndex(request: WatchRequest, index: ZoneIndex, objects: Iterable<KubeObject>, nowMs: number): void {
  for (const [kind, object] of watchedObjects(snapshotOf(objects), request)) {
    const { namespace = '', name = '' } = object.metadata ?? {}
    index.apply({ kind, namespace, name, object }, nowMs)
  }
  index.markSynced()
}

/** Sends a change to each sink that watches the kind of the changed object. */
export function updateSinks(sinks: ReadonlyMap<ObjectSink, WatchedResource>, change: ObjectChange): void {
  const { kind, namespace, name, object } = change
  for (const [sink, resource] of sinks) {
    if (isOfResource(resource, object ?? { kind }))
      simulateWatchEvent(resource, sink, objectKey(namespace, name), object)
  }
}

/** Applies a change to the index of each kubernetes plugin. */
export function updateIndexes(watches: readonly IndexWatch[], change: ObjectChange, nowMs: number): void {
  const { kind, namespace, name, object } = change
  for (const { request, index } of watches) {
    for (const watchedKind of watchedKindsOf(kind)) {
      // An object that the watch does not select is applied as a deletion, because it may have been selected before.
      const isSelected = object !== undefined && isWatched(request, watchedKind, object)
      applyObject(index, request, watchedKind, isSelected ? { namespace, name, object } : { namespace, name }, nowMs)
    }
  }
}

/** Returns the kinds under which the kubernetes plugin may index an object of this Kubernetes kind. */
function watchedKindsOf(kind: string): readonly WatchedKind[] {
  // An `ImportedSlice` is an EndpointSlice of a multicluster ServiceImport. `isWatched` tells the two apart by labels.
  if (kind === 'EndpointSlice') return ['EndpointSlice', 'ImportedSlice']
  const indexedKinds: readonly string[] = ['Service', 'Namespace', 'Pod', 'ServiceImport']
  return indexedKinds.includes(kind) ? [kind as WatchedKind] : []
}
