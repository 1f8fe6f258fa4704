// Handles conflicting Ingresses or routes that have no `creationTimestamp`, as in manifest files. The oldest object
// wins a conflict, but it is not known which will be created first. So `kubewire explain` simulates the request for
// several creation orders. Each simulation returns hops, the steps of the connection, each with a verdict such as
// `reaches`, `fails` or `unknown`.

import { missingObject } from '../cluster/doubt-reason.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import { otherCreationOrders, undatedContenders } from '../input/creation-orders.ts'
import { printObjectRef } from '../input/environments.ts'
import { combineAlternatives } from './combine-paths.ts'
import type { ExplainContext } from './explain-context.ts'
import { type Hop, unknownHop, verdictOf } from './hop.ts'

/**
 * Calls `followRequest`, which simulates the request, for the input as given and for copies with other creation orders.
 * Returns the hops of one of these runs, with the verdict `unknown` if a failure depends on the order. Every run adds
 * the backends that it reaches to `context.reachedBackends`.
 *
 * @param comparison - With `verdict`, orders that all succeed but reach different backends only add a note. With
 * `verdict-and-backends`, they make the verdict `unknown`.
 */
export function followInEachCreationOrder(
  context: ExplainContext,
  host: string,
  comparison: 'verdict' | 'verdict-and-backends',
  followRequest: (context: ExplainContext) => readonly Hop[],
): readonly Hop[] {
  const start = context.reachedBackends.length
  const hops = followRequest(context)
  // The order matters only if the request gets as far as a controller's routing.
  const orders = hops.some(({ stage }) => stage === 'route') ? otherCreationOrders(context.input, host) : []
  if (orders.length === 0) return hops
  // Every run appends to the same `context.reachedBackends`. This returns a comparable key for the backends added since
  // `index`.
  const backendsSince = (index: number): string =>
    [...new Set(context.reachedBackends.slice(index).map((arrival) => JSON.stringify(arrival)))].sort().join()
  const distinctBackendSets = new Set([backendsSince(start)])
  const hopsOfOtherOrders = orders.map((input) => {
    const index = context.reachedBackends.length
    // The other orders get their own `notes` and `unverifiedNotes`, so that theirs stay out of the report.
    const otherHops = followRequest({
      ...context,
      cluster: resolveCluster(input, context.options),
      input,
      snapshot: input.snapshot,
      notes: new Set(),
      unverifiedNotes: new Map(),
    })
    distinctBackendSets.add(backendsSince(index))
    return otherHops
  })
  // The names of the objects that compete for the host.
  const contenderNames = undatedContenders(context.input, host)
    .map(({ object }) => printObjectRef(object))
    .sort()
  const what = `it depends on which is older of ${contenderNames.slice(0, 5).join(', ')}${contenderNames.length > 5 ? ', …' : ''}`
  const doubt = {
    what,
    reason: missingObject({ kind: 'creationTimestamp' }),
    fix: 'remove the conflict, or ask a cluster',
  }
  const combinedHops = combineAlternatives([hops, ...hopsOfOtherOrders], doubt)
  if (distinctBackendSets.size === 1) return combinedHops
  const warning = `another backend may get the request: ${what}`
  if (comparison === 'verdict-and-backends' && verdictOf(combinedHops) === 'reaches')
    return [...combinedHops, { ...unknownHop('route', { ...doubt, what: warning }), doubtsPath: true }]
  context.notes.add(warning)
  return combinedHops
}
