// Finds "protections" (settings that restrict access, such as `loadBalancerSourceRanges` or an auth annotation) that
// are misplaced or misspelt and so have no effect. An object with such a mistake is left out of the generated iptables
// rules or nginx configuration, instead of being exposed without the restriction.
//
// Only the parts of an object that an API server would reject are searched, at any depth. A copy of a setting inside a
// valid annotation or in `managedFields` is therefore not reported.

import type { DecodedFields } from '../api/decode-fields.ts'
import { type JsonObject, objectAt } from '../api/json.ts'
import type { FieldPath } from '../decode/document.ts'
import { isLabelKey, isLabelValue } from '../labels.ts'
import { nearestWord } from '../nearest-word.ts'
import type { FieldPathError } from './field-errors.ts'

/** A field that an API server would reject, or a value nested in one. */
interface RejectedField {
  readonly fieldPath: FieldPath
  /** For an invalid entry of a map such as `labels`, this is null, so that only the key is examined. */
  readonly value: unknown
}

/**
 * Returns an error for each of `protectionKeys` that is misplaced or misspelt, unless it is also set in the right
 * place. For example, `spec.ports[0].loadBalancerSourceRanges` gives "expected it under spec".
 *
 * @param decoded - the object, with its unknown fields and its values of the wrong type
 * @param parentPath - the path of the mapping in which the `protectionKeys` belong, such as `['spec']`
 */
export function findMisplacedProtections(
  decoded: DecodedFields,
  parentPath: readonly string[],
  protectionKeys: readonly string[],
): readonly FieldPathError[] {
  const intendedParent = mappingAt(decoded.object, parentPath)
  // Returns the protection that a field's name resembles, unless that one is also set in the right place.
  const matchProtection = (field: RejectedField): string | undefined =>
    candidateNames(field, parentPath)
      .map((name) => resembledKey(name, protectionKeys))
      .find((match) => match !== undefined && !intendedParent[match])
  const errors: FieldPathError[] = []
  // A work queue: the loop appends the children of each field, and so visits them too.
  const queue = rejectedFields(decoded, parentPath)
  // Guards against circular and shared values.
  const visitedValues = new Set<unknown>()
  for (const field of queue) {
    const { fieldPath, value } = field
    const key = matchProtection(field)
    // An empty list restricts nothing, so nothing is lost with it.
    const isEmpty = value === undefined || (Array.isArray(value) && value.length === 0)
    if (key !== undefined && !isEmpty) {
      const error = placementError(fieldPath, parentPath, key)
      if (error !== undefined) errors.push(error)
    } else if (typeof value === 'object' && value !== null && !visitedValues.has(value)) {
      // A protection may be nested in this field.
      visitedValues.add(value)
      for (const child of childFields(fieldPath, value)) queue.push(child)
    }
  }
  return errors
}

/** Returns an error if the field at `fieldPath` is not directly under `parentPath`, or is not spelt as `key`. */
function placementError(fieldPath: FieldPath, parentPath: readonly string[], key: string): FieldPathError | undefined {
  const isMisplaced = fieldPath.slice(0, -1).join() !== parentPath.join()
  if (isMisplaced) return { fieldPath, message: `expected it under ${parentPath.join('.')}` }
  return key === fieldPath.at(-1) ? undefined : { fieldPath, message: `unknown field, did you mean ${key}?` }
}

/** Bounds the path in an error: a deeper field is reported with this many leading steps, followed by its own name. */
const maxPathLength = 20

function childFields(parentPath: FieldPath, parent: object): readonly RejectedField[] {
  return Object.entries(parent).map(([name, value]) => ({
    fieldPath: [...parentPath.slice(0, maxPathLength), Array.isArray(parent) ? Number(name) : name],
    value,
  }))
}

/**
 * Returns the names under which a field might have been meant to set a protection:
 *
 * - Its own name: `loadBalancerSourceRange: [10.0.0.0/8]`.
 * - The first word of each line of its value, because a YAML mistake can turn a mapping into a string:
 *   `annotations: example.org/auth-url=http://auth`.
 * - Its path below `parentPath`, joined with dots, because `helm --set` turns a key with unescaped dots into nested
 *   mappings: `annotations: { example: { org/auth-url: http://auth } }`.
 */
function candidateNames({ fieldPath, value }: RejectedField, parentPath: readonly string[]): readonly string[] {
  const firstWords = typeof value === 'string' ? (value.match(/^[\w./-]+/gm) ?? []) : []
  const names = [String(fieldPath.at(-1)), ...firstWords]
  if (fieldPath.length > parentPath.length + 1) names.push(fieldPath.slice(parentPath.length).join('.'))
  return names
}

/** Returns the key that a name equals or, if the name is long enough for a typo to be recognizable, resembles. */
function resembledKey(name: string, keys: readonly string[]): string | undefined {
  const maxEdits = name.length > 12 ? 2 : 0
  return nearestWord(name.trim(), keys, maxEdits)
}

/** The maps in which both keys and values must follow the rules for labels. */
const labelMaps = [
  ['metadata', 'labels'],
  ['spec', 'selector'],
]
/** The maps whose values may be any text, so that only their keys are checked. */
const textMaps = [['metadata', 'annotations'], ['data']]

/**
 * Returns the parts of an object that an API server would reject: unknown fields, values of the wrong type, and invalid
 * map entries.
 */
function rejectedFields(
  { object, unknownFields, typeErrors }: DecodedFields,
  parentPath: readonly string[],
): RejectedField[] {
  const fields: RejectedField[] = []
  for (const field of unknownFields) fields.push({ fieldPath: [...field.parentPath, field.name], value: field.value })
  for (const { path, mapKey, value } of typeErrors) {
    // A number or boolean directly under `parentPath` is in the right place, and cannot contain another setting.
    const isNumberOrBoolean = typeof value === 'number' || typeof value === 'boolean'
    if (isNumberOrBoolean && path.join() === parentPath.join()) continue
    fields.push({ fieldPath: mapKey === undefined ? path : [...path, mapKey], value })
  }
  for (const path of [...labelMaps, ...textMaps])
    for (const [key, value] of Object.entries(mappingAt(object, path))) {
      const allowsAnyValue = textMaps.includes(path)
      // Upper case is tolerated, because annotation keys may contain it.
      const isValid = isLabelKey(key.toLowerCase()) && (allowsAnyValue || isLabelValue(String(value)))
      // A value that is not a string is already among `typeErrors`.
      if (!isValid && typeof value === 'string') fields.push({ fieldPath: [...path, key], value: null })
    }
  return fields
}

function mappingAt(object: JsonObject, path: readonly string[]): JsonObject {
  return path.reduce(objectAt, object)
}
