// Decodes a JSON object against the field table of its API type, as the API server's Go decoder would. It returns a
// copy of the object, the values of the wrong type and the unknown fields, and never throws. Used by `checkShape` and
// by the generators' input handling.

import type { FieldPath } from '../decode/document.ts'
import { isObject, type Json, type JsonObject, setKey } from './json.ts'
import { type FieldSchema, type FieldType, type MessageOf, messagesIn } from './parse-table.ts'
import { coreNetworkTypes } from './tables/core-network.ts'
import { discoveryTypes } from './tables/discovery.ts'
import { metaTypes } from './tables/meta.ts'
import { networkingTypes } from './tables/networking.ts'

/**
 * A value of the wrong type, at the path `steps`. For a map entry, `steps` is the path of the map and `key` is the
 * entry's key.
 */
export interface WrongValue {
  readonly steps: FieldPath
  readonly key: string | undefined
  readonly type: FieldType
  readonly value: Json
}

/** An unknown field. `steps` is the path of its parent, and `known` lists the fields that the parent's type has. */
export interface StrayField {
  readonly steps: FieldPath
  readonly name: string
  readonly value: Json
  readonly known: ReadonlyMap<string, FieldSchema>
}

/**
 * The result of decoding. `object` is a copy without null fields, in which unknown fields are kept. `misfits` are the
 * type errors.
 */
export interface DecodedFields {
  readonly object: JsonObject
  readonly misfits: WrongValue[]
  readonly unknown: StrayField[]
}

interface DecodeOptions {
  /** Looks up the schema of an API type (a "message", as in protobuf) by its name. */
  readonly messageOf: MessageOf
  /**
   * Normalizes the copy to the stored form: an empty optional field is dropped, and a null list item becomes an empty
   * item.
   */
  readonly isAsStored: boolean
}

/** The state of one run. `steps` is the path to the current value, and is pushed and popped during the descent. */
interface Decoding extends DecodeOptions, Omit<DecodedFields, 'object'> {
  readonly steps: (string | number)[]
}

/** The API type name of each kind that the generators decode. */
export const networkTypes: ReadonlyMap<string, string> = new Map([
  ['ConfigMap', 'core.ConfigMap'],
  ['Secret', 'core.Secret'],
  ['Service', 'core.Service'],
  ['EndpointSlice', 'discovery.EndpointSlice'],
  ['Ingress', 'networking.Ingress'],
  ['IngressClass', 'networking.IngressClass'],
])

const networkOptions: DecodeOptions = {
  messageOf: messagesIn({
    core: coreNetworkTypes,
    discovery: discoveryTypes,
    meta: metaTypes,
    networking: networkingTypes,
  }),
  isAsStored: true,
}

/** Decodes an object to its stored form. Returns `undefined` for a kind that is not in `networkTypes`. */
export function decodeNetworkObject(value: JsonObject, kind: unknown = value['kind']): DecodedFields | undefined {
  const typeName = networkTypes.get(String(kind))
  return typeName === undefined ? undefined : decodeFields(value, typeName, networkOptions)
}

/**
 * Decodes an object as the given API type.
 *
 * @param typeName - the type's name in the field tables, such as `core.Service`
 */
export function decodeFields(
  value: JsonObject,
  typeName: string,
  { messageOf, isAsStored }: DecodeOptions,
): DecodedFields {
  const decoding: Decoding = { messageOf, isAsStored, steps: [], misfits: [], unknown: [] }
  return { object: decodeMessage(value, typeName, decoding), misfits: decoding.misfits, unknown: decoding.unknown }
}

function decodeMessage(given: JsonObject, typeName: string, decoding: Decoding): JsonObject {
  const { steps } = decoding
  const known = decoding.messageOf(typeName).byName
  // `apiVersion` and `kind` are allowed at the top level, and in the PersistentVolumeClaim templates of a StatefulSet.
  const allowsTypeMeta = steps.length === 0 || typeName === 'core.PersistentVolumeClaim'
  const result: JsonObject = {}
  for (const name of Object.keys(given)) {
    const value = given[name]
    const field = known.get(name)
    if (value === undefined) continue
    if (field === undefined) {
      if (value !== null) setKey(result, name, value)
      if (!allowsTypeMeta || (name !== 'apiVersion' && name !== 'kind'))
        decoding.unknown.push({ steps: [...steps], name, value, known })
    } else if (value !== null) {
      steps.push(name)
      const decoded = decodeValue(value, field.type, decoding)
      steps.pop()
      if (!decoding.isAsStored || !isOmitted(decoded, field)) result[name] = decoded
    }
  }
  return result
}

function decodeValue(value: Json, type: FieldType, decoding: Decoding, key?: string): Json {
  const { steps, isAsStored } = decoding
  // COMPAT: Go also accepts a list of numbers for a byte slice.
  if (type.kind === 'bytes' && Array.isArray(value) && value.every((one) => (one ?? 0) === (Number(one) & 255)))
    return btoa(value.map((one) => String.fromCharCode(Number(one))).join(''))
  if (!fits(value, type)) {
    decoding.misfits.push({ steps: [...steps], key, type, value })
    // A scalar of the wrong type, such as a number for a string, is kept. In the stored form, any other mismatch
    // becomes an empty value, so that readers of the copy can rely on its structure.
    const isScalar = typeof value !== 'object' && typeof zeroOf(type) !== 'object'
    return isAsStored && !isScalar ? (zeroOf(type) ?? 0) : value
  }
  if (type.kind === 'message') return decodeMessage(value as JsonObject, type.name, decoding)
  if (type.kind === 'list') {
    const items: Json[] = []
    for (const item of value as Json[]) {
      steps.push(items.length)
      items.push(decodeValue(isAsStored ? (item ?? zeroOf(type.of) ?? null) : item, type.of, decoding))
      steps.pop()
    }
    return items
  }
  if (type.kind !== 'map') return value
  const result: JsonObject = {}
  // COMPAT: Go decodes a null value in a string map as an empty string.
  for (const [name, item] of Object.entries(value as JsonObject))
    if (item !== undefined) setKey(result, name, decodeValue(item ?? zeroOf(type.of) ?? null, type.of, decoding, name))
  return result
}

/** Returns the empty value of a string, list or object type, and `undefined` for the other types. */
function zeroOf({ kind }: FieldType): Json | undefined {
  if (kind === 'string' || kind === 'bytes') return ''
  if (kind === 'list') return []
  return kind === 'message' || kind === 'map' ? {} : undefined
}

/** Reports whether Go's `omitempty` would drop the value. */
function isOmitted(value: Json, { type, isPointer, isAlwaysWritten }: FieldSchema): boolean {
  if (isPointer || isAlwaysWritten) return false
  return type.kind === 'list' || type.kind === 'map' ? Object.keys(value ?? {}).length === 0 : !value
}

function fits(value: Json, type: FieldType): boolean {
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
