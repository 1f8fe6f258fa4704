// The tables that the Gateway API stages of the controller's pipeline share. A stage is a computation that runs once
// per key (such a run is a cell), and reruns when a table entry that it read changes; see ../graph/graph.ts.
// gateway-stages.ts creates the tables. A table with a single value stores it under the key ''.
//
// To "resolve" a Gateway API object is to validate it and follow its references, which also gives its status
// conditions. A table with `isEqual` does not rerun its readers for an equal value. One with `hasJournal` also
// remembers the values that nginx last accepted, from which statuses are written.
//
// A Gateway is reached either through a Service of its own, or on the "shared address": the IP address and HTTP and
// HTTPS ports on which the controller also serves Ingresses.

import { deepEqual, type ObjectRef } from '@kubewire/kube-model'
import type { GatewayResolution, ResolvedRoute, resolutionFaults } from '@kubewire/kube-model/gateway'
import type { AttachableListener, RouteResolverContext } from '@kubewire/kube-model/internal/gateway'
import { gatewayProblem } from '../../generate/routing/conflicts/gateway-problems.ts'
import type {
  AcmeChallenge,
  GatewayModel,
  GatewayPassthrough,
  GatewayPolicy,
  GatewayPort,
  GatewayStream,
} from '../../read/model/gateway.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { Graph, PipelineTable } from '../graph/graph.ts'
import type { HostLayout } from './ingress-stages.ts'
import type { StageContext } from './stage-parts.ts'

/** A listener that nginx serves, with the settings of its port. */
export interface ServedListener extends AttachableListener {
  /**
   * The key of the listener's port in the Lua routing table: `http` or `https` if `isOnSharedAddress` is set, and
   * otherwise the local port.
   */
  readonly socket: string
  /** Whether the listener is on the shared address. */
  readonly isOnSharedAddress: boolean
  /** The file with the client certificate and key that the Gateway presents to backends. */
  readonly clientPairFile: string | undefined
  /** The settings that the Gateway's `parametersRef` applies to all its routes. */
  readonly policy: GatewayPolicy | undefined
  /** How the port verifies client certificates. */
  readonly clientValidation: GatewayPort['clientValidation']
}

/** A route with the listeners that serve it, and the parsed settings of its ExtensionRef filters (`features`). */
export interface ServedRoute {
  readonly route: ResolvedRoute
  readonly listeners: readonly ServedListener[]
  readonly features: GatewayModel['features']
}

export interface GatewayTables {
  /** A single value: the options and indexes for resolving routes. Empty if Gateway API is not served. */
  readonly routeScope: PipelineTable<RouteResolverContext>
  /** The listeners of each Gateway or ListenerSet. */
  readonly listenersByParent: PipelineTable<readonly AttachableListener[]>
  /**
   * The Gateways on the shared address. `isMultiTenant` says whether the Gateway accepts routes from other namespaces.
   */
  readonly sharedAddressGateways: PipelineTable<{ readonly isMultiTenant: boolean }>
  /** A single value: all Gateways and their ports, without routes. */
  readonly gatewayModel: PipelineTable<GatewayModel>
  /** The listeners that nginx serves, by `listenerId`. */
  readonly servedListeners: PipelineTable<ServedListener>
  /**
   * The `socket` of each invalid listener on the shared address, by `listenerId`. The hosts of its routes answer 503.
   */
  readonly invalidListenerSockets: PipelineTable<string>
  /** The routes of each listener, by `listenerId`. */
  readonly listenerRoutes: PipelineTable<ResolvedRoute>
  /**
   * Records which routes attach to a Gateway or ListenerSet in another namespace. Each key consists of the route's
   * namespace, one of its hostnames, and the parent's namespace (see `attachmentKeys`).
   */
  readonly crossNamespaceAttachments: PipelineTable<true>
  /** The routes with all their status conditions, by `KIND namespace/name`. */
  readonly routesWithStatus: PipelineTable<ResolvedRoute>
  /** The parsed values of the ExtensionRef filters of served routes, by `extensionRefKey`. */
  readonly filterFeatures: PipelineTable<FeatureValues>
  /** The set of hostnames that listeners and routes use. */
  readonly hostnames: PipelineTable<true>
  /** The ACME HTTP-01 challenges that routes answer on the hosts of Ingresses. */
  readonly acmeChallenges: PipelineTable<AcmeChallenge>
  /** For each Service, the Gateways whose routes use it, for the status of BackendTLSPolicies. */
  readonly gatewaysByService: PipelineTable<ObjectRef>
  /** A single value: the BackendTLSPolicies with their status. */
  readonly backendTlsPolicies: PipelineTable<GatewayResolution['policies']>
  /** A single value: the ports of TLS, TCP and UDP routes that the TCP/UDP nginx serves. */
  readonly streams: PipelineTable<readonly GatewayStream[]>
  /** A single value: the TLS listeners that share a port with HTTPS, and their routes. */
  readonly passthrough: PipelineTable<readonly GatewayPassthrough[]>
}

/** The dependencies of the functions that add Gateway API stages. */
export interface GatewayStageContext extends StageContext {
  readonly tables: GatewayTables
  /** Says whether routes go into the Lua routing table, and which server blocks could capture their hosts. */
  readonly layout: PipelineTable<HostLayout>
}

export const emptyResolution: GatewayResolution = { classes: [], gateways: [], routes: [], policies: [] }

export function createGatewayTables(graph: Graph): GatewayTables {
  const comparedByValue = <V>(): PipelineTable<V> => graph.table<V>({ isEqual: deepEqual })
  return {
    routeScope: graph.table(),
    listenersByParent: comparedByValue(),
    sharedAddressGateways: comparedByValue(),
    gatewayModel: graph.table({ hasJournal: true }),
    servedListeners: comparedByValue(),
    invalidListenerSockets: graph.table(),
    listenerRoutes: graph.table(),
    crossNamespaceAttachments: graph.table(),
    routesWithStatus: graph.table({ hasJournal: true }),
    filterFeatures: graph.table(),
    hostnames: graph.table(),
    acmeChallenges: comparedByValue(),
    gatewaysByService: comparedByValue(),
    backendTlsPolicies: graph.table({ hasJournal: true }),
    streams: comparedByValue(),
    passthrough: comparedByValue(),
  }
}

/** Reports the errors of Gateway API objects as problems that belong to the cell that is now running. */
export function reportGatewayErrors(
  { outputs, settings }: StageContext,
  errors: ReturnType<typeof resolutionFaults>,
): void {
  outputs.putProblems(errors.map((error) => gatewayProblem(error, settings().baseModel.options.gateway)))
}
