// Simulates watches offline: feeds a fixed set of objects to the sink (the receiver of watch events) that a plugin
// passes to `Ports.watchObjects`. `plainPorts` and the test-case runner use it.

import { type ClusterSnapshot, type KubeObject, keyOf, matchesSelector, parseSelector } from '@kubewire/kube-model'
import type { ObjectSink } from '../chain/ports.ts'
import { collectionNameOf } from '../extension/watched-kinds.ts'
import type { WatchedResource } from '../kube/cluster-view.ts'

/**
 * Feeds a resource's objects to a sink and marks it synced. If `ClusterSnapshot` has no collection for the kind, the
 * objects come from `otherObjects`. If that is `undefined` too, the sink never syncs.
 */
export function fillSink(
  resource: WatchedResource,
  sink: ObjectSink,
  snapshot: ClusterSnapshot,
  otherObjects: Iterable<KubeObject> | undefined,
): void {
  const name = collectionNameOf(resource) as keyof ClusterSnapshot | undefined
  let objects: Iterable<KubeObject>
  if (name !== undefined) objects = snapshot[name] ?? []
  else if (otherObjects !== undefined) objects = [...otherObjects].filter((object) => isOfResource(resource, object))
  else return
  for (const object of objects) applyToSink(resource, sink, keyOf(object), object)
  sink.markSynced()
}

/** Reports whether an object has the resource's kind and, if it has an `apiVersion`, its API group. */
export function isOfResource({ kind, group }: WatchedResource, object: KubeObject): boolean {
  if (object.kind !== kind) return false
  if (object.apiVersion === undefined) return true
  // `apiVersion` is `GROUP/VERSION`, or only `VERSION` for the core group.
  const objectGroup = object.apiVersion.split('/').at(-2) ?? ''
  return objectGroup === group
}

/**
 * Passes a change to a sink as a watch would: an object outside the namespace or selector is deleted. The sink gets a
 * copy, because it freezes its objects.
 */
export function applyToSink(resource: WatchedResource, sink: ObjectSink, key: string, object?: KubeObject): void {
  const { namespace, labels } = object?.metadata ?? {}
  const isInScope =
    (resource.namespace === '' || resource.namespace === namespace) &&
    matchesSelector(parseSelector(resource.labelSelector) ?? [], labels)
  const copy = isInScope ? structuredClone(object) : undefined
  sink.apply(key, copy && resource.trim ? resource.trim.apply(copy) : copy)
}
