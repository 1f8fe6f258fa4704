// Completes the log and Event messages about a rejected Ingress with what nginx serves in its place. Validation cannot
// say that, because it runs before the controller decides whether to keep serving the Ingress's last good version.

import { objectKey, type Problem, printRef } from '@kubewire/kube-model'
import type { Pipeline } from '@kubewire/nginx-gen/internal'

/**
 * Appends what is served instead, if anything, to each error of a rejected Ingress. The text goes into `fallback`, the
 * part of a problem that describes its consequence.
 *
 * If one problem of a field rejects the object, the field's other problems are merged into that one. Otherwise the same
 * field could be reported both as rejecting the object and as being ignored.
 */
export function explainRejections(problems: readonly Problem[], { outputs }: Pipeline): readonly Problem[] {
  const appendWhatIsServed = (problem: Problem): Problem => {
    const { object, severity, fallback, effect } = problem
    if (object.kind !== 'Ingress' || severity !== 'error') return problem
    const outcome = outputs.ingressesToTranslate.get(objectKey(object.namespace, object.name))?.outcome
    if (outcome === undefined) return problem
    // The text of a rejection guesses the effect on other Ingresses, which `outcome` knows.
    return { ...problem, fallback: `${effect === 'rejects' ? 'the Ingress is rejected' : fallback}; ${outcome}` }
  }
  const byField = Map.groupBy(problems, ({ object, path }) => `${printRef(object)} ${path}`)
  return [...byField.values()].flatMap((fieldProblems) => {
    const rejection = fieldProblems.find(({ effect }) => effect === 'rejects')
    if (rejection === undefined) return fieldProblems.map(appendWhatIsServed)
    return appendWhatIsServed({ ...rejection, message: fieldProblems.map(({ message }) => message).join(', and ') })
  })
}
