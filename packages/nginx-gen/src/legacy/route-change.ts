// A deprecated fast path that applies changed Gateway API routes to nginx, kept for library users. It renders only the
// routes of the affected hostnames, because an entry of the routing table depends only on the routes of one hostname.
// The cost therefore hardly depends on the size of the cluster.
//
// The routing table changes without a reload. A caller renders `snapshotOfHostnames`, passes the result to
// `planRouteChange`, and pushes what that returns.
//
// Three kinds of key in the table matter here:
//
// - an entry, `Rhttps * shop.example`: the routes of one port, listener hostname and route hostname
// - a part, `P1 Rhttps * shop.example`: one piece of an entry that is split because it is large
// - a shared value, `S` and a hash: something that entries refer to, such as the backends of a rule

import { deepEqual, type EndpointSlice, keyOf, type ObjectKey } from '@kubewire/kube-model'
import {
  type GatewayRoute,
  type GatewaySnapshot,
  hostnamesIntersect,
  routeServices,
  wellFormed,
} from '@kubewire/kube-model/gateway'
import { collectionOf } from '../control/quarantine/collection-of.ts'
import { partCount, partKey, rulesKey } from '../generate/routing/gateway-entries/gateway-keys.ts'
import { backendTexts, type DynamicData, externalNames } from '../generate/shared-memory/backends.ts'
import { type DataChange, settingsClassNamesIn } from '../generate/shared-memory/changes.ts'
import type { GatewayModel } from '../read/model/gateway.ts'
import { routerPortKey } from '../read/model/gateway-keys.ts'
import type { WantedState } from './render-state.ts'

/** Looks up routes by hostname and EndpointSlices by Service, without scanning all objects. */
export interface RouteIndex {
  routesOf(kind: 'HTTPRoute' | 'GRPCRoute', hostname: string): readonly GatewayRoute[]
  slicesOf(service: ObjectKey): readonly EndpointSlice[]
}

/**
 * Returns a snapshot with only the routes of these hostnames and their Services and EndpointSlices, and without
 * Ingresses.
 *
 * @deprecated Since 0.2.0. Use `translateIngresses` and `renderRouted`.
 */
export function snapshotOfHostnames(
  snapshot: GatewaySnapshot,
  hostnames: ReadonlySet<string>,
  index: RouteIndex,
): GatewaySnapshot {
  // `wellFormed` leaves out malformed routes.
  const routesOf = (kind: 'HTTPRoute' | 'GRPCRoute'): readonly GatewayRoute[] =>
    wellFormed(
      kind,
      [...hostnames].flatMap((name) => index.routesOf(kind, name)),
    )
  const http = routesOf('HTTPRoute')
  const grpc = routesOf('GRPCRoute')
  const services = collectionOf(
    [...http, ...grpc]
      .flatMap(routeServices)
      .flatMap(({ name, namespace }) => snapshot.services.get(name, namespace) ?? []),
  )
  return {
    ...snapshot,
    ingresses: collectionOf([]),
    httpRoutes: collectionOf(http),
    grpcRoutes: collectionOf(grpc),
    services,
    endpointSlices: collectionOf([...services].flatMap((service) => index.slicesOf(keyOf(service)))),
  }
}

/**
 * Returns the data to push so that nginx serves these hostnames as in `partial`, which is a rendering of
 * `snapshotOfHostnames`. `running` is the full rendering that nginx serves now. Backends are only added; the unused
 * ones stay until a full rendering is applied.
 *
 * @returns `undefined` if a reload or a full rendering is needed
 *
 * @deprecated Since 0.2.0. Use `translateIngresses` and `renderRouted`.
 */
export function planRouteChange(
  running: WantedState,
  partial: WantedState,
  hostnames: ReadonlySet<string>,
): DataChange | undefined {
  const { model, data } = partial
  if (model.gateway === undefined || running.model.gateway === undefined) return undefined
  // `routed` has the hosts that are served from the routing table. If it is empty, that rendering does not use the
  // table, and the fast path does not apply.
  if (running.routed.size === 0 || partial.routed.size === 0) return undefined
  // Nor does it apply if the main ConfigMap has changed, or a backend is an ExternalName Service.
  if (!deepEqual(running.settingTexts, partial.settingTexts) || externalNames(model).length > 0) return undefined
  const entryKeys = listEntryKeys(model.gateway, hostnames)
  // A reload is needed if an entry uses a settings class that nginx.conf lacks. `rendered` lists the classes that it
  // has.
  const neededClasses = entryKeys.flatMap((key) => settingsClassNamesIn(data.routes[key] ?? ''))
  if (neededClasses.some((name) => !running.rendered.includes(name))) return undefined
  // The backends of Service ports that nginx does not have yet.
  const newBackends = model.backends.filter(
    ({ name, servicePort }) => servicePort !== undefined && !Object.hasOwn(running.data.backends, name),
  )
  return {
    backends: backendTexts(newBackends),
    routes: routingTableChange(entryKeys, running.data.routes, data.routes),
    servers: {},
    certificates: {},
  }
}

/** Returns the keys of the entries for these route hostnames: one for each port and listener that matches a name. */
function listEntryKeys({ ports }: GatewayModel, hostnames: ReadonlySet<string>): readonly string[] {
  return ports.flatMap((port) =>
    port.listeners.flatMap(({ hostname: listenerHostname }) =>
      [...hostnames]
        .filter((name) => hostnamesIntersect(name, listenerHostname))
        .map((name) => rulesKey(routerPortKey(port), listenerHostname, name)),
    ),
  )
}

/**
 * Returns the new text of these entries, of their parts, and of all shared values in `newTable`. A key that `newTable`
 * lacks gets `null`, which removes it.
 */
function routingTableChange(
  entryKeys: readonly string[],
  runningTable: DynamicData['routes'],
  newTable: DynamicData['routes'],
): DataChange['routes'] {
  const sharedValueKeys = Object.keys(newTable).filter((key) => key.startsWith('S'))
  // An entry has up to `partCount` parts, numbered from 1.
  const partKeys = entryKeys
    .flatMap((key) => Array.from({ length: partCount }, (_, index) => partKey(key, index + 1)))
    .filter((key) => key in newTable || key in runningTable)
  return Object.fromEntries([...entryKeys, ...partKeys, ...sharedValueKeys].map((key) => [key, newTable[key] ?? null]))
}
