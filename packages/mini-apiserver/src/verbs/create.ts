// Creates an object: assigns its metadata, fills in defaults, validates it, allocates a Service's cluster IPs and node
// ports, and stores it. This serves a POST, a PUT or server-side apply of a missing object, the controllers and the
// manifest loader.

import {
  type ApiObject,
  copyJson,
  type JsonObject,
  printApiTimestamp,
  storageKeyOf,
  validateMeta,
} from '@kubewire/kube-model/internal/api'
import { alreadyExists, forbidden, internalError, invalidObject, notFound } from '../api-status.ts'
import { registerKindsIfCrd } from '../custom/define-custom-kinds.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { managedFieldsAfterCreate } from '../patch/managed-fields.ts'
import { createWriteContext, generateRandomName, makeUid, type ServerState } from '../server-state.ts'
import { copyNameAndNamespaceFromUrl } from './url-name.ts'

/** The target, user and options of a write. */
export interface WriteRequest {
  readonly namespace: string
  /** The name in the URL, or `''` for a POST to a collection. */
  readonly name: string
  readonly user: string
  /** The field manager to record in `metadata.managedFields`. */
  readonly fieldManager: string
  readonly isDryRun: boolean
  /** Accepts cluster IPs and node ports outside the server's ranges, for manifests written for another cluster. */
  readonly allowsOutOfRange?: boolean
  /** The managed fields that server-side apply has computed. Without them, `fieldManager` owns the object's fields. */
  readonly managedFields?: readonly JsonObject[]
}

/**
 * Creates an object from a decoded body.
 *
 * @returns the created object in the kind's API version; it has no resourceVersion after a dry run
 * @throws ApiStatusError
 */
export function createObject(state: ServerState, kind: ApiKind, body: JsonObject, request: WriteRequest): ApiObject {
  const object = copyJson(body) as ApiObject
  initializeMetadata(state, kind, object, request)
  const name = object.metadata.name ?? ''
  const context = createWriteContext(state, request)
  kind.strategy.setDefaults?.(object, context)
  // Compute the managed fields now, so that the fields that later steps add have no owner.
  const managedFields =
    request.managedFields ?? managedFieldsAfterCreate(object, kind, request.fieldManager, context.nowMs)
  // A client normally cannot set the status on create. A kind with its own `prepareCreate` decides that for itself.
  if (kind.strategy.prepareCreate) kind.strategy.prepareCreate(object, context)
  else if (kind.subresources.some((subresource) => subresource.name === 'status')) resetStatus(object, kind)
  const causes = [...validateMeta(object, kind), ...(kind.strategy.validate?.(object, context) ?? [])]
  if (causes.length > 0) throw invalidObject(kind.kindInErrors ?? kind, name, causes)
  const key = storageKeyOf(kind.toStorage(object))
  const exists = state.storage.collection(kind.collectionName).get(key) !== undefined
  if (exists) throw alreadyExists(kind, name)
  const allocationErrors = kind.strategy.allocate?.(object, context) ?? []
  if (allocationErrors.length > 0) throw invalidObject(kind.kindInErrors ?? kind, name, allocationErrors)
  if (managedFields.length > 0) object.metadata.managedFields = [...managedFields]
  const normalized = inGoFieldOrder(object, kind)
  if (request.isDryRun) return normalized
  const written = kind.fromStorage(state.storage.put(kind.collectionName, kind.toStorage(normalized)))
  // If the object is a CRD, start serving its kinds.
  registerKindsIfCrd(state, written)
  return written
}

/** Checks the metadata that the client sent, generates a name if needed, and assigns the metadata of a new object. */
function initializeMetadata(state: ServerState, kind: ApiKind, object: ApiObject, request: WriteRequest): void {
  object.metadata ??= {}
  const { metadata } = object
  copyNameAndNamespaceFromUrl(object, kind, request)
  checkNamespace(state, kind, metadata.name ?? '', request.namespace)
  if ((metadata.resourceVersion ?? '') !== '') {
    throw internalError('resourceVersion should not be set on objects to be created')
  }
  if (!metadata.name && metadata.generateName) metadata.name = generateRandomName(metadata.generateName, state.random)
  object.metadata = newMetadata(state, kind, object, request)
}

/**
 * Returns the object as kube-apiserver would serialize it: with its fields in the order of the kind's Go struct, and
 * without empty optional fields. Decoding the object again does both.
 */
export function inGoFieldOrder(object: ApiObject, kind: ApiKind): ApiObject {
  // A custom kind has no Go type.
  if (kind.goTypeName === undefined) return object
  const { kind: kindName, apiVersion } = object
  return { kind: kindName, apiVersion, ...kind.decode(object).object } as ApiObject
}

/** Replaces the status that the client sent with the kind's empty status. */
function resetStatus(object: ApiObject, kind: ApiKind): void {
  const status = kind.emptyBody['status']
  if (status === undefined) delete object['status']
  else object['status'] = copyJson(status)
}

/** Throws if the namespace does not exist (404) or is terminating (403). */
function checkNamespace(state: ServerState, kind: ApiKind, name: string, namespace: string): void {
  if (!kind.isNamespaced) return
  const storedNamespace = state.storage.collection('namespaces').get(namespace)
  if (!storedNamespace) {
    throw notFound({ group: '', plural: 'namespaces', kind: 'Namespace' }, namespace)
  }
  if (storedNamespace.metadata.deletionTimestamp === undefined) return
  const why = `namespace ${namespace} is being terminated`
  throw forbidden(kind, name, `unable to create new content in namespace ${namespace} because it is being terminated`, [
    { reason: 'NamespaceTerminating', message: why, field: 'metadata.namespace' },
  ])
}

/** Returns the metadata of a new object: the fields that a client may set, plus a new uid and creation time. */
function newMetadata(
  state: ServerState,
  kind: ApiKind,
  { metadata }: ApiObject,
  { namespace }: WriteRequest,
): ApiObject['metadata'] {
  const { name, generateName, labels, annotations, ownerReferences, finalizers } = metadata
  // COMPAT: for a kind that does not track generations, kube-apiserver keeps the value that the client sent.
  const generation = kind.hasGeneration ? 1 : metadata.generation
  return {
    ...(name ? { name } : {}),
    ...(generateName ? { generateName } : {}),
    ...(kind.isNamespaced ? { namespace } : {}),
    uid: makeUid(state.random),
    ...(generation === undefined ? {} : { generation }),
    creationTimestamp: printApiTimestamp(state.clock.nowMs()),
    ...(labels ? { labels } : {}),
    ...(annotations ? { annotations } : {}),
    ...(ownerReferences ? { ownerReferences } : {}),
    ...(finalizers ? { finalizers } : {}),
  }
}
