// Generating kube-proxy's rules also reports problems in Services and EndpointSlices. This file finds those that the
// previous sync did not have, so that the daemon does not log a lasting problem on every sync.

import type { Problem } from '@kubewire/kube-model'
import { type BuiltRuleset, findChangedServices } from './build-ruleset.ts'

/**
 * Returns the problems of `after` that `before` does not have. Both must come from the same `RulesetBuilder`,
 * because its results share the objects of unchanged Services, which is how the changed ones are found.
 *
 * @param before - the result of the previous sync, or `undefined` on the first one
 * @param isFullSync - compares all problems instead of only those of the changed Services
 */
export function findNewProblems(
  before: BuiltRuleset | undefined,
  after: BuiltRuleset,
  isFullSync: boolean,
): readonly Problem[] {
  // Each pair is two versions of the whole ruleset or of one Service. Both kinds have a `problems` list.
  const changes = isFullSync || before === undefined ? [{ before, after }] : findChangedServices(before, after)
  return changes.flatMap((change) => {
    const problems = change.after?.problems ?? []
    if (problems.length === 0) return []
    const previousProblemKeys = new Set(change.before?.problems.map(problemKey))
    return problems.filter((problem) => !previousProblemKeys.has(problemKey(problem)))
  })
}

// Omits the problem's field path, such as `endpoints[3]`, whose index changes when other endpoints come and go.
function problemKey({ code, object, message }: Problem): string {
  return `${code} ${object.kind} ${object.namespace}/${object.name} ${message}`
}
