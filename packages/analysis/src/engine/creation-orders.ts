// Handles conflicting Ingresses or routes that have no `creationTimestamp`, as in manifest files. The oldest object
// wins a conflict, but it is not known which will be created first. So `kubewire explain` simulates the request for
// several creation orders. Each simulation returns hops, the steps of the connection, each with a verdict such as
// `reaches`, `fails` or `unknown`.
import { otherCreationOrders, undatedContenders } from '../input/creation-orders.ts'
import { nameOfObject } from '../input/environments.ts'
import type { ExplainContext } from './explain-context.ts'
import { combineAlternatives, type Hop, unknown, verdictOf } from './hop.ts'

/**
 * Calls `followIn`, which simulates the request, for the input as given and for copies with other creation orders.
 * Returns the hops of one of these runs, with the verdict `unknown` if a failure depends on the order. Every run adds
 * the backends that it reaches to `context.arrivals`.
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
  const distinctBackendSets = new Set([backendsSince(start)])
  const hopsOfOtherOrders = orders.map((input) => {
    const index = context.arrivals.length
    // The other orders get their own `notes` and `unobserved` (assumptions), so that theirs stay out of the report.
    const otherHops = followIn({ ...context, input, snapshot: input.snapshot, notes: new Set(), unobserved: new Map() })
    distinctBackendSets.add(backendsSince(index))
    return otherHops
  })
  // The names of the objects that compete for the host.
  const names = undatedContenders(context.input, host)
    .map(({ object }) => nameOfObject(object))
    .sort()
  const what = `it depends on which is older of ${names.slice(0, 5).join(', ')}${names.length > 5 ? ', …' : ''}`
  const fix = 'remove the conflict, or ask a cluster'
  const combinedHops = combineAlternatives([hops, ...hopsOfOtherOrders], what, fix)
  if (distinctBackendSets.size === 1) return combinedHops
  const warning = `another backend may get the request: ${what}`
  if (compared === 'verdict-and-backends' && verdictOf(combinedHops) === 'reaches')
    return [...combinedHops, unknown('route', { what: warning, fix })]
  context.notes.add(warning)
  return combinedHops
}
