// Checks an object from a manifest against the schema of its Kubernetes API type, and reports every value of the wrong
// JSON type and every unknown field, with its path. The schemas are in tables/, and `schemaOf` looks one up by name.
// An invalid field never makes it throw.

import { printFieldPath } from '../decode/field-path.ts'
import { nearestWord } from '../nearest-word.ts'
import { type DecodedFields, decodeFields } from './decode-fields.ts'
import { decodeNetworkObject } from './decode-network-object.ts'
import type { Json, JsonObject } from './json.ts'
import { schemaOf } from './message.ts'
import type { FieldType } from './schema.ts'

/** A value of the wrong JSON type. */
export interface Misfit {
  /** The field path, such as `spec.ports[0].port`. */
  readonly path: string
  /** The expected type, such as `a list` or `an integer`. */
  readonly expected: string
  readonly found: Json
}

/**
 * A field that the type does not have. The API server drops it, or rejects the object under strict field validation.
 */
export interface UnknownField {
  /** The field path, such as `spec.selektor`. */
  readonly path: string
  /** The known field with the most similar name, if this looks like a typo. */
  readonly meant?: string
}

/** The result of `checkShape`. */
export interface CheckedShape {
  /** A copy of the object without its null fields, which the API treats as absent. Unknown fields are kept. */
  readonly object: JsonObject
  /** The values of the wrong JSON type. */
  readonly misfits: readonly Misfit[]
  readonly unknown: readonly UnknownField[]
}

/**
 * Checks an object's fields recursively against an API type.
 *
 * @param typeName - the API group and type, such as `core.Service`
 */
export function checkShape(value: JsonObject, typeName: string): CheckedShape {
  return toCheckedShape(decodeFields(value, typeName, { schemaOf, toStoredForm: false }))
}

/**
 * Like `checkShape`, but a ConfigMap, Secret, Service, EndpointSlice, Ingress or IngressClass is also normalized as an
 * API server would store it, for example without empty optional fields. For these, `value.kind` selects the schema and
 * `typeName` is not used.
 */
export function checkStoredShape(value: JsonObject, typeName: string): CheckedShape {
  const decoded = decodeNetworkObject(value)
  return decoded === undefined ? checkShape(value, typeName) : toCheckedShape(decoded)
}

function toCheckedShape({ object, typeErrors, unknownFields }: DecodedFields): CheckedShape {
  return {
    object,
    misfits: typeErrors.map(({ path, mapKey, expectedType, value }) => ({
      // `mapKey` is set if the value is an entry of a map, as in `metadata.labels["app"]`.
      path: printFieldPath(path) + (mapKey === undefined ? '' : `[${JSON.stringify(mapKey)}]`),
      expected: describeType(expectedType),
      found: value,
    })),
    unknown: unknownFields
      // A null field counts as absent, so it is not reported.
      .filter(({ value }) => value !== null)
      .map(({ parentPath, name, declaredFields }) => {
        const meant = nearestWord(name, [...declaredFields.keys()])
        return { path: printFieldPath([...parentPath, name]), ...(meant === undefined ? {} : { meant }) }
      }),
  }
}

function describeType(type: FieldType): string {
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
