// The informers of the proxy.

import type { Log } from '@kubewire/daemon-kit'
import { compressedList } from '@kubewire/daemon-kit/internal'
import { type Cluster, createInformer, type Informer } from '@kubewire/informer'
import { EndpointSlices, ServiceCidrs } from '@kubewire/informer/resources'
import type { EndpointSlice, KubeObject, Service, ServiceCidr } from '@kubewire/kube-model'
import { serviceSource } from './service-source.ts'
import type { ServeOptions } from './shared.ts'
import type { WatchedObjects } from './start-family.ts'

/** Everything rules are made of, as it is in the cluster. */
export function watchObjects(cluster: Cluster, { configuration, log, shutdown }: ServeOptions): WatchedObjects {
  const options = { ...compressedList, resyncPeriodMs: configuration.configSyncPeriodMs }
  const services = createInformer<Service>(serviceSource(cluster), options)
  const slices = createInformer<EndpointSlice>(
    cluster.source(EndpointSlices, { labelSelector: '!service.kubernetes.io/headless' }),
    options,
  )
  const serviceCidrs =
    configuration.mode === 'nftables' ? createInformer<ServiceCidr>(cluster.source(ServiceCidrs)) : undefined
  const all = [serviceCidrs, services, slices].filter((informer) => informer !== undefined)
  for (const informer of all) {
    reportErrors(informer, log)
    informer.start()
  }
  shutdown.defer('informers', async () => void (await Promise.all(all.map((informer) => informer.close()))))
  return { services, slices, serviceCidrs }
}

/** Says what keeps the cluster from being seen, as it happens. */
export function reportErrors({ errors$ }: Pick<Informer<KubeObject>, 'errors$'>, log: Log): void {
  errors$.subscribe(({ message }) =>
    log.warn('Failed to list or watch; keeping the current rules and retrying', { err: message }),
  )
}
