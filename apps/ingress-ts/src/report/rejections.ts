// Completes the log and Event messages about a rejected Ingress with what nginx serves in its place. Validation cannot
// say that, because it runs before the controller decides whether to keep serving the Ingress's last good version.

import { groupBy, objectKey, type Problem, printRef } from '@kubewire/kube-model'
import type { Pipeline } from '@kubewire/nginx-gen/internal'

/**
 * The message for a rejected Ingress that has no last good version, and has access rules such as authentication. Its
 * paths are denied, so that requests for them cannot reach another, unprotected Ingress.
 */
export const deniedPathsMessage = 'its paths answer 503 (403 with auth-tls-secret), because it has access rules'

/**
 * Appends what is served instead, if anything, to each error of a rejected Ingress. The text goes into `fallback`, the
 * part of a problem that describes its consequence.
 *
 * If one problem of a field rejects the object, the field's other problems are merged into that one. Otherwise the same
 * field could be reported both as rejecting the object and as being ignored.
 */
export function explainRejections(problems: readonly Problem[], { outputs }: Pipeline): readonly Problem[] {
  const appendWhatIsServed = (problem: Problem): Problem => {
    const { object, severity, fallback } = problem
    if (object.kind !== 'Ingress' || severity !== 'error') return problem
    const version = outputs.ingressesToTranslate.get(objectKey(object.namespace, object.name))?.version
    // `version` says what is served for the Ingress: nothing (`undefined`), the version in the cluster (`wanted`), an
    // earlier one (`last-good`), or a denial of its paths (any other value).
    if (version === undefined || version === 'wanted') return problem
    return {
      ...problem,
      fallback: `${fallback}; ${version === 'last-good' ? 'its last good version is served' : deniedPathsMessage}`,
    }
  }
  const byField = groupBy(problems, ({ object, path }) => `${printRef(object)} ${path}`)
  return [...byField.values()].flatMap((fieldProblems) => {
    const rejection = fieldProblems.find(({ effect }) => effect === 'rejects')
    if (rejection === undefined) return fieldProblems.map(appendWhatIsServed)
    return appendWhatIsServed({ ...rejection, message: fieldProblems.map(({ message }) => message).join(', and ') })
  })
}
