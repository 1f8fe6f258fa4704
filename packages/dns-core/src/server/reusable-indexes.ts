// Avoids indexing the whole cluster again after each change. A resolver (`createResolver`) answers DNS queries from a
// snapshot, a fixed set of cluster objects, through indexes: lookup tables of its Services, endpoints and Pods. The
// resolver for a newer snapshot can take over the previous one's indexes, and apply only the changed objects. If the
// previous resolver is queried again, it rebuilds its indexes.

import { type ClusterSnapshot, emptySnapshot, type KubeObject, keyOf, objectKey } from '@kubewire/kube-model'
import { changedObjects } from '@kubewire/kube-model/internal/input'
import type { WatchRequest } from '../kube/cluster-view.ts'
import { createZoneIndex, type ZoneIndex } from '../kube/zone-index.ts'
import { applyObject, watchedCollections } from './plain-ports.ts'

/** An index, and the snapshot that it currently reflects. */
interface FilledIndex {
  readonly index: ZoneIndex
  readonly snapshot: ClusterSnapshot
}

/** The indexes of one resolver: one for each `WatchRequest`, the set of kinds that a plugin of the Corefile watches. */
export class ReusableIndexes {
  readonly #snapshot: ClusterSnapshot
  /** Keyed by the JSON of the arguments of `open`. */
  readonly #filled = new Map<string, FilledIndex>()
  /** For each list of the snapshot, such as `services`, the position of each object in it. Built on first use. */
  readonly #positionsByCollection = new Map<keyof ClusterSnapshot, ReadonlyMap<string, number>>()

  constructor(snapshot: ClusterSnapshot, previous?: ReusableIndexes) {
    this.#snapshot = snapshot
    if (previous === undefined) return
    // Take over only the indexes that `previous` used. One that still reflects an older snapshot was never opened by
    // `previous`, so the Corefile no longer needs it.
    for (const [key, filled] of previous.#filled)
      if (filled.snapshot === previous.#snapshot) this.#filled.set(key, filled)
    previous.#filled.clear()
  }

  /**
   * Returns the index that a plugin answers from. It is a wrapper that finds or rebuilds the real index on each lookup,
   * so lookups reflect this resolver's objects even after a later resolver has taken that index over. With
   * `keepsZones`, the index stores each endpoint's topology zone. `close` has nothing to release.
   */
  open(request: WatchRequest, keepsZones: boolean): { readonly index: ZoneIndex; close(): void } {
    const key = JSON.stringify([request, keepsZones])
    const currentIndex = (): ZoneIndex => this.#index(key, request, keepsZones)
    const index: ZoneIndex = {
      // The SOA serials of the zones. Unlike the lookups below, this keeps referring to the first real index.
      serials: currentIndex().serials,
      apply: (change, nowMs) => currentIndex().apply(change, nowMs),
      // A resolver's objects never change, so the index is always synced and has no changes to report.
      markSynced: () => {},
      hasSynced: () => true,
      onChange: () => {},
      hasNamespace: (name) => currentIndex().hasNamespace(name),
      namespaceNames: () => [...this.#snapshot.namespaces].map(keyOf).filter(currentIndex().hasNamespace),
      service: (namespace, name) => currentIndex().service(namespace, name),
      services: () => this.#inOrder('services', currentIndex().services()),
      servicesByAddress: (address) => this.#inOrder('services', currentIndex().servicesByAddress(address)),
      servicesByExternalAddress: (address) =>
        this.#inOrder('services', currentIndex().servicesByExternalAddress(address)),
      slices: (namespace, service) => this.#inOrder('endpointSlices', currentIndex().slices(namespace, service)),
      slicesByAddress: (address) => this.#inOrder('endpointSlices', currentIndex().slicesByAddress(address)),
      podsByAddress: (address) => this.#inOrder('pods', currentIndex().podsByAddress(address)),
      imported: (namespace, name) => currentIndex().imported(namespace, name),
      imports: () => this.#inOrder('serviceImports', currentIndex().imports()),
      importedSlices: (namespace, service) =>
        this.#inOrder('endpointSlices', currentIndex().importedSlices(namespace, service)),
    }
    return { index, close: () => {} }
  }

  /** Returns the index for a watch request, after applying the differences between its snapshot and this resolver's. */
  #index(key: string, request: WatchRequest, keepsZones: boolean): ZoneIndex {
    const { index, snapshot } = this.#filled.get(key) ?? {
      index: createZoneIndex({ keepsZones }),
      snapshot: emptySnapshot,
    }
    if (snapshot === this.#snapshot) return index
    // The time of a change is used only for SOA serials. A snapshot has no such time, so the serials stay 0.
    const nowMs = 0
    for (const [kind, collection] of watchedCollections) {
      if (request.kinds[kind] === undefined) continue
      const { removed, added } = changedObjects<KubeObject>(snapshot[collection], this.#snapshot[collection])
      // A changed object is in both lists. It is removed before it is added again, because the index ignores an update
      // with the same resourceVersion. `applyObject` removes an object when it is given only the name.
      for (const object of removed) applyObject(index, request, kind, nameOf(object), nowMs)
      for (const object of added) applyObject(index, request, kind, { object, ...nameOf(object) }, nowMs)
    }
    this.#filled.set(key, { index, snapshot: this.#snapshot })
    return index
  }

  /**
   * Sorts values into the order of their objects in the snapshot. The index lists them in the order in which they
   * changed, but a reused index must give the same answers as a new one.
   */
  #inOrder<T extends ReturnType<typeof nameOf>>(collection: keyof ClusterSnapshot, values: Iterable<T>): readonly T[] {
    const list = [...values]
    if (list.length < 2) return list
    const positions =
      this.#positionsByCollection.get(collection) ??
      new Map([...this.#snapshot[collection]].map((object, at) => [keyOf(object), at]))
    this.#positionsByCollection.set(collection, positions)
    const positionOf = ({ namespace, name }: T): number => positions.get(objectKey(namespace, name)) ?? 0
    return list.sort((a, b) => positionOf(a) - positionOf(b))
  }
}

function nameOf({ metadata }: KubeObject): { readonly namespace: string; readonly name: string } {
  return { namespace: metadata?.namespace ?? '', name: metadata?.name ?? '' }
}
