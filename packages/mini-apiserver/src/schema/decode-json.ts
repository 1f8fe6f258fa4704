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

/** Thrown for a value of the wrong type, or an invalid integer, time or base64 text. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError'
}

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

/** The position of a value, for error messages: `rootTypeName` is the object's Go type name, and `path` is the field path. */
interface DecodeContext {
  readonly rootTypeName: string
  readonly path: string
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
  if (!Number.isInteger(value) || value >= limit || value < -limit) {
    throw new DecodeError(
      `json: cannot unmarshal number ${value} into Go struct field ${fieldName(context)} of type ${goType(type)}`,
    )
  }
  return value
}

/** Checks the characters and length of base64 text, and returns it still encoded, without line breaks. */
function normalizeBase64(text: string): string {
  const bad = /[^A-Za-z0-9+/=\r\n]/.exec(text)
  const length = text.replaceAll(/[\r\n]/g, '').length
  if (bad || length % 4 !== 0) throw new DecodeError(`illegal base64 data at input byte ${bad?.index ?? length}`)
  return text.replaceAll(/[\r\n]/g, '')
}

// Truncates a timestamp to seconds and converts it to UTC (apimachinery `metav1.Time`).
function decodeTime(text: string): string | null {
  if (text === 'null') return null
  const ms = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/.test(text) ? Date.parse(text) : Number.NaN
  if (Number.isNaN(ms)) {
    // Go spells a time format as an example date, in which `2006` is the year. This is RFC 3339.
    const layout = '2006-01-02T15:04:05Z07:00'
    throw new DecodeError(
      `parsing time ${JSON.stringify(text)} as "${layout}": cannot parse ${JSON.stringify(text)} as "2006"`,
    )
  }
  return `${new Date(ms).toISOString().slice(0, 19)}Z`
}

// COMPAT: exactly six fractional digits are required (apimachinery `metav1.MicroTime`, layout RFC3339Micro).
function decodeMicroTime(text: string): string {
  const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\.(\d{6})(Z|[+-]\d\d:\d\d)$/.exec(text)
  const ms = match ? Date.parse(`${match[1]}${match[3]}`) : Number.NaN
  if (!match || Number.isNaN(ms)) {
    // The message quotes what follows the 19 characters of `YYYY-MM-DDThh:mm:ss`.
    const rest = text.slice(19)
    const layout = '2006-01-02T15:04:05.000000Z07:00'
    throw new DecodeError(
      `parsing time ${JSON.stringify(text)} as "${layout}": cannot parse ${JSON.stringify(rest)} as ".000000"`,
    )
  }
  return `${new Date(ms).toISOString().slice(0, 19)}.${match[2]}Z`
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

/** Returns the name that Go's JSON decoder uses for the type of a value that is not null. */
function jsonTypeName(value: Json): string {
  if (Array.isArray(value)) return 'array'
  return typeof value === 'boolean' ? 'bool' : typeof value
}

function wrongTypeError(value: Json, context: DecodeContext, type: FieldType): DecodeError {
  const actualType = jsonTypeName(value)
  return new DecodeError(
    `json: cannot unmarshal ${actualType} into Go struct field ${fieldName(context)} of type ${goType(type)}`,
  )
}

/**
 * Returns the field as these errors name it: the type and the path without list indexes, as in `Service.spec.ports`.
 */
function fieldName({ rootTypeName, path }: DecodeContext): string {
  return `${rootTypeName}.${path.replaceAll(/\[\d+\]/g, '')}`
}

/** Returns a type's name for error messages, such as `[]v1.ServicePort`. */
function goType(type: FieldType): string {
  switch (type.kind) {
    case 'list':
      return `[]${goType(type.elementType)}`
    case 'map':
      return `map[string]${goType(type.elementType)}`
    case 'message': {
      const [group = '', name = ''] = type.name.split('.')
      return `${group === 'core' || group === 'meta' ? 'v1' : group}.${name}`
    }
    case 'int':
      return 'int32'
    case 'long':
      return 'int64'
    case 'double':
      return 'float64'
    case 'Time':
    case 'MicroTime':
    case 'Duration':
      return `v1.${type.kind}`
    default:
      return type.kind
  }
}
