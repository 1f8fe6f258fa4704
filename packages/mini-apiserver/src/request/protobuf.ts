// Decodes the protobuf request bodies that client-go sends: four magic bytes, then a `runtime.Unknown` envelope that
// contains the object. Responses are never encoded as protobuf.
//
// No .proto files are used. For a built-in type such as `core.Service`, `schemaOf` returns the name, type and protobuf
// number of each field. Custom kinds have no such description.

import {
  type FieldSchema,
  type FieldType,
  isObject,
  type Json,
  type JsonObject,
  type MessageSchema,
  schemaOf,
} from '@kubewire/kube-model/internal/api'
import protobuf from 'protobufjs/minimal.js'
import type { ApiKind } from '../kinds/define-kind.ts'
import { fieldNumber, readIntOrString, readJson, readQuantity, readTime, wireType } from './protobuf-scalars.ts'

type Reader = protobuf.Reader

const magic = [0x6b, 0x38, 0x73, 0x00] // "k8s\0"

/** Decodes a body to its JSON form. Returns `undefined` if it is not valid protobuf or the kind is a custom one. */
export function decodeProtobuf(body: Uint8Array, kind: ApiKind): JsonObject | undefined {
  return kind.goTypeName === undefined ? undefined : decodeProtobufType(body, kind.goTypeName)
}

/** Like `decodeProtobuf`, for a type name such as `meta.DeleteOptions`. */
export function decodeProtobufType(body: Uint8Array, typeName: string): JsonObject | undefined {
  if (magic.some((byte, i) => body[i] !== byte)) return undefined
  try {
    return decodeEnvelope(body.subarray(4), typeName)
  } catch {
    return undefined
  }
}

/** Decodes a `runtime.Unknown`, whose field 1 is the TypeMeta and whose field 2 is the encoded object. */
function decodeEnvelope(bytes: Uint8Array, typeName: string): JsonObject {
  const envelope = protobuf.Reader.create(bytes)
  let raw: Uint8Array = new Uint8Array()
  const typeMeta: JsonObject = {}
  while (envelope.pos < envelope.len) {
    const tag = envelope.uint32()
    if (fieldNumber(tag) === 1) readTypeMeta(protobuf.Reader.create(envelope.bytes()), typeMeta)
    else if (fieldNumber(tag) === 2) raw = envelope.bytes()
    else envelope.skipType(wireType(tag))
  }
  return { ...typeMeta, ...readMessage(protobuf.Reader.create(raw), schemaOf(typeName)) }
}

/** Reads a TypeMeta, whose fields are 1 (`apiVersion`) and 2 (`kind`), into `typeMeta`. */
function readTypeMeta(reader: Reader, typeMeta: JsonObject): void {
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (fieldNumber(tag) === 1) typeMeta['apiVersion'] = reader.string()
    else if (fieldNumber(tag) === 2) typeMeta['kind'] = reader.string()
    else reader.skipType(wireType(tag))
  }
}

function readMessage(reader: Reader, message: MessageSchema): JsonObject {
  const result: JsonObject = {}
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    const field = message.fields.find(
      (candidate) => candidate.inlineProtobufNumber === undefined && candidate.protobufNumber === fieldNumber(tag),
    )
    // The fields of a Go struct tagged `json:",inline"` belong to the parent in JSON, but form a nested message in
    // protobuf. `message.fields` lists them with the parent's fields, with that message's number as
    // `inlineProtobufNumber`.
    const inlined = message.fields.filter((candidate) => candidate.inlineProtobufNumber === fieldNumber(tag))
    if (field) readField(reader, field, result)
    else if (inlined.length > 0) Object.assign(result, readInlined(reader, inlined, message))
    else reader.skipType(wireType(tag))
  }
  return result
}

/** Reads the nested message of an inlined struct. Inside that message, its fields are ordinary ones. */
function readInlined(reader: Reader, fields: readonly FieldSchema[], message: MessageSchema): JsonObject {
  const nestedFields = fields.map(({ inlineProtobufNumber: _, ...field }) => field)
  return readMessage(protobuf.Reader.create(reader.bytes()), { ...message, fields: nestedFields })
}

/** Reads one occurrence of a field. A list or map field occurs once per element, so the element is added to `into`. */
function readField(reader: Reader, { name, type }: FieldSchema, into: JsonObject): void {
  if (type.kind === 'list') {
    const list = into[name]
    const item = readValue(reader, type.elementType)
    into[name] = Array.isArray(list) ? [...list, item] : [item]
  } else if (type.kind === 'map') {
    const map = into[name]
    into[name] = { ...(isObject(map) ? map : {}), ...readMapEntry(reader, type.elementType) }
  } else {
    into[name] = readValue(reader, type)
  }
}

/** Reads one entry of a map, which protobuf encodes as a repeated message with the fields 1 (key) and 2 (value). */
function readMapEntry(parent: Reader, type: FieldType): JsonObject {
  const reader = protobuf.Reader.create(parent.bytes())
  let key = ''
  let value: Json = type.kind === 'string' ? '' : {}
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (fieldNumber(tag) === 1) key = reader.string()
    // A map of lists (`map[string][]string`) wraps each list in a message with field 1.
    else if (fieldNumber(tag) === 2)
      value = type.kind === 'list' ? readWrappedList(reader, type.elementType) : readValue(reader, type)
    else reader.skipType(wireType(tag))
  }
  return { [key]: value }
}

function readWrappedList(parent: Reader, type: FieldType): Json[] {
  const reader = protobuf.Reader.create(parent.bytes())
  const items: Json[] = []
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (fieldNumber(tag) === 1) items.push(readValue(reader, type))
    else reader.skipType(wireType(tag))
  }
  return items
}

function readValue(reader: Reader, type: FieldType): Json {
  switch (type.kind) {
    case 'string':
      return reader.string()
    case 'int':
      return reader.int32()
    case 'long':
    case 'Duration':
      return Number(reader.int64())
    case 'bool':
      return reader.bool()
    case 'double':
      return reader.double()
    case 'bytes':
      return Buffer.from(reader.bytes()).toString('base64')
    case 'message':
      return readMessage(protobuf.Reader.create(reader.bytes()), schemaOf(type.name))
    case 'Time':
    case 'MicroTime':
      return readTime(protobuf.Reader.create(reader.bytes()), type.kind)
    case 'Quantity':
      return readQuantity(reader)
    case 'IntOrString':
      return readIntOrString(protobuf.Reader.create(reader.bytes()))
    case 'Raw':
    case 'Fields':
      return readJson(reader)
    default:
      throw new Error(`protobuf: no reading for ${type.kind}`)
  }
}
