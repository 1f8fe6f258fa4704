// Finds and quarantines the input that makes nginx reject a configuration. A quarantined object or setting is ignored,
// or replaced by its last valid version. The search checks the ConfigMap first, then Ingresses that are invalid on
// their own, then Ingresses that conflict with others, and confirms each result with nginx. Deprecated, and kept for
// library users.
//
// A *state* is a complete rendering: nginx.conf, its files and the data for shared memory. A state may keep unused ones
// from earlier states.

import { type ClusterSnapshot, type Ingress, keyOf, type ObjectKey } from '@kubewire/kube-model'
import { collectionOf } from '../control/quarantine/collection-of.ts'
import { findInvalidIngresses, type IngressTest, withUnknownVariableRetry } from '../control/quarantine/isolate.ts'
import type { Rejection } from '../control/quarantine/match-error.ts'
import { mainConfigMap, withoutLeftOut, withoutSettings } from '../control/quarantine/rejected-settings.ts'
import { findGuilty } from '../control/quarantine/search.ts'
import { buildSettingsTestIngress, sortKeysByDependency } from '../control/quarantine/settings-search.ts'
import type { IngressFate, StateRenderer, WantedState } from './render-state.ts'

/**
 * The inputs and callbacks of `recoverState`. `test` runs `nginx -t` on a state, and resolves to `undefined` if nginx
 * accepts it.
 */
export interface RecoveryParts<R extends Rejection> {
  /** Renders states, and remembers the last valid ("good") version of each Ingress and ConfigMap value. */
  readonly renderer: StateRenderer
  /** The cluster's objects. They must not change during the search; see `frozenSnapshot`. */
  readonly snapshot: ClusterSnapshot
  /** The main ConfigMap, as `namespace/name`. */
  readonly configMap: ObjectKey | undefined
  /** The rejected values of the ConfigMap, by key. The search adds to this map. */
  readonly leftOut: Map<string, string>
  /** Returns how an Ingress is currently served. It must reflect earlier calls of `quarantine`. */
  readonly fateOf: (ingress: Ingress) => IngressFate
  readonly test: (state: WantedState) => Promise<R | undefined>
  /** The maximum number of concurrent calls of `test`. Default: 1. */
  readonly parallelTests?: number | undefined
  /**
   * Called for a rejected Ingress. `previous` means that its last valid version is served, and `drop` that it is
   * omitted.
   */
  readonly quarantine: (ingress: Ingress, fate: 'previous' | 'drop', rejection: R) => void
  /** Called with each ConfigMap key whose value nginx rejects. */
  readonly onSetting: (key: string, rejection: R) => void
}

/**
 * Quarantines settings and Ingresses until nginx accepts the configuration. `firstRejection` is nginx's rejection of
 * `wanted`.
 *
 * @returns a state that nginx accepts
 * @throws Error if neither an Ingress nor a setting causes the rejection
 *
 * @deprecated Since 0.2.0. Use `findGuilty`.
 */
export async function recoverState<R extends Rejection>(
  parts: RecoveryParts<R>,
  wanted: WantedState,
  firstRejection: R,
): Promise<WantedState> {
  let state = wanted
  let rejection: R | undefined = firstRejection
  while (rejection !== undefined) {
    if (!(await applyFirstRemedy(parts, state)))
      throw new Error(`nginx rejects the configuration: ${rejection.message}`)
    state = parts.renderer.render(withoutRejectedSettings(parts), parts.fateOf)
    rejection = await parts.test(state)
  }
  return state
}

/** Tries each remedy in turn, and stops at the first that finds something. Returns false if none does. */
async function applyFirstRemedy<R extends Rejection>(parts: RecoveryParts<R>, state: WantedState): Promise<boolean> {
  const served = [...state.served.values()]
  if (await quarantineInvalidSetting(parts, served)) return true
  if (await quarantineInvalidIngresses(parts, served)) return true
  // Unused classes are dropped here only if that is known to help, and otherwise as the last resort.
  if (await isValidWithoutUnusedClasses(parts, state)) return dropUnusedClasses(parts, state)
  if (await quarantineConflicts(parts, served)) return true
  return dropUnusedClasses(parts, state)
}

/** Returns the snapshot with the rejected ConfigMap values removed or replaced. */
function withoutRejectedSettings<R extends Rejection>({
  snapshot,
  configMap,
  leftOut: rejectedValues,
  renderer,
}: RecoveryParts<R>): ClusterSnapshot {
  return withoutLeftOut(snapshot, configMap, rejectedValues, renderer.goodSettings)
}

/**
 * Returns a function that runs `nginx -t` on only some of the `served` Ingresses. If that fails on an unknown variable,
 * `withUnknownVariableRetry` repeats it with an Ingress whose snippet defines the variable.
 */
function createIngressTest<R extends Rejection>(
  parts: RecoveryParts<R>,
  snapshot: ClusterSnapshot,
  served: readonly Ingress[],
): IngressTest<R> {
  return withUnknownVariableRetry(served, (ingresses) => parts.test(parts.renderer.renderOnly(snapshot, ingresses)))
}

/**
 * Looks for one ConfigMap value that nginx rejects, and discards it. Returns false if nginx accepts the
 * ConfigMap, and throws if it rejects it but no value can be discarded.
 */
async function quarantineInvalidSetting<R extends Rejection>(
  parts: RecoveryParts<R>,
  served: readonly Ingress[],
): Promise<boolean> {
  const snapshot = withoutRejectedSettings(parts)
  const keys = sortKeysByDependency(mainConfigMap(snapshot, parts.configMap)?.data ?? {})
  // Tests with one plain Ingress, because some settings, such as global authentication, appear only in an Ingress's
  // location.
  const sample = served.slice(0, 1).map(buildSettingsTestIngress)
  const test = (selectedKeys: readonly string[]): Promise<R | undefined> => {
    const withSelectedKeys = withoutSettings(snapshot, parts.configMap, (key) => !selectedKeys.includes(key))
    return createIngressTest(parts, withSelectedKeys, served)(sample)
  }
  const rejection = await test(keys)
  if (rejection === undefined) return false
  // Bisects for the first key that nginx rejects.
  const { guilty: culprits } = await findGuilty(keys, rejection, test, /* limit */ 1)
  const [culprit] = culprits
  if (culprit === undefined || !discardSettingValue(parts, culprit.item))
    throw new Error(`nginx rejects the configuration: ${rejection.message}`)
  const { item: key, refusal: keyRejection } = culprit
  parts.onSetting(key, keyRejection)
  return true
}

/** Stops using the value that is active for a ConfigMap key. Returns false if no value is left to discard. */
function discardSettingValue<R extends Rejection>(parts: RecoveryParts<R>, key: string): boolean {
  const { renderer, leftOut: rejectedValues } = parts
  const value = mainConfigMap(parts.snapshot, parts.configMap)?.data?.[key]
  if (value === undefined) return false
  const isAlreadyRejected = rejectedValues.get(key) === value
  if (isAlreadyRejected) {
    // The key has fallen back to its last valid value, if it has one, and nginx now rejects that too.
    if (!renderer.goodSettings[key]) return false
    renderer.forgetSetting(key)
  }
  rejectedValues.set(key, value)
  return true
}

/** Quarantines the Ingresses that nginx rejects by themselves. Returns false if there are none. */
async function quarantineInvalidIngresses<R extends Rejection>(
  parts: RecoveryParts<R>,
  served: readonly Ingress[],
): Promise<boolean> {
  // New and changed Ingresses are the likely cause. If there are none, all Ingresses are searched.
  const notYetAccepted = served.filter((one) => !parts.renderer.isAccepted(one))
  const invalid = await findInvalidIngresses(
    notYetAccepted.length > 0 ? notYetAccepted : served,
    createIngressTest(parts, withoutRejectedSettings(parts), served),
    parts.parallelTests,
  )
  for (const [ingress, rejection] of invalid) quarantine(parts, ingress, rejection)
  return invalid.size > 0
}

/**
 * Reports whether the state has unused settings classes, and nginx accepts it without them. The test uses `renderOnly`,
 * which renders only the classes in use.
 */
async function isValidWithoutUnusedClasses<R extends Rejection>(
  parts: RecoveryParts<R>,
  state: WantedState,
): Promise<boolean> {
  if (!hasUnusedClasses(state)) return false
  const withUsedClasses = parts.renderer.renderOnly(withoutRejectedSettings(parts), [...state.served.values()])
  return (await parts.test(withUsedClasses)) === undefined
}

function hasUnusedClasses({ rendered: allClasses, classes: usedClasses }: WantedState): boolean {
  return allClasses.length !== usedClasses.length
}

// Drops the unused settings classes, because one may refer to a variable or zone that is no longer defined. This has a
// cost: after the reload, requests for a dropped class fail until the new routes are pushed. Returns false if there
// are none.
function dropUnusedClasses<R extends Rejection>({ renderer }: RecoveryParts<R>, state: WantedState): boolean {
  if (!hasUnusedClasses(state)) return false
  renderer.keepClasses([])
  return true
}

/** Quarantines the Ingresses that nginx rejects in combination with earlier ones. Returns false if there are none. */
async function quarantineConflicts<R extends Rejection>(
  parts: RecoveryParts<R>,
  served: readonly Ingress[],
): Promise<boolean> {
  const snapshot = withoutRejectedSettings(parts)
  const test = withUnknownVariableRetry(served, (ingresses) =>
    parts.test(parts.renderer.render({ ...snapshot, ingresses: collectionOf(ingresses) }, () => 'serve')),
  )
  // Confirms that the failure is reproducible. Otherwise the search would wrongly quarantine the last Ingress.
  const rejection = await test(served)
  if (rejection === undefined) return false
  const { guilty: culprits } = await findGuilty(served, rejection, test)
  for (const { item: ingress, refusal: ingressRejection } of culprits) quarantine(parts, ingress, ingressRejection)
  return culprits.length > 0
}

// Falls back to the last valid version of an Ingress. The Ingress is dropped instead if it has no such version, or if
// nginx has just rejected that very version because of a change elsewhere.
function quarantine<R extends Rejection>(parts: RecoveryParts<R>, version: Ingress, rejection: R): void {
  const { renderer, snapshot } = parts
  const current = snapshot.ingresses.get(version.metadata?.name ?? '', version.metadata?.namespace) ?? version
  const hasOtherGoodVersion = renderer.hasGood(keyOf(version)) && !renderer.isAccepted(version)
  parts.quarantine(current, hasOtherGoodVersion ? 'previous' : 'drop', rejection)
}
