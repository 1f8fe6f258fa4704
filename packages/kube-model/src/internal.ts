// Exports for Kubewire's own packages. They may change in any release.

export { dnsLabelProblem } from './api/validate-meta.ts'
export {
  builtInApiVersions,
  groupOf,
  invertKindTable,
  isCustomWithBuiltInKind,
  objectIdentityKey,
} from './api-groups.ts'
export { checkExpectBlock } from './cases/expect-problem.ts'
export { parseFieldPath, printFieldPath } from './decode/field-path.ts'
export { watchDirectories } from './follow-directories.ts'
export {
  type FlagDefinition,
  type FlagOptions,
  type FlagTable,
  type FlagValues,
  type ParsedFlags,
  parseFlags,
} from './go-flags.ts'
export { usualPodCidrs } from './infer/pod-addresses.ts'
export { duplicateKeyProblems } from './input/duplicate-keys.ts'
export { flattenSource, objectWithListKind } from './input/source-items.ts'
export { meetsNodeRequirement } from './labels.ts'
export { LimitError } from './limit-error.ts'
export { memoizeByIdentity, memoizeByIdentityAndInput, once } from './memoize.ts'
export { messageOf } from './message-of.ts'
export { copyKnownOptions, misspeltOptionWarnings, type Optional, withoutUndefined } from './options.ts'
export { findObjectWithClosestName, printObjectName } from './places/closest-named.ts'
export { type ConnectionEnd, parseConnectionEnd } from './places/parse-connection-end.ts'
export { ConnectionEndError } from './places/place-error.ts'
export { type ResolvedConnectionEnd, resolveConnectionEnd } from './places/resolve-connection-end.ts'
export { isAccessControlKey, normalizeObject, normalizeObjects, withoutNulls } from './received.ts'
export { skippedObjectErrors } from './snapshot.ts'
export { expectSynchronous, nestedValuesOf } from './synchronous.ts'
export { type MatchResult, normalizeMatcherInput } from './testing/match-result.ts'
export { isUnsyncedKey } from './unsynced.ts'
