// Creates the informers for the objects from which the proxy generates its iptables or nftables rules.

import type { Log } from '@kubewire/daemon-kit'
import { pagedListOptions, reportWatchFailures } from '@kubewire/daemon-kit/internal'
import {
  type Cluster,
  createInformer,
  type Informer,
  type InformerOptions,
  type ResourceSource,
} from '@kubewire/informer'
import { EndpointSlices, ServiceCidrs } from '@kubewire/informer/resources'
import type { EndpointSlice, KubeObject, Service, ServiceCidr } from '@kubewire/kube-model'
import type { ProxyServeOptions } from '../proxy-context.ts'
import { createServiceSource } from './service-source.ts'

/** The informers from which the rules are generated. */
export interface WatchedObjects {
  readonly services: Informer<Service>
  readonly slices: Informer<EndpointSlice>
  /** Only set in nftables mode. */
  readonly serviceCidrs: Informer<ServiceCidr> | undefined
}

/**
 * Starts the informers for Services, EndpointSlices and, in nftables mode, ServiceCIDRs. They are closed at shutdown.
 *
 * @param onConnect - called whenever the watch of Services opens, which may be on another API server
 */
export function watchObjects(
  cluster: Cluster,
  { configuration, log, shutdown }: ProxyServeOptions,
  onConnect: () => void,
): WatchedObjects {
  // `pagedListOptions` loads the initial objects with a paged list, which the API server compresses, instead of a
  // stream.
  const options = { ...pagedListOptions, resyncPeriodMs: configuration.configSyncPeriodMs }
  const services = createLoggingInformer<Service>('Service', createServiceSource(cluster, onConnect), log, options)
  const slices = createLoggingInformer<EndpointSlice>(
    'EndpointSlice',
    // Headless Services get no rules, so their EndpointSlices are not needed.
    cluster.source(EndpointSlices, { labelSelector: '!service.kubernetes.io/headless' }),
    log,
    options,
  )
  const serviceCidrs =
    configuration.mode === 'nftables'
      ? createLoggingInformer<ServiceCidr>('ServiceCIDR', cluster.source(ServiceCidrs), log)
      : undefined
  const all = [serviceCidrs, services, slices].filter((informer) => informer !== undefined)
  for (const informer of all) informer.start()
  shutdown.defer('informers', async () => void (await Promise.all(all.map((informer) => informer.close()))))
  return { services, slices, serviceCidrs }
}

/** Creates an informer that logs each distinct list or watch error once, and logs the recovery. */
export function createLoggingInformer<T extends KubeObject>(
  kind: string,
  rawSource: ResourceSource<T>,
  log: Log,
  options: InformerOptions<T, never> = {},
): Informer<T> {
  const { source, onError } = reportWatchFailures(rawSource, {
    // `fix` is a suggested remedy for the operator.
    failed: ({ message }, fix) =>
      log.warn('Failed to list or watch; keeping the current rules and retrying', { kind, err: message, fix }),
    recovered: () => log.info('Watching again', { kind }),
  })
  return createInformer(source, { ...options, onError })
}
