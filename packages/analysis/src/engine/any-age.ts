// Handles conflicting Ingresses or routes that have no `creationTimestamp`, as in manifest files. The oldest object
// wins a conflict, so `explain` follows the request for the other possible creation orders too.
import { otherAgeOrders, undatedContenders } from '../input/age-orders.ts'
import { nameOfObject } from '../input/environments.ts'
import { either, type Hop, unknown, verdictOf } from './hop.ts'
import type { Scene } from './scene.ts'

/**
 * Runs `followIn` for each possible creation order, and combines the resulting hops. The verdict is `unknown` if the
 * orders disagree. The backends of every order are added to `scene.arrivals`.
 *
 * @param compared - With `verdict`, orders that all succeed but reach different backends only add a note. With
 * `verdict-and-backends`, they make the verdict `unknown`.
 */
export function atAnyAge(
  scene: Scene,
  host: string,
  compared: 'verdict' | 'verdict-and-backends',
  followIn: (scene: Scene) => readonly Hop[],
): readonly Hop[] {
  const start = scene.arrivals.length
  const hops = followIn(scene)
  const orders = hops.some(({ stage }) => stage === 'route') ? otherAgeOrders(scene.input, host) : []
  if (orders.length === 0) return hops
  const backendsSince = (at: number): string =>
    [...new Set(scene.arrivals.slice(at).map((one) => JSON.stringify(one)))].sort().join()
  const backends = new Set([backendsSince(start)])
  const others = orders.map((input) => {
    const at = scene.arrivals.length
    const other = followIn({ ...scene, input, snapshot: input.snapshot, notes: new Set(), unobserved: new Map() })
    backends.add(backendsSince(at))
    return other
  })
  const names = undatedContenders(scene.input, host)
    .map(({ object }) => nameOfObject(object))
    .sort()
  const what = `it depends on which is older of ${names.slice(0, 5).join(', ')}${names.length > 5 ? ', …' : ''}`
  const fix = 'remove the conflict, or ask a cluster'
  const path = either([hops, ...others], what, fix)
  if (backends.size === 1) return path
  const doubt = `another backend may get the request: ${what}`
  if (compared === 'verdict-and-backends' && verdictOf(path) === 'reaches')
    return [...path, unknown('route', { what: doubt, fix })]
  scene.notes.add(doubt)
  return path
}
