// Whether an object from a file has the shape of its type: every field that has not, with its path. Never throws.
// The server words the first misfit as Go's decoder does (`decode-json.ts`); this is for those who read files.

import { printFieldPath } from '../decode/field-path.ts'
import { nearestWord } from '../nearest-word.ts'
import { type Decoded, decodeFields, decodeNetworkObject } from './decode-fields.ts'
import type { Json, JsonObject } from './json.ts'
import { messageOf } from './message.ts'
import type { FieldType } from './parse-table.ts'

/** A value of the wrong JSON type. */
export interface Misfit {
  /** `spec.ports[0].port`. */
  readonly path: string
  /** `a list`, `an integer`. */
  readonly expected: string
  readonly found: Json
}

/** A field that the type does not have. The server drops it, or rejects the object under strict field validation. */
export interface UnknownField {
  /** `spec.selektor`. */
  readonly path: string
  /** The field of the type that is nearest, if one is near. */
  readonly meant?: string
}

/** An object whose shape was checked. */
export interface CheckedShape {
  /** The object without its null fields, which the API takes as absent; unknown fields are kept. */
  readonly object: JsonObject
  readonly misfits: readonly Misfit[]
  readonly unknown: readonly UnknownField[]
}

/**
 * Checks the fields of a type, all the way down.
 *
 * @param typeName - as in the field tables, `core.Service`
 */
export function checkShape(value: JsonObject, typeName: string): CheckedShape {
  return shapeOf(decodeFields(value, typeName, { messageOf, isAsStored: false }))
}

/** As `checkShape`, but the kinds that the generators read come out as they do there. */
export function checkStoredShape(value: JsonObject, typeName: string): CheckedShape {
  const decoded = decodeNetworkObject(value)
  return decoded === undefined ? checkShape(value, typeName) : shapeOf(decoded)
}

function shapeOf({ object, misfits, unknown }: Decoded): CheckedShape {
  return {
    object,
    misfits: misfits.map(({ steps, key, type, value }) => ({
      path: printFieldPath(steps) + (key === undefined ? '' : `[${JSON.stringify(key)}]`),
      expected: expectedOf(type),
      found: value,
    })),
    unknown: unknown
      .filter(({ value }) => value !== null)
      .map(({ steps, name, known }) => {
        const meant = nearestWord(name, [...known.keys()])
        return { path: printFieldPath([...steps, name]), ...(meant === undefined ? {} : { meant }) }
      }),
  }
}

function expectedOf(type: FieldType): string {
  switch (type.kind) {
    case 'list':
      return 'a list'
    case 'map':
    case 'message':
    case 'Fields':
      return 'an object'
    case 'bool':
      return 'true or false'
    case 'int':
    case 'long':
      return 'an integer'
    case 'double':
      return 'a number'
    case 'Quantity':
      return 'a quantity'
    case 'IntOrString':
      return 'an integer or a string'
    default:
      return 'a string'
  }
}
