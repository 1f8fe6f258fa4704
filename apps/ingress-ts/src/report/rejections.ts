// What a team is told about a rejected Ingress. Each problem was found alone, before it was known which version is served.

import { groupBy, objectKey, type Problem, printRef } from '@kubewire/kube-model'
import type { Pipeline } from '@kubewire/nginx-gen/internal'

/** The outcome for an Ingress that has no last good version, and must not fall through to another. */
export const deniedPaths = 'its paths answer 503 (403 with auth-tls-secret), because it has access rules'

/** The problems, each error of an Ingress with what is served instead. A field that rejects it is not also called ignored. */
export function withOutcomes(problems: readonly Problem[], { outputs }: Pipeline): readonly Problem[] {
  const withOutcome = (problem: Problem): Problem => {
    const { object, severity, fallback } = problem
    if (object.kind !== 'Ingress' || severity !== 'error') return problem
    const version = outputs.translated.get(objectKey(object.namespace, object.name))?.version
    if (version === undefined || version === 'wanted') return problem
    return {
      ...problem,
      fallback: `${fallback}; ${version === 'last-good' ? 'its last good version is served' : deniedPaths}`,
    }
  }
  const byField = groupBy(problems, ({ object, path }) => `${printRef(object)} ${path}`)
  return [...byField.values()].flatMap((all) => {
    const rejection = all.find(({ effect }) => effect === 'rejects')
    if (rejection === undefined) return all.map(withOutcome)
    return withOutcome({ ...rejection, message: all.map(({ message }) => message).join(', and ') })
  })
}
