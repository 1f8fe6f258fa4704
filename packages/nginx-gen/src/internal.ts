// Wiring for ingress-ts. Nothing here is covered by the compatibility promise.

export { admitRoute } from './admission/admit-route.ts'
export { type EndpointQuery, parseEndpointName } from './destinations/endpoint-name.ts'
export { whyForbidden } from './destinations/policy.ts'
export { type DestinationQuery, parseDestinationName } from './destinations/query-name.ts'
export { parseSearchList, type SearchList, searchNames } from './destinations/search-list.ts'
export { planClassFinalizers } from './gateway/finalizer.ts'
export type { Change, ClusterView } from './sync/inputs.ts'
export { wholeData } from './sync/pending.ts'
export { Pipeline } from './sync/pipeline.ts'
export type { Quarantined } from './sync/quarantine.ts'
export type { Accepted, ReloadRequest, SyncPort, SyncReport } from './sync/sync-port.ts'
export { Synchronizer } from './sync/synchronizer.ts'
