// Handles conflicting Ingresses or routes that have no `creationTimestamp`, as in manifest files. The oldest object
// wins a conflict, so `explain` follows the request for other creation orders too.
import { otherCreationOrders, undatedContenders } from '../input/creation-orders.ts'
import { nameOfObject } from '../input/environments.ts'
import type { ExplainContext } from './explain-context.ts'
import { combineAlternatives, type Hop, unknown, verdictOf } from './hop.ts'

/**
 * Runs `followIn` for the default creation order and those of `otherCreationOrders`, and combines the resulting hops
 * (steps of the connection). The verdict is `unknown` if the orders disagree. Their backends are added to
 * `context.arrivals`.
 *
 * @param compared - With `verdict`, orders that all succeed but reach different backends only add a note. With
 * `verdict-and-backends`, they make the verdict `unknown`.
 */
export function forEachCreationOrder(
  context: ExplainContext,
  host: string,
  compared: 'verdict' | 'verdict-and-backends',
  followIn: (context: ExplainContext) => readonly Hop[],
): readonly Hop[] {
  const start = context.arrivals.length
  const hops = followIn(context)
  // The order matters only if the request gets as far as a controller's routing.
  const orders = hops.some(({ stage }) => stage === 'route') ? otherCreationOrders(context.input, host) : []
  if (orders.length === 0) return hops
  // Every run appends to the same `context.arrivals`. This returns a comparable key for the backends added since
  // `index`.
  const backendsSince = (index: number): string =>
    [...new Set(context.arrivals.slice(index).map((arrival) => JSON.stringify(arrival)))].sort().join()
  const backends = new Set([backendsSince(start)])
  const otherPaths = orders.map((input) => {
    const index = context.arrivals.length
    const otherHops = followIn({ ...context, input, snapshot: input.snapshot, notes: new Set(), unobserved: new Map() })
    backends.add(backendsSince(index))
    return otherHops
  })
  const names = undatedContenders(context.input, host)
    .map(({ object }) => nameOfObject(object))
    .sort()
  const what = `it depends on which is older of ${names.slice(0, 5).join(', ')}${names.length > 5 ? ', …' : ''}`
  const fix = 'remove the conflict, or ask a cluster'
  const path = combineAlternatives([hops, ...otherPaths], what, fix)
  if (backends.size === 1) return path
  const warning = `another backend may get the request: ${what}`
  if (compared === 'verdict-and-backends' && verdictOf(path) === 'reaches')
    return [...path, unknown('route', { what: warning, fix })]
  context.notes.add(warning)
  return path
}
