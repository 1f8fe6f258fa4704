// Runs the watches of a `kubernetes` plugin, and applies their events to the zone index, from which the plugin answers
// queries. There is no informer cache in between: the index keeps the fields that DNS needs, and this file keeps only
// object keys, to detect deletions after a relist.

import type { Log } from '@kubewire/daemon-kit'
import { pagedListOptions, reportWatchFailures } from '@kubewire/daemon-kit/internal'
import type { MetricsPort, WatchedKind, WatchRequest, ZoneIndex } from '@kubewire/dns-core'
import { type ErrorBoundary, programmingLatency, triggerTimeMs } from '@kubewire/dns-core/internal'
import { type Cluster, type Resource, watchResource } from '@kubewire/informer'
import { EndpointSlices, Namespaces, Pods, ServiceImports, Services } from '@kubewire/informer/resources'
import type { KubeObject } from '@kubewire/kube-model'
import type { Subscription } from 'rxjs'

const resources: { readonly [kind in WatchedKind]: Resource<never> } = {
  Service: Services as Resource<never>,
  EndpointSlice: EndpointSlices as Resource<never>,
  Namespace: Namespaces as Resource<never>,
  Pod: Pods as Resource<never>,
  ServiceImport: ServiceImports as Resource<never>,
  // The EndpointSlices that multicluster Services import from other clusters.
  ImportedSlice: EndpointSlices as Resource<never>,
}

/** Where the watches report to. `boundary` counts and logs unexpected exceptions. */
export interface WatchReporters {
  readonly log: Pick<Log, 'info' | 'warn'>
  readonly metrics: MetricsPort
  readonly boundary: ErrorBoundary
}

/**
 * Watches every kind in `request` until closed. Marks the index as synced once the initial list of every kind has been
 * applied.
 */
export function watchCluster(
  cluster: Cluster,
  request: WatchRequest,
  index: ZoneIndex,
  reporters: WatchReporters,
): { close(): void } {
  const kinds = Object.keys(request.kinds) as WatchedKind[]
  const unsynced = new Set(kinds)
  const subscriptions: Subscription[] = kinds.map((kind) =>
    watchKind(cluster, kind, request, index, reporters, () => {
      unsynced.delete(kind)
      if (unsynced.size > 0 || index.hasSynced()) return
      index.markSynced()
      reporters.log.info('plugin/kubernetes: synced with the Kubernetes API')
    }),
  )
  return {
    close() {
      for (const subscription of subscriptions) subscription.unsubscribe()
    },
  }
}

interface IndexedObject {
  readonly namespace: string
  readonly name: string
  /** When the last change of an EndpointSlice was triggered. */
  readonly triggerMs: number | undefined
}

/** Watches one kind and applies its events to the index. Calls `onSynced` after each complete list. */
function watchKind(
  cluster: Cluster,
  kind: WatchedKind,
  request: WatchRequest,
  index: ZoneIndex,
  { log, metrics, boundary }: WatchReporters,
  onSynced: () => void,
): Subscription {
  const { labelSelector = '', fieldSelector = '' } = request.kinds[kind] ?? {}
  const selectedSource = cluster.source<KubeObject>(resources[kind] as Resource<KubeObject>, {
    ...(labelSelector === '' ? {} : { labelSelector }),
    ...(fieldSelector === '' ? {} : { fieldSelector }),
  })
  // The objects that are in the index, by `namespace/name`.
  const indexedObjects = new Map<string, IndexedObject>()
  let hasListed = false
  // The keys received since the latest list began. An indexed object that the complete list lacks has been deleted.
  let listedKeys = new Set<string>()
  const apply = (object: KubeObject, isListed: boolean): void => {
    const { namespace = '', name = '' } = object.metadata ?? {}
    const key = `${namespace}/${name}`
    const triggerMs = kind === 'EndpointSlice' ? triggerTimeMs(object) : undefined
    // The first list has old changes, and a relist repeats them. Changes within one second share a trigger time.
    const isNewChange = !isListed || (hasListed && triggerMs !== indexedObjects.get(key)?.triggerMs)
    indexedObjects.set(key, { namespace, name, triggerMs })
    try {
      index.apply({ kind, namespace, name, object }, Date.now())
      // The DNS programming latency is the time from the change of the endpoints until DNS serves it.
      const latency = isNewChange && triggerMs !== undefined ? programmingLatency(index, object, Date.now()) : undefined
      if (latency !== undefined) {
        const { serviceKind, seconds } = latency
        metrics.observe('coredns_kubernetes_dns_programming_duration_seconds', [serviceKind], seconds)
      }
    } catch (cause) {
      boundary.report(`${kind} ${key}`, cause)
    }
    listedKeys.add(key)
  }
  const remove = (key: string): void => {
    const identity = indexedObjects.get(key)
    indexedObjects.delete(key)
    // A change without an `object` deletes the object from the index.
    if (identity !== undefined) index.apply({ kind, namespace: identity.namespace, name: identity.name }, Date.now())
  }
  const { source, onError } = reportWatchFailures(selectedSource, {
    failed: ({ message }, fix) =>
      log.warn(`plugin/kubernetes: failed to watch ${kind}, retrying: ${message}${fix ? `; ${fix}` : ''}`),
    recovered: () => log.info(`plugin/kubernetes: watching ${kind} again`),
  })
  // `pagedListOptions` selects a paged list, because older API servers do not compress a streamed one.
  return watchResource(source, { ...pagedListOptions, onError }).subscribe((event) => {
    switch (event.type) {
      // A list is reported as `init`, one `initApply` per object, and `initDone`. The other events come from the watch.
      case 'init':
        listedKeys = new Set()
        return
      case 'initApply':
      case 'apply':
        apply(event.object, event.type === 'initApply')
        return
      case 'initDone':
        for (const key of [...indexedObjects.keys()]) if (!listedKeys.has(key)) remove(key)
        hasListed = true
        onSynced()
        return
      case 'delete': {
        const { namespace = '', name = '' } = event.object.metadata ?? {}
        listedKeys.delete(`${namespace}/${name}`)
        remove(`${namespace}/${name}`)
        return
      }
      case 'bookmark':
        return
    }
  })
}
