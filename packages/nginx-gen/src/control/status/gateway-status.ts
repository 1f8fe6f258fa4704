// Plans the status updates of Gateway API objects from what nginx has accepted: each Gateway's addresses, its
// `Programmed` condition, and the supported features. The controller writes them to the API server.
//
// A Gateway either *shares* the load balancer address through which this controller serves Ingresses, or has its own
// Service, which the controller creates. A `Fault` is the reason and message of a condition that is false.

import { type LoadBalancerIngress, printRef } from '@kubewire/kube-model'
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
import { withAllShadowedConditions } from '../../generate/routing/conflicts/route-conflicts.ts'
import { hasCatchAllIngress } from '../../generate/routing/gateway-conf/gateway-servers.ts'
import { whyNoGateways } from '../../generate/routing/gateway-conf/gateway-snippets.ts'
import type { NginxState } from '../../generate/shared-memory/changes.ts'
import { type GatewayOptions, sharesAddress } from '../../read/flags/gateway-options.ts'
import type { GatewayModel } from '../../read/model/gateway.ts'
import { catchAllHost } from '../../read/model/server.ts'
import { supportedGatewayFeatures } from './gateway-features.ts'
import {
  addressesOf,
  checkOwnServiceReady,
  checkServiceApplied,
  ownServiceOf,
  type ServiceRejections,
  whyNoOwnService,
} from './gateway-service-status.ts'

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
  rejections: ServiceRejections = new Map(),
): Iterable<StatusUpdate> {
  const { model } = running
  const gatewayModel = model.gateway
  const options = model.options.gateway
  if (gatewayModel === undefined || options === undefined) return []
  const context: ProgressContext = {
    gatewayModel,
    options,
    snapshot,
    sharedAddresses,
    rejections,
    // Gateways are served only through dynamic routing: Lua looks a request up in a routing table, and sends it to a
    // named nginx location. `running.classes` lists those locations, so it is empty if there is no such table.
    hasRoutingTable: running.classes.length > 0,
    // `whyNoGateways` covers missing Lua and incompatible snippets.
    whyNotServed: whyNoGateways(model) ?? '--routes=static, or an extension with transform, turns off dynamic routing',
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
    progressOf: (resolved) => gatewayProgressOf(resolved, context),
  })
}

/** The inputs that are the same for all Gateways. */
interface ProgressContext {
  readonly gatewayModel: GatewayModel
  readonly options: GatewayOptions
  readonly snapshot: GatewaySnapshot
  readonly sharedAddresses: readonly LoadBalancerIngress[] | undefined
  readonly rejections: ServiceRejections
  readonly hasRoutingTable: boolean
  /** The explanation to give if there is no routing table. */
  readonly whyNotServed: string
}

/**
 * Returns a Gateway's addresses and, in `fault`, why it is not Programmed. Returns `undefined` if the Gateway shares an
 * address that is not known yet.
 */
function gatewayProgressOf(resolved: ResolvedGateway, context: ProgressContext): GatewayProgress | undefined {
  const { gatewayModel, options, snapshot, sharedAddresses, hasRoutingTable, whyNotServed } = context
  const usesSharedAddress = sharesAddress(options, resolved.object)
  const whyNoService = usesSharedAddress ? undefined : whyNoOwnService(resolved, snapshot, options)
  const serviceFault = checkServiceApplied(resolved, gatewayModel, options, context.rejections)
  if (whyNoService !== undefined)
    return { addresses: [], fault: serviceFault ?? { reason: 'AddressNotAssigned', message: whyNoService } }

  const assignedAddresses = usesSharedAddress ? sharedAddresses : addressesOf(ownServiceOf(resolved, snapshot))
  if (assignedAddresses === undefined) return undefined
  const addresses = assignedAddresses.flatMap(toGatewayAddress)
  if (!hasRoutingTable && gatewayModel.ports.some((port) => printRef(port.gateway) === printRef(resolved.ref)))
    return { addresses, fault: { reason: 'Invalid', message: `no Gateway is served: ${whyNotServed}` } }

  // `denied` is set if an access restriction in the main ConfigMap cannot be applied, so that every route answers 503.
  const { denied } = gatewayModel
  const denialFault = denied === undefined ? undefined : { reason: 'Invalid', message: denied }
  const fault =
    denialFault ??
    serviceFault ??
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

/** Returns a fault if an address requested in `spec.addresses` is not assigned, or if the Gateway has no address. */
function checkAddressesAssigned({ spec }: Gateway, addresses: GatewayProgress['addresses']): Fault | undefined {
  const unusable = spec?.addresses?.find(({ value }) => value && !addresses.some((one) => one.value === value))
  if (unusable !== undefined)
    return { reason: 'AddressNotUsable', message: `the load balancer has not assigned ${unusable.value}` }
  return addresses.length > 0 ? undefined : { reason: 'AddressNotAssigned', message: 'the Service has no address yet' }
}
