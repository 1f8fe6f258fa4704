// Looks up kinds and writes objects without an HTTP request. It serves the loading of manifest files, and the methods
// that tests call on an in-process server, such as `server.apply` and `server.put`.

import type { KubeObject } from '@kubewire/kube-model'
import { type ApiObject, isObject, type JsonObject, storageKey, storageKeyOf } from '@kubewire/kube-model/internal/api'
import type { ApiKind } from './kinds/define-kind.ts'
import { decodeParsedObject } from './request/decode-body.ts'
import type { ServerState } from './server-state.ts'
import { createObject, type WriteRequest } from './verbs/create.ts'
import { updateObject } from './verbs/update.ts'

/** Thrown when the server does not serve the requested kind. */
export class UnknownKindError extends Error {
  override readonly name = 'UnknownKindError'
}

/** Returns the served kind for an object's `apiVersion` and `kind`, or throws `UnknownKindError`. */
export function requireKindOfObject(state: ServerState, { apiVersion = 'v1', kind = '' }: KubeObject): ApiKind {
  const found = state.kinds.findByKind(apiVersion, kind)
  if (found) return found
  // Suggest another served version of the same group and kind. A core `apiVersion` such as `v1` has no group before a
  // slash, so it gets no suggestion.
  const otherVersion = state.kinds
    .all()
    .find((candidate) => candidate.kind === kind && candidate.group === apiVersion.split('/').at(-2))
  const hint = otherVersion === undefined ? '' : ` (use version ${otherVersion.version})`
  throw new UnknownKindError(`no kind ${JSON.stringify(kind)} in ${JSON.stringify(apiVersion)} is served here${hint}`)
}

/** Finds a kind by its name or plural, such as `Service` or `services`, or throws `UnknownKindError`. */
export function requireKindNamed(state: ServerState, name: string): ApiKind {
  const found = state.kinds.all().find(({ kind, plural }) => kind === name || plural === name)
  if (!found) throw new UnknownKindError(`no kind ${JSON.stringify(name)} is served here`)
  return found
}

/**
 * Returns the namespace and name under which an object is stored. The namespace defaults to `default`, and is empty for
 * cluster-scoped kinds.
 */
export function storedNameOf(
  kind: ApiKind,
  { metadata }: KubeObject,
): { readonly namespace: string; readonly name: string } {
  return { namespace: kind.isNamespaced ? (metadata?.namespace ?? 'default') : '', name: metadata?.name ?? '' }
}

/**
 * Creates or replaces an object as the administrator. Unlike an API request, it also creates a missing namespace,
 * writes the object's status, and accepts cluster IPs and node ports outside the server's ranges.
 *
 * @throws ApiStatusError if the API would reject the object, UnknownKindError if its kind is not served
 */
export function applyDirectly(state: ServerState, manifest: KubeObject): void {
  const kind = requireKindOfObject(state, manifest)
  // The JSON round trip copies the caller's object and drops its `undefined` fields.
  const raw = JSON.parse(JSON.stringify(manifest)) as JsonObject
  const object = decodeLeniently(raw, kind)
  const metadata = isObject(object['metadata']) ? object['metadata'] : {}
  // A manifest exported from another cluster has these fields, and they would conflict with the stored object.
  delete metadata['resourceVersion']
  delete metadata['uid']
  delete metadata['managedFields']
  const { namespace, name } = storedNameOf(kind, manifest)
  const request: WriteRequest = {
    namespace,
    name,
    user: 'admin',
    fieldManager: 'mini-apiserver',
    isDryRun: false,
    allowsOutOfRange: true,
  }
  if (namespace !== '' && !state.storage.collection('namespaces').get(namespace)) {
    applyDirectly(state, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
  }
  const old = state.storage.collection(kind.collectionName).get(storageKey(namespace, name))
  // `isPatch` lets the update omit the resourceVersion, which some kinds require in a PUT.
  const written = old
    ? updateObject(state, kind, kind.fromStorage(old), object, request, { subresource: '', isPatch: true })
    : createObject(state, kind, object, request)
  writeStatus(state, kind, written, raw, request)
}

/**
 * Merges the manifest's `status` into the stored object, because a create or update usually ignores it. Namespaces are
 * skipped, since the server manages their phase.
 */
function writeStatus(
  state: ServerState,
  kind: ApiKind,
  written: ApiObject,
  raw: JsonObject,
  request: WriteRequest,
): void {
  const hasStatus = kind.subresources.some(({ name }) => name === 'status')
  const manifestStatus = raw['status']
  if (!hasStatus || kind.collectionName === 'namespaces') return
  if (!isObject(manifestStatus) || Object.keys(manifestStatus).length === 0) return
  const latest = state.storage.collection(kind.collectionName).get(storageKeyOf(kind.toStorage(written)))
  // The write may have deleted the object, by removing its last finalizer while it was terminating.
  if (!latest) return
  const current = kind.fromStorage(latest)
  const storedStatus = { ...(isObject(current['status']) ? current['status'] : {}) }
  // A stored `podIP` would take precedence over the manifest's `podIPs`.
  if (kind.collectionName === 'pods' && 'podIPs' in manifestStatus) delete storedStatus['podIP']
  const withMergedStatus = { ...current, status: { ...storedStatus, ...manifestStatus } }
  updateObject(state, kind, current, decodeLeniently(withMergedStatus, kind), request, {
    subresource: 'status',
    isPatch: true,
  })
}

/** Decodes an object as with `fieldValidation=Ignore`, which drops unknown fields silently. */
function decodeLeniently(raw: JsonObject, kind: ApiKind): JsonObject {
  // `[]` is the list of duplicate fields, which an already parsed object cannot have.
  return decodeParsedObject(raw, [], kind, 'Ignore').object
}

/** Stores an object without validation or defaults, and only assigns its resourceVersion. Throws `UnknownKindError`. */
export function putUnchecked(state: ServerState, manifest: KubeObject): void {
  const kind = requireKindOfObject(state, manifest)
  state.storage.put(kind.collectionName, kind.toStorage(JSON.parse(JSON.stringify(manifest)) as ApiObject))
}
