// The errors that decode-json.ts throws for a value that does not fit its field. They are worded as Go's JSON decoder
// words them, so that they match those of kube-apiserver. In a `FieldType`, `message` means a Go struct.

import type { FieldType, Json } from '@kubewire/kube-model/internal/api'

/** Thrown for a value of the wrong type, or an invalid integer, time or base64 text. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError'
}

/** Where a value is, for error messages. */
export interface FieldPosition {
  /** The Go type name of the whole object, such as `Service`. */
  readonly rootTypeName: string
  /** The field path, such as `spec.ports[0].port`. It is empty for the object itself. */
  readonly path: string
}

export function wrongTypeError(value: Json, position: FieldPosition, type: FieldType): DecodeError {
  const actualType = jsonTypeName(value)
  return new DecodeError(
    `json: cannot unmarshal ${actualType} into Go struct field ${fieldName(position)} of type ${goType(type)}`,
  )
}

/** Creates the error for a number that is fractional, or out of range for the field's integer type. */
export function invalidIntegerError(value: number, position: FieldPosition, type: FieldType): DecodeError {
  return new DecodeError(
    `json: cannot unmarshal number ${value} into Go struct field ${fieldName(position)} of type ${goType(type)}`,
  )
}

/** Returns the name that Go's JSON decoder uses for the type of a value that is not null. */
function jsonTypeName(value: Json): string {
  if (Array.isArray(value)) return 'array'
  return typeof value === 'boolean' ? 'bool' : typeof value
}

/**
 * Returns the field as these errors name it: the type and the path without list indexes, as in `Service.spec.ports`.
 */
function fieldName({ rootTypeName, path }: FieldPosition): string {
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
