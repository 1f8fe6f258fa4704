// Makes the server serve the custom resources of a CustomResourceDefinition (CRD). Each served version becomes an
// `ApiKind`, which tells the request handlers how to decode, validate and print its objects. All versions store their
// objects in one collection. The handlers call the two exported functions after writing or deleting any object.

import {
  type ApiObject,
  isObject,
  type Json,
  type JsonObject,
  objectAt,
  objectsAt,
  textAt,
  textsAt,
} from '@kubewire/kube-model/internal/api'
import { type ApiKind, allVerbs, type Subresource, statusSubresource } from '../kinds/define-kind.ts'
import { type DecodedObject, decodeAsGoType } from '../schema/decode-json.ts'
import type { ServerState } from '../server-state.ts'
import { printerColumnsOf, selectableFieldsOf } from './json-path-fields.ts'
import { fillDefaults, type OpenApiSchema, pruneUnknownFields } from './structural-schema.ts'
import { validateSchema } from './validate-schema.ts'

/** Starts serving the kinds of a CRD, or updates them. Does nothing if `object` is not a CRD. */
export function registerKindsIfCrd(state: ServerState, object: ApiObject): void {
  if (object.kind !== 'CustomResourceDefinition') return
  const kinds = buildCustomKinds(object)
  // `collection` creates a collection on first use, and a watch cannot start from before that. Create it now, so that
  // clients can watch from the resourceVersion of the CRD.
  for (const { collectionName } of kinds) state.storage.collection(collectionName)
  state.kinds.setCustomKinds(object.metadata.name ?? '', kinds)
}

/** Stops serving the kinds of a CRD and deletes their objects. Does nothing if `object` is not a CRD. */
export function removeKindsIfCrd(state: ServerState, object: ApiObject): void {
  if (object.kind !== 'CustomResourceDefinition') return
  for (const { collectionName } of buildCustomKinds(object)) state.storage.dropCollection(collectionName)
  state.kinds.setCustomKinds(object.metadata.name ?? '', [])
}

function buildCustomKinds(crd: ApiObject): ApiKind[] {
  const spec = objectAt(crd, 'spec')
  return objectsAt(spec, 'versions')
    .filter((version) => version['served'] === true)
    .map((version) => buildCustomKind(spec, version))
}

function buildCustomKind(spec: JsonObject, version: JsonObject): ApiKind {
  const names = objectAt(spec, 'names')
  const group = textAt(spec, 'group')
  const plural = textAt(names, 'plural')
  const schema = objectAt(objectAt(version, 'schema'), 'openAPIV3Schema')
  const apiVersion = `${group}/${textAt(version, 'name')}`
  return {
    group,
    version: textAt(version, 'name'),
    kind: textAt(names, 'kind'),
    listKind: textAt(names, 'listKind'),
    plural,
    singular: textAt(names, 'singular'),
    shortNames: textsAt(names, 'shortNames'),
    categories: textsAt(names, 'categories'),
    isNamespaced: textAt(spec, 'scope') !== 'Cluster',
    verbs: allVerbs,
    subresources: subresourcesOf(objectAt(version, 'subresources')),
    collectionName: `${plural}.${group}`,
    // Only built-in kinds have a Go type to name here.
    goTypeName: undefined,
    decode: (raw) => decodeCustom(raw, schema),
    // An object is stored in the version in which it was written, and converted when it is read.
    fromStorage: (object) => (object.apiVersion === apiVersion ? object : withApiVersion(object, apiVersion)),
    toStorage: (object) => object,
    selectableFields: selectableFieldsOf(version),
    // Of kube-apiserver's two errors for an unsupported field selector, `own` selects "field label not supported".
    selectorErrorStyle: 'own',
    isNamespaceSelectable: true,
    columns: printerColumnsOf(version),
    isCreatedByPut: false,
    requiresResourceVersion: true,
    deleteReturnsObject: false,
    hasGeneration: true,
    // Unlike a built-in kind, a custom kind has no `spec` or `status` that is present even in an empty object.
    emptyBody: {},
    isCustom: true,
    schema,
    strategy: {
      setDefaults: (object) => fillDefaults(object, schema),
      // A status write also checks all fields but the metadata. `''` is the root's field path, for error messages.
      validate: (object) => validateSchema(withoutMeta(object), schema, ''),
      validateStatus: (object) => validateSchema(withoutMeta(object), schema, ''),
    },
  }
}

const convertedObjects = new WeakMap<ApiObject, Map<string, ApiObject>>()

/**
 * Returns the object with another `apiVersion`, which is the only conversion between versions. The result is cached.
 */
function withApiVersion(object: ApiObject, apiVersion: string): ApiObject {
  const byVersion = convertedObjects.get(object) ?? new Map<string, ApiObject>()
  convertedObjects.set(object, byVersion)
  const converted = byVersion.get(apiVersion) ?? Object.freeze({ ...object, apiVersion })
  byVersion.set(apiVersion, converted)
  return converted
}

/**
 * Decodes a custom object. `metadata` is decoded like that of a built-in kind, and the other fields are pruned by the
 * CRD's schema.
 */
function decodeCustom(raw: JsonObject, schema: OpenApiSchema): DecodedObject {
  const { kind: _kind, apiVersion: _version, metadata = {}, ...rest } = raw
  // Any built-in type would do here, because only its `metadata` field is used.
  const decoded = decodeAsGoType({ metadata }, 'apiext.CustomResourceDefinition')
  const unknownFields = decoded.unknownFields.filter((path) => path.startsWith('metadata.'))
  const prunedPaths: string[] = []
  const body = pruneUnknownFields(rest, schema, '', prunedPaths)
  const object: JsonObject = { metadata: objectAt(decoded.object, 'metadata'), ...(isObject(body) ? body : {}) }
  return { object, unknownFields: [...unknownFields, ...prunedPaths] }
}

function withoutMeta({ kind: _kind, apiVersion: _version, metadata: _metadata, ...rest }: ApiObject): Json {
  return rest
}

function subresourcesOf(declared: JsonObject): Subresource[] {
  const scale: Subresource = {
    name: 'scale',
    verbs: ['get', 'patch', 'update'],
    responseKind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
    scalePaths: objectAt(declared, 'scale'),
  }
  return [...(isObject(declared['status']) ? [statusSubresource] : []), ...(isObject(declared['scale']) ? [scale] : [])]
}
