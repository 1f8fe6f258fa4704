// Handles values of the main ConfigMap that do not parse or that nginx has rejected. An ordinary key falls back to its
// default. A *protective* key, one that restricts access, keeps its last good value, or else requests are denied.
//
// `configMapKey` is always the `namespace/name` of the main ConfigMap.

import {
  type ClusterSnapshot,
  type ConfigMap,
  deepEqual,
  type ObjectKey,
  objectKey,
  type Problem,
  refOf,
  type WithProblems,
} from '@kubewire/kube-model'
import { findSettingDefinition, parseSetting, parseSettings } from '../../read/config-map/parse.ts'
import { accessRestrictionPattern } from '../../read/config-map/security.ts'
import { nginxRejectedMarker } from '../../read/config-map/setting-problems.ts'

/** The `data` of a ConfigMap. */
export interface SettingTexts {
  readonly [key: string]: string
}

/** Returns the controller's main ConfigMap, given its `namespace/name`, or `undefined` if it does not exist. */
export function mainConfigMap(snapshot: ClusterSnapshot, configMapKey: ObjectKey | undefined): ConfigMap | undefined {
  const [namespace = '', name = ''] = (configMapKey ?? '').split('/')
  return name === '' ? undefined : snapshot.configMaps.get(name, namespace)
}

/**
 * Returns the snapshot without the ConfigMap values that nginx has rejected. A protective key gets its last good value
 * instead. If it has none, it gets `nginxRejectedMarker`, which denies requests. The exception is a snippet that
 * does not restrict access, which is removed.
 *
 * @param rejectedValues - the rejected value of each key
 * @param lastGoodSettings - the settings that nginx last accepted
 */
export function withoutLeftOut(
  snapshot: ClusterSnapshot,
  configMapKey: ObjectKey | undefined,
  rejectedValues: ReadonlyMap<string, string>,
  lastGoodSettings: SettingTexts = {},
): ClusterSnapshot {
  return mapSettings(snapshot, configMapKey, (key, value) => {
    if (rejectedValues.get(key) !== value) return value
    if (!findSettingDefinition(key)?.protective) return undefined
    const lastGood = lastGoodSettings[key]
    const isUsable = lastGood !== value && lastGood !== nginxRejectedMarker
    if (lastGood && isUsable) return lastGood
    // A snippet without access directives can simply be dropped. Any other key gets the marker that denies requests.
    const isHarmlessSnippet = /^(?:http|server|location)-snippet$/.test(key) && !accessRestrictionPattern.test(value)
    return isHarmlessSnippet ? undefined : nginxRejectedMarker
  })
}

/**
 * Replaces each protective value that does not parse with its last good value from `lastGoodSettings`, and returns a
 * problem for each replacement. The value stays if `lastGoodSettings` has none that parses, or if it is already
 * `nginxRejectedMarker`.
 */
export function withLastGoodSettings(
  snapshot: ClusterSnapshot,
  configMapKey: ObjectKey | undefined,
  lastGoodSettings: SettingTexts,
): WithProblems<ClusterSnapshot> {
  const problems: Problem[] = []
  const value = mapSettings(snapshot, configMapKey, (key, text) => {
    const setting = findSettingDefinition(key)
    const lastGood = lastGoodSettings[key]
    if (!setting?.protective || text === nginxRejectedMarker) return text
    if (!lastGood || parseSetting(setting, text) !== undefined) return text
    if (parseSetting(setting, lastGood) === undefined) return text
    const configMap = refOf(mainConfigMap(snapshot, configMapKey) ?? {}, 'ConfigMap')
    for (const problem of parseSettings({ [key]: text }, configMap).problems)
      problems.push({ ...problem, severity: 'error', fallback: 'the last good value is used' })
    return lastGood
  })
  return { value, problems }
}

/**
 * Returns the snapshot with `replace` applied to each value of the main ConfigMap. A result of `undefined` removes the
 * key.
 */
function mapSettings(
  snapshot: ClusterSnapshot,
  configMapKey: ObjectKey | undefined,
  replace: (key: string, value: string) => string | undefined,
): ClusterSnapshot {
  const existing = mainConfigMap(snapshot, configMapKey)
  const data: Record<string, string> = {}
  for (const [key, value] of Object.entries(existing?.data ?? {})) {
    const next = replace(key, value)
    if (next !== undefined) data[key] = next
  }
  if (existing === undefined || deepEqual(data, existing.data ?? {})) return snapshot
  const changed: ConfigMap = { ...existing, data }
  const { configMaps } = snapshot
  return {
    ...snapshot,
    configMaps: {
      size: configMaps.size,
      get: (name, namespace) =>
        objectKey(namespace, name) === configMapKey ? changed : configMaps.get(name, namespace),
      *[Symbol.iterator]() {
        for (const one of configMaps) yield one === existing ? changed : one
      },
    },
  }
}
