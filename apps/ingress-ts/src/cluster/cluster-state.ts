// Starts the controller's informers, and combines their caches into one snapshot and one stream of changes, from which
// the nginx configuration is generated. Secrets are loaded on demand: the first lookup of one in the snapshot finds
// nothing, and starts fetching it. From then on, that Secret counts as "referenced".

import type { Log } from '@kubewire/daemon-kit'
import { pagedListOptions } from '@kubewire/daemon-kit/internal'
import {
  type Cluster,
  type Informer,
  type InformerEvent,
  type Resource,
  type Scope,
  transformed,
} from '@kubewire/informer'
import {
  ConfigMaps,
  EndpointSlices,
  IngressClasses,
  Ingresses,
  Namespaces,
  Services,
} from '@kubewire/informer/resources'
import {
  type ClusterSnapshot,
  type ConfigMap,
  deepEqual,
  type EndpointSlice,
  emptySnapshot,
  type Ingress,
  type IngressClass,
  type KubeObject,
  keyOf,
  type ObjectKey,
  objectKey,
  serviceNameLabel,
} from '@kubewire/kube-model'
import type { PipelineChange } from '@kubewire/nginx-gen/internal'
import { isSameIngress } from '@kubewire/nginx-gen/quarantine'
import { EMPTY, map, merge, mergeMap, type Observable, Subject } from 'rxjs'
import type { GatewayObjects } from './gateway-objects.ts'
import { mayListIngressClassesAtStartup, waitForIngressClassAccess } from './ingress-class-access.ts'
import { createLoggingInformer } from './logging-informer.ts'
import { withLastMainConfigMap } from './main-config-map.ts'
import { createReferencedSecrets } from './referenced-secrets.ts'
import type { ReviewSecrets } from './review-secrets.ts'

/** The scope of the watches, and their callbacks. */
export interface ClusterStateOptions {
  readonly cluster: Cluster
  /** The only namespace to watch, or `undefined` for all. */
  readonly namespace: string | undefined
  /** Whether to watch Namespace objects, which `--watch-namespace-selector` needs. */
  readonly watchesNamespaces: boolean
  readonly resyncPeriodMs: number
  /** The Gateway API objects, which are watched separately and merged into the snapshot and the changes. */
  readonly gatewayObjects?: GatewayObjects | undefined
  /** The `namespace/name` of the main ConfigMap, whose last version stays in the snapshot after its deletion. */
  readonly mainConfigMap: string
  /** Also called for a ConfigMap of headers that the main one names. */
  readonly onMainConfigMapDeleted: (configMap: ConfigMap) => void
  readonly log: Log
  /** Called when RBAC starts to allow listing IngressClasses, after forbidding it at startup. */
  readonly onIngressClassesAllowed: () => void
}

/**
 * Identifies a changed object. `previousIfSameConfig`, the object before the change, is set only for an update of an
 * Ingress or a Gateway API object that needs no new nginx configuration, such as a status update.
 */
export interface StateChange extends PipelineChange {
  readonly previousIfSameConfig?: KubeObject
}

/** The cached state of the watched objects. */
export interface ClusterState {
  readonly snapshot: () => ClusterSnapshot
  /** Returns the EndpointSlices of the Service with this `namespace/name`. */
  endpointSlicesOf(service: ObjectKey): readonly EndpointSlice[]
  /** Emits each change of a watched object. For an EndpointSlice, the key is that of its Service. */
  readonly changes$: Observable<StateChange>
  /** False if listing IngressClasses was forbidden (403) at startup. They are then watched once RBAC allows it. */
  readonly hasIngressClasses: boolean
  /** Returns the resource version of each cache, by plural resource name. */
  readonly resourceVersions: () => { readonly [plural: string]: string }
  /**
   * Waits up to two seconds for the Secrets that were first looked up since the last call. Resolves to true if there
   * were any, in which case the caller should read the snapshot again.
   */
  waitForNewSecrets(): Promise<boolean>
  /** Returns the Secrets for one admission review. Its lookups do not make a Secret referenced. */
  secretsForReview(): ReviewSecrets
  /** Returns the referenced Secrets that have not been read yet. */
  unfetchedSecrets(): ReadonlySet<ObjectKey>
  /** Drops the cached Secrets that were unreferenced at both this call and the previous one. */
  dropUnreferencedSecrets(isReferenced: (secret: ObjectKey) => boolean): void
  synced(): Promise<void>
  close(): Promise<void>
}

/** Starts the informers. Wait for `synced` before using the snapshot. */
export async function createClusterState(options: ClusterStateOptions): Promise<ClusterState> {
  const { cluster, namespace, gatewayObjects, log } = options
  const started: Pick<Informer<KubeObject>, 'synced' | 'close'>[] = []
  const watch = <T extends KubeObject>(resource: Resource<T>, scope: Scope, more = {}): Informer<T> => {
    // `pagedListOptions` loads the initial objects with a paged list, which the API server can compress.
    const source = cluster.source(resource, scope)
    const informer = createLoggingInformer(resource.kind, source, log, { ...pagedListOptions, ...more })
    started.push(informer)
    return informer.start()
  }
  const scope = namespace === undefined ? {} : { namespace }
  const resyncOptions = options.resyncPeriodMs > 0 ? { resyncPeriodMs: options.resyncPeriodMs } : {}
  // The keys are the plural resource names that `resourceVersions` reports.
  const informers = {
    ingresses: watch(ingressesWithKind, scope, resyncOptions),
    services: watch(Services, scope),
    endpointslices: watch(EndpointSlices, scope),
    // `OWNER!=TILLER` skips the release data of Helm 2, as in ingress-nginx 1.15 store.go.
    configmaps: watch(ConfigMaps, { ...scope, labelSelector: 'OWNER!=TILLER' }),
    ...(options.watchesNamespaces ? { namespaces: watch(Namespaces, { labelSelector: 'OWNER!=TILLER' }) } : {}),
  }
  const configMaps = withLastMainConfigMap(informers.configmaps, options.mainConfigMap, options.onMainConfigMapDeleted)
  const secrets = createReferencedSecrets({ cluster, namespace, log })
  // The initial lists load during this check.
  const hasIngressClasses = await mayListIngressClassesAtStartup(cluster)
  // The IngressClass informer may start later than the others, so its changes go through a Subject.
  let ingressClassInformer: Informer<IngressClass> | undefined
  const ingressClassChanges = new Subject<StateChange>()
  const watchIngressClasses = (): Informer<IngressClass> => {
    ingressClassInformer = watch(IngressClasses, {})
    changesOf('ingressClasses', ingressClassInformer).subscribe(ingressClassChanges)
    return ingressClassInformer
  }
  const closing = new AbortController()
  if (hasIngressClasses) watchIngressClasses()
  else {
    // Start the watch once RBAC allows it. The promise rejects if the controller shuts down first, which is ignored.
    void waitForIngressClassAccess(cluster, closing.signal)
      .then(() => watchIngressClasses().synced())
      .then(options.onIngressClassesAllowed, () => {})
  }
  const slices = informers.endpointslices.addIndexers({ service: (slice) => [serviceKeyOf(slice)] }).store
  return {
    endpointSlicesOf: (service) => slices.byIndex('service', service),
    snapshot: () => ({
      ...emptySnapshot,
      ingresses: informers.ingresses.store,
      services: informers.services.store,
      endpointSlices: informers.endpointslices.store,
      secrets: secrets.collection,
      configMaps,
      ingressClasses: ingressClassInformer?.store ?? emptySnapshot.ingressClasses,
      namespaces: informers.namespaces?.store ?? emptySnapshot.namespaces,
      ...gatewayObjects?.collections(),
    }),
    changes$: merge(
      informers.endpointslices.changes$.pipe(mergeMap(endpointChanges)),
      secrets.changes$.pipe(map((key): StateChange => ({ kind: 'secrets', key }))),
      informers.ingresses.changes$.pipe(map(ingressChange)),
      changesOf('services', informers.services),
      changesOf('configMaps', informers.configmaps),
      informers.namespaces === undefined ? EMPTY : changesOf('namespaces', informers.namespaces),
      ingressClassChanges,
      gatewayObjects?.changes$ ?? EMPTY,
    ),
    hasIngressClasses,
    resourceVersions: () => ({
      ...Object.fromEntries(
        Object.entries(informers).map(([plural, { store }]) => [plural, store.resourceVersion ?? '']),
      ),
      ...(ingressClassInformer && { ingressclasses: ingressClassInformer.store.resourceVersion ?? '' }),
      secrets: secrets.resourceVersion(),
      ...gatewayObjects?.resourceVersions(),
    }),
    waitForNewSecrets: secrets.waitForNewSecrets,
    secretsForReview: secrets.forReview,
    dropUnreferencedSecrets: secrets.dropUnreferenced,
    unfetchedSecrets: secrets.unreadKeys,
    synced: async () => {
      await Promise.all([...started, secrets, gatewayObjects].map((one) => one?.synced()))
    },
    close: async () => {
      closing.abort()
      await Promise.all([...started, secrets, gatewayObjects].map((one) => one?.close()))
    },
  }
}

function changesOf<T extends KubeObject>(
  kind: PipelineChange['kind'],
  { changes$ }: Informer<T>,
): Observable<StateChange> {
  return changes$.pipe(map(({ object }) => ({ kind, key: keyOf(object) })))
}

// Sets `previousIfSameConfig` if the Ingress's spec, annotations, UID and labels are all unchanged.
function ingressChange(event: InformerEvent<Ingress>): StateChange {
  const { object } = event
  const uidAndLabelsOf = ({ metadata }: Ingress): unknown => [metadata?.uid, metadata?.labels]
  const change: StateChange = { kind: 'ingresses', key: keyOf(object) }
  if (event.type !== 'updated') return change
  const { previous } = event
  const isSameConfig = isSameIngress(previous, object) && deepEqual(uidAndLabelsOf(previous), uidAndLabelsOf(object))
  return isSameConfig ? { ...change, previousIfSameConfig: previous } : change
}

function serviceKeyOf({ metadata }: EndpointSlice): ObjectKey {
  return objectKey(metadata?.namespace, metadata?.labels?.[serviceNameLabel] ?? '')
}

// Returns a change for the slice's Service, or for both Services if the slice moved from one to another.
function endpointChanges(event: InformerEvent<EndpointSlice>): readonly StateChange[] {
  const versions = [event.object, ...(event.type === 'updated' ? [event.previous] : [])]
  return [...new Set(versions.map(serviceKeyOf))].map((key) => ({ kind: 'endpointSlices', key }))
}

// Items of a list response lack `apiVersion` and `kind`, which an Event needs to refer to the Ingress.
const ingressesWithKind = transformed(
  Ingresses,
  (ingress): Ingress => ({ ...ingress, apiVersion: 'networking.k8s.io/v1', kind: 'Ingress' }),
)
