// Decodes a JSON object against the schema of its Kubernetes API type, as the API server's Go decoder would. The result
// is a copy of the object, the values of the wrong type and the unknown fields. An invalid field never makes it throw.
//
// The schemas come from the field tables in tables/. As in protobuf, a type with named fields is called a "message".

import type { FieldPath } from '../decode/document.ts'
import { isObject, type Json, type JsonObject, setKey } from './json.ts'
import type { FieldSchema, FieldType, SchemaLookup } from './schema.ts'

/**
 * A value of the wrong type, at `path`. For a map entry, `path` is that of the map, and `mapKey` is the entry's key.
 */
export interface FieldTypeMismatch {
  readonly path: FieldPath
  readonly mapKey: string | undefined
  readonly expectedType: FieldType
  readonly value: Json
}

/** An unknown field. `declaredFields` lists the fields that its parent's type has. */
export interface UndeclaredField {
  readonly parentPath: FieldPath
  readonly name: string
  readonly value: Json
  readonly declaredFields: ReadonlyMap<string, FieldSchema>
}

/** The result of decoding. */
export interface DecodedFields {
  /** A copy of the object without null fields. Unknown fields are kept. */
  readonly object: JsonObject
  /** The values of the wrong type. */
  readonly typeErrors: FieldTypeMismatch[]
  readonly unknownFields: UndeclaredField[]
}

export interface DecodeOptions {
  /** Looks up the schema of an API type by its name, such as `core.Service`. */
  readonly schemaOf: SchemaLookup
  /**
   * Normalizes the copy to the form that an API server would store:
   * - An empty optional field is dropped, as by Go's `omitempty`.
   * - A null in a list of strings, lists or objects becomes an empty item. In a map, that always happens.
   * - A value of the wrong type is replaced by an empty one, unless both types are scalars.
   */
  readonly toStoredForm: boolean
}

/** The state of one run. */
interface DecodeState extends DecodeOptions {
  /** The path to the current value, which is pushed and popped during the descent. */
  readonly path: (string | number)[]
  readonly typeErrors: FieldTypeMismatch[]
  readonly unknownFields: UndeclaredField[]
}

/**
 * Decodes an object as the given API type.
 *
 * @param typeName - the type's name in the field tables, such as `core.Service`
 */
export function decodeFields(
  value: JsonObject,
  typeName: string,
  { schemaOf, toStoredForm }: DecodeOptions,
): DecodedFields {
  const state: DecodeState = { schemaOf, toStoredForm, path: [], typeErrors: [], unknownFields: [] }
  return {
    object: decodeMessage(value, typeName, state),
    typeErrors: state.typeErrors,
    unknownFields: state.unknownFields,
  }
}

function decodeMessage(object: JsonObject, typeName: string, state: DecodeState): JsonObject {
  const { path } = state
  const declaredFields = state.schemaOf(typeName).fieldsByName
  // `apiVersion` and `kind` are allowed at the top level, and in the PersistentVolumeClaim templates of a StatefulSet.
  const allowsTypeMeta = path.length === 0 || typeName === 'core.PersistentVolumeClaim'
  const result: JsonObject = {}
  for (const name of Object.keys(object)) {
    const value = object[name]
    const field = declaredFields.get(name)
    if (value === undefined) continue
    if (field === undefined) {
      if (value !== null) setKey(result, name, value)
      const isTypeMeta = allowsTypeMeta && (name === 'apiVersion' || name === 'kind')
      if (!isTypeMeta) state.unknownFields.push({ parentPath: [...path], name, value, declaredFields })
    } else if (value !== null) {
      path.push(name)
      const decoded = decodeValue(value, field.type, state)
      path.pop()
      if (state.toStoredForm && isDroppedByOmitEmpty(decoded, field)) continue
      result[name] = decoded
    }
  }
  return result
}

/** Returns the decoded value, and records its errors in `state`. `mapKey` is set if the value is a map entry. */
function decodeValue(value: Json, expectedType: FieldType, state: DecodeState, mapKey?: string): Json {
  // Bytes are normally a base64 string, but Go also accepts a list of numbers.
  if (expectedType.kind === 'bytes' && Array.isArray(value) && value.every(isByte))
    return Uint8Array.from(value, Number).toBase64()
  if (!matchesType(value, expectedType)) {
    state.typeErrors.push({ path: [...state.path], mapKey, expectedType, value })
    return state.toStoredForm ? replaceWrongValue(value, expectedType) : value
  }
  if (expectedType.kind === 'message') return decodeMessage(value as JsonObject, expectedType.name, state)
  if (expectedType.kind === 'list') return decodeList(value as Json[], expectedType.elementType, state)
  if (expectedType.kind === 'map') return decodeMap(value as JsonObject, expectedType.elementType, state)
  return value
}

/** Reports whether a value is an integer from 0 to 255, or null, which Go reads as 0. */
function isByte(value: Json): boolean {
  if (typeof value !== 'number') return value === null
  return Number.isInteger(value) && value >= 0 && value <= 255
}

/**
 * Replaces a value of the wrong type with an empty one, so that readers of the copy can rely on its structure. A scalar
 * in place of another scalar, such as a number for a string, is kept.
 */
function replaceWrongValue(value: Json, type: FieldType): Json {
  // `zeroValueOf` has no value for types such as `int`, `bool` and `Time`, so 0 is their placeholder.
  const empty = zeroValueOf(type) ?? 0
  const areBothScalars = typeof value !== 'object' && typeof empty !== 'object'
  return areBothScalars ? value : empty
}

function decodeList(list: readonly Json[], itemType: FieldType, state: DecodeState): Json[] {
  const items: Json[] = []
  for (const item of list) {
    state.path.push(items.length)
    items.push(decodeValue(state.toStoredForm ? nullToZero(item, itemType) : item, itemType, state))
    state.path.pop()
  }
  return items
}

function decodeMap(map: JsonObject, valueType: FieldType, state: DecodeState): JsonObject {
  const result: JsonObject = {}
  for (const [key, value] of Object.entries(map))
    if (value !== undefined) setKey(result, key, decodeValue(nullToZero(value, valueType), valueType, state, key))
  return result
}

// COMPAT: Go decodes null as the type's empty value, such as `''` in a map of strings.
function nullToZero(value: Json, type: FieldType): Json {
  return value ?? zeroValueOf(type) ?? null
}

/** Returns the empty value of a string, list or object type, and `undefined` for the other types. */
function zeroValueOf({ kind }: FieldType): Json | undefined {
  if (kind === 'string' || kind === 'bytes') return ''
  if (kind === 'list') return []
  return kind === 'message' || kind === 'map' ? {} : undefined
}

/**
 * Reports whether Go's `omitempty` would drop the value. It keeps a pointer even to an empty value, and
 * `isAlwaysWritten` marks a field without that tag.
 */
function isDroppedByOmitEmpty(value: Json, { type, isPointer, isAlwaysWritten }: FieldSchema): boolean {
  if (isPointer || isAlwaysWritten) return false
  return type.kind === 'list' || type.kind === 'map' ? Object.keys(value ?? {}).length === 0 : !value
}

/**
 * Reports whether a value has the right JSON type, without checking its contents. `Fields` is the `fieldsV1` object of
 * `managedFields`, and `Raw` is arbitrary JSON.
 */
function matchesType(value: Json, type: FieldType): boolean {
  switch (type.kind) {
    case 'list':
      return Array.isArray(value)
    case 'map':
    case 'message':
    case 'Fields':
      return isObject(value)
    case 'bool':
      return typeof value === 'boolean'
    case 'int':
    case 'long':
      return Number.isInteger(value)
    case 'double':
      return typeof value === 'number'
    case 'Quantity':
      return typeof value === 'string' || typeof value === 'number'
    case 'IntOrString':
      return typeof value === 'string' || Number.isInteger(value)
    case 'Time':
      return typeof value === 'string' || value instanceof Date
    case 'Raw':
      return true
    default:
      return typeof value === 'string'
  }
}
