// The Services that the proxy watches.

import { type Cluster, type ResourceSource, WatchError } from '@kubewire/informer'
import { Services } from '@kubewire/informer/resources'
import type { Service } from '@kubewire/kube-model'

const labelSelector = '!service.kubernetes.io/service-proxy-name'

/** Leaves headless Services on the server, unless it is older than 1.31 and rejects the selector. They get no rules anyway. */
export function serviceSource(cluster: Cluster): ResourceSource<Service> {
  const all = cluster.source(Services, { labelSelector })
  let source = cluster.source(Services, { labelSelector, fieldSelector: 'spec.clusterIP!=None' })
  const ask = <T>(call: () => Promise<T>): Promise<T> =>
    call().catch((error: unknown) => {
      if (source === all || !(error instanceof WatchError) || error.status?.code !== 400) throw error
      source = all
      return call()
    })
  return {
    list: (options, signal) => ask(() => source.list(options, signal)),
    watch: (options, signal) => ask(() => source.watch(options, signal)),
  }
}
