// The entry point `@kubewire/nginx-gen/gateway`: the options for Gateway API, request simulation, and the statuses,
// Services and EndpointSlices that a Gateway controller writes to the cluster.

export { planGatewaySlices } from './control/gateway/endpoint-slices.ts'
export { protectionsOf } from './control/gateway/protections.ts'
export type { InfrastructureWrite } from './control/gateway/service-identity.ts'
export { planGatewayServices } from './control/gateway/services.ts'
export { planGatewayStatuses } from './control/status/gateway-status.ts'
export { gatewayFaults, gatewayProblem } from './generate/routing/conflicts/gateway-problems.ts'
export { whyNoGateways } from './generate/routing/gateway-conf/gateway-snippets.ts'
export type { MatchEntry } from './generate/routing/gateway-entries/gateway-entry.ts'
export { hasIngressHost } from './generate/routing/hosts/ingress-hosts.ts'
export { toGatewayOptions } from './read/flags/from-flags.ts'
export {
  defaultGatewayController,
  type GatewayOptions,
  offlineGatewayOptions,
  sharesAddress,
} from './read/flags/gateway-options.ts'
export type { Protections } from './read/model/built-in-family.ts'
export type { GatewayModel, GatewayPort } from './read/model/gateway.ts'
export { type GatewayBranch, type GatewayTrace, simulateGateway } from './simulate/gateway.ts'
