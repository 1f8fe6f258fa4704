// Decodes, checks and defaults one input object (an `InputItem`) of a generator, which is a function that turns
// Kubernetes objects into configuration, such as nginx.conf. The result is the object as an API server would store it,
// or the reason why it is skipped. It does not depend on other objects, so it can be cached.
//
// To decode an object is to check each field against its kind's schema. Only the kinds in `networkTypeNameByKind` are
// decoded: Service, EndpointSlice, Ingress, IngressClass, ConfigMap and Secret.
//
// A "protection" is a setting that restricts access, such as source ranges or authentication. If a mistake such as a
// misspelt field would disable a protection, the object is skipped instead of being used without it.

import { decodeNetworkObject, networkTypeNameByKind } from '../api/decode-network-object.ts'
import type { JsonObject } from '../api/json.ts'
import { builtInApiVersions, isCustomWithBuiltInKind, objectIdentityKey } from '../api-groups.ts'
import { withApiDefaults } from '../infer/api-defaults.ts'
import { hashToFreeNumber } from '../infer/stable-number.ts'
import { nearestWord } from '../nearest-word.ts'
import type { KubeObject } from '../objects/meta.ts'
import { withDefaultNamespace } from '../objects/scope.ts'
import type { Problem } from '../problem.ts'
import { kindOf, normalizeObjects, whyTooLarge } from '../received.ts'
import { isLookalikeResource } from '../snapshot.ts'
import { validationWarnings } from './invalid-values.ts'
import { buildProblems } from './item-problems.ts'
import type { GeneratorChecks, ItemReadResult } from './item-result.ts'
import { type InputItem, objectWithListKind } from './source-items.ts'
import { whyUnusable } from './why-unusable.ts'

/**
 * Reads one object in these stages:
 *
 * 1. `rawObject` is the object as it was given. Its `kind` may be a typo of `correctedKind`.
 * 2. `decoded` has the fields that match the schema of that kind, and lists the others.
 * 3. `object` also has a name, if it had only `generateName`. It is checked for errors that cause it to be skipped.
 * 4. `stored` also has the API server's defaults. It is checked for invalid values, which cause only warnings.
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
  // the wrong type can be nested arbitrarily deep, so check the size only if there are any.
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
  return {
    item,
    identity: objectIdentityKey(stored),
    object: stored,
    problems,
    validationWarnings: validationWarnings(stored, decoded),
    isProtected,
  }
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
 * Returns the kind in `networkTypeNameByKind` to decode the object as, if any. A typo such as `Servce` is corrected. It
 * may be two edits away from the kind if `apiVersion` is that kind's, and otherwise one edit.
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
  // Other objects' names are unknown here, so no suffix counts as taken.
  const neverTaken = (): boolean => false
  const suffix = hashToFreeNumber(JSON.stringify(object), 36 ** 5 - 1, neverTaken).toString(36)
  return { ...object, metadata: { ...object.metadata, name: generateName.slice(0, 58) + suffix } }
}
