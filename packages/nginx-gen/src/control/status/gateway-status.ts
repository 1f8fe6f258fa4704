// Plans the status updates of Gateway API objects from what nginx has accepted: each Gateway's addresses, its
// `Programmed` condition, and the supported features. The controller writes them to the API server.
//
// A Gateway either *shares* the load balancer address through which this controller serves Ingresses, or has its own
// Service, which the controller creates. A `Fault` is the reason and message of a condition that is false.

import { keyOf, type LoadBalancerIngress, printRef, type Service } from '@kubewire/kube-model'
import {
  type Condition,
  type Fault,
  type Gateway,
  type GatewayProgress,
  type GatewaySnapshot,
  gatewayStatusUpdates,
  isTrue,
  type ResolvedGateway,
  type StatusUpdate,
} from '@kubewire/kube-model/gateway'
import { withAllShadowedConditions } from '../../generate/routing/gateway-problems.ts'
import { hasCatchAllIngress } from '../../generate/routing/gateway-servers.ts'
import { whyNoGateways } from '../../generate/routing/gateway-snippets.ts'
import type { NginxState } from '../../generate/shared-memory/changes.ts'
import { resourceLimits } from '../../read/flags/budgets.ts'
import { type GatewayOptions, sharesAddress } from '../../read/flags/gateway-options.ts'
import { hasHttp2Directive } from '../../read/flags/nginx-version.ts'
import type { GatewayModel } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import { catchAllHost } from '../../read/model/server.ts'
import { listenersBySocket } from '../../read/translate/gateway-ports.ts'
import { exposedPorts, gatewayServiceName, isGatewayService } from '../gateway/services.ts'

const sharedAddressCondition: Condition = {
  type: 'kubewire/SharedAddress',
  status: 'True',
  reason: 'NoServiceType',
  message:
    'the Gateway is as public as the Ingresses, whose address it shares; --gateway-service-type gives it its own',
}

/**
 * Returns the status updates for the objects whose status is out of date.
 *
 * @param running - the state that nginx has accepted
 * @param sharedAddresses - the addresses of the Ingresses, which Gateways may share; `undefined` while they are not
 * known
 * @param now - the current time in RFC 3339 format
 */
export function planGatewayStatuses(
  running: Pick<NginxState, 'model' | 'classes' | 'routed'>,
  snapshot: GatewaySnapshot,
  sharedAddresses: readonly LoadBalancerIngress[] | undefined,
  now: string,
): Iterable<StatusUpdate> {
  const { model } = running
  const gatewayModel = model.gateway
  const options = model.options.gateway
  if (gatewayModel === undefined || options === undefined) return []
  // The explanation to give if there is no routing table. `whyNoGateways` covers missing Lua and incompatible snippets.
  const whyNotServed =
    whyNoGateways(model) ?? '--routes=static, or an extension with transform, turns off dynamic routing'
  // Gateways are served only through dynamic routing: Lua looks a request up in a routing table, and sends it to a
  // named nginx location. `running.classes` lists those locations, so it is empty if there is no such table.
  const hasRoutingTable = running.classes.length > 0
  // `denied` is set if an access restriction in the main ConfigMap cannot be applied, so that every route answers 503.
  const { denied } = gatewayModel
  const denialFault = denied === undefined ? undefined : { reason: 'Invalid', message: denied }

  // Returns a Gateway's addresses and, in `fault`, why it is not Programmed. Returns `undefined` if the Gateway shares
  // an address that is not known yet.
  const progressOf = (resolved: ResolvedGateway): GatewayProgress | undefined => {
    const usesSharedAddress = sharesAddress(options, resolved.object)
    const whyNoService = usesSharedAddress ? undefined : whyNoOwnService(resolved, snapshot, options)
    if (whyNoService !== undefined)
      return { addresses: [], fault: { reason: 'AddressNotAssigned', message: whyNoService } }

    const assignedAddresses = usesSharedAddress ? sharedAddresses : addressesOf(ownServiceOf(resolved, snapshot))
    if (assignedAddresses === undefined) return undefined
    const addresses = assignedAddresses.flatMap(toGatewayAddress)
    if (!hasRoutingTable && gatewayModel.ports.some((port) => printRef(port.gateway) === printRef(resolved.ref)))
      return { addresses, fault: { reason: 'Invalid', message: `no Gateway is served: ${whyNotServed}` } }

    const fault =
      denialFault ??
      checkAddressesAssigned(resolved.object, addresses) ??
      checkOwnServiceReady(resolved, gatewayModel, snapshot, options)
    // `notices` are additional, informational conditions. A Gateway that is shared although `--shared-gateways`
    // (`options.shared`) is empty gets one, because it may be more public than its owner expects.
    const sharesByDefault = usesSharedAddress && !options.shared?.length
    return {
      addresses,
      fault,
      notices: sharesByDefault ? [sharedAddressCondition] : lastGoodParametersCondition(resolved, gatewayModel),
    }
  }

  // `routed` has the hosts that Lua routes; the others have server blocks. If an Ingress without a host has a server
  // block, it takes every request for an unlisted host. Routes without hostnames then get no requests, so
  // `withAllShadowedConditions` gives them a `HostnameConflict` condition.
  const hasCatchAllBlock = !running.routed.has(catchAllHost) && hasCatchAllIngress(model)
  const resolution = hasCatchAllBlock
    ? withAllShadowedConditions(gatewayModel.resolution, gatewayModel.ports, model, hasCatchAllBlock)
    : gatewayModel.resolution
  return gatewayStatusUpdates(resolution, snapshot, {
    controllerName: options.controllerName,
    now,
    supportedFeatures: supportedGatewayFeatures(model),
    progressOf,
  })
}

function toGatewayAddress({ ip, hostname }: LoadBalancerIngress): GatewayProgress['addresses'] {
  if (ip) return [{ type: 'IPAddress', value: ip }]
  return hostname ? [{ type: 'Hostname', value: hostname }] : []
}

/**
 * Returns a condition for a Gateway whose GatewayClass is no longer accepted, if the Gateway is still accepted with the
 * last valid parameters of that class.
 */
function lastGoodParametersCondition(
  { object, conditions }: ResolvedGateway,
  { resolution }: GatewayModel,
): readonly Condition[] {
  const name = object.spec?.gatewayClassName
  const [accepted] = resolution.classes.find(({ ref }) => ref.name === name)?.conditions ?? []
  if (accepted?.status !== 'False' || !isTrue(conditions, 'Accepted')) return []
  const message = `GatewayClass ${name} is not accepted, so its last good parameters apply: ${accepted.message}`
  return [{ type: 'kubewire/LastGoodParameters', status: 'True', reason: 'InvalidParameters', message }]
}

function ownServiceOf({ ref }: ResolvedGateway, snapshot: GatewaySnapshot): Service | undefined {
  return snapshot.services.get(gatewayServiceName(ref.name), ref.namespace)
}

/** Returns why a Gateway has no Service of its own, or `undefined` if it has one. */
function whyNoOwnService(
  resolved: ResolvedGateway,
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
): string | undefined {
  if (options.serviceType === undefined)
    return 'the Gateway is not listed in --shared-gateways, and without --gateway-service-type it gets no Service'
  const service = ownServiceOf(resolved, snapshot)
  if (service === undefined) return "the Gateway's Service has not been created yet"
  if (isGatewayService(service, options, snapshot)) return undefined
  return `Service ${keyOf(service)} exists and does not belong to this Gateway`
}

function addressesOf(service: Service | undefined): readonly LoadBalancerIngress[] {
  return service?.spec?.type === 'LoadBalancer'
    ? (service.status?.loadBalancer?.ingress ?? [])
    : (service?.spec?.clusterIPs ?? []).map((ip) => ({ ip }))
}

/** Returns a fault if an address requested in `spec.addresses` is not assigned, or if the Gateway has no address. */
function checkAddressesAssigned({ spec }: Gateway, addresses: GatewayProgress['addresses']): Fault | undefined {
  const unusable = spec?.addresses?.find(({ value }) => value && !addresses.some((one) => one.value === value))
  if (unusable !== undefined)
    return { reason: 'AddressNotUsable', message: `the load balancer has not assigned ${unusable.value}` }
  return addresses.length > 0 ? undefined : { reason: 'AddressNotAssigned', message: 'the Service has no address yet' }
}

/** Returns a `Pending` reason while a Gateway's own Service lacks one of its listeners' ports, or has no endpoints. */
function checkOwnServiceReady(
  resolved: ResolvedGateway,
  gatewayModel: GatewayModel,
  snapshot: GatewaySnapshot,
  options: GatewayOptions,
): Fault | undefined {
  if (sharesAddress(options, resolved.object)) return undefined
  const areAllPortsOpen = hasAllPorts(ownServiceOf(resolved, snapshot), resolved, gatewayModel)
  const name = gatewayServiceName(resolved.ref.name)
  const hasEndpoints = ['ipv4', 'ipv6'].some(
    (family) => snapshot.endpointSlices.get(`${name}-${family}`, resolved.ref.namespace)?.endpoints?.length,
  )
  if (!areAllPortsOpen) {
    const message = `a new port is being opened, unless the namespace already has ${resourceLimits.gatewayPortsPerNamespace}`
    return { reason: 'Pending', message }
  }
  if (hasEndpoints) return undefined
  return { reason: 'Pending', message: `Service ${name} has no endpoints; see --gateway-endpoints-service` }
}

/** Reports whether a Gateway's own Service has a port for each of the Gateway's listeners. */
function hasAllPorts(service: Service | undefined, resolved: ResolvedGateway, gatewayModel: GatewayModel): boolean {
  const servicePorts = service?.spec?.ports ?? []
  const openPorts = exposedPorts(gatewayModel)
    .filter(({ gateway }) => printRef(gateway) === printRef(resolved.ref))
    .filter(({ localPort }) => servicePorts.some(({ targetPort }) => targetPort === localPort))
  // `listenersBySocket` has one entry for each port that the listeners need, but two if TLS passthrough and HTTPS
  // listeners share a port. The Service has only one port for both, so the open passthrough ports are counted again.
  const passthroughPorts = (gatewayModel.passthrough ?? []).filter(({ own }) =>
    openPorts.some(({ localPort }) => localPort === own?.localPort),
  )
  return openPorts.length + passthroughPorts.length === listenersBySocket(resolved).size
}

/** Lists the Gateway API conformance features that the controller supports with these options and settings. */
function supportedGatewayFeatures({ options, settings }: Model): readonly string[] {
  const withPrefix = (prefix: string, names: string): readonly string[] =>
    names.split(/\s+/).map((name) => prefix + name)
  const serviceType = options.gateway?.serviceType
  return [
    ...withPrefix('', 'Gateway HTTPRoute ReferenceGrant ListenerSet BackendTLSPolicy'),
    ...withPrefix(
      'Gateway',
      `AddressEmpty HTTPListenerIsolation HTTPSListenerDetectMisdirectedRequests
      RouteHostnameIntersectionPrecedence BackendClientCertificate`,
    ),
    ...withPrefix(
      'HTTPRoute',
      `MethodMatching QueryParamMatching ResponseHeaderModification BackendRequestHeaderModification
      PortRedirect SchemeRedirect PathRedirect 303RedirectStatusCode 307RedirectStatusCode 308RedirectStatusCode
      HostRewrite PathRewrite BackendURLRewrite RequestMirror RequestMultipleMirrors RequestPercentageMirror
      RequestTimeout BackendTimeout RetryCodes RetryConnectionError CORS BackendProtocolWebSocket NamedRouteRule
      ParentRefPort DestinationPortMatching`,
    ),
    // These features need HTTP/1.1 and HTTP/2 on the same cleartext port.
    ...(settings['use-http2'] && hasHttp2Directive(options)
      ? withPrefix('', 'GRPCRoute GRPCRouteNamedRouteRule GRPCRouteRequestHeaderModifier HTTPRouteBackendProtocolH2C')
      : []),
    // The remaining features need Gateways with their own Service (`--gateway-service-type`).
    ...(serviceType === undefined
      ? []
      : withPrefix(
          'Gateway',
          'Port8080 Infrastructure FrontendClientCertificateValidation FrontendClientCertificateValidationInsecureFallback',
        )),
    ...(serviceType === undefined ? [] : ['TLSRoute', 'TCPRoute', 'UDPRoute']),
    ...(serviceType === 'LoadBalancer' ? ['GatewayStaticAddresses'] : []),
  ]
}
