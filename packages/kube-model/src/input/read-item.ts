// Decodes, checks and defaults one input object (an `Item`) of a generator, which is a function that turns Kubernetes
// objects into configuration, such as nginx.conf. The result is the object as an API server would store it, or the
// reason why it is skipped. It does not depend on other objects, so it can be cached.
//
// To decode an object is to check each field against its kind's schema. Only the kinds in `networkTypes` are decoded:
// Service, EndpointSlice, Ingress, IngressClass, ConfigMap and Secret.
//
// A "protection" is a setting that restricts access, such as source ranges or authentication. If a mistake such as a
// misspelt field would disable a protection, the object is skipped instead of being used without it.

import { type DecodedFields, decodeNetworkObject, networkTypes, type UndeclaredField } from '../api/decode-fields.ts'
import type { JsonObject } from '../api/json.ts'
import { builtInVersions, identityOf, isOtherGroup } from '../api-groups.ts'
import { withApiDefaults } from '../infer/api-defaults.ts'
import { stableNumber } from '../infer/stable-number.ts'
import { nearestWord } from '../nearest-word.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import { withDefaultNamespace } from '../objects/scope.ts'
import { type Problem, quoteFound } from '../problem.ts'
import { kindOf, receivedObjects, whyTooLarge } from '../received.ts'
import { isLookalikeResource } from '../snapshot.ts'
import { validationWarnings } from './invalid-values.ts'
import { type Item, typedObject } from './source-items.ts'
import { meantField, type UnusableObject, whyUnusable } from './why-unusable.ts'

/**
 * A generator's findings about one object's access restrictions. Each `UnusableObject` is an error message with the
 * path (`steps`) of its field.
 */
export interface ProtectionCheck {
  /** True if the object has a setting that restricts access. */
  readonly isProtected: boolean
  /** Restrictions that have no effect because they are misplaced or misspelt. They cause the object to be skipped. */
  readonly misplaced: readonly UnusableObject[]
  /** Other mistakes that could widen access. They also cause the object to be skipped. */
  readonly mistakes?: readonly UnusableObject[]
  /** The names of expected fields, such as `host`, that the object lacks because they are misspelt or misplaced. */
  readonly lostFields?: readonly string[]
  readonly warnings?: readonly Problem[]
}

/** Inspects an object's access restrictions. Returns `undefined` for a kind that has none. */
export type FindProtections = (decoded: DecodedFields, given: KubeObject) => ProtectionCheck | undefined

/** The generator-specific checks to run on each object. */
export interface Checks {
  readonly findProtections?: FindProtections
}

/** An object or document that could not be read. It is kept because it may have been meant to restrict access. */
export interface Unread {
  readonly source: KubeObject | string
  /** The intended kind, if it can be determined. */
  readonly kind?: string | undefined
  readonly problem: Problem
  readonly protections?: ProtectionCheck | undefined
}

/** The result of reading one item. Exactly one of `object` and `unread` is set. */
export interface ItemResult {
  readonly item: Item
  /** The object's group, kind, namespace and name, by which duplicates are detected. */
  readonly identity: string
  readonly object?: KubeObject
  readonly unread?: Unread
  readonly problems: readonly Problem[]
  /** Warnings about values that an API server would reject, but that do not cause the object to be skipped. */
  readonly invalid: readonly Problem[]
  readonly isProtected?: boolean
  /** True for a custom resource that shares its kind with a built-in one. */
  readonly isOtherGroup?: boolean
}

/**
 * Decodes, checks and defaults one object.
 *
 * @param index - the item's index in the input, which identifies it in problems if it has no name
 */
export function readItem(item: Item, index: number, { findProtections }: Checks): ItemResult {
  // An item of a list response gets its kind and apiVersion from the list.
  const given = typedObject(item)
  const kind = kindOf(given)
  const correctedKind = intendedKind(kind, given.apiVersion)
  // A custom resource may share its kind with a built-in one, as Knative's Service does.
  const isBuiltIn =
    correctedKind !== undefined &&
    !isOtherGroup(correctedKind === given.kind ? given : { ...given, kind: correctedKind })
  const decoded = isBuiltIn ? decodeNetworkObject(given as JsonObject, correctedKind) : undefined
  if (decoded === undefined) return readUndecoded(item, given, index)
  // `readUndecoded` also reports an object that is too large or too deeply nested. Only unknown fields and fields of
  // the wrong type (`misfits`) can be nested arbitrarily deep, so check the size only if there are any.
  const hasUncheckedFields = decoded.unknown.length > 0 || decoded.misfits.length > 0
  if (hasUncheckedFields && whyTooLarge(given)) return readUndecoded(item, given, index)

  decoded.object['kind'] = correctedKind
  const object = withGeneratedName(decoded.object as KubeObject)
  const isKindMisspelt = kind !== correctedKind
  // Problems name the object by its kind as written, even if that is misspelt.
  const asWritten = isKindMisspelt ? { ...object, kind: kind ?? '' } : object
  const protections = findProtections?.(decoded, given)
  // Apart from protections, a misspelt kind or an unusable field also causes the object to be skipped.
  const apiError = isKindMisspelt
    ? { steps: ['kind'], message: `unknown kind, did you mean ${correctedKind}?` }
    : whyUnusable(object, decoded)
  const { errors, warnings } = problemsOf(item, asWritten, decoded, protections, apiError)
  const problems = [...errors, ...warnings]
  // A misplaced protection counts too, because it shows that the object was meant to restrict access.
  const isProtected = protections?.isProtected === true || (protections?.misplaced ?? []).length > 0
  const [problem] = errors
  if (problem !== undefined) {
    return {
      item,
      identity: identityOf(asWritten),
      unread: { source: given, kind: correctedKind, problem, protections },
      problems,
      invalid: [],
      isProtected,
    }
  }
  const stored = withApiDefaults(withDefaultNamespace(object))
  const invalid = validationWarnings(stored, decoded)
  return { item, identity: identityOf(stored), object: stored, problems, invalid, isProtected }
}

/** Converts the findings about a decoded object to problems. The object is skipped if there is any error. */
function problemsOf(
  item: Item,
  object: KubeObject,
  decoded: DecodedFields,
  protections: ProtectionCheck | undefined,
  apiError: UnusableObject | undefined,
): { readonly errors: readonly Problem[]; readonly warnings: readonly Problem[] } {
  const { misplaced = [], mistakes = [], warnings = [] } = protections ?? {}
  // Misplaced protections are always reported. Other mistakes in protections are reported only without an `apiError`.
  const protectionErrors = apiError ? misplaced : [...misplaced, ...mistakes]
  const errors = protectionErrors.map((error) => errorOf(item, object, error, 'this object is skipped'))
  if (apiError) errors.push(errorOf(item, object, apiError, 'this object is skipped, as an API server would reject it'))
  const isSkipped = errors.length > 0
  // If the object is skipped only because of its protections, those errors suffice, so unknown fields are not reported.
  if (isSkipped && !apiError) return { errors, warnings }
  const unknownFields = decoded.unknown.flatMap(
    (field) => unknownFieldProblem(item, object, field, { isSkipped }) ?? [],
  )
  return { errors, warnings: [...unknownFields, ...warnings] }
}

/**
 * Reads an object without checking its fields: one of a kind that the generators do not decode, or one that has no kind
 * or is too large.
 */
function readUndecoded(item: Item, given: KubeObject, index: number): ItemResult {
  // `receivedObjects` returns either the object, or the problem that makes it unusable.
  const { objects, problems } = receivedObjects([given], index)
  const [received] = objects
  if (received === undefined)
    return {
      item,
      identity: identityOf(given),
      unread: { source: given, problem: problems[0] as Problem },
      problems,
      invalid: [],
    }
  // A custom resource that only shares its kind with a built-in one must not get the built-in kind's defaults.
  const isLookalike = isLookalikeResource(received)
  const object = withDefaultNamespace(isLookalike ? received : withApiDefaults(received))
  return { item, identity: identityOf(object), object, problems, invalid: [], isOtherGroup: isLookalike }
}

/**
 * Returns the kind in `networkTypes` to decode the object as, if any. A typo such as `Servce` is corrected. It may
 * be two edits away from the kind if `apiVersion` is that kind's, and otherwise one edit.
 */
function intendedKind(kind: string | undefined, apiVersion: unknown): string | undefined {
  if (kind === undefined) return undefined
  // `builtInVersions` has the apiVersion of each built-in kind. Such a kind is never taken for a typo of another.
  if (builtInVersions.has(kind)) return networkTypes.has(kind) ? kind : undefined
  return [...networkTypes.keys()].find((known) =>
    nearestWord(kind.toLowerCase(), [known.toLowerCase()], apiVersion === builtInVersions.get(known) ? 2 : 1),
  )
}

/** Derives a name from `generateName`. The suffix is a hash of the object, whereas an API server picks it at random. */
function withGeneratedName(object: KubeObject): KubeObject {
  const { name, generateName } = (object.metadata ?? {}) as JsonObject
  if (name !== undefined || typeof generateName !== 'string') return object
  // Like the API server, append up to five base-36 characters to a prefix of at most 58, to stay within 63.
  // `stableNumber` hashes its input and skips numbers that are taken, but other objects' names are unknown here.
  const neverTaken = (): boolean => false
  const suffix = stableNumber(JSON.stringify(object), 36 ** 5 - 1, neverTaken).toString(36)
  return { ...object, metadata: { ...object.metadata, name: generateName.slice(0, 58) + suffix } }
}

/** Builds the error for one field of an object. `fallback` tells the user what happens instead. */
function errorOf(
  { positionOf }: Item,
  object: KubeObject,
  { steps, message }: UnusableObject,
  fallback: string,
): Problem {
  const location = { object: refOf(object), path: steps.join('.'), ...(positionOf && { position: positionOf(steps) }) }
  return { code: 'MODEL_FIELD_TYPE', severity: 'error', ...location, message, fallback }
}

function unknownFieldProblem(
  item: Item,
  object: KubeObject,
  field: UndeclaredField,
  { isSkipped }: { readonly isSkipped: boolean },
): Problem | undefined {
  const { steps, name } = field
  const suggestion = meantField(field)
  // Report only likely typos in two cases: the object is skipped anyway, or it has a UID. An object with a UID came
  // from a cluster, whose Kubernetes version may have newer fields.
  if (suggestion === undefined && (isSkipped || object.metadata?.uid !== undefined)) return undefined
  const message = `unknown field ${quoteFound(name)}${suggestion === undefined ? '' : `, did you mean ${suggestion}?`}`
  const problem = errorOf(item, object, { steps: [...steps, name], message }, 'the field is ignored')
  return { ...problem, code: 'MODEL_FIELD_UNKNOWN', severity: 'warning', path: steps.join('.') }
}
