// Simulates Kubernetes watches, so that plugins can run without an API server, for example in tests. A plugin that
// watches a resource supplies a "sink", which receives the watch events. This file feeds it objects from memory.

import { type ClusterSnapshot, type KubeObject, keyOf, matchesSelector, parseSelector } from '@kubewire/kube-model'
import { gatewayKindOf } from '@kubewire/kube-model/gateway'
import type { ObjectSink } from '../chain/ports.ts'
import { collectionNameOf } from '../extension/watched-kinds.ts'
import type { WatchedResource } from '../kube/cluster-view.ts'

/**
 * Simulates the initial list of a watch: passes a resource's objects to a sink, and marks the sink as synced.
 *
 * The objects come from `snapshot` if the `ClusterSnapshot` type has a field for their kind, such as `services`. Other
 * kinds come from `otherObjects`. If that is needed but `undefined`, the sink gets nothing and is not marked as synced.
 * A kind of the Gateway API comes from `snapshot` if that has its collection, and otherwise from `otherObjects`.
 */
export function fillSink(
  resource: WatchedResource,
  sink: ObjectSink,
  snapshot: ClusterSnapshot,
  otherObjects: Iterable<KubeObject> | undefined,
): void {
  const snapshotField = collectionNameOf(resource) as keyof ClusterSnapshot | undefined
  let objects: Iterable<KubeObject>
  if (snapshotField !== undefined)
    objects = snapshot[snapshotField] ?? [...(otherObjects ?? [])].filter((one) => gatewayKindOf(one) === resource.kind)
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
 * Simulates one watch event. The sink sees a deletion if `object` is absent, or does not match the resource's namespace
 * or label selector. Otherwise it gets a copy, because it freezes its objects. If the resource has a `trim`, the sink
 * gets the result of its `apply` method instead, which drops data that the plugin does not need.
 */
export function applyToSink(resource: WatchedResource, sink: ObjectSink, key: string, object?: KubeObject): void {
  const { namespace, labels } = object?.metadata ?? {}
  // An empty `resource.namespace` means all namespaces.
  const isInScope =
    (resource.namespace === '' || resource.namespace === namespace) &&
    matchesSelector(parseSelector(resource.labelSelector) ?? [], labels)
  const copy = isInScope ? structuredClone(object) : undefined
  sink.apply(key, copy && resource.trim ? resource.trim.apply(copy) : copy)
}
