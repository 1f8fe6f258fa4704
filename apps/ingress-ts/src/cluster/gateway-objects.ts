// Watches the Gateway API objects, if `--enable-gateway-api` is set. The CRDs may be missing, of an older version, or
// installed or upgraded later, so API discovery repeats while a kind is missing, and after a 404. Ingresses are served
// in any case.
//
// An informer is "published", that is, added to `collections` and `changes$`, only after its cache has synced. Until
// then, the informer of the kind's previous version stays published. The "main kinds" are first published together.
// TCPRoute, UDPRoute and TLSRoute (the "stream kinds") are published one by one, because an older RBAC role may forbid
// reading them, and that must not block the others.

import { type Log, systemClock } from '@kubewire/daemon-kit'
import { type Cluster, type Informer, type InformerEvent, transformed, WatchError } from '@kubewire/informer'
import { discoverGatewayKinds } from '@kubewire/informer/internal'
import { gatewayResource, Namespaces } from '@kubewire/informer/resources'
import { deepEqual, type KubeObject, keyOf } from '@kubewire/kube-model'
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
import { createLoggingInformer } from './logging-informer.ts'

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

/**
 * The informer of one version of a kind. The objects of every kind are typed as routes, because only common fields are
 * read here.
 */
interface KindInformer {
  readonly kind: GatewayKind
  readonly version: string
  readonly informer: Informer<GatewayRoute>
}

const discoveryIntervalMs = 5000

/** Starts API discovery, and an informer for each Gateway API kind that it finds. */
export function watchGatewayObjects(cluster: Cluster, namespace: string | undefined, log: Log): GatewayObjects {
  /** The newest informer of each kind. */
  const watched = new Map<GatewayKind, KindInformer>()
  const published = new Map<GatewayKind, Informer<GatewayRoute>>()
  /** The kinds whose informer has got a 404 since the last discovery that found them. */
  const notFound = new Set<GatewayKind>()
  const changes = new Subject<GatewayChange>()
  const closing = new AbortController()
  const { signal } = closing
  let unblockStartup = (): void => {}
  const startupUnblocked = new Promise<void>((resolve) => {
    unblockStartup = resolve
  })
  const onError = (error: Error): void => {
    // Do not hold up the controller's startup for kinds that are forbidden or missing.
    if (error instanceof WatchError && [403, 404].includes(error.status?.code ?? 0)) unblockStartup()
  }
  const namespaces = createLoggingInformer('Namespace', cluster.source(Namespaces), log)
  namespaces.errors$.subscribe(onError)
  let isNamespacesPublished = false

  const publishSynced = (): void => {
    const waiting = [...watched.values()].filter(({ kind, informer }) => published.get(kind) !== informer)
    const isNewMainKind = ({ kind }: KindInformer): boolean => !isStreamRouteKind(kind) && !published.has(kind)
    // Wait for all main kinds: a route must not be served before the BackendTLSPolicy of its backend is known.
    const haveMainKindsSynced =
      namespaces.hasSynced && waiting.filter(isNewMainKind).every(({ informer }) => informer.hasSynced)
    const ready = waiting.filter((one) => one.informer.hasSynced && (haveMainKindsSynced || !isNewMainKind(one)))
    if (ready.length === 0) return
    if (!isNamespacesPublished && ready.some(isNewMainKind)) {
      namespaces.changes$.subscribe(({ object }) => changes.next({ kind: 'namespaces', key: keyOf(object) }))
      isNamespacesPublished = true
    }
    for (const { kind, informer } of ready) {
      published.set(kind, informer)
      informer.changes$.subscribe((event) => changes.next(changeOf(kind, event)))
    }
    log.info('watching Gateway API', { kinds: [...published.keys()].join() })
    // The special change `kinds` tells the consumer of `changes$` that the watched kinds or versions have changed.
    changes.next({ kind: 'kinds', key: '' })
  }
  // Resolves once the informer has synced or is closed, and for a stream kind also once a request has failed.
  const watchKind = (kind: GatewayKind, version: string): Promise<unknown> => {
    // The store of a closed informer stays readable, so its last objects are served until the new one has synced.
    void watched.get(kind)?.informer.close()
    const informer = createKindInformer(cluster, kind, version, namespace, log)
    watched.set(kind, { kind, version, informer })
    const isStreamKind = isStreamRouteKind(kind)
    if (!isStreamKind) informer.errors$.subscribe(onError)
    informer.errors$.subscribe(({ status }) => status?.code === 404 && notFound.add(kind))
    const needed = isStreamKind ? [informer] : [informer, namespaces]
    const synced = Promise.all(needed.map((one) => one.start().synced())).then(publishSynced)
    return Promise.race(isStreamKind ? [synced, firstValueFrom(informer.errors$)] : [synced]).catch(() => {})
  }
  // The result of `watchKind` for each kind.
  const starts = new Map<GatewayKind, Promise<unknown>>()
  let lastDiscoveryError: string | undefined
  const onDiscoveryError = (error: Error): void => {
    if (!signal.aborted && error.message !== lastDiscoveryError)
      log.warn('failed to discover the Gateway API kinds, retrying', { error: error.message })
    lastDiscoveryError = error.message
    onError(error)
  }
  const discover = async (): Promise<void> => {
    for (const [kind, version] of await discoverGatewayKinds(cluster)) {
      const isOutdated = notFound.delete(kind) && watched.get(kind)?.version !== version
      if (!signal.aborted && (isOutdated || !watched.has(kind))) starts.set(kind, watchKind(kind, version))
    }
    lastDiscoveryError = undefined
    void Promise.all(starts.values()).then(unblockStartup)
  }
  const discoverUntilClosed = async (): Promise<void> => {
    while (!signal.aborted) {
      if (notFound.size > 0 || watched.size < Object.keys(gatewayKinds).length) await discover().catch(onDiscoveryError)
      await systemClock.sleep(discoveryIntervalMs, signal)
    }
  }
  void discoverUntilClosed()
  void startupUnblocked.then(() => {
    if (published.size === 0)
      log.info('the Gateway API CRDs are missing or not readable; serving only Ingresses until they are')
  })
  return {
    changes$: changes,
    // `gatewayKinds` maps a kind to the name of its collection, such as `Gateway` to `gateways`.
    collections: () => ({
      ...Object.fromEntries([...published].map(([kind, { store }]) => [gatewayKinds[kind], store])),
      ...(isNamespacesPublished && { namespaces: namespaces.store }),
    }),
    resourceVersions: () =>
      Object.fromEntries(
        [...published].map(([kind, { store }]) => [gatewayKinds[kind].toLowerCase(), store.resourceVersion ?? '']),
      ),
    synced: () => startupUnblocked,
    close: async () => {
      closing.abort()
      await Promise.all([namespaces.close(), ...[...watched.values()].map(({ informer }) => informer.close())])
    },
  }
}

function createKindInformer(
  cluster: Cluster,
  kind: GatewayKind,
  version: string,
  namespace: string | undefined,
  log: Log,
): Informer<GatewayRoute> {
  // Items of a list response lack `apiVersion` and `kind`, which a status update needs.
  const resource = transformed(
    gatewayResource(kind, version),
    (item): GatewayRoute => ({ ...item, apiVersion: `${gatewayGroup}/${version}`, kind }),
  )
  return createLoggingInformer(kind, cluster.source(resource, namespace === undefined ? {} : { namespace }), log)
}

function changeOf(kind: GatewayKind, event: InformerEvent<GatewayRoute>): GatewayChange {
  const { object } = event
  const previous = event.type === 'updated' ? event.previous : undefined
  const specOf = ({ metadata, spec }: GatewayRoute): unknown => [metadata?.uid, metadata?.generation, spec]
  const isSameSpec = previous !== undefined && deepEqual(specOf(previous), specOf(object))
  return { kind: gatewayKinds[kind], key: keyOf(object), ...(isSameSpec && { previousIfSameConfig: previous }) }
}
