// Decodes, checks and defaults one input object (an `InputItem`) of a generator, which is a function that turns Kubernetes
// objects into configuration, such as nginx.conf. The result is the object as an API server would store it, or the
// reason why it is skipped. It does not depend on other objects, so it can be cached.
//
// To decode an object is to check each field against its kind's schema. Only the kinds in `networkTypeNameByKind` are decoded:
// Service, EndpointSlice, Ingress, IngressClass, ConfigMap and Secret.
//
// A "protection" is a setting that restricts access, such as source ranges or authentication. If a mistake such as a
// misspelt field would disable a protection, the object is skipped instead of being used without it.

import {
  type DecodedFields,
  decodeNetworkObject,
  networkTypeNameByKind,
  type UndeclaredField,
} from '../api/decode-fields.ts'
import type { JsonObject } from '../api/json.ts'
import { builtInApiVersions, isCustomWithBuiltInKind, objectIdentityKey } from '../api-groups.ts'
import { withApiDefaults } from '../infer/api-defaults.ts'
import { hashToFreeNumber } from '../infer/stable-number.ts'
import { nearestWord } from '../nearest-word.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import { withDefaultNamespace } from '../objects/scope.ts'
import { type Problem, quoteFound } from '../problem.ts'
import { kindOf, normalizeObjects, whyTooLarge } from '../received.ts'
import { isLookalikeResource } from '../snapshot.ts'
import { validationWarnings } from './invalid-values.ts'
import { type InputItem, objectWithListKind } from './source-items.ts'
import { type FieldPathError, suggestFieldName, whyUnusable } from './why-unusable.ts'

/**
 * A generator's findings about one object's access restrictions. Each `FieldPathError` is an error message with the
 * path (`steps`) of its field.
 */
export interface ProtectionCheck {
  /** True if the object has a setting that restricts access. */
  readonly isProtected: boolean
  /** Restrictions that have no effect because they are misplaced or misspelt. They cause the object to be skipped. */
  readonly misplacedProtections: readonly FieldPathError[]
  /** Other mistakes that could widen access. They also cause the object to be skipped. */
  readonly accessWideningErrors?: readonly FieldPathError[]
  /** The names of expected fields, such as `host`, that the object lacks because they are misspelt or misplaced. */
  readonly misplacedFieldNames?: readonly string[]
  readonly warnings?: readonly Problem[]
}

/** Inspects an object's access restrictions. Returns `undefined` for a kind that has none. */
export type FindProtections = (decoded: DecodedFields, rawObject: KubeObject) => ProtectionCheck | undefined

/** The generator-specific checks to run on each object. */
export interface GeneratorChecks {
  readonly findProtections?: FindProtections
}

/** An object or document that could not be read. It is kept because it may have been meant to restrict access. */
export interface UnreadableInput {
  readonly source: KubeObject | string
  /** The intended kind, if it can be determined. */
  readonly intendedKind?: string | undefined
  readonly problem: Problem
  readonly protectionCheck?: ProtectionCheck | undefined
}

/** The result of reading one item. Exactly one of `object` and `unreadable` is set. */
export interface ItemReadResult {
  readonly item: InputItem
  /** The object's group, kind, namespace and name, by which duplicates are detected. */
  readonly identity: string
  readonly object?: KubeObject
  readonly unreadable?: UnreadableInput
  readonly problems: readonly Problem[]
  /** Warnings about values that an API server would reject, but that do not cause the object to be skipped. */
  readonly validationWarnings: readonly Problem[]
  readonly isProtected?: boolean
  /** True for a custom resource that shares its kind with a built-in one. */
  readonly isLookalikeResource?: boolean
}

/**
 * Decodes, checks and defaults one object.
 *
 * @param index - the item's index in the input, which identifies it in problems if it has no name
 */
export function readItem(item: InputItem, index: number, { findProtections }: GeneratorChecks): ItemReadResult {
  // An item of a list response gets its kind and apiVersion from the list.
  const rawObject = objectWithListKind(item)
  const kind = kindOf(rawObject)
  const correctedKind = findIntendedKind(kind, rawObject.apiVersion)
  // A custom resource may share its kind with a built-in one, as Knative's Service does.
  const isBuiltIn =
    correctedKind !== undefined &&
    !isCustomWithBuiltInKind(correctedKind === rawObject.kind ? rawObject : { ...rawObject, kind: correctedKind })
  const decoded = isBuiltIn ? decodeNetworkObject(rawObject as JsonObject, correctedKind) : undefined
  if (decoded === undefined) return readUndecoded(item, rawObject, index)
  // `readUndecoded` also reports an object that is too large or too deeply nested. Only unknown fields and fields of
  // the wrong type (`typeErrors`) can be nested arbitrarily deep, so check the size only if there are any.
  const hasUncheckedFields = decoded.unknownFields.length > 0 || decoded.typeErrors.length > 0
  if (hasUncheckedFields && whyTooLarge(rawObject)) return readUndecoded(item, rawObject, index)

  decoded.object['kind'] = correctedKind
  const object = withGeneratedName(decoded.object as KubeObject)
  const isKindMisspelt = kind !== correctedKind
  // Problems name the object by its kind as written, even if that is misspelt.
  const objectWithWrittenKind = isKindMisspelt ? { ...object, kind: kind ?? '' } : object
  const protectionCheck = findProtections?.(decoded, rawObject)
  // Apart from protections, a misspelt kind or an unusable field also causes the object to be skipped.
  const apiError = isKindMisspelt
    ? { fieldPath: ['kind'], message: `unknown kind, did you mean ${correctedKind}?` }
    : whyUnusable(object, decoded)
  const { errors, warnings } = buildProblems(item, objectWithWrittenKind, decoded, protectionCheck, apiError)
  const problems = [...errors, ...warnings]
  // A misplaced protection counts too, because it shows that the object was meant to restrict access.
  const isProtected = protectionCheck?.isProtected === true || (protectionCheck?.misplacedProtections ?? []).length > 0
  const [problem] = errors
  if (problem !== undefined) {
    return {
      item,
      identity: objectIdentityKey(objectWithWrittenKind),
      unreadable: { source: rawObject, intendedKind: correctedKind, problem, protectionCheck },
      problems,
      validationWarnings: [],
      isProtected,
    }
  }
  const stored = withApiDefaults(withDefaultNamespace(object))
  const invalid = validationWarnings(stored, decoded)
  return {
    item,
    identity: objectIdentityKey(stored),
    object: stored,
    problems,
    validationWarnings: invalid,
    isProtected,
  }
}

/** Converts the findings about a decoded object to problems. The object is skipped if there is any error. */
function buildProblems(
  item: InputItem,
  object: KubeObject,
  decoded: DecodedFields,
  protectionCheck: ProtectionCheck | undefined,
  apiError: FieldPathError | undefined,
): { readonly errors: readonly Problem[]; readonly warnings: readonly Problem[] } {
  const { misplacedProtections = [], accessWideningErrors = [], warnings = [] } = protectionCheck ?? {}
  // Misplaced protections are always reported. Other mistakes in protections are reported only without an `apiError`.
  const protectionErrors = apiError ? misplacedProtections : [...misplacedProtections, ...accessWideningErrors]
  const errors = protectionErrors.map((error) => buildFieldProblem(item, object, error, 'this object is skipped'))
  if (apiError)
    errors.push(buildFieldProblem(item, object, apiError, 'this object is skipped, as an API server would reject it'))
  const isSkipped = errors.length > 0
  // If the object is skipped only because of its protections, those errors suffice, so unknown fields are not reported.
  if (isSkipped && !apiError) return { errors, warnings }
  const unknownFields = decoded.unknownFields.flatMap(
    (field) => unknownFieldProblem(item, object, field, { isSkipped }) ?? [],
  )
  return { errors, warnings: [...unknownFields, ...warnings] }
}

/**
 * Reads an object without checking its fields: one of a kind that the generators do not decode, or one that has no kind
 * or is too large.
 */
function readUndecoded(item: InputItem, rawObject: KubeObject, index: number): ItemReadResult {
  // `normalizeObjects` returns either the object, or the problem that makes it unusable.
  const { objects, problems } = normalizeObjects([rawObject], index)
  const [received] = objects
  if (received === undefined)
    return {
      item,
      identity: objectIdentityKey(rawObject),
      unreadable: { source: rawObject, problem: problems[0] as Problem },
      problems,
      validationWarnings: [],
    }
  // A custom resource that only shares its kind with a built-in one must not get the built-in kind's defaults.
  const isLookalike = isLookalikeResource(received)
  const object = withDefaultNamespace(isLookalike ? received : withApiDefaults(received))
  return {
    item,
    identity: objectIdentityKey(object),
    object,
    problems,
    validationWarnings: [],
    isLookalikeResource: isLookalike,
  }
}

/**
 * Returns the kind in `networkTypeNameByKind` to decode the object as, if any. A typo such as `Servce` is corrected. It may
 * be two edits away from the kind if `apiVersion` is that kind's, and otherwise one edit.
 */
function findIntendedKind(kind: string | undefined, apiVersion: unknown): string | undefined {
  if (kind === undefined) return undefined
  // `builtInApiVersions` has the apiVersion of each built-in kind. Such a kind is never taken for a typo of another.
  if (builtInApiVersions.has(kind)) return networkTypeNameByKind.has(kind) ? kind : undefined
  return [...networkTypeNameByKind.keys()].find((candidateKind) =>
    nearestWord(
      kind.toLowerCase(),
      [candidateKind.toLowerCase()],
      apiVersion === builtInApiVersions.get(candidateKind) ? 2 : 1,
    ),
  )
}

/** Derives a name from `generateName`. The suffix is a hash of the object, whereas an API server picks it at random. */
function withGeneratedName(object: KubeObject): KubeObject {
  const { name, generateName } = (object.metadata ?? {}) as JsonObject
  if (name !== undefined || typeof generateName !== 'string') return object
  // Like the API server, append up to five base-36 characters to a prefix of at most 58, to stay within 63.
  // `hashToFreeNumber` hashes its input and skips numbers that are taken, but other objects' names are unknown here.
  const neverTaken = (): boolean => false
  const suffix = hashToFreeNumber(JSON.stringify(object), 36 ** 5 - 1, neverTaken).toString(36)
  return { ...object, metadata: { ...object.metadata, name: generateName.slice(0, 58) + suffix } }
}

/** Builds the error for one field of an object. `fallback` tells the user what happens instead. */
function buildFieldProblem(
  { positionOf }: InputItem,
  object: KubeObject,
  { fieldPath, message }: FieldPathError,
  fallback: string,
): Problem {
  const location = {
    object: refOf(object),
    path: fieldPath.join('.'),
    ...(positionOf && { position: positionOf(fieldPath) }),
  }
  return { code: 'MODEL_FIELD_TYPE', severity: 'error', ...location, message, fallback }
}

function unknownFieldProblem(
  item: InputItem,
  object: KubeObject,
  field: UndeclaredField,
  { isSkipped }: { readonly isSkipped: boolean },
): Problem | undefined {
  const { parentPath, name } = field
  const suggestion = suggestFieldName(field)
  // Report only likely typos in two cases: the object is skipped anyway, or it has a UID. An object with a UID came
  // from a cluster, whose Kubernetes version may have newer fields.
  if (suggestion === undefined && (isSkipped || object.metadata?.uid !== undefined)) return undefined
  const message = `unknown field ${quoteFound(name)}${suggestion === undefined ? '' : `, did you mean ${suggestion}?`}`
  const problem = buildFieldProblem(item, object, { fieldPath: [...parentPath, name], message }, 'the field is ignored')
  return { ...problem, code: 'MODEL_FIELD_UNKNOWN', severity: 'warning', path: parentPath.join('.') }
}
