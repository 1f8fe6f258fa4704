// The "watch" step of `serve`. Starts the informers, and tracks the two other changing inputs of the configuration: the
// addresses of DNS names, and the TCP and UDP ports that nginx cannot bind (busy ports).

import type { ClusterView } from '@kubewire/nginx-gen/internal'
import { type ClusterState, createClusterState } from '../cluster/cluster-state.ts'
import { watchGatewayObjects } from '../cluster/gateway-objects.ts'
import type { DaemonContext } from '../daemon-context.ts'
import type { Feedback } from '../feedback.ts'
import { createLookUp } from '../names/look-up.ts'
import { createNameResolver, type NameResolver } from '../names/name-resolver.ts'
import { type BusyPorts, createBusyPorts } from '../nginx/busy-ports.ts'

/** The changing inputs from which the configuration is generated. */
export interface WatchedInputs {
  readonly state: ClusterState
  /** Resolves ExternalName Services and the other host names that tenants supply. */
  readonly resolver: NameResolver
  readonly busyPorts: BusyPorts
  /** The three inputs above, combined into the interface that nginx-gen's pipeline reads. */
  readonly view: ClusterView
}

/** Starts the informers, without waiting for their caches to sync. */
export async function startWatching(
  { flags, cluster, log, shutdown }: DaemonContext,
  feedback: Feedback,
): Promise<WatchedInputs> {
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
