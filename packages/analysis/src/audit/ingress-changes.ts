// Selects the behaviour changes since an older ingress-nginx version that affect an input, for `audit` and `ingress
// compare`. A change may have a `setting`: a ConfigMap key or flag that keeps the old behaviour, such as
// `allow-snippet-annotations: true`. To see which Ingresses need a setting, they are translated into an nginx
// configuration with and without it, and the problems of the two translations are compared.

import { type Ingress, type Problem, printRef } from '@kubewire/kube-model'
import { controllerOptionsOfArgs } from '@kubewire/nginx-gen'
import { configMapNamed, strictPathError } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../cluster/controllers.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { applicableVersionChanges, type RunningVersion } from '../versions/running-version.ts'
import type { VersionChange } from '../versions/version-changes.ts'

/**
 * Returns the relevant changes, each with the Ingresses that need its setting. A change that cannot be tested
 * for each Ingress has an empty list. Skips a change whose setting no Ingress needs, or is already set, whatever the
 * value.
 */
export function findIngressVersionChanges(
  input: Input,
  controller: InferredController,
  version: RunningVersion,
): ReadonlyMap<VersionChange, readonly string[]> {
  const { snapshot, options, translation } = controller
  const data = configMapNamed(snapshot, options.configMap)?.data ?? {}
  const ingressesOfClass = [...translation.accepted, ...translation.refused]
  const ingresses = new Map(
    ingressesOfClass.map((ref) => [printRef(ref), snapshot.ingresses.get(ref.name, ref.namespace) ?? {}]),
  )
  // The ConfigMap and all annotations as `name: value` lines, against which each change's `appliesIf` pattern is
  // tested.
  const lines = [data, ...[...ingresses.values()].map(({ metadata }) => metadata?.annotations ?? {})]
    .flatMap(Object.entries)
    .map(([name, value]) => `${name.replace(`${translation.value.options.annotationsPrefix}/`, '')}: ${value}`)
  const isConfigured = (change: VersionChange): boolean => {
    const isKeySet = Object.hasOwn(data, settingNameOf(change))
    // A flag shows as a controller option.
    return isKeySet || Object.keys(flagOptionsOf([change])).some((name) => name in options)
  }
  const unconfiguredChanges = applicableVersionChanges('ingress-nginx', version, lines.join('\n')).filter(
    (change) => !isConfigured(change),
  )
  // A setting that makes the controller accept what it would otherwise reject can be tested by a translation. The other
  // settings change the output, and their changes have `symptoms`, a pattern for those differences.
  const testable = unconfiguredChanges.filter(({ setting, symptoms }) => setting && !symptoms)
  const ingressesNeeding = createSettingTester(input, controller, ingresses, testable)
  const relevant = new Map<VersionChange, readonly string[]>()
  for (const change of unconfiguredChanges) {
    if (!testable.includes(change)) {
      relevant.set(change, [])
      continue
    }
    const affected = ingressesNeeding(change)
    if (affected.length > 0) relevant.set(change, affected)
  }
  return relevant
}

/**
 * Returns a function that lists the Ingresses that need the setting of one of the `testable` changes.
 *
 * @param ingresses - The controller's Ingresses, by `printRef`.
 */
function createSettingTester(
  input: Input,
  controller: InferredController,
  ingresses: ReadonlyMap<string, Ingress>,
  testable: readonly VersionChange[],
): (change: VersionChange) => readonly string[] {
  // A problem has an `effect` if something is rejected, denied or ignored. If no problem has one, the extra
  // translations are skipped.
  const hasEffects = controller.translation.problems.some(({ effect }) => effect !== undefined)
  const cluster = resolveCluster(input, { ingress: controller.options })
  const problemsWith = (applied: readonly VersionChange[]): readonly Problem[] =>
    hasEffects
      ? cluster.replacement(applied.flatMap(({ setting }) => (setting ? [setting] : []))).translation.problems
      : []
  const problemKey = ({ object, path, code, effect, needsSetting }: Problem): string =>
    [printRef(object), path, code, effect, needsSetting].join()
  // The problems that remain with all `testable` settings applied. An Ingress needs a setting if omitting only that
  // setting adds a problem.
  const remaining = new Set(problemsWith(testable).map(problemKey))
  return (change) => {
    // This setting affects only the admission webhook, so the translation does not show it.
    if (settingNameOf(change) === 'strict-validate-path-type')
      return [...ingresses].flatMap(([name, ingress]) => (strictPathError(ingress) ? name : []))
    const added = problemsWith(testable.filter((one) => one !== change)).filter(
      (one) => one.effect && !remaining.has(problemKey(one)),
    )
    return [...new Set(added.map(({ object }) => printRef(object)))]
  }
}

/** Returns the controller options for the settings that are flags. The parser ignores the ConfigMap keys among them. */
function flagOptionsOf(changes: readonly VersionChange[]): IngressOptions {
  // Each setting becomes the argument `name=value`.
  return controllerOptionsOfArgs(changes.map(({ setting = [] }) => setting.join('=')))
}

/** Returns the ConfigMap key or flag of a change's setting, or an empty string if it has none. */
function settingNameOf({ setting }: VersionChange): string {
  const [name = ''] = setting ?? []
  return name
}
