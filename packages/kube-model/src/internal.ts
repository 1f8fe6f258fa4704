// Shared by Kubewire's own packages. Not covered by the compatibility promise.

export { expectProblem } from './cases/expect-problem.ts'
export { followDirectories } from './follow-directories.ts'
export { closestNamed, printPlace } from './places/closest-named.ts'
export { type Place, parsePlace } from './places/parse-place.ts'
export { PlaceError } from './places/place-error.ts'
export { type ResolvedPlace, resolvePlace } from './places/resolve-place.ts'
export { receivedObjects, withoutNulls } from './received.ts'
export { skippedObjects } from './snapshot.ts'
export { type MatchResult, objectsUnderTest } from './testing/match-result.ts'
