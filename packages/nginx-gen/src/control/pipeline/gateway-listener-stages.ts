// The Gateway API stages of the controller's pipeline that run once for the whole cluster. They resolve the Gateways
// and their listeners, assign the listeners to ports, and compute what depends on all routes of a listener.
// gateway-stages.ts adds them.
//
// Each `put…` function is one stage or part of one, and writes its result into tables that later stages read (see
// ../graph/graph.ts). `tables` has those of the Gateway API stages, and `outputs` those of the whole pipeline. A table
// with a single value uses the key `''`.
//
// - The *scope* has the options and indexes for resolving routes. It is absent if Gateway API is not served.
// - A *parent* is what a route's `parentRefs` name: a Gateway or a ListenerSet.
// - The *shared address* is the IP address on which the controller serves Ingresses. A Gateway without its own Service
//   uses it too, so objects compete for host names there. A *claimant* is an object with the names that it wants.
// - A *socket* is the name of a listener's port in nginx: `http` or `https` on the shared address, or else a number.

import { printRef } from '@kubewire/kube-model'
import { type ResolvedListener, type ResolvedRoute, resolutionFaults } from '@kubewire/kube-model/gateway'
import {
  type AttachableListener,
  buildRouteResolverContext,
  indexListenersByParent,
  listenerId,
  policiesWithAncestors,
  resolveClassesAndGateways,
} from '@kubewire/kube-model/internal/gateway'
import { gatewayFaults } from '../../generate/routing/conflicts/gateway-problems.ts'
import { byPrecedence } from '../../generate/routing/conflicts/route-precedence.ts'
import { invalidSharedListeners } from '../../generate/routing/gateway-entries/gateway-placeholders.ts'
import { findIngressHost } from '../../generate/routing/hosts/ingress-hosts.ts'
import { buildListenerClaimants, isMultiTenant } from '../../read/claims/gateway-claims.ts'
import { type GatewayOptions, sharesAddress } from '../../read/flags/gateway-options.ts'
import type { GatewayModel } from '../../read/model/gateway.ts'
import { routerPortKey } from '../../read/model/gateway-keys.ts'
import { servesGateways, withGatewayParts } from '../../read/translate/gateway.ts'
import { buildGatewayHttpPorts } from '../../read/translate/gateway-ports.ts'
import { buildResolverOptions } from '../../read/translate/gateway-resolver-options.ts'
import { GatewayResourceCollector } from '../../read/translate/gateway-resources.ts'
import { buildGatewayPassthroughs, buildGatewayStreams } from '../../read/translate/gateway-streams.ts'
import type { PipelineStage } from '../graph/graph.ts'
import { diagnoseStreamRoutes } from './diagnostics.ts'
import { emptyResolution, type GatewayStageContext, type GatewayTables, reportGatewayErrors } from './gateway-tables.ts'

/** Adds the stages and returns them. */
export function addListenerStages(parts: GatewayStageContext): readonly PipelineStage[] {
  const { graph } = parts
  return [
    graph.stage('gateway-scope', () => putScope(parts)),
    graph.stage('gateway-parents', () => putParents(parts)),
    graph.stage('gateway-ports', () => putPorts(parts)),
    graph.stage('backend-policies', () => putBackendTlsPolicies(parts)),
    graph.stage('stream-routes', () => putStreams(parts)),
  ]
}

/** Publishes the options and indexes for resolving routes, unless Gateway API is not served. */
function putScope({ settings, tables }: GatewayStageContext): void {
  const { context, ingressReader, snapshot } = settings()
  // `ingressReader` parses annotations, with defaults from the main ConfigMap. The empty map is a new cache of the
  // ExtensionRef filters that it has parsed.
  if (servesGateways(context))
    tables.routeScope.put(
      '',
      buildRouteResolverContext(snapshot, buildResolverOptions(context, ingressReader, new Map())),
    )
}

/** Lists the listeners that routes may attach to, and records the host names that those on the shared address claim. */
function putParents({ outputs, settings, tables }: GatewayStageContext): void {
  const scope = tables.routeScope.get('')
  const gateways = scope ? resolveClassesAndGateways(scope).gateways : []
  for (const [key, listeners] of indexListenersByParent(gateways)) tables.listenersByParent.put(key, listeners)
  for (const gateway of gateways) {
    if (!sharesAddress(settings().baseModel.options.gateway as GatewayOptions, gateway.object)) continue
    // A multi-tenant Gateway accepts routes from other namespaces.
    tables.sharedAddressGateways.put(printRef(gateway.ref), { isMultiTenant: isMultiTenant(gateway.object) })
    for (const claimant of buildListenerClaimants(gateway))
      outputs.gatewayClaimants.put(printRef(claimant.ref), claimant)
  }
}

/**
 * Assigns the listeners to nginx's ports. It resolves the Gateways again, now without serving the listeners whose
 * hostname claim lost to another object (`takenListeners`).
 */
function putPorts(parts: GatewayStageContext): void {
  const { outputs, settings, tables } = parts
  const { context, baseModel, ingressReader } = settings()
  const scope = tables.routeScope.get('')
  if (scope === undefined || baseModel.options.gateway === undefined) return
  const resolved = resolveClassesAndGateways({
    ...scope,
    listenerRejectionsOf: (id) => outputs.takenListeners.getAll(id),
  })
  const resolution = { ...emptyResolution, ...resolved }
  // Collects the certificates, files and policy values that the ports need.
  const resources = new GatewayResourceCollector(context, ingressReader, baseModel)
  const ports = buildGatewayHttpPorts(resolution.gateways, context, baseModel.options.gateway, resources)
  // If an access restriction in the main ConfigMap cannot be applied, this says why every route must answer 503. It is
  // read from an empty Ingress, which has only what it inherits from the ConfigMap.
  const { denialReason } = ingressReader(/* ingress */ {})
  // This stage handles only listeners, so the result has no routes and no backends.
  const gateway = { resolution, ports, features: resources.features, denied: denialReason, loaded: [] }
  const modelWithGateways = withGatewayParts(baseModel, gateway, { ...resources, backends: [] })
  tables.gatewayModel.put('', gateway)
  outputs.putCertificatesAndFiles(modelWithGateways)
  reportGatewayErrors(parts, gatewayFaults(modelWithGateways))
  // Record the invalid listeners, so that the hosts of their routes answer 503.
  for (const listener of invalidSharedListeners(gateway))
    tables.invalidListenerSockets.put(listenerId(listener), listener.socket)
  putServedListeners(tables, gateway)
}

/** Publishes each listener that nginx serves, together with the settings of its port. */
function putServedListeners(tables: GatewayTables, { resolution, ports }: GatewayModel): void {
  const listeners = [...indexListenersByParent(resolution.gateways).values()].flat()
  const byId = new Map(listeners.map((listener) => [listener.id, listener]))
  for (const port of ports)
    for (const listener of port.listeners) {
      tables.servedListeners.put(listenerId(listener), {
        ...(byId.get(listenerId(listener)) as AttachableListener),
        socket: routerPortKey(port),
        // Only a Gateway with its own address has a local port.
        isOnSharedAddress: port.localPort === undefined,
        clientPairFile: port.clientPairFile,
        policy: port.policy,
        clientValidation: port.clientValidation,
      })
      tables.hostnames.put(listener.hostname, true)
    }
}

/** Computes the status of each BackendTLSPolicy, which lists the Gateways whose routes use its Service. */
function putBackendTlsPolicies(parts: GatewayStageContext): void {
  const { tables } = parts
  const scope = tables.routeScope.get('')
  const gateway = tables.gatewayModel.get('')
  if (scope === undefined || gateway === undefined) return
  const refs = gateway.resolution.gateways.map(({ ref }) => ref)
  const policies = policiesWithAncestors(scope.tlsPolicies, refs, (service) => tables.gatewaysByService.getAll(service))
  tables.backendTlsPolicies.put('', policies)
  reportGatewayErrors(parts, resolutionFaults({ ...emptyResolution, policies }))
}

/**
 * Translates all TLS, TCP and UDP routes. If an Ingress and a TLSRoute on the shared address have the same host name,
 * the Ingress serves it.
 */
function putStreams({ outputs, settings, tables }: GatewayStageContext): void {
  const { slicesOf, context, ingressReader, baseModel } = settings()
  const gateways = tables.gatewayModel.get('')?.resolution.gateways
  if (gateways === undefined) return
  const routesOf = (listener: ResolvedListener): readonly ResolvedRoute[] =>
    tables.listenerRoutes.getAll(listenerId(listener)).toSorted(byPrecedence)
  const isIngressHost = (name: string): boolean => findIngressHost(outputs.ingressByHost, name) !== undefined
  const resources = new GatewayResourceCollector(context, ingressReader, baseModel)
  const streams = buildGatewayStreams(gateways, settings(), slicesOf, routesOf, resources.addCertificate)
  for (const certificate of new Set(resources.certificates)) outputs.certificates.put(certificate.id, certificate)
  const passthrough = buildGatewayPassthroughs(gateways, settings(), slicesOf, routesOf, isIngressHost)
  tables.streams.put('', streams)
  tables.passthrough.put('', passthrough)
  outputs.putDiagnostics([...streams, ...passthrough].flatMap(diagnoseStreamRoutes))
}
