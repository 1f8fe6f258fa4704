// A small Kubernetes API server. Start with `createMiniApiServer`.

// The server, its options and helpers

export { createMiniApiServer } from './mini-apiserver.ts'
export type { MiniApiServer, MiniApiServerOptions } from './mini-apiserver.ts'
export type { Clock } from './clock.ts'
export { gatewayApiDefinitions } from './custom/gateway-api.ts'
export { makeCertificate } from './http/certificate.ts'
export type { ServerCertificate } from './http/certificate.ts'
export type { RecordedRequest } from './http/serve-request.ts'
export type { FollowedDirectory, FollowOptions } from './manifests/follow-directory.ts'

// Fault injection

export { type FaultKind, faultKinds } from './faults/fault-kinds.ts'
export type { FaultRule } from './faults/faults.ts'
