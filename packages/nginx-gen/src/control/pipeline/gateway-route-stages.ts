// Turns Gateway API routes into status and routing data, in two stages of the incremental pipeline (../graph/graph.ts).
// A stage runs separately for each route, keyed by `KIND namespace/name`, and again when the key is marked as dirty.
//
// - `routes` attaches the route to its listeners and claims its host names.
// - `served-routes` runs when the owners of all host names are known. It hands the route to the stages that compute its
//   status and its entries in nginx's routing table, which Lua reads from shared memory.
//
// A route "claims" a host name by recording that it wants it. The `ownership` stage, which runs in between, decides
// among the Ingresses and routes that want the same name. A listener's `socket` is the name of its port in the routing
// table, such as `http`. Results are published with `put`, into `tables` (those of the Gateway API stages) or `outputs`
// (those of the whole pipeline). A table with a single value stores it under the key `''`.

import { type GatewayRoute, gatewayKinds, routeServices, wellFormed } from '@kubewire/kube-model/gateway'
import {
  type AttachableListener,
  type AttachedRoute,
  findListenerRejections,
  resolveRoute,
  type routeKinds,
} from '@kubewire/kube-model/internal/gateway'
import { rejectedHostEntries } from '../../generate/routing/gateway-entries/gateway-placeholders.ts'
import { namesOfRoute } from '../../generate/routing/hosts/listed-names.ts'
import type { RestrictedRoute } from '../../read/claims/without-claims.ts'
import { anchoredRouteRegexes } from '../../read/model/gateway-values.ts'
import type { ExtensionRefCache } from '../../read/translate/gateway-extensions.ts'
import { buildResolverOptions } from '../../read/translate/gateway-resolver-options.ts'
import { GatewayResourceCollector } from '../../read/translate/gateway-resources.ts'
import type { PipelineStage } from '../graph/graph.ts'
import { getObjectByKey } from '../graph/inputs.ts'
import { addDuplicateRouteStages } from './duplicate-route-stages.ts'
import { addRoutingEntryStages, routingTableKeysOf } from './gateway-entry-stages.ts'
import { claimHostnames, withAllowedHosts, withHostAndConflictConditions } from './gateway-route-hosts.ts'
import { addRouteStatusStage } from './gateway-status-stage.ts'
import type { GatewayStageContext, ServedRoute } from './gateway-tables.ts'
import { serverNameListingTestOf } from './ingress-stages.ts'

/** A route with the listeners that it attaches to and the ExtensionRef filters that it uses. */
interface RouteWithListeners extends AttachedRoute {
  readonly extensions: ExtensionRefCache
}

/** The inputs of the stages that follow `served-routes`. */
interface RouteConsumers {
  readonly putStatus: (key: string, served: ServedRoute) => void
  readonly putRoutingEntries: (served: ServedRoute) => void
  readonly putMatches: (served: ServedRoute) => void
}

/** Adds the stages, and returns the stage `routes`, in which the pipeline marks each changed route as dirty. */
export function addRouteStages(parts: GatewayStageContext): PipelineStage {
  const { graph } = parts
  const consumers = {
    putStatus: addRouteStatusStage(parts),
    putRoutingEntries: addRoutingEntryStages(parts),
    putMatches: addDuplicateRouteStages(parts),
  }
  const attachedRoutes = graph.table<RouteWithListeners>({ onChange: (key) => servedStage.dirtyKeys.add(key) })
  const servedStage = graph.stage('served-routes', (key) => {
    const [attached] = attachedRoutes.getAllUntracked(key)
    if (attached !== undefined) serveRoute(parts, consumers, key, attached)
  })
  return graph.stage('routes', (key) => {
    const attached = attachRoute(parts, key)
    if (attached !== undefined) attachedRoutes.put(key, attached)
  })
}

/**
 * Resolves a route against its parents, and records the host names that it claims. Returns undefined if the route is
 * deleted, malformed or in an unwatched namespace, or if Gateway API is not served.
 */
function attachRoute(parts: GatewayStageContext, key: string): RouteWithListeners | undefined {
  const { view, outputs, settings, tables } = parts
  const [kind, namespacedName] = key.split(' ') as [(typeof routeKinds)[number], string]
  const found = getObjectByKey(view.snapshot()[gatewayKinds[kind]], namespacedName)
  const [object] = wellFormed<GatewayRoute>(kind, found ? [found] : [])
  if (!object) return undefined
  // The scope has the options and indexes for resolving routes. It is absent if Gateway API is not served.
  const scope = tables.routeScope.get('')
  if (!scope) return undefined
  const isUnwatched = scope.options.watches?.(object.metadata?.namespace ?? '') === false
  if (isUnwatched) return undefined
  const extensions: ExtensionRefCache = new Map()
  const options = buildResolverOptions(settings().context, settings().ingressReader, extensions)
  const attached = resolveRoute({ ...scope, options }, kind, object, (parent) => tables.listenersByParent.get(parent))
  claimHostnames(parts, key, attached)
  // The listeners that lose their hostname to another object.
  for (const listener of findListenerRejections(attached)) outputs.takenListeners.put(listener.listenerId, listener)
  // The regexes that nginx must compile. A regex's value names the Ingress that uses it, so it is empty for a route.
  for (const pattern of anchoredRouteRegexes(attached.route.rules)) outputs.regexUses.put(pattern, {})
  if (scope.tlsPolicies.resolvedPolicies.length > 0) putGatewaysByService(parts, object, attached)
  return { ...attached, extensions }
}

/** Records which Gateways use each Service of a route, because the status of a BackendTLSPolicy lists them. */
function putGatewaysByService(
  { tables }: GatewayStageContext,
  route: GatewayRoute,
  { listeners }: AttachedRoute,
): void {
  for (const { namespace, name } of routeServices(route))
    for (const { gateway } of listeners) tables.gatewaysByService.put(`${namespace}/${name}`, gateway)
}

/**
 * Removes the host names that a route may not use, completes its status, and publishes what nginx needs to serve it.
 */
function serveRoute(
  parts: GatewayStageContext,
  consumers: RouteConsumers,
  key: string,
  attached: RouteWithListeners,
): void {
  const { settings, tables } = parts
  const { context, baseModel, ingressReader } = settings()
  const listeners = attached.listeners.flatMap(({ id }) => tables.servedListeners.get(id) ?? [])
  const routeToServe = withAllowedHosts(parts, attached.route, listeners)
  for (const challenge of routeToServe.challenges ?? [])
    tables.acmeChallenges.put(`${challenge.host}${challenge.path}`, challenge)
  // Collects the backends, files and filter values that the route needs.
  const resources = new GatewayResourceCollector(context, ingressReader, baseModel)
  if (listeners.length > 0) resources.addRoute(routeToServe, attached.extensions)
  // `features` has the parsed values of the route's ExtensionRef filters.
  const { features } = resources
  // The status starts again from `attached`, because it must report the host names that `routeToServe` no longer has.
  const routeForStatus = withHostAndConflictConditions(parts, attached, listeners, features)
  consumers.putStatus(key, { route: routeForStatus, listeners, features })
  for (const listener of attached.listeners) {
    tables.listenerRoutes.put(listener.id, routeToServe)
    putInvalidListenerHosts(parts, routeToServe, listener)
  }
  if (listeners.length === 0) return
  const served = { route: routeToServe, listeners, features }
  putRouteResources(parts, key, served, resources)
  putInRoutingTable(parts, consumers, served)
  consumers.putMatches(served)
}

/** Adds a route to the routing table. If there is none, the stage `base-config` renders the route into nginx.conf. */
function putInRoutingTable(parts: GatewayStageContext, consumers: RouteConsumers, served: ServedRoute): void {
  const { outputs } = parts
  const { route, listeners } = served
  // The layout has the cluster-wide properties that decide whether a host can be served from the routing table.
  const layout = parts.layout.get('')
  if (!layout?.usesRoutingTable) return
  consumers.putRoutingEntries(served)
  // Where a wildcard or regex server block would capture one of the route's host names, list that name in the
  // `server_name` of the server block that uses the routing table.
  for (const { hostname, isOnSharedAddress } of listeners)
    if (isOnSharedAddress)
      outputs.putListedServerNames(namesOfRoute(route.hostnames, hostname), serverNameListingTestOf(layout))
}

/** If the listener is invalid and there is a routing table, makes the route's hosts answer 503 on its socket. */
function putInvalidListenerHosts(
  parts: GatewayStageContext,
  route: RestrictedRoute,
  { id, hostname }: AttachableListener,
): void {
  const socket = parts.tables.invalidListenerSockets.get(id)
  if (socket === undefined) return
  const layout = parts.layout.get('')
  if (!layout?.usesRoutingTable) return
  parts.outputs.putRoutingEntries(rejectedHostEntries(route, { socket, hostname }), [])
  parts.outputs.putListedServerNames(namesOfRoute(route.hostnames, hostname), serverNameListingTestOf(layout))
}

/** Publishes the backends, files, filter values and hostnames of a route, and its access checks on each listener. */
function putRouteResources(
  { outputs, tables }: GatewayStageContext,
  key: string,
  { route, listeners, features }: ServedRoute,
  resources: GatewayResourceCollector,
): void {
  // The stage `backends` looks up the endpoints.
  for (const [name, backend] of resources.backends)
    outputs.backendDefinitions.put(name, { backend, hasResolvedEndpoints: false })
  for (const file of resources.files) outputs.files.put(file.name, file)
  // In `features`, `''` stands for a rule without ExtensionRef filters. Its values are already published elsewhere.
  for (const [name, values] of Object.entries(features)) if (name !== '') tables.filterFeatures.put(name, values)
  for (const name of route.hostnames) tables.hostnames.put(name, true)
  for (const listener of listeners) {
    const { socket, policy, clientValidation } = listener
    for (const routingTableKey of routingTableKeysOf(route, listener))
      outputs.routeAttachments.put(`${routingTableKey} ${key}`, {
        route,
        features,
        socket,
        policy,
        clientValidation,
        routingTableKey,
      })
  }
}
