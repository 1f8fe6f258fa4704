// Selects the Kubernetes objects that the kubernetes plugin's watches would receive, by applying their label and field
// selectors as the API server would. Code that runs the plugin without a cluster uses it to fill the plugin's index
// from a snapshot, a fixed set of objects.

import { type ClusterSnapshot, type KubeObject, matchesSelector, parseSelector } from '@kubewire/kube-model'
import { importedServiceLabel } from '../kube/cluster-objects.ts'
import type { WatchedKind, WatchRequest } from '../kube/cluster-view.ts'
import type { ZoneIndex } from '../kube/zone-index.ts'

/**
 * The field of a snapshot that holds the objects of each watched kind. An `ImportedSlice` is an EndpointSlice of a
 * ServiceImport, which has the label `multicluster.kubernetes.io/service-name` (`importedServiceLabel`).
 */
export const snapshotFieldByKind: ReadonlyMap<WatchedKind, keyof ClusterSnapshot> = new Map([
  ['Namespace', 'namespaces'],
  ['Service', 'services'],
  ['EndpointSlice', 'endpointSlices'],
  ['Pod', 'pods'],
  ['ServiceImport', 'serviceImports'],
  ['ImportedSlice', 'endpointSlices'],
])

/** Returns the objects of a snapshot that a watch request selects, each with its kind. */
export function watchedObjects(snapshot: ClusterSnapshot, request: WatchRequest): [WatchedKind, KubeObject][] {
  const watched: [WatchedKind, KubeObject][] = []
  for (const [kind, collection] of snapshotFieldByKind) {
    for (const object of snapshot[collection]) if (isWatched(request, kind, object)) watched.push([kind, object])
  }
  return watched
}

/** Reports whether an object matches the selectors of a watch, as the API server would decide. */
export function isWatched(request: WatchRequest, kind: WatchedKind, object: KubeObject): boolean {
  const scope = request.kinds[kind]
  if (scope === undefined) return false
  const labels = object.metadata?.labels
  if (kind === 'ImportedSlice' && labels?.[importedServiceLabel] === undefined) return false
  const phase = (object as { readonly status?: { readonly phase?: string } }).status?.phase
  // The only field selector in use excludes Pod phases, so a substring test is enough.
  if (kind === 'Pod' && scope.fieldSelector.includes(`status.phase!=${phase}`)) return false
  return matchesSelector(parseSelector(scope.labelSelector) ?? [], labels)
}

/**
 * Applies one change to the kubernetes plugin's index, if the request watches that kind. A `change` without `object` is
 * a deletion. An object that does not match the request's selectors is also removed from the index.
 */
export function applyObject(
  index: ZoneIndex,
  request: WatchRequest,
  kind: WatchedKind,
  change: { readonly namespace: string; readonly name: string; readonly object?: KubeObject },
  nowMs: number,
): void {
  if (request.kinds[kind] === undefined) return
  const { namespace, name, object } = change
  const isSelected = object !== undefined && isWatched(request, kind, object)
  index.apply(isSelected ? { kind, namespace, name, object } : { kind, namespace, name }, nowMs)
}
