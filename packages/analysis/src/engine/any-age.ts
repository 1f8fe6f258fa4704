// A request whose Ingresses or routes have no age is followed for each order in which they may have been created.
import { otherAgeOrders, undatedContenders } from '../input/age-orders.ts'
import { nameOfObject } from '../input/environments.ts'
import { either, type Hop, unknown, verdictOf } from './hop.ts'
import type { Scene } from './scene.ts'

/**
 * `unknown` if the orders differ. The backends of every order count as arrivals.
 *
 * @param compared - `verdict` asks only whether a way is open, whichever backend it leads to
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
