// Builds the messages for mistakes in an object's fields: a wrong type, a value that is not allowed, or a misspelt
// name. Used by the checks that run on input objects before configuration is generated from them.

import type { FieldTypeMismatch, UndeclaredField } from '../api/decode-fields.ts'
import type { FieldPath } from '../decode/document.ts'
import { nearestWord } from '../nearest-word.ts'
import { quoteFound } from '../problem.ts'

/** An error message, and the path of the field that it is about, such as `['spec', 'ports', 0]`. */
export interface FieldPathError {
  readonly fieldPath: FieldPath
  readonly message: string
}

/** The JSON type to name in a message, for each kind of field that is not a string. A `message` is an API type. */
const typeNames: { readonly [kind: string]: string } = {
  list: 'array',
  map: 'object',
  message: 'object',
  int: 'number',
  long: 'number',
  bool: 'boolean',
}

/** Describes a type error. The message omits the value, which may be part of a Secret. */
export function typeError({ path, mapKey, expectedType, value }: FieldTypeMismatch): FieldPathError {
  const message = `expected ${typeNames[expectedType.kind] ?? 'string'}, got ${Array.isArray(value) ? 'array' : typeof value}`
  return { fieldPath: mapKey === undefined ? path : [...path, mapKey], message }
}

/** Returns an error unless the value is empty or one of the allowed values. */
export function enumError(
  fieldPath: FieldPath,
  value: string | undefined,
  ...allowed: string[]
): FieldPathError | undefined {
  if (!value || allowed.includes(value)) return undefined
  return { fieldPath, message: `expected one of ${allowed.map(quoteFound).join(', ')}, got ${quoteFound(value)}` }
}

/** Suggests the field that an unknown `name` is a typo of. `declaredFields` has the valid fields at the same level. */
export function suggestFieldName({ name, declaredFields }: UndeclaredField): string | undefined {
  const names = [...declaredFields.keys()]
  return (
    names.find((candidate) => candidate.toLowerCase() === name.toLowerCase()) ??
    nearestWord(name, names, name.length > 8 ? 2 : 1)
  )
}
