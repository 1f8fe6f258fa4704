// A metric for the time since a daemon last heard from the API server. A disconnected daemon keeps serving its cached
// objects, and this metric shows how stale they may be.

import type { Cluster, ResourceSource, WatchFrame } from '@kubewire/informer'
import type { KubeObject } from '@kubewire/kube-model'
import type { Metrics } from './metrics.ts'

/**
 * The resources that the metric tracks. Optional ones, such as Gateways, are excluded because a cluster may not have
 * them.
 */
const essentialResources = ['services', 'endpointslices', 'ingresses']

/** Wraps a `Cluster`, an API server connection, so that its watches update the metric until it is closed. */
export type TrackApiServerContact = (cluster: Cluster) => Cluster

/** Registers the gauge `kubewire_apiserver_silence_seconds` and returns the function that connects a cluster to it. */
export function createApiSilenceMetric(
  metrics: Metrics,
  nowMs: () => number = () => performance.now(),
): TrackApiServerContact {
  // One map for each open cluster, from resource name to the time of the last contact.
  const clusters = new Set<Map<string, number>>()
  // A quiet resource gets a bookmark event about once a minute, and by default a watch that is silent for 70 seconds is
  // reopened. Both count as contact, so values up to 70 are normal.
  metrics.gauge({
    name: 'kubewire_apiserver_silence_seconds',
    help: 'Seconds since the API server last opened a watch or sent an event, for the resource that has waited longest. Up to 70 is normal.',
    collect() {
      const now = nowMs()
      const oldest = Math.min(now, ...[...clusters].flatMap((contacts) => [...contacts.values()]))
      this.set(Math.floor((now - oldest) / 1000))
    },
  })
  return (cluster) => {
    const contacts = new Map<string, number>()
    clusters.add(contacts)
    return {
      request: (request) => cluster.request(request),
      source(resource, scope) {
        const source = cluster.source(resource, scope)
        if (!essentialResources.includes(resource.plural)) return source
        const recordContact = (): void => void contacts.set(resource.plural, nowMs())
        // Start counting now, so that the metric also grows if the first watch never opens.
        if (!contacts.has(resource.plural)) recordContact()
        return withContactRecording(source, recordContact)
      },
      close() {
        clusters.delete(contacts)
        return cluster.close()
      },
    }
  }
}

/** Wraps a source to call `recordContact` when a watch opens and for each watch event other than an error. */
function withContactRecording<T extends KubeObject>(
  source: ResourceSource<T>,
  recordContact: () => void,
): ResourceSource<T> {
  async function* observe(frames: AsyncIterable<WatchFrame<T>>): AsyncGenerator<WatchFrame<T>> {
    for await (const frame of frames) {
      if (frame.type !== 'ERROR') recordContact()
      yield frame
    }
  }
  return {
    list: (options, signal) => source.list(options, signal),
    async watch(options, signal) {
      const frames = await source.watch(options, signal)
      recordContact()
      return observe(frames)
    },
  }
}
