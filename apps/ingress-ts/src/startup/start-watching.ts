// Watch: the informers, and the other inputs of the pipeline.

import type { ClusterView } from '@kubewire/nginx-gen/internal'
import type { Base } from '../base.ts'
import { type ClusterState, createClusterState } from '../cluster/cluster-state.ts'
import { watchGatewayObjects } from '../cluster/gateway-objects.ts'
import type { Feedback } from '../feedback.ts'
import { createLookUp } from '../names/look-up.ts'
import { createNameResolver, type NameResolver } from '../names/name-resolver.ts'
import { type BusyPorts, createBusyPorts } from '../nginx/busy-ports.ts'

/** Everything that the configuration is made from. */
export interface Watched {
  readonly state: ClusterState
  /** Resolves ExternalNames. */
  readonly resolver: NameResolver
  readonly busyPorts: BusyPorts
  /** All three, as the pipeline reads them. */
  readonly view: ClusterView
}

/** Starts the informers. Their caches are not synced yet. */
export async function startWatching({ flags, cluster, log, shutdown }: Base, feedback: Feedback): Promise<Watched> {
  const namespace = flags['watch-namespace'] || undefined
  const state = await createClusterState({
    onIngressClasses: () => feedback.ingressClasses$.next(),
    cluster,
    namespace,
    gateways: flags['enable-gateway-api'] ? watchGatewayObjects(cluster, namespace, log) : undefined,
    watchesNamespaces: flags['watch-namespace-selector'] !== '',
    resyncPeriodMs: flags['sync-period'],
    onError: (error) => log.warn('API request failed, retrying', { error: error.message }),
  })
  shutdown.defer('informers', () => state.close())
  const resolver = createNameResolver(createLookUp(), (key) => feedback.changes$.next({ kind: 'names', key }))
  shutdown.defer('name resolver', () => resolver.close())
  const busyPorts = createBusyPorts(() => feedback.changes$.next({ kind: 'busyPorts', key: '' }))
  return { state, resolver, busyPorts, view: { ...state, resolve: resolver.resolve, isPortBusy: busyPorts.has } }
}
