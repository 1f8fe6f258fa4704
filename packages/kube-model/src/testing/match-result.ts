// The result type and input check shared by the DNS, packet and request test matchers.

import type { AnyObject, KubeObject } from '../objects/meta.ts'
import { printProblem } from '../problem.ts'
import { normalizeObjects } from '../received.ts'

/** The result of a matcher, in the form that `expect.extend` of vitest and jest expects. */
export interface MatchResult {
  readonly pass: boolean
  readonly message: () => string
}

/**
 * Validates and normalizes the objects that a test passes to a matcher.
 *
 * @throws Error if they are not an array of Kubernetes objects, because a test without objects could pass by accident
 */
export function normalizeMatcherInput(rawObjects: readonly AnyObject[]): readonly KubeObject[] {
  if (!Array.isArray(rawObjects)) throw new Error(`expected an array of Kubernetes objects, found ${typeof rawObjects}`)
  const { objects, problems } = normalizeObjects(rawObjects)
  if (problems.length > 0) throw new Error(problems.map(printProblem).join('\n'))
  return objects
}
