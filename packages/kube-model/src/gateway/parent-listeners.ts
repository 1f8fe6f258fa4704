// Prepares Gateway API listeners for route attachment. `indexListenersByParent` reduces them to the fields that
// attachment depends on, so that a change such as a renewed certificate does not cause routes to be resolved again. It
// also records which listeners take requests from others. Afterwards, `withAttachedRoutes` adds the routes to the full
// listeners.
//
// A "parent" is what a route's `parentRefs` name: a Gateway or a ListenerSet. A listener's `ref` is the parent that
// defines it, and its `object` is the entry in that parent's `spec.listeners`.

import { creationTimeMs, type ObjectRef, printRef } from '../objects/meta.ts'
import { coveringHostnames } from './hostnames.ts'
import { frontendValidation } from './listener-certificates.ts'
import type { ResolvedGateway, ResolvedListener, ResolvedRoute } from './resolution.ts'

/** A listener that routes may attach to. */
export interface AttachableListener extends Pick<ResolvedListener, 'ref' | 'object' | 'hostname' | 'supportedKinds'> {
  readonly id: string
  readonly gateway: ObjectRef
  /** Whether its Gateway requires client certificates on this listener, even if the CA does not resolve. */
  readonly validatesClientCertificates: boolean
  /** The listeners that take requests from this one on its address and port, from Gateways in other namespaces. */
  readonly shadowedBy: readonly ShadowingListener[]
}

/** A listener that receives some requests for another listener's hosts, because its hostname is more specific. */
export interface ShadowingListener extends Pick<AttachableListener, 'id' | 'gateway' | 'hostname'> {
  /** Whether its Gateway is newer than that of the other listener. */
  readonly hasNewerGateway: boolean
  /** The creation time of its Gateway or ListenerSet. */
  readonly parentCreatedMs: number
}

/** Returns a unique key for a listener of a Gateway or ListenerSet. */
export function listenerId({ ref, object }: Pick<ResolvedListener, 'ref' | 'object'>): string {
  return `${printRef(ref)} ${object.name} ${object.port} ${object.hostname ?? ''}`
}

/**
 * Returns a Gateway's listeners, including the "waiting" ones: those of its ListenerSets while the Gateway is not
 * accepted. A waiting listener serves no traffic, but reserves its hostname, so that a less specific listener does not
 * receive the requests for it.
 */
export function listenersIncludingWaiting({
  listeners,
  waitingListeners = [],
}: ResolvedGateway): readonly ResolvedListener[] {
  return [...listeners, ...waitingListeners]
}

/**
 * Returns the listeners of each Gateway and ListenerSet, by its `Kind namespace/name`. Waiting listeners are omitted,
 * but may appear in `shadowedBy`. `gateways` must be sorted oldest first.
 */
export function indexListenersByParent(
  gateways: readonly ResolvedGateway[],
): ReadonlyMap<string, readonly AttachableListener[]> {
  const entries = gateways.flatMap((gateway, gatewayIndex) => listenerEntries(gateway, gatewayIndex))
  const shadowingByEntry = findShadowingListeners(entries)
  const byParent = Map.groupBy(
    entries
      .filter(({ isWaiting }) => !isWaiting)
      .map((entry) => buildAttachableListener(entry, shadowingByEntry.get(entry) ?? [])),
    ({ ref }) => ref,
  )
  const parents = gateways.flatMap((gateway) => [gateway, ...gateway.listenerSets])
  return new Map(parents.map(({ ref }) => [printRef(ref), byParent.get(ref) ?? []]))
}

/** A listener, with what is needed to compare it with the listeners of other Gateways. */
interface ListenerEntry {
  readonly id: string
  readonly gateway: ResolvedGateway
  /** The Gateways are sorted oldest first, so a higher index means a newer one. */
  readonly gatewayIndex: number
  readonly listener: ResolvedListener
  readonly parentCreatedMs: number
  /** True if the listener belongs to a ListenerSet whose Gateway is not accepted. */
  readonly isWaiting: boolean
}

function listenerEntries(gateway: ResolvedGateway, gatewayIndex: number): readonly ListenerEntry[] {
  const parents = new Map([gateway, ...gateway.listenerSets].map(({ ref, object }) => [ref, object]))
  return listenersIncludingWaiting(gateway).map((listener) => {
    // An object without a creation time, as in a manifest, counts as the newest.
    const parentCreatedMs = creationTimeMs(parents.get(listener.ref) ?? {}) ?? Number.MAX_VALUE
    return {
      id: listenerId(listener),
      gateway,
      gatewayIndex,
      listener,
      parentCreatedMs,
      isWaiting: gateway.waitingListeners?.includes(listener) === true,
    }
  })
}

function buildAttachableListener(
  { id, gateway, listener }: ListenerEntry,
  shadowedBy: readonly ShadowingListener[],
): AttachableListener {
  const { ref, object, hostname, supportedKinds } = listener
  const validatesClientCertificates = frontendValidation(gateway.object, object) !== undefined
  return { id, gateway: gateway.ref, ref, object, hostname, supportedKinds, validatesClientCertificates, shadowedBy }
}

/**
 * Returns the listeners that shadow each entry. For example, a listener for `*.example.org` is shadowed by one for
 * `shop.example.org` on the same address and port, if their Gateways are in different namespaces.
 */
function findShadowingListeners(
  entries: readonly ListenerEntry[],
): ReadonlyMap<ListenerEntry, readonly ShadowingListener[]> {
  // `heldSocket` is the address and port on which a listener reserves its hostname, even if it has an error (`fault`).
  const reserving = entries.filter(({ listener }) => listener.heldSocket !== undefined)
  // If two listeners have the same socket and hostname, prefer the valid one. Putting it last makes it win in the map.
  const bySocketAndHostname = new Map<string, ListenerEntry>()
  const invalid = reserving.filter(({ listener }) => listener.fault)
  const valid = reserving.filter(({ listener }) => !listener.fault)
  for (const entry of [...invalid, ...valid])
    bySocketAndHostname.set(`${entry.listener.heldSocket} ${entry.listener.hostname}`, entry)
  const shadowingByEntry = new Map<ListenerEntry, ShadowingListener[]>()
  for (const { id, gateway, gatewayIndex, listener, parentCreatedMs } of reserving) {
    const { hostname } = listener
    // The covering hostnames of `a.example.org` are itself, `*.example.org`, `*.org` and `*`.
    for (const coveringHostname of new Set(coveringHostnames(hostname))) {
      const shadowed = bySocketAndHostname.get(`${listener.heldSocket} ${coveringHostname}`)
      if (shadowed === undefined || shadowed.gateway.ref.namespace === gateway.ref.namespace) continue
      const hasNewerGateway = gatewayIndex > shadowed.gatewayIndex
      const shadowing = shadowingByEntry.get(shadowed) ?? []
      shadowing.push({ id, gateway: gateway.ref, hostname, parentCreatedMs, hasNewerGateway })
      shadowingByEntry.set(shadowed, shadowing)
    }
  }
  return shadowingByEntry
}

/** Returns copies of the Gateways in which each listener has its attached routes. */
export function withAttachedRoutes(
  gateways: readonly ResolvedGateway[],
  routesOf: (listenerId: string) => readonly ResolvedRoute[],
): readonly ResolvedGateway[] {
  return gateways.map((gateway) => ({
    ...gateway,
    listeners: gateway.listeners.map((listener) => ({ ...listener, routes: routesOf(listenerId(listener)) })),
  }))
}
