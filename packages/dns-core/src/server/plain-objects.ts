// Feeds plugins that read the cluster without an API server.

import { type ClusterSnapshot, type KubeObject, keyOf, matchesSelector, parseSelector } from '@kubewire/kube-model'
import type { ObjectSink } from '../chain/plugin.ts'
import { collectionNameOf } from '../extension/watched-kinds.ts'
import type { WatchedResource } from '../kube/cluster-view.ts'

/** A kind that a snapshot does not hold comes from `others`. Without those it is unknown, so it never syncs. */
export function fillSink(
  resource: WatchedResource,
  sink: ObjectSink,
  snapshot: ClusterSnapshot,
  others: Iterable<KubeObject> | undefined,
): void {
  const name = collectionNameOf(resource) as keyof ClusterSnapshot | undefined
  const objects: Iterable<KubeObject> | undefined =
    name === undefined
      ? others && [...others].filter((object) => isOfResource(resource, object))
      : (snapshot[name] ?? [])
  if (objects === undefined) return
  for (const object of objects) applyToSink(resource, sink, keyOf(object), object)
  sink.markSynced()
}

/** Whether an object has the resource's kind, and no other API group. */
export function isOfResource({ kind, group }: WatchedResource, object: KubeObject): boolean {
  return (
    object.kind === kind && (object.apiVersion === undefined || (object.apiVersion.split('/').at(-2) ?? '') === group)
  )
}

/** An object outside the scope is removed, as the API server would report it. The sink gets a copy, which it freezes. */
export function applyToSink(resource: WatchedResource, sink: ObjectSink, key: string, object?: KubeObject): void {
  const { namespace, labels } = object?.metadata ?? {}
  const isInScope =
    (resource.namespace === '' || resource.namespace === namespace) &&
    matchesSelector(parseSelector(resource.labelSelector) ?? [], labels)
  const copy = isInScope ? structuredClone(object) : undefined
  sink.apply(key, copy && resource.trim ? resource.trim.apply(copy) : copy)
}
