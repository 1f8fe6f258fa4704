// Adds Gateway API support to the controller's pipeline, which translates Kubernetes objects incrementally. The added
// stages validate the listeners, attach each route to them, and render the routes into the routing table that nginx's
// Lua code reads.
//
// A *stage* runs one computation, called a *cell*, for each key, and reruns it when something that it has read changes.
// Each route and each routing table entry has its own cell, so editing a route recomputes only that route and the
// entries that contain it.
//
// Cells publish their results in *pipeline tables*, which map a key to the values published under it. A cluster-wide
// value has the key ''. `getAllUntracked` returns the values of a key without making the caller depend on them.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import { checkReferenceGrant, listenerId, withAttachedRoutes } from '@kubewire/kube-model/internal/gateway'
import { byPrecedence } from '../../generate/routing/conflicts/route-precedence.ts'
import type { GatewayModel } from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { addListenerStages } from './gateway-listener-stages.ts'
import { addRouteStages } from './gateway-route-stages.ts'
import { createGatewayTables, type GatewayTables } from './gateway-tables.ts'
import type { HostLayout } from './ingress-stages.ts'
import type { StageContext } from './stage-parts.ts'

/** The stages and tables that later stages and the status writer use. */
export interface GatewayStages extends GatewayTables {
  /** The stages that have a single cell. */
  readonly clusterWideStages: readonly PipelineStage[]
  /** One cell for each route, keyed by `KIND namespace/name`. */
  readonly routeStage: PipelineStage
  /**
   * Returns the settings that a rule's ExtensionRef filters define, if a served route uses them. `key` names the
   * filters, as `namespace/name1,name2`. The empty key gives the defaults for a rule without such filters.
   */
  filterFeaturesOf(key: string): FeatureValues | undefined
  /** Reports whether a route may refer to a Service, which needs a ReferenceGrant across namespaces. */
  isReferenceAllowed(route: ObjectRef, service: ObjectRef): boolean
  /**
   * Adds the routes to `gateway`, the model of all Gateways, which the listener stages build without routes. Each
   * listener gets its attached routes. `resolution`, the Gateway API objects with their status conditions, gets
   * `routes` and the BackendTLSPolicies. The settings of the routes' ExtensionRef filters are added too.
   *
   * @param sortsByPrecedence - whether to order each listener's routes by precedence. A status only counts them, and
   * needs no order.
   */
  withAttachedRoutes(gateway: GatewayModel, routes: readonly ResolvedRoute[], sortsByPrecedence: boolean): GatewayModel
}

/**
 * Adds the stages to the pipeline in `stageParts`. `layout` says whether there is a routing table, and which wildcard
 * or regex server blocks could capture the hosts in it.
 */
export function addGatewayStages(stageParts: StageContext, layout: PipelineTable<HostLayout>): GatewayStages {
  const tables = createGatewayTables(stageParts.graph)
  const parts = { ...stageParts, tables, layout }
  return {
    ...tables,
    clusterWideStages: addListenerStages(parts),
    routeStage: addRouteStages(parts),
    // The defaults for a rule without filters are stored in the model of all Gateways.
    filterFeaturesOf: (key) =>
      key === ''
        ? tables.gatewayModel.getAllUntracked('')[0]?.features['']
        : tables.filterFeatures.getAllUntracked(key)[0],
    // `routeScope` has the indexes for the check, or no value if Gateway API is not served. The check returns an error,
    // or `undefined` if the reference is allowed.
    isReferenceAllowed: (route, service) =>
      tables.routeScope.getAllUntracked('').some((scope) => checkReferenceGrant(scope, route, service) === undefined),
    withAttachedRoutes: (gateway, routes, sortsByPrecedence) =>
      attachRoutesToModel(tables, gateway, routes, sortsByPrecedence),
  }
}

function attachRoutesToModel(
  { listenerRoutes, filterFeatures, backendTlsPolicies }: GatewayTables,
  gateway: GatewayModel,
  routes: readonly ResolvedRoute[],
  sortsByPrecedence: boolean,
): GatewayModel {
  const routesOf = (id: string): readonly ResolvedRoute[] =>
    sortsByPrecedence ? listenerRoutes.getAll(id).toSorted(byPrecedence) : listenerRoutes.getAll(id)
  return {
    ...gateway,
    features: { ...gateway.features, ...Object.fromEntries(filterFeatures.entries()) },
    resolution: {
      ...gateway.resolution,
      gateways: withAttachedRoutes(gateway.resolution.gateways, routesOf),
      routes: routes.toSorted(byPrecedence),
      policies: backendTlsPolicies.get('') ?? [],
    },
    ports: gateway.ports.map((port) => ({
      ...port,
      listeners: port.listeners.map((listener) => ({ ...listener, routes: routesOf(listenerId(listener)) })),
    })),
  }
}
