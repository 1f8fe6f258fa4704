// The watch of one resource for plugins that read the cluster. It keeps the objects, so that the plugins of the next
// configuration start with them.

import type { Log } from '@kubewire/daemon-kit'
import { compressedList, reportWatchFailures } from '@kubewire/daemon-kit/internal'
import type { Ports } from '@kubewire/dns-core'
import { type Cluster, type ResourceSource, WatchError, watchResource } from '@kubewire/informer'
import { type KubeObject, keyOf } from '@kubewire/kube-model'

type WatchArguments = Parameters<NonNullable<Ports['watchObjects']>>
export type WatchedResource = WatchArguments[0]
export type ObjectSink = WatchArguments[1]

/** A running watch. */
export interface ObjectWatch {
  readonly sinks: ReadonlySet<ObjectSink>
  /** Gives the sink the current objects, and then every change. Returns the function that ends this. */
  subscribe(sink: ObjectSink): () => void
  close(): void
}

/** A resource that is not installed counts as empty until it is. */
export function watchObjects(
  cluster: Cluster,
  resource: WatchedResource,
  log: Pick<Log, 'info' | 'warn'>,
): ObjectWatch {
  const objects = new Map<string, KubeObject>()
  const sinks = new Set<ObjectSink>()
  let listed = new Set<string>()
  let hasSynced = false
  let hasFailed = false
  const apply = (key: string, object?: KubeObject): string => {
    if (object === undefined) objects.delete(key)
    else objects.set(key, object)
    for (const sink of sinks) sink.apply(key, object)
    return key
  }
  const markSynced = (): void => {
    hasSynced = true
    for (const sink of sinks) sink.markSynced()
  }
  const reporting = reportWatchFailures(sourceOf(cluster, resource), {
    failed: ({ message }, fix) =>
      log.warn(`failed to watch ${resource.kind} for a plugin, retrying: ${message}${fix ? `; ${fix}` : ''}`),
    recovered: () => log.info(`watching ${resource.kind} for a plugin again`),
  })
  const onError = (error: WatchError): void => {
    if (!isAbsent(error)) {
      reporting.onError(error)
      hasFailed = true
      for (const sink of sinks) sink.markFailed?.()
    } else if (!hasSynced) {
      log.warn(`the API server does not serve ${resource.kind}; plugins see none until it is installed`)
      markSynced()
    }
  }
  const subscription = watchResource(reporting.source, { ...compressedList, onError }).subscribe((event) => {
    if (event.type === 'init') listed = new Set()
    else if (event.type === 'initApply') listed.add(apply(keyOf(event.object), event.object))
    else if (event.type === 'apply') apply(keyOf(event.object), event.object)
    else if (event.type === 'delete') apply(keyOf(event.object))
    else if (event.type === 'initDone') {
      for (const key of objects.keys()) if (!listed.has(key)) apply(key)
      listed.clear()
      markSynced()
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

/** Each request goes to the first version that is served. */
function sourceOf(cluster: Cluster, resource: WatchedResource): ResourceSource<KubeObject> {
  const { kind, group, plural, namespace, labelSelector, trim } = resource
  const scope = { ...(namespace && { namespace }), ...(labelSelector && { labelSelector }) }
  const sources = resource.versions.map((version) =>
    cluster.source<KubeObject>(
      { kind, group, version, plural, isNamespaced: namespace !== '', ...(trim && { transform: trim.apply }) },
      scope,
    ),
  )
  const send = async <T>(request: (source: ResourceSource<KubeObject>) => Promise<T>): Promise<T> => {
    let absence: unknown
    for (const source of sources) {
      try {
        return await request(source)
      } catch (error) {
        if (!isAbsent(error)) throw error
        absence = error
      }
    }
    throw absence
  }
  return {
    list: (options, signal) => send((source) => source.list(options, signal)),
    watch: (options, signal) => send((source) => source.watch(options, signal)),
  }
}

function isAbsent(error: unknown): boolean {
  return error instanceof WatchError && error.status?.code === 404
}
