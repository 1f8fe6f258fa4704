// Builds the `-m recent` matches that implement `sessionAffinity: ClientIP`, for endpoint-chains.ts. Each endpoint has
// a list of recent clients, named after its KUBE-SEP chain.

import type { Match } from '../../match/registry.ts'

/** Matches a client that used this endpoint within the last `seconds`. */
export function affinityCheckMatch(endpointChain: string, seconds: number): Match {
  return { kind: 'recent', name: endpointChain, action: 'rcheck', seconds, reaps: true }
}

/** Adds the client to this endpoint's list. */
export function affinitySetMatch(endpointChain: string): Match {
  return { kind: 'recent', name: endpointChain, action: 'set' }
}
