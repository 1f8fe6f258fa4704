// Assigns a Service's endpoints to EndpointSlices for `planSlices`, changing as few slices as possible. Existing
// endpoints stay in their slice, and new ones go first into slices that change anyway. Source: k8s.io/endpointslice
// 0.37 (reconciler.go, reconcileByPortMapping).

import { type JsonObject, objectAt, objectsAt, textAt, textsAt } from '@kubewire/kube-model/internal/api'

/** The maximum number of endpoints per slice, which is kube-controller-manager's default. */
const maxEndpointsPerSlice: number = 100

/** The endpoints that each slice should have. */
export interface EndpointDistribution {
  /** One list for each existing slice, in input order. An empty list means that the slice can be deleted. */
  readonly forExistingSlices: readonly (readonly JsonObject[])[]
  /** One list for each new slice. */
  readonly forNewSlices: readonly (readonly JsonObject[])[]
}

/** Distributes endpoints of one address family and one set of ports over the slices that exist for them. */
export function distributeEndpoints(
  slices: readonly JsonObject[],
  endpoints: readonly JsonObject[],
): EndpointDistribution {
  const unassigned = new Map(endpoints.map((endpoint) => [identityOf(endpoint), endpoint]))
  // Each existing slice keeps those of its endpoints that are still wanted.
  const assignments = slices.map((slice) => {
    const current = objectsAt(slice, 'endpoints')
    const endpoints: JsonObject[] = []
    for (const identity of current.map(identityOf)) {
      const endpoint = unassigned.get(identity)
      if (!endpoint) continue
      unassigned.delete(identity)
      endpoints.push(endpoint)
    }
    return { endpoints, hasLostEndpoints: endpoints.length < current.length }
  })
  const toAdd = [...unassigned.values()]
  // A slice that lost some but not all endpoints must be updated anyway, so it is filled up first.
  for (const { endpoints, hasLostEndpoints } of assignments) {
    if (hasLostEndpoints && endpoints.length > 0)
      endpoints.push(...toAdd.splice(0, maxEndpointsPerSlice - endpoints.length))
  }
  // The endpoints still to add go into new slices of `maxEndpointsPerSlice` each. The remainder, such as 30 of 230,
  // goes into the fullest existing slice with room for all of it, or else into one more new slice.
  const remainder = toAdd.splice(toAdd.length - (toAdd.length % maxEndpointsPerSlice))
  const [fullestWithRoom] = assignments
    .filter((assignment) => assignment.endpoints.length + remainder.length <= maxEndpointsPerSlice)
    .sort((a, b) => b.endpoints.length - a.endpoints.length)
  if (fullestWithRoom) fullestWithRoom.endpoints.push(...remainder)
  else toAdd.push(...remainder)
  const forNewSlices: JsonObject[][] = []
  for (let from = 0; from < toAdd.length; from += maxEndpointsPerSlice)
    forNewSlices.push(toAdd.slice(from, from + maxEndpointsPerSlice))
  return { forExistingSlices: assignments.map((assignment) => assignment.endpoints), forNewSlices }
}

/**
 * Identifies an endpoint by its Pod's uid and its addresses, so that it stays in its slice when its conditions change.
 */
function identityOf(endpoint: JsonObject): string {
  return `${textAt(objectAt(endpoint, 'targetRef'), 'uid')} ${textsAt(endpoint, 'addresses').join(' ')}`
}
