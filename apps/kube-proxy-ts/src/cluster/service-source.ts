// Lists and watches the Services that the proxy handles: those that are not labelled for another service proxy.

import { type Cluster, type ResourceSource, WatchError } from '@kubewire/informer'
import { Services } from '@kubewire/informer/resources'
import type { Service } from '@kubewire/kube-model'

const labelSelector = '!service.kubernetes.io/service-proxy-name'

/**
 * Returns a source that filters out headless Services on the API server, since they get no rules. API servers before
 * 1.31 reject that field selector with 400, and the source then drops the selector.
 */
export function createServiceSource(cluster: Cluster, onWatchOpened: () => void = () => {}): ResourceSource<Service> {
  const includingHeadless = cluster.source(Services, { labelSelector })
  let source = cluster.source(Services, { labelSelector, fieldSelector: 'spec.clusterIP!=None' })
  const withFallback = <T>(call: () => Promise<T>): Promise<T> =>
    call().catch((error: unknown) => {
      const isBadRequest = error instanceof WatchError && error.status?.code === 400
      if (!isBadRequest || source === includingHeadless) throw error
      source = includingHeadless
      return call()
    })
  return {
    list: (options, signal) => withFallback(() => source.list(options, signal)),
    async watch(options, signal) {
      const frames = await withFallback(() => source.watch(options, signal))
      onWatchOpened()
      return frames
    },
  }
}
