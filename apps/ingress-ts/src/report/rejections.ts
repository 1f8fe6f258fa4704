// Completes the log and Event messages about a rejected Ingress with what is served instead. Problems are found field
// by field, before it is known whether the last good version of the Ingress stays in service.

import { groupBy, objectKey, type Problem, printRef } from '@kubewire/kube-model'
import type { Pipeline } from '@kubewire/nginx-gen/internal'

/**
 * The message for a rejected Ingress that has access rules and no last good version. Its paths are denied, so that
 * requests cannot fall through to another Ingress.
 */
export const deniedPaths = 'its paths answer 503 (403 with auth-tls-secret), because it has access rules'

/**
 * Appends what is served instead, if anything, to each error of a rejected Ingress. If one problem of a field rejects
 * the Ingress, the field's other problems are merged into it, so that the field is not also reported as ignored.
 */
export function withOutcomes(problems: readonly Problem[], { outputs }: Pipeline): readonly Problem[] {
  const withOutcome = (problem: Problem): Problem => {
    const { object, severity, fallback } = problem
    if (object.kind !== 'Ingress' || severity !== 'error') return problem
    const version = outputs.translated.get(objectKey(object.namespace, object.name))?.version
    // `wanted` means that the version in the cluster is served, so the Ingress was not rejected.
    if (version === undefined || version === 'wanted') return problem
    return {
      ...problem,
      fallback: `${fallback}; ${version === 'last-good' ? 'its last good version is served' : deniedPaths}`,
    }
  }
  const byField = groupBy(problems, ({ object, path }) => `${printRef(object)} ${path}`)
  return [...byField.values()].flatMap((fieldProblems) => {
    const rejection = fieldProblems.find(({ effect }) => effect === 'rejects')
    if (rejection === undefined) return fieldProblems.map(withOutcome)
    return withOutcome({ ...rejection, message: fieldProblems.map(({ message }) => message).join(', and ') })
  })
}
