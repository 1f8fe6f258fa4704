// From a configuration that nginx rejects to one that it accepts: first the ConfigMap, then Ingresses that are invalid by
// themselves, then Ingresses that conflict with others. nginx confirms every result.

import { type ClusterSnapshot, type Ingress, keyOf, type ObjectKey } from '@kubewire/kube-model'
import { collectionOf } from '../control/quarantine/collection-of.ts'
import { type IngressTest, isolateInvalid, type Rejection, withVariablesOf } from '../control/quarantine/isolate.ts'
import {
  keysByDependency,
  mainConfigMap,
  plainIngress,
  withoutLeftOut,
  withoutSettings,
} from '../control/quarantine/left-out-settings.ts'
import { findGuilty } from '../control/quarantine/search.ts'
import type { IngressFate, StateRenderer, WantedState } from './render-state.ts'

/** What the search works with. */
export interface RecoveryParts<R extends Rejection> {
  readonly renderer: StateRenderer
  /** Must not change during the search: see `frozenSnapshot`. */
  readonly snapshot: ClusterSnapshot
  /** `namespace/name` of the main ConfigMap. */
  readonly configMap: ObjectKey | undefined
  /** Rejected values by key; the search adds to it. */
  readonly leftOut: Map<string, string>
  /** Must reflect the calls of `quarantine`. */
  readonly fateOf: (ingress: Ingress) => IngressFate
  readonly test: (state: WantedState) => Promise<R | undefined>
  /** How many calls of `test` may run at once. Default: 1. */
  readonly parallelTests?: number | undefined
  readonly quarantine: (ingress: Ingress, fate: 'previous' | 'drop', rejection: R) => void
  readonly onSetting: (key: string, rejection: R) => void
}

/**
 * Quarantines what nginx rejects in `wanted`.
 *
 * @returns a state that nginx accepts
 * @throws Error when no Ingress and no setting is the cause
 *
 * @deprecated Since 0.2.0. Use `findGuilty`.
 */
export async function recoverState<R extends Rejection>(
  parts: RecoveryParts<R>,
  wanted: WantedState,
  first: R,
): Promise<WantedState> {
  let state = wanted
  let rejection: R | undefined = first
  while (rejection !== undefined) {
    const served = [...state.served.values()]
    const isFound: boolean =
      (await rejectSetting(parts, served)) ||
      (await rejectInvalid(parts, served)) ||
      ((await isValidAlone(parts, state)) && dropUnusedClasses(parts, state)) ||
      (await rejectConflicting(parts, served)) ||
      dropUnusedClasses(parts, state)
    if (!isFound) throw new Error(`nginx rejects the configuration: ${rejection.message}`)
    state = parts.renderer.render(usable(parts), parts.fateOf)
    rejection = await parts.test(state)
  }
  return state
}

function usable<R extends Rejection>({ snapshot, configMap, leftOut, renderer }: RecoveryParts<R>): ClusterSnapshot {
  return withoutLeftOut(snapshot, configMap, leftOut, renderer.goodSettings)
}

function testIn<R extends Rejection>(
  parts: RecoveryParts<R>,
  snapshot: ClusterSnapshot,
  served: readonly Ingress[],
): IngressTest<R> {
  return withVariablesOf(served, (ingresses) => parts.test(parts.renderer.renderOnly(snapshot, ingresses)))
}

async function rejectSetting<R extends Rejection>(
  parts: RecoveryParts<R>,
  served: readonly Ingress[],
): Promise<boolean> {
  const snapshot = usable(parts)
  const keys = keysByDependency(mainConfigMap(snapshot, parts.configMap)?.data ?? {})
  // Some settings, such as global authentication, only appear in the location of an Ingress.
  const sample = served.slice(0, 1).map(plainIngress)
  const test = (kept: readonly string[]): Promise<R | undefined> =>
    testIn(
      parts,
      withoutSettings(snapshot, parts.configMap, (key) => !kept.includes(key)),
      served,
    )(sample)
  const rejection = await test(keys)
  if (rejection === undefined) return false
  const [found] = (await findGuilty(keys, rejection, test, 1)).guilty
  const value = found && mainConfigMap(parts.snapshot, parts.configMap)?.data?.[found.item]
  const isRepeated = found !== undefined && parts.leftOut.get(found.item) === value
  if (found === undefined || value === undefined || (isRepeated && !parts.renderer.goodSettings[found.item])) {
    throw new Error(`nginx rejects the configuration: ${rejection.message}`)
  }
  if (isRepeated) parts.renderer.forgetSetting(found.item)
  parts.leftOut.set(found.item, value)
  parts.onSetting(found.item, found.refusal)
  return true
}

async function rejectInvalid<R extends Rejection>(
  parts: RecoveryParts<R>,
  served: readonly Ingress[],
): Promise<boolean> {
  const fresh = served.filter((one) => !parts.renderer.isAccepted(one))
  const invalid = await isolateInvalid(
    fresh.length > 0 ? fresh : served,
    testIn(parts, usable(parts), served),
    parts.parallelTests,
  )
  for (const [ingress, rejection] of invalid) quarantine(parts, ingress, rejection)
  return invalid.size > 0
}

/** Whether nginx accepts the state without the settings classes that earlier states have left in it. */
async function isValidAlone<R extends Rejection>(parts: RecoveryParts<R>, state: WantedState): Promise<boolean> {
  if (state.rendered.length === state.classes.length) return false
  return (await parts.test(parts.renderer.renderOnly(usable(parts), [...state.served.values()]))) === undefined
}

// An unused class may name a variable or a zone that is no longer defined. Until the new routes are pushed after the
// reload, requests for a dropped class fail, so this is the last resort.
function dropUnusedClasses<R extends Rejection>({ renderer }: RecoveryParts<R>, state: WantedState): boolean {
  if (state.rendered.length === state.classes.length) return false
  renderer.keepClasses([])
  return true
}

async function rejectConflicting<R extends Rejection>(
  parts: RecoveryParts<R>,
  served: readonly Ingress[],
): Promise<boolean> {
  const snapshot = usable(parts)
  const test = withVariablesOf(served, (ingresses) =>
    parts.test(parts.renderer.render({ ...snapshot, ingresses: collectionOf(ingresses) }, () => 'serve')),
  )
  // The search would blame the last Ingress for a failure that does not repeat.
  const rejection = await test(served)
  if (rejection === undefined) return false
  const { guilty } = await findGuilty(served, rejection, test)
  for (const { item, refusal } of guilty) quarantine(parts, item, refusal)
  return guilty.length > 0
}

// The rejected version may itself be the last good one, which a change elsewhere has broken.
function quarantine<R extends Rejection>(parts: RecoveryParts<R>, version: Ingress, rejection: R): void {
  const { renderer, snapshot } = parts
  const current = snapshot.ingresses.get(version.metadata?.name ?? '', version.metadata?.namespace) ?? version
  parts.quarantine(
    current,
    renderer.hasGood(keyOf(version)) && !renderer.isAccepted(version) ? 'previous' : 'drop',
    rejection,
  )
}
