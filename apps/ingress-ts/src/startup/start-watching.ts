// The step of the controller's startup that starts tracking the changing inputs of the nginx configuration: Kubernetes
// objects, the addresses of DNS names, and the TCP and UDP ports that nginx cannot bind (busy ports).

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
  /** Resolves the host names in cluster objects, such as those of ExternalName Services and auth URLs. */
  readonly resolver: NameResolver
  readonly busyPorts: BusyPorts
  /** The three inputs above, combined into the interface that the configuration generator reads. */
  readonly view: ClusterView
}

/**
 * Starts the informers, without waiting for their caches to sync. Object changes are emitted by `state.changes$`. Other
 * changes go to the RxJS Subjects in `feedback`, because the loop that updates nginx is created later.
 */
export async function startWatching(
  { flags, cluster, log, shutdown }: DaemonContext,
  feedback: Feedback,
): Promise<WatchedInputs> {
  const namespace = flags['watch-namespace'] || undefined
  const state = await createClusterState({
    // Called if RBAC forbade listing IngressClasses at startup, and later allows it.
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
  // The set of busy ports changes as a whole, so its changes have no key.
  const busyPorts = createBusyPorts(() => feedback.changes$.next({ kind: 'busyPorts', key: '' }))
  return { state, resolver, busyPorts, view: { ...state, resolve: resolver.resolve, isPortBusy: busyPorts.has } }
}
