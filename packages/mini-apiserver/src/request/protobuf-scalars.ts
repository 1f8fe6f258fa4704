// Reads the apimachinery types that are messages in protobuf but have a JSON form of their own, such as Time, Quantity
// and IntOrString.
//
// A `reader` parameter covers exactly one message. A `parent` is positioned at a nested message, which is read from it.

import type { Json } from '@kubewire/kube-model/internal/api'
import protobuf from 'protobufjs/minimal.js'

type Reader = protobuf.Reader

// A protobuf tag is the field number, followed by three bits for the wire type.
export const fieldNumber = (tag: number): number => tag >>> 3
export const wireType = (tag: number): number => tag & 7

/** Reads a Quantity, a message whose field 1 is its text. */
export function readQuantity(parent: Reader): string {
  return String(readFieldsByNumber(parent, (inner) => inner.string())[1] ?? '0')
}

/** Reads a nested message whose fields all have the same type, and returns the values by field number. */
function readFieldsByNumber(parent: Reader, read: (reader: Reader) => Json): { [number: number]: Json } {
  const reader = protobuf.Reader.create(parent.bytes())
  const valuesByNumber: { [number: number]: Json } = {}
  while (reader.pos < reader.len) valuesByNumber[fieldNumber(reader.uint32())] = read(reader)
  return valuesByNumber
}

/** Reads a timestamp, whose fields are 1 (seconds) and 2 (nanoseconds). An empty message is an unset time. */
export function readTime(reader: Reader, kind: 'Time' | 'MicroTime'): Json {
  let seconds = 0
  let nanos = 0
  let isSet = false
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    isSet = true
    if (fieldNumber(tag) === 1) seconds = Number(reader.int64())
    else if (fieldNumber(tag) === 2) nanos = reader.int32()
    else reader.skipType(wireType(tag))
  }
  if (!isSet) return null
  // Keep `YYYY-MM-DDTHH:MM:SS`, without the milliseconds and the `Z`.
  const text = new Date(seconds * 1000).toISOString().slice(0, 19)
  return kind === 'MicroTime' ? `${text}.${String(Math.floor(nanos / 1000)).padStart(6, '0')}Z` : `${text}Z`
}

/** Reads an IntOrString, whose fields are 1 (the type, where 1 means string), 2 (the number) and 3 (the string). */
export function readIntOrString(reader: Reader): Json {
  let isText = false
  let number = 0
  let text = ''
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (fieldNumber(tag) === 1) isText = reader.int32() === 1
    else if (fieldNumber(tag) === 2) number = reader.int32()
    else if (fieldNumber(tag) === 3) text = reader.string()
    else reader.skipType(wireType(tag))
  }
  return isText ? text : number
}

/** Reads a message whose field 1 contains JSON text, such as `RawExtension` or `FieldsV1`. */
export function readJson(parent: Reader): Json {
  const reader = protobuf.Reader.create(parent.bytes())
  let value: Json = null
  while (reader.pos < reader.len) {
    const tag = reader.uint32()
    if (fieldNumber(tag) === 1) value = JSON.parse(Buffer.from(reader.bytes()).toString('utf8')) as Json
    else reader.skipType(wireType(tag))
  }
  return value
}
