// Watches one Kubernetes resource for the DNS plugins that read cluster objects. (The `kubernetes` plugin has its own
// watches.) The watch outlives a Corefile reload and caches its objects, so that the reloaded plugins receive them
// without a new list request.

import type { Log } from '@kubewire/daemon-kit'
import { pagedListOptions, reportWatchFailures } from '@kubewire/daemon-kit/internal'
import type { Ports } from '@kubewire/dns-core'
import { type Cluster, type ResourceSource, WatchError, watchResource } from '@kubewire/informer'
import { type KubeObject, keyOf } from '@kubewire/kube-model'

type WatchArguments = Parameters<NonNullable<Ports['watchObjects']>>
/** The resource that a plugin wants to watch: its kind, API versions, namespace and label selector. */
export type PluginResource = WatchArguments[0]
/**
 * A plugin's event handlers. `apply` receives an object, or `undefined` if it was deleted. `markSynced` reports a
 * complete list, and `markFailed` reports a failed request, which is retried.
 */
export type PluginObjectSink = WatchArguments[1]

/** A running watch, with the sinks that are subscribed to it. */
export interface ObjectWatch {
  readonly sinks: ReadonlySet<PluginObjectSink>
  /** Sends the sink the current objects, and then every change. Returns a function that unsubscribes it. */
  subscribe(sink: PluginObjectSink): () => void
  close(): void
}

/**
 * Starts the watch. A resource that the API server does not serve, such as a missing CRD, is treated as empty until it
 * is installed.
 */
export function watchObjects(cluster: Cluster, resource: PluginResource, log: Pick<Log, 'info' | 'warn'>): ObjectWatch {
  const objects = new Map<string, KubeObject>()
  const sinks = new Set<PluginObjectSink>()
  // The keys that the list request in progress has returned. When it ends, cached objects with other keys are removed,
  // because they no longer exist in the cluster.
  let listedKeys = new Set<string>()
  let hasSynced = false
  let hasFailed = false
  const store = (key: string, object: KubeObject): void => {
    objects.set(key, object)
    for (const sink of sinks) sink.apply(key, object)
  }
  const remove = (key: string): void => {
    objects.delete(key)
    for (const sink of sinks) sink.apply(key, undefined)
  }
  const markSynced = (): void => {
    hasSynced = true
    for (const sink of sinks) sink.markSynced()
  }
  // Wraps the source to log its failures and recoveries. `fix` is an optional hint for the operator.
  const failureReporter = reportWatchFailures(createMultiVersionSource(cluster, resource), {
    failed: ({ message }, fix) =>
      log.warn(`failed to watch ${resource.kind} for a plugin, retrying: ${message}${fix ? `; ${fix}` : ''}`),
    recovered: () => log.info(`watching ${resource.kind} for a plugin again`),
  })
  const onError = (error: WatchError): void => {
    if (!isNotFound(error)) {
      failureReporter.onError(error)
      hasFailed = true
      for (const sink of sinks) sink.markFailed?.()
    } else if (!hasSynced) {
      log.warn(`the API server does not serve ${resource.kind}; plugins see none until it is installed`)
      markSynced()
    }
  }
  const subscription = watchResource(failureReporter.source, { ...pagedListOptions, onError }).subscribe((event) => {
    switch (event.type) {
      // A list is reported as `init`, one `initApply` per object, and `initDone`.
      case 'init':
        listedKeys = new Set()
        return
      case 'initApply': {
        const key = keyOf(event.object)
        store(key, event.object)
        listedKeys.add(key)
        return
      }
      case 'initDone':
        for (const key of objects.keys()) if (!listedKeys.has(key)) remove(key)
        listedKeys.clear()
        markSynced()
        return
      // The other events come from the watch.
      case 'apply':
        store(keyOf(event.object), event.object)
        return
      case 'delete':
        remove(keyOf(event.object))
        return
      case 'bookmark':
        return
    }
  })
  return {
    sinks,
    subscribe(sink) {
      sinks.add(sink)
      for (const [key, object] of objects) sink.apply(key, object)
      if (hasSynced) sink.markSynced()
      else if (hasFailed) sink.markFailed?.()
      return () => void sinks.delete(sink)
    },
    close: () => subscription.unsubscribe(),
  }
}

/**
 * Returns a source that tries the resource's API versions in order on every request, and uses the first that does not
 * return 404.
 */
function createMultiVersionSource(cluster: Cluster, resource: PluginResource): ResourceSource<KubeObject> {
  const { kind, group, plural, namespace, labelSelector, trim } = resource
  const scope = { ...(namespace && { namespace }), ...(labelSelector && { labelSelector }) }
  // A plugin may supply `trim`, which reduces each object before it is cached, to save memory.
  const sources = resource.versions.map((version) =>
    cluster.source<KubeObject>(
      { kind, group, version, plural, isNamespaced: namespace !== '', ...(trim && { transform: trim.apply }) },
      scope,
    ),
  )
  const tryEachVersion = async <T>(request: (source: ResourceSource<KubeObject>) => Promise<T>): Promise<T> => {
    let notFoundError: unknown
    for (const source of sources) {
      try {
        return await request(source)
      } catch (error) {
        if (!isNotFound(error)) throw error
        notFoundError = error
      }
    }
    throw notFoundError
  }
  return {
    list: (options, signal) => tryEachVersion((source) => source.list(options, signal)),
    watch: (options, signal) => tryEachVersion((source) => source.watch(options, signal)),
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof WatchError && error.status?.code === 404
}
