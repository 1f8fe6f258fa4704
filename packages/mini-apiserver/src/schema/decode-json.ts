// Decodes the JSON of a built-in kind, so that objects and error messages look like those of kube-apiserver, which
// unmarshals JSON into Go structs and marshals it again. The kube-model package has a field table for each such struct.
//
// Fields are put in declaration order. An empty or missing field is dropped if it is `omitempty`, and otherwise gets
// its zero value. Unknown fields are dropped and reported, and a value of the wrong type is an error. Unlike in Go,
// quantities and durations are neither validated nor normalized.

import {
  type FieldSchema,
  type FieldType,
  isObject,
  type Json,
  type JsonObject,
  type MessageSchema,
  schemaOf,
  setKey,
} from '@kubewire/kube-model/internal/api'
import { type FieldPosition, invalidIntegerError, wrongTypeError } from './decode-errors.ts'
import { decodeMicroTime, decodeTime, normalizeBase64 } from './decode-formats.ts'

/** The result of `decodeAsGoType`. */
export interface DecodedObject {
  readonly object: JsonObject
  /**
   * The paths of the fields that the type does not have, such as `spec.ports[0].bar`. The unknown fields of a nested
   * object come before those of the object that contains it.
   */
  readonly unknownFields: readonly string[]
}

/**
 * Decodes an object as the given type. The result has no `kind` or `apiVersion`.
 *
 * @param typeName - the type's name in the field tables, such as `core.Service`
 * @throws DecodeError when a value does not fit the type of its field
 */
export function decodeAsGoType(value: JsonObject, typeName: string): DecodedObject {
  const unknownFields: string[] = []
  const rootTypeName = typeName.slice(typeName.indexOf('.') + 1)
  const object = decodeStruct(value, schemaOf(typeName), { rootTypeName, path: '', unknownFields })
  return { object, unknownFields }
}

/** The position of the value being decoded, and the paths of the unknown fields found so far. */
interface DecodeContext extends FieldPosition {
  readonly unknownFields: string[]
}

/** Decodes a Go struct. The field tables call it a message, as protobuf does. */
function decodeStruct(value: JsonObject, message: MessageSchema, context: DecodeContext): JsonObject {
  const isTop = context.path === ''
  const result: JsonObject = {}
  for (const field of message.fields) {
    const path = isTop ? field.name : `${context.path}.${field.name}`
    const decoded = decodeField(value[field.name], field, { ...context, path })
    if (decoded !== undefined) result[field.name] = decoded
  }
  for (const key of Object.keys(value)) {
    const isTypeMeta = isTop && (key === 'kind' || key === 'apiVersion')
    if (message.fieldsByName.has(key) || isTypeMeta) continue
    context.unknownFields.push(isTop ? key : `${context.path}.${key}`)
  }
  return result
}

/**
 * Returns the value of a field as Go would marshal it, or `undefined` to omit it. `isAlwaysWritten` means that the
 * field has no `omitempty`. A pointer field keeps an empty value such as 0.
 */
function decodeField(value: Json | undefined, field: FieldSchema, context: DecodeContext): Json | undefined {
  if (value === undefined || value === null) {
    if (!field.isAlwaysWritten) return undefined
    return field.isPointer ? null : zeroValueOf(field.type, context)
  }
  const decoded = decodeValue(value, field.type, context)
  if (field.isPointer) return decoded
  if (!isEmpty(decoded, field.type)) return decoded
  return field.isAlwaysWritten ? zeroValueOf(field.type, context) : undefined
}

function decodeValue(value: Json, type: FieldType, context: DecodeContext): Json {
  switch (type.kind) {
    case 'list':
      if (!Array.isArray(value)) throw wrongTypeError(value, context, type)
      return value.map((item, i) => decodeItem(item, type.elementType, { ...context, path: `${context.path}[${i}]` }))
    case 'map': {
      if (!isObject(value)) throw wrongTypeError(value, context, type)
      const result: JsonObject = {}
      for (const [key, item] of Object.entries(value)) {
        if (item !== undefined) setKey(result, key, decodeItem(item, type.elementType, context))
      }
      return result
    }
    case 'message':
      if (!isObject(value)) throw wrongTypeError(value, context, type)
      return decodeStruct(value, schemaOf(type.name), context)
    default:
      return decodeScalar(value, type, context)
  }
}

/** Decodes a list element or a map value. `null` becomes the zero value. */
function decodeItem(value: Json, type: FieldType, context: DecodeContext): Json {
  return value === null ? zeroValueOf(type, context) : decodeValue(value, type, context)
}

function decodeScalar(value: Json, type: FieldType, context: DecodeContext): Json {
  switch (type.kind) {
    case 'string':
    case 'Duration':
      if (typeof value !== 'string') throw wrongTypeError(value, context, type)
      return value
    case 'bool':
      if (typeof value !== 'boolean') throw wrongTypeError(value, context, type)
      return value
    case 'int':
    case 'long':
      return decodeInteger(value, type, context)
    case 'double':
      if (typeof value !== 'number') throw wrongTypeError(value, context, type)
      return value
    case 'bytes':
      if (typeof value !== 'string') throw wrongTypeError(value, context, type)
      return normalizeBase64(value)
    case 'Time':
    case 'MicroTime':
      if (typeof value !== 'string') throw wrongTypeError(value, context, type)
      return type.kind === 'Time' ? decodeTime(value) : decodeMicroTime(value)
    case 'Quantity':
      if (typeof value !== 'string' && typeof value !== 'number') throw wrongTypeError(value, context, type)
      return String(value)
    case 'IntOrString':
      if (typeof value !== 'string' && !Number.isInteger(value)) throw wrongTypeError(value, context, type)
      return value
    default:
      return value
  }
}

function decodeInteger(value: Json, type: FieldType, context: DecodeContext): number {
  if (typeof value !== 'number') throw wrongTypeError(value, context, type)
  const limit = type.kind === 'int' ? 2 ** 31 : 2 ** 63
  if (!Number.isInteger(value) || value >= limit || value < -limit) throw invalidIntegerError(value, context, type)
  return value
}

/** Returns the JSON of a type's zero value in Go. */
function zeroValueOf(type: FieldType, context: DecodeContext): Json {
  switch (type.kind) {
    case 'message':
      return decodeStruct({}, schemaOf(type.name), context)
    case 'string':
    case 'Duration':
    case 'bytes':
      return ''
    case 'int':
    case 'long':
    case 'double':
    case 'IntOrString':
      return 0
    case 'bool':
      return false
    case 'Quantity':
      return '0'
    default:
      return null
  }
}

// Reports whether `omitempty` drops the value. An IntOrString is a struct in Go, so its 0 is kept.
function isEmpty(value: Json, type: FieldType): boolean {
  if (value === null || value === '' || value === false) return true
  if (type.kind === 'list' || type.kind === 'map') return Object.keys(value).length === 0
  return value === 0 && type.kind !== 'IntOrString'
}
