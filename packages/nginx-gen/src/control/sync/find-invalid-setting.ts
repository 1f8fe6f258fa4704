// Finds the key of the controller's main ConfigMap that makes `nginx -t` fail, so that it can be *quarantined*: its
// value is ignored, and its *last good* value (the last that nginx accepted) applies.
//
// `nginx -t` also fails for reasons such as a full disk, so bisection yields only a suspect. The suspect is *confirmed*
// if the test fails with the key and passes without it.

import type { Pipeline } from '../pipeline/pipeline.ts'
import { type ConfigCheck, confirmSuspects } from '../quarantine/confirm-suspects.ts'
import type { Rejection } from '../quarantine/match-error.ts'
import type { SettingTexts } from '../quarantine/rejected-settings.ts'
import { findGuilty } from '../quarantine/search.ts'
import { affectsClientAccess, isExpendableSetting, sortKeysByDependency } from '../quarantine/settings-search.ts'
import type { RetestableEntry } from './retries.ts'

/** The inputs of one search. */
export interface SettingSearch {
  /** The ConfigMap's data: as the controller applies it, as it is in the cluster, and as nginx last accepted it. */
  readonly settings: Readonly<Record<'applied' | 'inCluster' | 'lastGood', SettingTexts>>
  readonly quarantine: Pipeline['quarantine']
  /**
   * The configuration that nginx is serving, if any. `test` runs `nginx -t` on it again, and `hasFailedTooLong` reports
   * whether that test has been failing, and blocking a change, for too long.
   */
  readonly running: { readonly test: ConfigCheck; hasFailedTooLong(): boolean } | undefined
  /** Runs `nginx -t` with this data in the ConfigMap. */
  readonly test: (settings: SettingTexts) => Promise<Rejection | undefined>
  /** Returns a repeatable test with this data in the ConfigMap. The key is released once that test passes. */
  readonly retestOf: (settings: SettingTexts) => ConfigCheck
}

/** Returns the quarantine entry for the first key that nginx rejects. Throws if no key is confirmed. */
export async function findInvalidSetting(
  search: SettingSearch,
  rejection: Rejection,
): Promise<readonly RetestableEntry[]> {
  const { quarantine, test } = search
  const { applied, inCluster, lastGood } = search.settings
  // Each key is tested with the keys before it, so it must follow those that it may depend on, like `http-snippet`.
  const allKeys = sortKeysByDependency(applied)
  // First search all keys, starting from the defaults. If the key found is not confirmed, search only the changed
  // keys, starting from the last good settings.
  const searches = [
    { base: {}, keys: allKeys },
    { base: lastGood, keys: allKeys.filter((key) => applied[key] !== lastGood[key]) },
  ]
  for (const { base, keys } of searches) {
    const withKeys = (selected: readonly string[]): SettingTexts => ({
      ...base,
      ...Object.fromEntries(selected.map((key) => [key, applied[key] ?? ''])),
    })
    // `findGuilty` bisects the keys. It returns the `item` that makes the test fail, with nginx's error as `refusal`.
    const { guilty } = await findGuilty(keys, rejection, (selected) => test(withKeys(selected)), /* limit */ 1)
    const [found] = guilty
    if (found === undefined) break
    const key = found.item
    const isAlreadyQuarantined = quarantine.list('setting').some((entry) => entry.key === key)
    if (!mayDiscardValue(search, key, isAlreadyQuarantined)) continue

    const earlierSettings = withKeys(keys.slice(0, keys.indexOf(key)))
    if (!(await confirmSetting(search, key, earlierSettings))) continue
    // The key was already quarantined, so nginx has now rejected its last good value. Discard that value.
    if (isAlreadyQuarantined) quarantine.lastGood.settings = { ...lastGood, [key]: '' }
    const retest = search.retestOf({ ...earlierSettings, [key]: applied[key] ?? '' })
    return [{ kind: 'setting', key, value: inCluster[key] ?? '', reason: found.refusal.message, retest }]
  }
  throw new Error(`nginx rejects the configuration: ${rejection.message}`)
}

/** Reports whether the value that a key of the main ConfigMap has in the tests may be given up. */
function mayDiscardValue({ settings }: SettingSearch, key: string, isAlreadyQuarantined: boolean): boolean {
  const { inCluster, lastGood } = settings
  // A quarantined key falls back to its last good value. Without one, there is nothing left to discard.
  if (isAlreadyQuarantined) return Boolean(lastGood[key])
  // Dropping a vital key, such as `use-proxy-protocol` or `global-auth-url`, could lock clients out or let them in.
  const isEdited = inCluster[key] !== lastGood[key]
  return isEdited || !affectsClientAccess(key)
}

/** Reports whether `earlierSettings` pass `test` by themselves, and fail it once `key` is added. */
async function confirmSetting(
  { settings, test, running }: SettingSearch,
  key: string,
  earlierSettings: SettingTexts,
): Promise<boolean> {
  const { applied, lastGood } = settings
  const testValue = (value = '') => test({ ...earlierSettings, [key]: value })
  // If the value is unchanged, or the last good value fails too, no edit caused the failure. The key is then marked
  // `isServed`, so `confirmSuspects` requires it to fail twice.
  const isServed = applied[key] === lastGood[key] || (key in lastGood && (await testValue(lastGood[key])) !== undefined)
  const suspect = { testWithout: () => test(earlierSettings), testWith: () => testValue(applied[key]), isServed }
  // The test of the running configuration is an additional control, which must pass. Once `hasFailedTooLong` is true,
  // it is skipped for a key that is safe to drop.
  const control = running?.hasFailedTooLong() && isExpendableSetting(key) ? undefined : running?.test
  return (await confirmSuspects([suspect], control)).length > 0
}
