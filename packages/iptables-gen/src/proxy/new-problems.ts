// Finds the problems that are new in a sync, so that the daemon logs each problem only once.

import type { Problem } from '@kubewire/kube-model'
import { type BuiltRuleset, changedServices } from './build-ruleset.ts'

/**
 * Returns the problems of `after` that `before` does not have. Both must come from the same builder.
 *
 * @param isFull - compares all Services instead of only the changed ones
 */
export function newProblems(
  before: BuiltRuleset | undefined,
  after: BuiltRuleset,
  isFull: boolean,
): readonly Problem[] {
  const changes = isFull || before === undefined ? [{ before, after }] : changedServices(before, after)
  return changes.flatMap((change) => {
    const problems = change.after?.problems ?? []
    if (problems.length === 0) return []
    const known = new Set(change.before?.problems.map(identityOf))
    return problems.filter((problem) => !known.has(identityOf(problem)))
  })
}

// The path is omitted, because its index changes when other endpoints are added or removed.
function identityOf({ code, object, message }: Problem): string {
  return `${code} ${object.kind} ${object.namespace}/${object.name} ${message}`
}
