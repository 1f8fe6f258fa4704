// What the test matchers of all packages have in common.

import type { AnyObject, KubeObject } from '../objects/meta.ts'
import { printProblem } from '../problem.ts'
import { receivedObjects } from '../received.ts'

/** The result of a matcher, as `expect.extend` of vitest and jest takes it. */
export interface MatchResult {
  readonly pass: boolean
  readonly message: () => string
}

/**
 * The objects of a test.
 *
 * @throws Error when they are not an array of Kubernetes objects, since a test over nothing would pass by accident
 */
export function objectsUnderTest(given: readonly AnyObject[]): readonly KubeObject[] {
  if (!Array.isArray(given)) throw new Error(`expected an array of Kubernetes objects, found ${typeof given}`)
  const { objects, problems } = receivedObjects(given)
  if (problems.length > 0) throw new Error(problems.map(printProblem).join('\n'))
  return objects
}
