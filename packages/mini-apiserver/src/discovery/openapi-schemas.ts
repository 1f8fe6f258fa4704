// Builds the schemas of the OpenAPI v2 and v3 documents. A custom kind uses the schema of its CRD. A built-in kind uses
// the field tables of the kube-model package, which list the fields of each Kubernetes Go struct and, like protobuf,
// call a struct a message. Built-in schemas have no descriptions, because that text belongs to Kubernetes.

import {
  copyJson,
  type FieldSchema,
  type FieldType,
  type JsonObject,
  type MessageSchema,
  objectAt,
  schemaOf,
} from '@kubewire/kube-model/internal/api'
import type { ApiKind } from '../kinds/define-kind.ts'

/**
 * The schema name prefixes that do not follow the pattern `io.k8s.api.<group>.v1`. The key is the first part of a type
 * name, such as `meta` in `meta.ObjectMeta`.
 */
const irregularPrefixes: { readonly [group: string]: string } = {
  admission: 'io.k8s.api.admissionregistration.v1',
  apiext: 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1',
  autoscaling2: 'io.k8s.api.autoscaling.v2',
  meta: 'io.k8s.apimachinery.pkg.apis.meta.v1',
}

/** Converts a type name such as `core.Service` to its schema name, `io.k8s.api.core.v1.Service`. */
function schemaName(typeName: string): string {
  const [group = '', name = ''] = typeName.split('.')
  return `${irregularPrefixes[group] ?? `io.k8s.api.${group}.v1`}.${name}`
}

/** Returns the schema name of a kind. For a custom kind the group is reversed, as in `org.example.v1.Widget`. */
export function kindSchemaName(kind: ApiKind): string {
  if (kind.goTypeName !== undefined) return schemaName(kind.goTypeName)
  return [...kind.group.split('.').reverse(), kind.version, kind.kind].join('.')
}

/**
 * Returns the schemas of the given kinds and of all types that they reference, by name.
 *
 * @param refPrefix - `#/components/schemas/` (v3) or `#/definitions/` (v2)
 */
export function buildSchemas(kinds: readonly ApiKind[], refPrefix: string): JsonObject {
  const schemas: JsonObject = {}
  const addSchemaOfType = (typeName: string): void => {
    const name = schemaName(typeName)
    if (schemas[name] !== undefined) return
    const message = schemaOf(typeName)
    schemas[name] = structSchema(message, refPrefix)
    for (const field of message.fields)
      for (const referencedType of referencedStructNames(field.type)) addSchemaOfType(referencedType)
  }
  for (const kind of kinds) {
    // Only built-in kinds have a `goTypeName`.
    if (kind.goTypeName === undefined) {
      addSchemaOfType('meta.ObjectMeta')
      schemas[kindSchemaName(kind)] = customResourceSchema(kind, refPrefix)
    } else addSchemaOfType(kind.goTypeName)
    const schema = schemas[kindSchemaName(kind)] as JsonObject
    schema['properties'] = {
      apiVersion: { type: 'string' },
      kind: { type: 'string' },
      ...objectAt(schema, 'properties'),
    }
    schema[gvkExtensionKey] = [{ group: kind.group, kind: kind.kind, version: kind.version }]
  }
  return schemas
}

/** The extension that ties a schema or an operation to a kind. */
export const gvkExtensionKey = 'x-kubernetes-group-version-kind'

function structSchema({ fields }: MessageSchema, refPrefix: string): JsonObject {
  const properties = Object.fromEntries(fields.map((field) => [field.name, fieldSchema(field, refPrefix)]))
  // A field is required if it has no `omitempty` in Go (`isAlwaysWritten`), is a plain scalar or a list, and is not a
  // pointer. A struct is not required, because the server fills in a missing one.
  const required = fields
    .filter((field) => field.isAlwaysWritten && isScalarOrList(field.type) && !field.isPointer)
    .map(({ name }) => name)
  return {
    type: 'object',
    ...(fields.length === 0 ? {} : { properties }),
    ...(required.length === 0 ? {} : { required }),
  }
}

function isScalarOrList(type: FieldType): boolean {
  return ['string', 'int', 'long', 'bool', 'list'].includes(type.kind)
}

// Returns the schema of a field, with the extensions that say how it is merged. `mergeKey` identifies the elements of a
// list in a strategic merge patch, and `listMapKeys` in server-side apply. For both, an empty value means that the list
// is merged as a set, and `undefined` that it is replaced.
function fieldSchema(
  { type, mergeKey, retainsKeys, listMapKeys, isAtomic }: FieldSchema,
  refPrefix: string,
): JsonObject {
  const schema = typeSchema(type, refPrefix)
  const strategies = [...(mergeKey === undefined ? [] : ['merge']), ...(retainsKeys ? ['retainKeys'] : [])]
  if (strategies.length > 0) schema['x-kubernetes-patch-strategy'] = strategies.join(',')
  if (mergeKey) schema['x-kubernetes-patch-merge-key'] = mergeKey
  if (isAtomic) schema['x-kubernetes-map-type'] = 'atomic'
  if (listMapKeys !== undefined) schema['x-kubernetes-list-type'] = listMapKeys.length === 0 ? 'set' : 'map'
  if (listMapKeys !== undefined && listMapKeys.length > 0) schema['x-kubernetes-list-map-keys'] = [...listMapKeys]
  return schema
}

function typeSchema(type: FieldType, refPrefix: string): JsonObject {
  switch (type.kind) {
    case 'list':
      return { type: 'array', items: typeSchema(type.elementType, refPrefix) }
    case 'map':
      return { type: 'object', additionalProperties: typeSchema(type.elementType, refPrefix) }
    case 'message': {
      const reference = { $ref: `${refPrefix}${schemaName(type.name)}` }
      // OpenAPI 3 ignores keywords next to a `$ref`, so wrap it in `allOf`.
      return refPrefix.startsWith('#/components') ? { allOf: [reference] } : reference
    }
    case 'int':
      return { type: 'integer', format: 'int32' }
    case 'long':
      return { type: 'integer', format: 'int64' }
    case 'double':
      return { type: 'number', format: 'double' }
    case 'bool':
      return { type: 'boolean' }
    case 'bytes':
      return { type: 'string', format: 'byte' }
    case 'Time':
    case 'MicroTime':
      return { type: 'string', format: 'date-time' }
    case 'IntOrString':
      return { type: 'string', format: 'int-or-string' }
    // `Raw` is arbitrary JSON, and `Fields` is the `fieldsV1` of `metadata.managedFields`.
    case 'Raw':
    case 'Fields':
      return { type: 'object' }
    default:
      return { type: 'string' }
  }
}

/** Returns the name of the struct that a type refers to, directly or through lists and maps, if there is one. */
function referencedStructNames(type: FieldType): string[] {
  if (type.kind === 'message') return [type.name]
  return type.kind === 'list' || type.kind === 'map' ? referencedStructNames(type.elementType) : []
}

function customResourceSchema(kind: ApiKind, refPrefix: string): JsonObject {
  const schema = copyJson(kind.schema ?? {})
  const metadata = typeSchema({ kind: 'message', name: 'meta.ObjectMeta' }, refPrefix)
  return { ...schema, type: 'object', properties: { metadata, ...objectAt(schema, 'properties') } }
}
