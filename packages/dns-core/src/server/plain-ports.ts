// An offline implementation of `Ports`, the interface through which plugins do I/O, for the CLI, tests and examples. It
// has a fixed clock, files from a map, and a snapshot of Kubernetes objects instead of an API server. The functions at
// the end of the file apply a watch's selectors to those objects, as the API server would.

import {
  type ClusterSnapshot,
  emptySnapshot,
  type KubeObject,
  matchesSelector,
  type Problem,
  parseSelector,
} from '@kubewire/kube-model'
import { skippedObjectErrors } from '@kubewire/kube-model/internal'
import type { Ports } from '../chain/ports.ts'
import { importedServiceLabel } from '../kube/cluster-objects.ts'
import type { WatchedKind, WatchRequest } from '../kube/cluster-view.ts'
import type { ZoneIndex } from '../kube/zone-index.ts'
import { fillSink } from './plain-objects.ts'
import { unansweredServices } from './unanswered.ts'

/** The objects, files, addresses and time that `plainPorts` provides. */
export interface PlainWorld {
  /** The cluster's objects, from `snapshotOf` or `manifestSnapshot`. The default is none. */
  readonly snapshot?: ClusterSnapshot | undefined
  /** Objects of kinds that a snapshot does not contain, such as custom resources, for plugins that watch them. */
  readonly objects?: readonly KubeObject[] | undefined
  /** The fixed time in milliseconds since the epoch, from which SOA serials are derived. The default is 0. */
  readonly nowMs?: number | undefined
  /** The server's own addresses, used for the NS records of the cluster's zone. The default is none. */
  readonly localAddresses?: readonly string[] | undefined
  /** The contents of files, by path. */
  readonly files?: { readonly [path: string]: string } | undefined
}

/**
 * Returns `Ports` for offline use: a fixed snapshot, files from a map, a stopped clock and no network. `problems` names
 * the objects that get no records, such as a Service without its Namespace.
 */
export function plainPorts(fixture: PlainWorld = {}): Ports & { readonly problems?: readonly Problem[] } {
  const { snapshot = emptySnapshot } = fixture
  return { problems: [...skippedObjectErrors(snapshot), ...unansweredServices(snapshot)], ...offlinePorts(fixture) }
}

/** Like `plainPorts`, but does not check the objects for problems. */
export function offlinePorts(fixture: PlainWorld): Ports {
  const { snapshot = emptySnapshot, nowMs = 0, localAddresses = [], files = {} } = fixture
  return {
    nowMs: () => nowMs,
    random: () => 0,
    log: () => {},
    metrics: { add: () => {}, counter: () => ({ value: 0 }), set: () => {}, observe: () => {} },
    // Timers never fire. The returned function would cancel one.
    schedule: () => () => {},
    readFile: (path) => (Object.hasOwn(files, path) ? files[path] : undefined),
    // A stamp identifies a version of a file. These files never change, so it is constant.
    fileStamp: (path) => (Object.hasOwn(files, path) ? '' : undefined),
    listDirectory: () => [],
    // Fills the kubernetes plugin's index once. No further events follow.
    watchCluster(request, index) {
      for (const [kind, object] of watchedObjects(snapshot, request)) {
        const { namespace = '', name = '' } = object.metadata ?? {}
        index.apply({ kind, namespace, name, object }, nowMs)
      }
      index.markSynced()
      return { close: () => {} }
    },
    // Delivers the objects of one resource, also once, to any other plugin that watches them.
    watchObjects(resource, sink) {
      fillSink(resource, sink, snapshot, fixture.objects)
      return { close: () => {} }
    },
    hostAddresses: () => [],
    // Every query to an upstream fails.
    exchange: () => Promise.resolve({ kind: 'error', error: 'no network', isTimeout: false, wasCached: false }),
    // The `loop` plugin's probe queries are never sent.
    probeLoop: () => () => {},
    localAddresses: () => localAddresses,
    hostName: () => 'localhost',
    fatal: (message) => {
      throw new Error(message)
    },
  }
}

/**
 * The field of a snapshot that holds the objects of each watched kind. An `ImportedSlice` is an EndpointSlice of a
 * ServiceImport, which has the label `multicluster.kubernetes.io/service-name` (`importedServiceLabel`).
 */
export const watchedCollections: ReadonlyMap<WatchedKind, keyof ClusterSnapshot> = new Map([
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
  for (const [kind, collection] of watchedCollections) {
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
