// Decides which version counts if the input defines an object more than once. Two versions have the same `identity` if
// their group, kind, namespace and name are equal. A version `isProtected` if it restricts access, as an Ingress with
// an IP allow list does.

import type { Problem } from '../problem.ts'
import { duplicateObjectProblem } from './duplicate-objects.ts'
import type { ItemReadResult } from './item-result.ts'

/** The result of `resolveDuplicates`. */
interface ResolvedDuplicates {
  /** The version that counts, by identity. */
  readonly effectiveByIdentity: ReadonlyMap<string, ItemReadResult>
  /** The unusable versions, including those that a later version replaced. */
  readonly skippedVersions: readonly ItemReadResult[]
  readonly problems: readonly Problem[]
  readonly validationWarnings: readonly Problem[]
}

/** Chooses the version of each object that counts, which is usually the last, and collects the problems of all. */
export function resolveDuplicates(itemResults: readonly ItemReadResult[]): ResolvedDuplicates {
  const effectiveByIdentity = new Map<string, ItemReadResult>()
  const problems: Problem[] = []
  const validationWarnings: Problem[] = []
  const skippedVersions: ItemReadResult[] = []
  for (const itemResult of itemResults) {
    for (const problem of itemResult.problems) problems.push(problem)
    for (const problem of itemResult.validationWarnings) validationWarnings.push(problem)
    const earlier = effectiveByIdentity.get(itemResult.identity)
    // As in a cluster, an invalid version must not replace an earlier one that restricts access, unless it restricts
    // access too.
    const dropsProtection = earlier?.isProtected === true && !itemResult.isProtected
    const isUsed = !(dropsProtection && apiServerWouldReject(itemResult))
    const duplicate = earlier && duplicateObjectProblem(earlier, itemResult, isUsed)
    if (duplicate) problems.push(duplicate)
    if (!isUsed) continue
    if (itemResult.unreadable !== undefined) skippedVersions.push(itemResult)
    effectiveByIdentity.set(itemResult.identity, itemResult)
  }
  return { effectiveByIdentity, skippedVersions, problems, validationWarnings }
}

// `MODEL_` is the prefix of the decoder's problem codes, such as those for a wrong type or an unknown field.
function apiServerWouldReject({ validationWarnings, problems }: ItemReadResult): boolean {
  return validationWarnings.length > 0 || problems.some(({ code }) => code.startsWith('MODEL_'))
}
