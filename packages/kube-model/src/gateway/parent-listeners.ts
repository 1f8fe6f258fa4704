// Listeners as routes see them: only what decides attachment, so that a renewed certificate affects no route.

import { groupBy } from '../group-by.ts'
import { creationTimeMs, type ObjectRef, printRef } from '../objects/meta.ts'
import { coveringHostnames } from './hostnames.ts'
import type { ResolvedGateway, ResolvedListener, ResolvedRoute } from './resolution.ts'

/** A listener that routes may attach to. */
export interface ParentListener extends Pick<ResolvedListener, 'ref' | 'object' | 'hostname' | 'supportedKinds'> {
  readonly id: string
  readonly gateway: ObjectRef
  /** The more specific listeners on its socket that belong to Gateways of other namespaces. */
  readonly rivals: readonly Rival[]
}

/** A listener that gets some requests of another. */
export interface Rival extends Pick<ParentListener, 'id' | 'gateway' | 'hostname'> {
  /** Whether its Gateway is the newer of the two. */
  readonly isNewer: boolean
  /** Of its Gateway or ListenerSet. */
  readonly createdMs: number
}

/** Names a listener of a Gateway or ListenerSet. */
export function listenerId({ ref, object }: Pick<ResolvedListener, 'ref' | 'object'>): string {
  return `${printRef(ref)} ${object.name} ${object.port} ${object.hostname ?? ''}`
}

/** The listeners of each Gateway and ListenerSet, by `parentKey`. */
export function listenersByParent(
  gateways: readonly ResolvedGateway[],
): ReadonlyMap<string, readonly ParentListener[]> {
  const placed = gateways.flatMap((gateway, rank) => {
    const owners = new Map([gateway, ...gateway.listenerSets].map(({ ref, object }) => [ref, object]))
    return gateway.listeners.map((listener) => {
      const { ref, object, hostname, supportedKinds } = listener
      const parent = {
        id: listenerId(listener),
        gateway: gateway.ref,
        ref,
        object,
        hostname,
        supportedKinds,
        rivals: [] as Rival[],
      }
      return { rank, listener, parent, createdMs: creationTimeMs(owners.get(ref) ?? {}) ?? Number.MAX_VALUE }
    })
  })
  const serving = placed.filter(({ listener }) => listener.fault === undefined)
  const byName = new Map(serving.map((one) => [`${one.listener.socket} ${one.listener.hostname}`, one]))
  for (const { rank, listener, parent, createdMs } of serving)
    for (const name of new Set(coveringHostnames(listener.hostname))) {
      const broader = byName.get(`${listener.socket} ${name}`)
      const { id, gateway, hostname } = parent
      if (broader !== undefined && broader.parent.gateway.namespace !== gateway.namespace)
        broader.parent.rivals.push({ id, gateway, hostname, createdMs, isNewer: rank > broader.rank })
    }
  const byOwner = groupBy(
    placed.map(({ parent }) => parent),
    ({ ref }) => ref,
  )
  return new Map(
    gateways.flatMap((gateway) =>
      [gateway, ...gateway.listenerSets].map(({ ref }) => [printRef(ref), byOwner.get(ref) ?? []]),
    ),
  )
}

/** The Gateways with the routes of their listeners. */
export function withRoutes(
  gateways: readonly ResolvedGateway[],
  routesOf: (listenerId: string) => readonly ResolvedRoute[],
): readonly ResolvedGateway[] {
  return gateways.map((gateway) => ({
    ...gateway,
    listeners: gateway.listeners.map((listener) => ({ ...listener, routes: routesOf(listenerId(listener)) })),
  }))
}
