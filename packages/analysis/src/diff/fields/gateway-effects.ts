// What the requests do not show of Gateway API objects: their fields, their faults, and which hosts move to them.

import { printRef, refOf } from '@kubewire/kube-model'
import { coveringHostnames, type GatewayRoute, gatewayKindOf } from '@kubewire/kube-model/gateway'
import { appliedObjects } from '@kubewire/kube-model/infer'
import { hasIngressHost } from '@kubewire/nginx-gen/gateway'
import { servedRules } from '../../input/gateway-input.ts'
import { hasGatewayObjects, isConversion, type Side } from '../answers/sides.ts'
import { diffEffects, type Effect, type EffectChange, leafEffects } from '../report/effect.ts'
import { withSortedKeys } from '../report/flatten-value.ts'
import { faultEffects, limitsOf, unservedRoutes } from './gateway-gaps.ts'

/** The result. */
export interface GatewayDiff {
  /** What is not served as written. */
  readonly faults: readonly EffectChange[]
  readonly fields: readonly EffectChange[]
  readonly notCompared: readonly string[]
  /** Whether only one side has Ingresses. The requests then cover all hosts. */
  readonly isConversion: boolean
  /** Subjects of the hosts that pass between an Ingress and a Gateway. */
  readonly moved: ReadonlySet<string>
}

/** `undefined` if neither side has Gateway API objects. */
export function diffGateways(sides: readonly [Side, Side]): GatewayDiff | undefined {
  const inputs = sides.map(({ input }) => input)
  if (!inputs.some(hasGatewayObjects)) return undefined
  const [before = [], after = []] = inputs.map(({ objects }) => appliedObjects(objects.filter(gatewayKindOf)))
  const converts = isConversion(inputs)
  const routed = new Set(sides.flatMap(({ model }) => servedRules(model).map(({ hostname }) => hostname)))
  const moved = sides
    .flatMap(({ model }) => model.servers.flatMap(({ host, aliases }) => [host, ...aliases]))
    .filter((host) => hasIngressHost(sides[0].model, host) !== hasIngressHost(sides[1].model, host))
    .filter((host) => coveringHostnames(host).some((name) => routed.has(name)))
  const isOnBothSides = before.length > 0 && after.length > 0
  return {
    isConversion: converts,
    moved: new Set(moved.map((host) => `host ${host}`)),
    faults: diffEffects(faultEffects(sides[0], converts), faultEffects(sides[1], converts)),
    fields: isOnBothSides ? diffEffects(before.flatMap(specEffects), after.flatMap(specEffects)) : [],
    notCompared: [
      ...(converts || moved.length > 0 ? limitsOf(sides, inputs, converts) : []),
      ...unservedRoutes(sides[1]),
    ],
  }
}

function specEffects(object: GatewayRoute): readonly Effect[] {
  // Lists become objects, so that each field is a leaf. A listener is known by its name, whatever its position.
  const fields: unknown = JSON.parse(JSON.stringify(withSortedKeys(object.spec ?? {})), (key, value: unknown) => {
    if (!Array.isArray(value)) return value
    if (key !== 'listeners') return { ...value }
    return Object.fromEntries(value.map(({ name, ...listener }: { name: string }) => [name, JSON.stringify(listener)]))
  })
  return leafEffects(printRef(refOf(object)), { spec: fields })
}
