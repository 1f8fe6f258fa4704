// Wiring for ingress-ts. Nothing here is covered by the compatibility promise.

export { admitRoute } from './admission/admit-route.ts'
export { whyForbidden } from './destinations/policy.ts'
export { type DestinationQuery, parseDestinationName } from './destinations/query-name.ts'
export { parseSearchList, type SearchList, searchNames } from './destinations/search-list.ts'
