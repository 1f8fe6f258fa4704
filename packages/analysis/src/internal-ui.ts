// The internal entry point for the web UI, which draws the details of the commands' traces. These exports are not
// public API, and may change in any release.

export type { EntryPointOptions } from './engine/service/chosen-entry-point.ts'
export { goesToOtherRule, ingressBackendId, routeBackendId } from './engine/web/chosen-backend.ts'
export { type ConfigMapStream, listConfigMapStreams } from './engine/web/config-map-streams.ts'
export { sampleHost, sampleRequestFor } from './engine/web/publications.ts'
export { buildInput } from './input/build-input.ts'
export { backendRefsWithWeight, declaredStreams } from './input/served-routes.ts'
export { matchesSample, regexExample } from './layers/regex-example.ts'
export { traceLookup } from './trace/explain-dns.ts'
export { traceRequest } from './trace/explain-ingress.ts'
export { traceConnection } from './trace/explain-proxy.ts'
