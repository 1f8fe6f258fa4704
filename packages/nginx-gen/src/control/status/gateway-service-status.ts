// Inspects the Service that the controller creates for a Gateway that does not share the address of the Ingresses.
// gateway-status.ts derives the Gateway's addresses and its `Programmed` condition from the results. A `Fault` is the
// reason and message of a condition that is false.

import { keyOf, type LoadBalancerIngress, printRef, type Service } from '@kubewire/kube-model'
import type { Condition, Fault, Gateway, GatewaySnapshot, ResolvedGateway } from '@kubewire/kube-model/gateway'
import { resourceLimits } from '../../read/flags/budgets.ts'
import { type GatewayOptions, sharesAddress } from '../../read/flags/gateway-options.ts'
import type { GatewayModel } from '../../read/model/gateway.ts'
import { gatewayServiceName } from '../../read/model/gateway-keys.ts'
import { listenersBySocket } from '../../read/translate/gateway-sockets.ts'
import { isGatewayService } from '../gateway/service-identity.ts'
import { exposedPorts } from '../gateway/services.ts'

/**
 * The reasons of `Programmed=False` for a Gateway whose Service does not match its settings. Such a Gateway keeps
 * serving, and may be more open than those settings say.
 */
const unappliedServiceReasons = { rejected: 'ServiceRejected', ranges: 'SourceRangesNotApplied' } as const

/** Maps a Gateway's `namespace/name` to a message about the write of its Service that the API server has rejected. */
export type ServiceRejections = ReadonlyMap<string, string>

/** Returns the rejections that the statuses of the Gateways report. */
export function storedServiceRejections({ gateways }: GatewaySnapshot): ServiceRejections {
  const rejections = new Map<string, string>()
  for (const gateway of gateways ?? []) {
    const { reason, message = '' } = findUnappliedServiceCondition(gateway) ?? {}
    if (reason === unappliedServiceReasons.rejected) rejections.set(keyOf(gateway), message)
  }
  return rejections
}

/** Returns the condition of a Gateway's status that has one of the `unappliedServiceReasons`. */
export function findUnappliedServiceCondition(gateway: Gateway): Condition | undefined {
  const { status } = gateway as { readonly status?: { readonly conditions?: readonly Condition[] } }
  const reasons: readonly string[] = Object.values(unappliedServiceReasons)
  return status?.conditions?.find(({ type, reason }) => type === 'Programmed' && reasons.includes(reason))
}

/** Returns a fault if the API server has rejected the Gateway's Service, or the Service cannot have its source ranges. */
export function checkServiceApplied(
  { ref, object }: ResolvedGateway,
  gatewayModel: GatewayModel,
  options: GatewayOptions,
  rejections: ServiceRejections,
): Fault | undefined {
  const message = rejections.get(keyOf(object))
  if (message !== undefined) return { reason: unappliedServiceReasons.rejected, message }
  const { parameters = {} } =
    exposedPorts(gatewayModel).find(({ gateway }) => printRef(gateway) === printRef(ref)) ?? {}
  const { serviceType = options.serviceType, sourceRanges } = parameters
  if (serviceType !== 'NodePort' || sourceRanges === undefined) return undefined
  return {
    reason: unappliedServiceReasons.ranges,
    message:
      "the GatewayClass's load-balancer-source-ranges does not apply to a NodePort Service; remove it, and give the Gateway allowlist-source-range with external-traffic-policy: Local",
  }
}

export function ownServiceOf({ ref }: ResolvedGateway, snapshot: GatewaySnapshot): Service | undefined {
  return snapshot.services.get(gatewayServiceName(ref.name), ref.namespace)
}

/** Returns why a Gateway has no Service of its own, or `undefined` if it has one. */
export function whyNoOwnService(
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

export function addressesOf(service: Service | undefined): readonly LoadBalancerIngress[] {
  return service?.spec?.type === 'LoadBalancer'
    ? (service.status?.loadBalancer?.ingress ?? [])
    : (service?.spec?.clusterIPs ?? []).map((ip) => ({ ip }))
}

/** Returns a `Pending` reason while a Gateway's own Service lacks one of its listeners' ports, or has no endpoints. */
export function checkOwnServiceReady(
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

/** Reports whether a Gateway's own Service has as many open ports as the Gateway's listeners need. */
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
