// A request whose Ingresses or routes have no age is followed for each order in which they may have been created.
import { otherAgeOrders, undatedContenders } from '../input/age-orders.ts'
import { nameOfObject } from '../input/environments.ts'
import { either, type Hop } from './hop.ts'
import type { Scene } from './scene.ts'

/** `unknown` if the verdict differs between the orders. The backends of every order count as arrivals. */
export function atAnyAge(scene: Scene, host: string, followIn: (scene: Scene) => readonly Hop[]): readonly Hop[] {
  const hops = followIn(scene)
  const orders = hops.some(({ stage }) => stage === 'route') ? otherAgeOrders(scene.input, host) : []
  if (orders.length === 0) return hops
  const arrivals = (): number => new Set(scene.arrivals.map((one) => JSON.stringify(one))).size
  const known = arrivals()
  const others = orders.map((input) =>
    followIn({ ...scene, input, snapshot: input.snapshot, notes: new Set(), unobserved: new Map() }),
  )
  const names = undatedContenders(scene.input, host)
    .map(({ object }) => nameOfObject(object))
    .sort()
  const what = `it depends on which is older of ${names.slice(0, 5).join(', ')}${names.length > 5 ? ', …' : ''}`
  if (arrivals() > known) scene.notes.add(`another backend may get the request: ${what}`)
  return either([hops, ...others], what, 'remove the conflict, or ask a cluster')
}
