// An object held against the field table of its type: a copy as Go would decode it, and what does not fit. Never throws.

import type { FieldPath } from '../decode/document.ts'
import { isObject, type Json, type JsonObject, setKey } from './json.ts'
import { type Field, type FieldType, type MessageOf, messagesIn } from './parse-table.ts'
import { coreNetworkTypes } from './tables/core-network.ts'
import { discoveryTypes } from './tables/discovery.ts'
import { metaTypes } from './tables/meta.ts'
import { networkingTypes } from './tables/networking.ts'

/** A value of the wrong type. In a map, `steps` lead to the map and `key` is the entry. */
export interface WrongValue {
  readonly steps: FieldPath
  readonly key: string | undefined
  readonly type: FieldType
  readonly value: Json
}

/** A field that its type lacks. `steps` lead to its parent, which may have the `known` fields. */
export interface StrayField {
  readonly steps: FieldPath
  readonly name: string
  readonly value: Json
  readonly known: ReadonlyMap<string, Field>
}

/** The copy has no null fields. Unknown fields are kept. */
export interface Decoded {
  readonly object: JsonObject
  readonly misfits: WrongValue[]
  readonly unknown: StrayField[]
}

interface Terms {
  readonly messageOf: MessageOf
  /** As in storage, an empty optional field is absent, and a null in a list is an empty item. */
  readonly isAsStored: boolean
}

interface Decoding extends Terms, Omit<Decoded, 'object'> {
  readonly steps: (string | number)[]
}

/** The type of each kind that the generators decode. */
export const networkTypes: ReadonlyMap<string, string> = new Map([
  ['ConfigMap', 'core.ConfigMap'],
  ['Secret', 'core.Secret'],
  ['Service', 'core.Service'],
  ['EndpointSlice', 'discovery.EndpointSlice'],
  ['Ingress', 'networking.Ingress'],
  ['IngressClass', 'networking.IngressClass'],
])

const networkTerms: Terms = {
  messageOf: messagesIn({
    core: coreNetworkTypes,
    discovery: discoveryTypes,
    meta: metaTypes,
    networking: networkingTypes,
  }),
  isAsStored: true,
}

/** `undefined` for a kind that is not among `networkTypes`. */
export function decodeNetworkObject(value: JsonObject, kind: unknown = value['kind']): Decoded | undefined {
  const typeName = networkTypes.get(String(kind))
  return typeName === undefined ? undefined : decodeFields(value, typeName, networkTerms)
}

/** @param typeName - as in the field tables, `core.Service` */
export function decodeFields(value: JsonObject, typeName: string, { messageOf, isAsStored }: Terms): Decoded {
  const decoding: Decoding = { messageOf, isAsStored, steps: [], misfits: [], unknown: [] }
  return { object: decodeMessage(value, typeName, decoding), misfits: decoding.misfits, unknown: decoding.unknown }
}

function decodeMessage(given: JsonObject, typeName: string, decoding: Decoding): JsonObject {
  const { steps } = decoding
  const known = decoding.messageOf(typeName).byName
  // A claim inside a StatefulSet may name its type too.
  const namesType = steps.length === 0 || typeName === 'core.PersistentVolumeClaim'
  const result: JsonObject = {}
  for (const name of Object.keys(given)) {
    const value = given[name]
    const field = known.get(name)
    if (value === undefined) continue
    if (field === undefined) {
      if (value !== null) setKey(result, name, value)
      if (!namesType || (name !== 'apiVersion' && name !== 'kind'))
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
  // COMPAT: Go also takes a list of numbers for bytes.
  if (type.kind === 'bytes' && Array.isArray(value) && value.every((one) => (one ?? 0) === (Number(one) & 255)))
    return btoa(value.map((one) => String.fromCharCode(Number(one))).join(''))
  if (!fits(value, type)) {
    decoding.misfits.push({ steps: [...steps], key, type, value })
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
  // COMPAT: Go reads a null in a map of texts as an empty text.
  for (const [name, item] of Object.entries(value as JsonObject))
    if (item !== undefined) setKey(result, name, decodeValue(item ?? zeroOf(type.of) ?? null, type.of, decoding, name))
  return result
}

function zeroOf({ kind }: FieldType): Json | undefined {
  if (kind === 'string' || kind === 'bytes') return ''
  if (kind === 'list') return []
  return kind === 'message' || kind === 'map' ? {} : undefined
}

/** Go's `omitempty`. */
function isOmitted(value: Json, { type, isPointer, isAlwaysWritten }: Field): boolean {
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
