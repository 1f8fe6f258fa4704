// Adds the stages for Gateway API to the incremental pipeline. They resolve the listeners, attach each route to them,
// and render the routes into nginx's routing table.
//
// A stage has one *cell* for each key: a computation that runs again when something that it has read changes. Cells
// publish their results in pipeline tables (../graph/graph.ts). Each route and each routing table entry has its own
// cell, so editing a route recomputes only that route and the entries that contain it.

import type { ObjectRef } from '@kubewire/kube-model'
import type { ResolvedRoute } from '@kubewire/kube-model/gateway'
import { checkReferenceGrant, listenerId, withRoutes } from '@kubewire/kube-model/internal/gateway'
import type { GatewayModel } from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import { addListenerStages } from './gateway-listener-stages.ts'
import { addRouteStages } from './gateway-route-stages.ts'
import { createGatewayTables, type GatewayTables } from './gateway-tables.ts'
import type { HostLayout } from './ingress-stages.ts'
import { byPrecedence } from './route-precedence.ts'
import type { StageParts } from './stage-parts.ts'

/** The stages and tables that later stages and the status writer use. */
export interface GatewayStages extends GatewayTables {
  /** The stages that have a single cell. */
  readonly clusterWideStages: readonly PipelineStage[]
  /** One cell for each route, keyed by `KIND namespace/name`. */
  readonly routeStage: PipelineStage
  /**
   * Returns the parsed values of a rule's ExtensionRef filters, if a served route uses them. `key` is built from the
   * filters' namespace and names by `extensionKey`.
   */
  featuresOf(key: string): FeatureValues | undefined
  /** Reports whether a route may refer to a Service, which needs a ReferenceGrant across namespaces. */
  permits(route: ObjectRef, service: ObjectRef): boolean
  /**
   * Returns `gateway` with the attached routes added to each listener, and with `routes` in its `resolution`.
   * `isSorted` orders each listener's routes by precedence. A status only counts the routes, so it does not need them
   * sorted.
   */
  complete(gateway: GatewayModel, routes: readonly ResolvedRoute[], isSorted: boolean): GatewayModel
}

export function addGatewayStages(stageParts: StageParts, layout: PipelineTable<HostLayout>): GatewayStages {
  const tables = createGatewayTables(stageParts.graph)
  const parts = { ...stageParts, tables, layout }
  return {
    ...tables,
    clusterWideStages: addListenerStages(parts),
    routeStage: addRouteStages(parts),
    // The empty key stands for a rule without ExtensionRef filters, whose default values are stored with the Gateways.
    // `peek` reads a pipeline table without recording a dependency.
    featuresOf: (key) => (key === '' ? tables.gateways.peek('')[0]?.features[''] : tables.features.peek(key)[0]),
    permits: (route, service) =>
      tables.scopes.peek('').some((scope) => checkReferenceGrant(scope, route, service) === undefined),
    complete: (gateway, routes, isSorted) => completeGateway(tables, gateway, routes, isSorted),
  }
}

function completeGateway(
  { listenerRoutes, features, policies }: GatewayTables,
  gateway: GatewayModel,
  routes: readonly ResolvedRoute[],
  isSorted: boolean,
): GatewayModel {
  const routesOf = (id: string): readonly ResolvedRoute[] =>
    isSorted ? listenerRoutes.all(id).toSorted(byPrecedence) : listenerRoutes.all(id)
  return {
    ...gateway,
    features: { ...gateway.features, ...Object.fromEntries(features.entries()) },
    resolution: {
      ...gateway.resolution,
      gateways: withRoutes(gateway.resolution.gateways, routesOf),
      routes: routes.toSorted(byPrecedence),
      policies: policies.get('') ?? [],
    },
    ports: gateway.ports.map((port) => ({
      ...port,
      listeners: port.listeners.map((listener) => ({ ...listener, routes: routesOf(listenerId(listener)) })),
    })),
  }
}
