// The `/gateway` entry point: Gateway API types, a resolver that is independent of any data plane (`resolveGateways`),
// and status updates.

export {
  type AllowedNamespaces,
  type BackendTlsPolicy,
  type FrontendTls,
  type Gateway,
  type GatewayClass,
  type GatewayReference,
  gatewayGroup,
  type Listener,
  type ListenerSet,
  type ReferenceGrant,
  type StatusCondition,
} from '../objects/gateway.ts'
export type {
  CorsFilter,
  ExternalAuthFilter,
  GatewayRoute,
  HeaderModifier,
  RequestRedirect,
  RouteFilter,
  RouteRule,
  RuleMatch,
  UrlRewrite,
  ValueMatch,
} from '../objects/gateway-route.ts'
export {
  type GatewayKind,
  type GatewaySnapshot,
  gatewayKindOf,
  gatewayKinds,
  withoutGatewayKinds,
} from '../snapshot.ts'
export { type Condition, type Fault, ignoredOptionsCondition, isFault, isTrue } from './conditions.ts'
export { type ObjectFault, resolutionFaults } from './faults.ts'
export { anyHostname, coveringHostnames, coversHostname, hostnamesIntersect, servedHostnames } from './hostnames.ts'
export { frontendValidation } from './listener-certificates.ts'
export { compareMatches } from './matches.ts'
export { shadowedCondition } from './merge-status.ts'
export { parentKey } from './references.ts'
export type {
  BackendTls,
  GatewayResolution,
  HeaderChange,
  Resolved,
  ResolvedAuth,
  ResolvedFilters,
  ResolvedGateway,
  ResolvedListener,
  ResolvedMatch,
  ResolvedPolicy,
  ResolvedRoute,
  ResolvedRule,
  ResolveOptions,
  RuleTarget,
  ServiceBackend,
} from './resolution.ts'
export { resolveGateways } from './resolve.ts'
export { routeServices } from './route.ts'
export { gatewaySchemaFaults, wellFormed } from './schema.ts'
export { type GatewayProgress, gatewayStatusUpdates, type StatusUpdate } from './status.ts'
