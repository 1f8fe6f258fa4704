// Watches the Gateway API objects, if `--enable-gateway-api` is set. The CRDs may be missing, of an older version, or
// installed later, so API discovery repeats until all kinds are found. Ingresses are served in any case.
//
// A kind is "published", that is, added to `collections` and `changes$`, only after its cache has synced. The "main
// kinds" share one informer factory, and are published together. TCPRoute, UDPRoute and TLSRoute (the "stream kinds")
// each get their own factory, because an older RBAC role may forbid reading them, and that must not block the others.

import { type Log, systemClock } from '@kubewire/daemon-kit'
import { isExpiredWatch } from '@kubewire/daemon-kit/internal'
import {
  type Cluster,
  createInformerFactory,
  discoverGatewayKinds,
  type Informer,
  type InformerEvent,
  type Store,
  transformed,
  WatchError,
} from '@kubewire/informer'
import { gatewayResource, Namespaces } from '@kubewire/informer/resources'
import { deepEqual, type KubeObject, keyOf, type Namespace } from '@kubewire/kube-model'
import {
  type GatewayKind,
  type GatewayRoute,
  type GatewaySnapshot,
  gatewayGroup,
  gatewayKinds,
} from '@kubewire/kube-model/gateway'
import { isStreamRouteKind } from '@kubewire/kube-model/internal/gateway'
import type { PipelineChange } from '@kubewire/nginx-gen/internal'
import { firstValueFrom, type Observable, Subject } from 'rxjs'

/**
 * Identifies a changed object by its collection (`kind`, such as `gateways`) and `key`. `previousIfSameConfig` is the
 * object before the change. It is set only if the UID, generation and spec are unchanged, as in a status update.
 */
type GatewayChange = PipelineChange & { readonly previousIfSameConfig?: KubeObject }

/** The watched Gateway API objects. */
export interface GatewayObjects {
  readonly changes$: Observable<GatewayChange>
  /** Returns the caches of the published kinds, and of Namespaces, whose labels decide which routes may attach. */
  collections(): Partial<GatewaySnapshot>
  /** Returns the resource version of each published kind, by plural name, for the progress endpoint `/syncz`. */
  resourceVersions(): { readonly [plural: string]: string }
  /**
   * Resolves when startup need not wait any longer: the main kinds have synced and each stream kind has synced or
   * failed once, or the CRDs have turned out to be missing or forbidden.
   */
  synced(): Promise<void>
  close(): Promise<void>
}

type KindAndVersion = readonly [kind: GatewayKind, version: string]

type InformerFactory = ReturnType<typeof createInformerFactory>

/**
 * The informer of one kind. The objects of every kind are typed as routes, because only common fields are read here.
 */
interface KindInformer {
  readonly kind: GatewayKind
  readonly informer: Informer<GatewayRoute>
}

const discoveryIntervalMs = 5000

/** Starts API discovery, and an informer for each Gateway API kind that it finds. */
export function watchGatewayObjects(cluster: Cluster, namespace: string | undefined, log: Log): GatewayObjects {
  const mainFactory = createInformerFactory(cluster)
  const factories = [mainFactory]
  const publishedStores = new Map<GatewayKind, Store<GatewayRoute>>()
  const changes = new Subject<GatewayChange>()
  const closing = new AbortController()
  let namespaces: Informer<Namespace> | undefined
  let unblockStartup = (): void => {}
  const startupUnblocked = new Promise<void>((resolve) => {
    unblockStartup = resolve
  })
  const logError = (error: Error): void => {
    if (!closing.signal.aborted && !isExpiredWatch(error))
      log.warn('failed to read Gateway API objects, retrying', { error: error.message })
  }
  const onError = (error: Error): void => {
    logError(error)
    // Do not hold up the controller's startup for kinds that are forbidden or missing.
    if (error instanceof WatchError && [403, 404].includes(error.status?.code ?? 0)) unblockStartup()
  }
  mainFactory.errors$.subscribe(onError)
  const publish = (informers: readonly KindInformer[]): void => {
    for (const { kind, informer } of informers) {
      publishedStores.set(kind, informer.store)
      informer.changes$.subscribe((event) => changes.next(changeOf(kind, event)))
    }
    log.info('watching Gateway API', { kinds: [...publishedStores.keys()].join() })
    // The special change `kinds` tells the consumer of `changes$` that the set of watched kinds has changed.
    changes.next({ kind: 'kinds', key: '' })
  }
  const watchMainKinds = async (kinds: readonly KindAndVersion[]): Promise<void> => {
    if (kinds.length === 0) return
    const informers = kinds.map((kindAndVersion) => createKindInformer(mainFactory, kindAndVersion, namespace))
    const namespaceInformer = mainFactory.informer(Namespaces)
    // Wait for all kinds: a route must not be served before the BackendTLSPolicy of its backend is known.
    await mainFactory.start().synced()
    // The factory returns the same Namespace informer each time, so subscribe only once.
    if (namespaces === undefined) {
      namespaceInformer.changes$.subscribe(({ object }) => changes.next({ kind: 'namespaces', key: keyOf(object) }))
      namespaces = namespaceInformer
    }
    publish(informers)
  }
  // Resolves once the kind has synced or its first request has failed. It is published whenever it syncs.
  const watchStreamKind = (kindAndVersion: KindAndVersion): Promise<unknown> => {
    const factory = createInformerFactory(cluster)
    factories.push(factory)
    factory.errors$.subscribe(logError)
    const informer = createKindInformer(factory, kindAndVersion, namespace)
    const published = factory
      .start()
      .synced()
      .then(() => publish([informer]))
    return Promise.race([published, firstValueFrom(factory.errors$)]).catch(() => {})
  }
  const watchKinds = (kinds: readonly KindAndVersion[]): Promise<unknown> => {
    const streamWatches = kinds.filter(([kind]) => isStreamRouteKind(kind)).map(watchStreamKind)
    const mainKinds = kinds.filter(([kind]) => !isStreamRouteKind(kind))
    return Promise.all([watchMainKinds(mainKinds), ...streamWatches])
  }
  void discoverUntilComplete(cluster, closing.signal, { watchKinds, onRoundDone: unblockStartup, onError })
  void startupUnblocked.then(() => {
    if (publishedStores.size === 0)
      log.info('the Gateway API CRDs are missing or not readable; serving only Ingresses until they are')
  })
  return {
    changes$: changes,
    // `gatewayKinds` maps a kind to the name of its collection, such as `Gateway` to `gateways`.
    collections: () => ({
      ...Object.fromEntries([...publishedStores].map(([kind, store]) => [gatewayKinds[kind], store])),
      ...(namespaces && { namespaces: namespaces.store }),
    }),
    resourceVersions: () =>
      Object.fromEntries(
        [...publishedStores].map(([kind, store]) => [gatewayKinds[kind].toLowerCase(), store.resourceVersion ?? '']),
      ),
    synced: () => startupUnblocked,
    close: () => {
      closing.abort()
      return Promise.all(factories.map((item) => item.close())).then(() => {})
    },
  }
}

interface DiscoveryHandlers {
  /** Starts watching newly found kinds. Each kind is passed only once. */
  watchKinds(kinds: readonly KindAndVersion[]): Promise<unknown>
  /** Called after each successful round of discovery, once `watchKinds` has resolved for any new kinds. */
  onRoundDone(): void
  onError(error: Error): void
}

/** Repeats API discovery until every Gateway API kind has been found, or `signal` is aborted. */
async function discoverUntilComplete(
  cluster: Cluster,
  signal: AbortSignal,
  { watchKinds, onRoundDone, onError }: DiscoveryHandlers,
): Promise<void> {
  const foundKinds = new Set<GatewayKind>()
  const watchNewKinds = async (): Promise<void> => {
    const newKinds = [...(await discoverGatewayKinds(cluster))].filter(([kind]) => !foundKinds.has(kind))
    if (newKinds.length === 0 || signal.aborted) return
    for (const [kind] of newKinds) foundKinds.add(kind)
    await watchKinds(newKinds)
  }
  while (!signal.aborted && foundKinds.size < Object.keys(gatewayKinds).length) {
    await watchNewKinds().then(onRoundDone, onError)
    await systemClock.sleep(discoveryIntervalMs, signal)
  }
}

function createKindInformer(
  factory: InformerFactory,
  [kind, version]: KindAndVersion,
  namespace: string | undefined,
): KindInformer {
  // Items of a list response lack `apiVersion` and `kind`, which a status update needs.
  const resource = transformed(
    gatewayResource(kind, version),
    (item): GatewayRoute => ({ ...item, apiVersion: `${gatewayGroup}/${version}`, kind }),
  )
  return { kind, informer: factory.informer(resource, namespace === undefined ? {} : { namespace }) }
}

function changeOf(kind: GatewayKind, event: InformerEvent<GatewayRoute>): GatewayChange {
  const { object } = event
  const previous = event.type === 'updated' ? event.previous : undefined
  const specOf = ({ metadata, spec }: GatewayRoute): unknown => [metadata?.uid, metadata?.generation, spec]
  const isSameSpec = previous !== undefined && deepEqual(specOf(previous), specOf(object))
  return { kind: gatewayKinds[kind], key: keyOf(object), ...(isSameSpec && { previousIfSameConfig: previous }) }
}
