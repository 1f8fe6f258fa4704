// Validates a custom object against the OpenAPI schema of its CRD, on each write. The messages match kube-apiserver's
// (kube-openapi `validate`).

import { deepEqual } from '@kubewire/kube-model'
import {
  invalidValue,
  isObject,
  type Json,
  objectAt,
  requiredField,
  unsupportedValue,
} from '@kubewire/kube-model/internal/api'
import type { FieldError } from '../api-status.ts'
import type { OpenApiSchema } from './structural-schema.ts'

/**
 * Returns the validation errors of `value`, as `Status` causes. `path` is its field path, which is empty for the whole
 * object.
 */
export function validateSchema(value: Json, schema: OpenApiSchema, path: string): FieldError[] {
  if (value === null) return schema['nullable'] === true ? [] : [typeError(value, schema, path)]
  if (!hasType(value, schema)) return [typeError(value, schema, path)]
  return [
    ...enumErrors(value, schema, path),
    ...stringErrors(value, schema, path),
    ...numberErrors(value, schema, path),
    ...arrayErrors(value, schema, path),
    ...objectErrors(value, schema, path),
    ...combinatorErrors(value, schema, path),
  ]
}

function hasType(value: Json, schema: OpenApiSchema): boolean {
  if (schema['x-kubernetes-int-or-string'] === true) return typeof value === 'string' || Number.isInteger(value)
  switch (schema['type']) {
    case 'object':
      return isObject(value)
    case 'array':
      return Array.isArray(value)
    case 'string':
      return typeof value === 'string'
    case 'boolean':
      return typeof value === 'boolean'
    case 'integer':
      return Number.isInteger(value)
    case 'number':
      return typeof value === 'number'
    default:
      return true
  }
}

function jsonTypeOf(value: Json): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  return Number.isInteger(value) ? 'integer' : typeof value
}

function typeError(value: Json, schema: OpenApiSchema, path: string): FieldError {
  const actualType = jsonTypeOf(value)
  const expectedType = schema['x-kubernetes-int-or-string'] === true ? 'integer,string' : String(schema['type'])
  return {
    reason: 'FieldValueTypeInvalid',
    message: `Invalid value: ${JSON.stringify(actualType)}: ${path} in body must be of type ${expectedType}: ${JSON.stringify(actualType)}`,
    field: path,
  }
}

function enumErrors(value: Json, schema: OpenApiSchema, path: string): FieldError[] {
  const allowed = schema['enum']
  if (!Array.isArray(allowed) || allowed.some((item) => deepEqual(item, value))) return []
  return [unsupportedValue(path, value, allowed.map(String))]
}

function stringErrors(value: Json, schema: OpenApiSchema, path: string): FieldError[] {
  if (typeof value !== 'string') return []
  const { pattern, minLength, maxLength, format } = schema
  const errors: FieldError[] = []
  const addError = (rule: string) => errors.push(invalidValue(path, value, `${path} in body should ${rule}`))
  // The length is counted in Unicode code points, although the "Too long" message says "bytes".
  const length = [...value].length
  if (typeof maxLength === 'number' && length > maxLength) {
    errors.push({
      reason: 'FieldValueTooLong',
      field: path,
      message: `Too long: may not be more than ${maxLength} bytes`,
    })
  }
  if (typeof minLength === 'number' && length < minLength) addError(`be at least ${minLength} chars long`)
  if (typeof pattern === 'string' && !matchesPattern(pattern, value)) addError(`match '${pattern}'`)
  if (format === 'date-time' && Number.isNaN(Date.parse(value))) {
    errors.push(invalidValue(path, value, `${path} in body must be of type date-time: ${JSON.stringify(value)}`))
  }
  return errors
}

// CRD patterns are written in Go's regular expression syntax. A pattern that JavaScript cannot compile is not enforced.
function matchesPattern(pattern: string, value: string): boolean {
  try {
    return new RegExp(pattern, 'u').test(value)
  } catch {
    return true
  }
}

function numberErrors(value: Json, schema: OpenApiSchema, path: string): FieldError[] {
  if (typeof value !== 'number') return []
  const { minimum, maximum, exclusiveMinimum, exclusiveMaximum, multipleOf } = schema
  const errors: FieldError[] = []
  const addError = (rule: string) => errors.push(invalidValue(path, value, `${path} in body should be ${rule}`))
  if (typeof minimum === 'number') {
    if (exclusiveMinimum === true ? value <= minimum : value < minimum) {
      addError(`greater than ${exclusiveMinimum === true ? '' : 'or equal to '}${minimum}`)
    }
  }
  if (typeof maximum === 'number') {
    if (exclusiveMaximum === true ? value >= maximum : value > maximum) {
      addError(`less than ${exclusiveMaximum === true ? '' : 'or equal to '}${maximum}`)
    }
  }
  if (typeof multipleOf === 'number' && value % multipleOf !== 0) addError(`a multiple of ${multipleOf}`)
  return errors
}

function arrayErrors(value: Json, schema: OpenApiSchema, path: string): FieldError[] {
  if (!Array.isArray(value)) return []
  const { minItems, maxItems } = schema
  const errors: FieldError[] = []
  if (typeof minItems === 'number' && value.length < minItems) {
    errors.push(invalidValue(path, value.length, `${path} in body should have at least ${minItems} items`))
  }
  if (typeof maxItems === 'number' && value.length > maxItems) {
    errors.push({
      reason: 'FieldValueTooMany',
      field: path,
      message: `Too many: ${value.length}: must have at most ${maxItems} items`,
    })
  }
  const items = objectAt(schema, 'items')
  return [...errors, ...value.flatMap((item, i) => validateSchema(item, items, `${path}[${i}]`))]
}

function objectErrors(value: Json, schema: OpenApiSchema, path: string): FieldError[] {
  if (!isObject(value)) return []
  const fieldPath = (key: string) => (path === '' ? key : `${path}.${key}`)
  const errors: FieldError[] = []
  for (const key of Array.isArray(schema['required']) ? schema['required'] : []) {
    if (value[String(key)] === undefined) errors.push(requiredField(fieldPath(String(key))))
  }
  const additional = schema['additionalProperties']
  for (const [key, item] of Object.entries(value)) {
    const property = objectAt(schema, 'properties')[key] ?? additional
    if (item !== undefined && isObject(property)) errors.push(...validateSchema(item, property, fieldPath(key)))
  }
  return errors
}

/** Checks the keywords that combine schemas: `allOf`, `anyOf`, `oneOf` and `not`. */
function combinatorErrors(value: Json, schema: OpenApiSchema, path: string): FieldError[] {
  const matches = (part: Json) => isObject(part) && validateSchema(value, part, path).length === 0
  const listOf = (key: string): Json[] => (Array.isArray(schema[key]) ? schema[key] : [])
  const errors = listOf('allOf').flatMap((part) => (isObject(part) ? validateSchema(value, part, path) : []))
  const addError = (rule: string) => errors.push(invalidValue(path, '', `${path} in body must ${rule}`))
  const anyOf = listOf('anyOf')
  const oneOf = listOf('oneOf')
  if (anyOf.length > 0 && !anyOf.some(matches)) addError('validate at least one schema (anyOf)')
  if (oneOf.length > 0 && oneOf.filter(matches).length !== 1) addError('validate one and only one schema (oneOf)')
  if (isObject(schema['not']) && matches(schema['not'])) addError('not validate the schema (not)')
  return errors
}
