// The step of the controller's startup that starts tracking the changing inputs of the nginx configuration: Kubernetes
// objects, the addresses of DNS names, and the TCP and UDP ports that nginx cannot bind (busy ports).

import { keyOf } from '@kubewire/kube-model'
import type { ClusterView } from '@kubewire/nginx-gen/internal'
import { type ClusterState, createClusterState } from '../cluster/cluster-state.ts'
import { watchGatewayObjects } from '../cluster/gateway-objects.ts'
import type { DaemonContext } from '../daemon-context.ts'
import type { SyncEventChannels } from '../feedback.ts'
import { createHostLookup } from '../names/look-up.ts'
import { createNameResolver, type NameResolver } from '../names/name-resolver.ts'
import { type BusyPorts, createBusyPorts } from '../nginx/busy-ports.ts'

/** The changing inputs from which the configuration is generated. */
export interface WatchedInputs {
  readonly clusterState: ClusterState
  /** Resolves the host names in cluster objects, such as those of ExternalName Services and auth URLs. */
  readonly resolver: NameResolver
  readonly busyPorts: BusyPorts
  /** The three inputs above, combined into the interface that the configuration generator reads. */
  readonly view: ClusterView
}

/**
 * Starts the informers, without waiting for their caches to sync. Object changes are emitted by
 * `clusterState.changes$`. Other changes go to the RxJS Subjects in `syncEvents`, because the loop that updates nginx
 * is created later.
 */
export async function startWatching(
  { flags, cluster, events, log, shutdown }: DaemonContext,
  syncEvents: SyncEventChannels,
): Promise<WatchedInputs> {
  const namespace = flags['watch-namespace'] || undefined
  const clusterState = await createClusterState({
    // Called if RBAC forbade listing IngressClasses at startup, and later allows it.
    onIngressClassesAllowed: () => syncEvents.ingressClassesReadable$.next(),
    cluster,
    namespace,
    gatewayObjects: flags['enable-gateway-api'] ? watchGatewayObjects(cluster, namespace, log) : undefined,
    watchesNamespaces: flags['watch-namespace-selector'] !== '',
    resyncPeriodMs: flags['sync-period'],
    mainConfigMap: flags.configmap,
    onMainConfigMapDeleted: (configMap) => {
      const message =
        'the ConfigMap was deleted; this Pod keeps its last settings, but a new Pod would start with the defaults, or wait if it mounts the ConfigMap'
      log.warn(message, { object: `ConfigMap ${keyOf(configMap)}` })
      const object = { ...configMap, apiVersion: 'v1', kind: 'ConfigMap' }
      events.record({ object, type: 'Warning', reason: 'ConfigMapDeleted', message })
    },
    log,
  })
  shutdown.defer('informers', () => clusterState.close())
  const resolver = createNameResolver(createHostLookup(log), (key) =>
    syncEvents.dnsAndPortChanges$.next({ kind: 'names', key }),
  )
  shutdown.defer('name resolver', () => resolver.close())
  // The set of busy ports changes as a whole, so its changes have no key.
  const busyPorts = createBusyPorts(() => syncEvents.dnsAndPortChanges$.next({ kind: 'busyPorts', key: '' }))
  return {
    clusterState,
    resolver,
    busyPorts,
    view: { ...clusterState, resolve: resolver.cachedAddresses, isPortBusy: busyPorts.has },
  }
}
