// Compares the aspects of Gateway API objects that sample requests do not show: their fields, their errors, and which
// hosts move between Ingresses and routes.

import { printRef, refOf } from '@kubewire/kube-model'
import { coveringHostnames, type GatewayRoute, gatewayKindOf } from '@kubewire/kube-model/gateway'
import { appliedObjects } from '@kubewire/kube-model/infer'
import { hasIngressHost } from '@kubewire/nginx-gen/gateway'
import { servedRules } from '../../input/served-routes.ts'
import { type DiffSide, hasGatewayObjects, isGatewayApiMigration } from '../evaluate/sides.ts'
import { diffEffects, type EffectChange, effectPerField, type ObservedEffect } from '../report/effect.ts'
import { withSortedKeys } from '../report/flatten-value.ts'
import { touchedObjects } from '../uncompared/touched-input.ts'
import { gatewayErrorEffects } from './gateway-errors.ts'
import { describeMigrationLimits, describeUnservedRoutes } from './gateway-gaps.ts'

/** The result of `diffGateways`. */
export interface GatewayDiff {
  /** Changes in the errors that keep an object from being served as written. */
  readonly errorChanges: readonly EffectChange[]
  /** Changes in the specs. Empty unless both sides have Gateway API objects. */
  readonly specChanges: readonly EffectChange[]
  /** Lines for the report that say what the diff could not compare, such as routes that receive no requests. */
  readonly notCompared: readonly string[]
  /** Whether the diff is a migration: only one side has Ingresses. In that case the sample requests cover all hosts. */
  readonly isMigration: boolean
  /**
   * The hosts that move between an Ingress and a Gateway. Each is written as `host NAME`, the heading (`subject`) under
   * which the diff groups that host's changes.
   */
  readonly movedHostSubjects: ReadonlySet<string>
}

/** Compares the Gateway API objects of the old and the new input (`sides`). Returns `undefined` if neither has any. */
export function diffGateways(sides: readonly [DiffSide, DiffSide]): GatewayDiff | undefined {
  const inputs = sides.map(({ input }) => input)
  if (!inputs.some(hasGatewayObjects)) return undefined
  // The Gateway API objects of each side, as `kubectl apply` would store them.
  const [before = [], after = []] = inputs.map(({ objects }) => appliedObjects(objects.filter(gatewayKindOf)))
  const isMigration = isGatewayApiMigration(inputs)
  const routeHostnames = new Set(sides.flatMap(({ model }) => servedRules(model).map(({ hostname }) => hostname)))
  // A host has moved if an Ingress serves it on only one side, and a route on either side has that hostname or a
  // wildcard for it. A side's `model` is the configuration that the simulated controller derives from its input.
  const moved = sides
    .flatMap(({ model }) => model.servers.flatMap(({ host, aliases }) => [host, ...aliases]))
    .filter((host) => hasIngressHost(sides[0].model, host) !== hasIngressHost(sides[1].model, host))
    .filter((host) => coveringHostnames(host).some((name) => routeHostnames.has(name)))
  const touchesRouting = touchedObjects([sides[0].input, sides[1].input]).some(
    (one) => one.kind === 'Ingress' || gatewayKindOf(one),
  )
  // An edit of the controller's ConfigMap can stop an unchanged Gateway.
  const untouchedLines = touchesRouting ? [] : describeUnservedRoutes(sides[0])
  const isOnBothSides = before.length > 0 && after.length > 0
  return {
    isMigration,
    movedHostSubjects: new Set(moved.map((host) => `host ${host}`)),
    errorChanges: diffEffects(gatewayErrorEffects(sides[0], isMigration), gatewayErrorEffects(sides[1], isMigration)),
    specChanges: isOnBothSides ? diffEffects(before.flatMap(specEffects), after.flatMap(specEffects)) : [],
    notCompared: [
      ...(isMigration || moved.length > 0 ? describeMigrationLimits(sides, inputs, isMigration) : []),
      ...describeUnservedRoutes(sides[1]).filter((line) => !untouchedLines.includes(line)),
    ],
  }
}

/** Returns one "effect", a path and a value for the diff to compare, for each field of the object's spec. */
function specEffects(object: GatewayRoute): readonly ObservedEffect[] {
  // `effectPerField` descends only into objects, so convert each list to an object keyed by index. Listeners are keyed
  // by name instead, so that reordering them is not a change, and each listener is compared whole, as one string.
  const fields: unknown = JSON.parse(JSON.stringify(withSortedKeys(object.spec ?? {})), (key, value: unknown) => {
    if (!Array.isArray(value)) return value
    if (key !== 'listeners') return { ...value }
    return Object.fromEntries(value.map(({ name, ...listener }: { name: string }) => [name, JSON.stringify(listener)]))
  })
  return effectPerField(printRef(refOf(object)), { spec: fields })
}
