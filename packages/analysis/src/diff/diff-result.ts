// Builds the result that `diffDns`, `diffProxy` and `diffIngress` share: the changes between an old and a new input,
// and lines that describe what could not be compared.

import { type Problem, printRef } from '@kubewire/kube-model'
import { isAnalysedKind } from '../input/api-versions.ts'
import { describeSkipped, printCountAndNames } from '../input/describe-skipped.ts'
import { printObjectRef } from '../input/environments.ts'
import { type Input, isUnreadableInput } from '../input/input.ts'
import type { EffectChange } from './report/effect.ts'
import { cachedUncomparedChanges } from './uncompared/report-lines.ts'
import { touchedObjects, touchedSkipped } from './uncompared/touched-input.ts'
import { describeChangedObjects } from './uncompared/whole-objects.ts'

/** The result of `diffDns`, `diffProxy` or `diffIngress`. */
export interface DiffResult {
  readonly changes: readonly EffectChange[]
  /** Descriptions of input that the change touches, and that could not be compared. */
  readonly notCompared: readonly string[]
  /** Whether some of the input in `notCompared` is known to differ. */
  readonly hasUncomparedChanges?: boolean
  /** Errors for the documents that could not be read, on either side. */
  readonly problems: readonly Problem[]
}

export function buildDiffResult(
  inputs: readonly [Input, Input],
  changes: readonly EffectChange[],
  extraNotCompared: readonly string[] = [],
): DiffResult {
  const problems = inputs.flatMap((input) => input.problems)
  const touched = new Set(touchedObjects(inputs).map(printObjectRef))
  const objectsWithProblem = (code: string, label: string): readonly string[] => {
    const namesBySide = inputs.map(
      (input) => new Set(input.problems.flatMap((problem) => (problem.code === code ? printRef(problem.object) : []))),
    )
    // A document that does not parse may have changed.
    const isTouched = (name: string): boolean =>
      code === 'MODEL_YAML' || touched.has(name) || !namesBySide.every((names) => names.has(name))
    const names = namesBySide.flatMap((all) => [...all]).filter(isTouched)
    return names.length === 0 ? [] : [`${label}: ${printCountAndNames(names)}`]
  }
  // The changes whose effect Kubewire cannot simulate, such as those to custom resources.
  const uncompared = cachedUncomparedChanges(inputs)
  const notCompared = [
    ...extraNotCompared,
    ...policiesNotCompared(inputs),
    ...uncompared.mayAffectAccess,
    ...uncompared.harmless,
    ...objectsWithProblem('MODEL_YAML', 'documents that do not parse'),
    ...objectsWithProblem('CLI_DUPLICATE_OBJECT', 'all but the last definition of objects that have several'),
    ...objectsWithProblem('CLI_NO_PODS', 'the endpoints of Services whose Pods are not in the files'),
    // Omit the files that are not manifests, and those that the kustomization of their directory does not list.
    ...describeSkipped(
      touchedSkipped(inputs).filter(({ reason }) => reason !== 'not-manifest' && reason !== 'unlisted'),
    ),
  ]
  return {
    changes,
    notCompared,
    hasUncomparedChanges: uncompared.mayAffectAccess.length > 0,
    problems: problems.filter(isUnreadableInput),
  }
}

/** Returns a `notCompared` line that names the changed NetworkPolicies, which only `diff` compares. */
export function policiesNotCompared(inputs: readonly [Input, Input]): readonly string[] {
  // `isAnalysedKind` checks the API group, which excludes kinds of the same name such as Calico's NetworkPolicy.
  const policies = describeChangedObjects(inputs, (object) => object.kind === 'NetworkPolicy' && isAnalysedKind(object))
  return policies.length === 0 ? [] : [`NetworkPolicies (see kubewire diff): ${printCountAndNames(policies, 20)}`]
}
