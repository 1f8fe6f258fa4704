// Handles requests for API resources, such as `GET /api/v1/namespaces/default/pods`. It finds the kind, checks that the
// verb is allowed, and calls the implementation in verbs/ or subresources/.

import { type ApiObject, forbiddenField, storageKey } from '@kubewire/kube-model/internal/api'
import { internalError, invalidObject, methodNotAllowed, notFound, resourceNotServed } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { decodeBody } from '../request/decode-body.ts'
import { parseBooleanParameter, parseListOptions } from '../request/list-options.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ResourceRoute } from '../request/route.ts'
import { type DeleteOptions, parseDeleteOptions, parseWriteOptions } from '../request/write-options.ts'
import type { ServerState } from '../server-state.ts'
import { findSubresourceHandler } from '../subresources/registry.ts'
import { type ApiResponse, warningHeaders } from '../verbs/api-response.ts'
import { applyObject } from '../verbs/apply.ts'
import { checkNameMatchesUrl, createObject, type WriteRequest } from '../verbs/create.ts'
import { deleteObject } from '../verbs/delete.ts'
import { listObjects, waitForVersion } from '../verbs/list.ts'
import { parsePatchMediaType, patchObject, serverSideApplyMediaType } from '../verbs/patch.ts'
import { requireObject } from '../verbs/require-object.ts'
import { parseSelection } from '../verbs/selection.ts'
import { updateObject } from '../verbs/update.ts'
import { watchObjects } from '../verbs/watch.ts'
import { parseDeleteOptionsBody } from './options-body.ts'

/** Returns the Kubernetes verb of a request, such as `list` or `deletecollection`. */
export function verbOf(method: string, route: ResourceRoute, query: URLSearchParams): string {
  const isCollection = route.name === ''
  switch (method) {
    case 'GET': {
      // The deprecated form of a watch has `/watch/` in its path, as in `/api/v1/watch/pods`.
      if (route.isLegacyWatch) return 'watch'
      if (!isCollection) return 'get'
      return parseBooleanParameter(query.get('watch')) ? 'watch' : 'list'
    }
    case 'POST':
      return 'create'
    case 'PUT':
      return 'update'
    case 'PATCH':
      return 'patch'
    case 'DELETE':
      return isCollection ? 'deletecollection' : 'delete'
    default:
      return method.toLowerCase()
  }
}

/**
 * Handles a request for an object, a collection or a subresource. Failures are thrown as `ApiStatusError`. In the
 * returned value, `kind` is the form of the response, such as `object` or `list`, and `apiKind` is the Kubernetes kind.
 */
export async function handleResource(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
): Promise<ApiResponse> {
  const kind = state.kinds.findByResource(route.group, route.version, route.plural)
  if (!kind) throw resourceNotServed()
  if (!kind.isNamespaced && route.namespace !== '') throw resourceNotServed()
  if (route.subresource !== '') return handleSubresource(state, request, route, kind)
  const verb = verbOf(request.method, route, request.query)
  checkVerbAllowed(kind, route, verb)
  switch (verb) {
    case 'list':
    case 'watch':
      return handleListOrWatch(state, request, route, kind)
    case 'get':
      await waitForRequestedVersion(state, request.query.get('resourceVersion') ?? '')
      return objectResponse(200, kind, requireObject(state, kind, route))
    case 'create':
      return handleCreate(state, request, route, kind)
    case 'update':
      return handleUpdate(state, request, route, kind)
    case 'patch':
      return handlePatch(state, request, route, kind)
    case 'delete':
      return handleDelete(state, request, route, kind)
    default:
      // The only remaining verb is `deletecollection`.
      return handleDeleteCollection(state, request, route, kind)
  }
}

// Checks the `resourceVersion` parameter of a GET, which asks for a state that is not older than that version. If the
// server has not reached the version, this waits for it, and throws a 504 error on timeout.
async function waitForRequestedVersion(state: ServerState, version: string): Promise<void> {
  if (!/^[0-9]*$/.test(version)) {
    const quotedVersion = JSON.stringify(version)
    throw internalError(
      `resourceVersion: Invalid value: ${quotedVersion}: strconv.ParseUint: parsing ${quotedVersion}: invalid syntax`,
    )
  }
  if (Number(version) > state.storage.currentVersion()) await waitForVersion(state, Number(version))
}

/** Throws a 405 error unless the kind supports the verb and the verb fits the path. */
function checkVerbAllowed(kind: ApiKind, route: ResourceRoute, verb: string): void {
  if (!kind.verbs.includes(verb) || !isPathValidForVerb(kind, route, verb)) throw methodNotAllowed()
}

function isPathValidForVerb(kind: ApiKind, { namespace, name }: ResourceRoute, verb: string): boolean {
  const isCollection = name === ''
  const lacksNamespace = kind.isNamespaced && namespace === ''
  switch (verb) {
    case 'watch':
      return true
    case 'list':
      return isCollection
    case 'create':
    case 'deletecollection':
      // A review, such as LocalSubjectAccessReview, may omit the namespace.
      return isCollection && (!lacksNamespace || kind.answerReview !== undefined)
    default:
      return !isCollection && !lacksNamespace
  }
}

async function handleSubresource(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  kind: ApiKind,
): Promise<ApiResponse> {
  const subresource = kind.subresources.find(({ name }) => name === route.subresource)
  if (!subresource) throw resourceNotServed()
  const verb = verbOf(request.method, route, request.query)
  if (!subresource.verbs.includes(verb)) throw methodNotAllowed()
  const handler = findSubresourceHandler(kind, route.subresource)
  if (handler) return handler(state, request, route, kind)
  // A subresource without a handler of its own, such as `status`, is read and written as part of the object.
  if (verb === 'get') return objectResponse(200, kind, requireObject(state, kind, route))
  return verb === 'update' ? handleUpdate(state, request, route, kind) : handlePatch(state, request, route, kind)
}

async function handleListOrWatch(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  kind: ApiKind,
): Promise<ApiResponse> {
  const options = parseListOptions(request.query, route.isLegacyWatch)
  // A server without the WatchList feature rejects the `sendInitialEvents` parameter, even if it is false.
  if (!state.hasWatchList && options.sendsInitialEvents !== undefined) throw watchListDisabledError()
  const selection = parseSelection(kind, route, options.labelSelector, options.fieldSelector)
  if (!options.isWatch) return { kind: 'list', list: await listObjects(state, kind, selection, options) }
  return { kind: 'watch', apiKind: kind, start: (sink) => watchObjects(state, kind, selection, options, sink) }
}

// Returns kube-apiserver's error for `sendInitialEvents` when the WatchList feature gate is off, as in 1.33.
function watchListDisabledError(): Error {
  const detail = 'sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled'
  return invalidObject({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', [forbiddenField('sendInitialEvents', detail)])
}

async function handleCreate(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  kind: ApiKind,
): Promise<ApiResponse> {
  const options = parseWriteOptions(request.query, 'CreateOptions', request.userAgent)
  const { object, warnings } = decodeBody(await request.readBody(), request.contentType, kind, options.fieldValidation)
  // A review, such as TokenReview, is answered without being stored.
  if (kind.answerReview)
    return objectResponse(201, kind, kind.answerReview(object as ApiObject, request.user, state), warnings)
  const created = createObject(state, kind, object, toWriteRequest(request, route, options))
  return objectResponse(201, kind, created, [...warnings, ...(kind.strategy.warningsFor?.(created) ?? [])])
}

/** Handles a PUT of an object, or of a subresource that is part of it, such as `status`. */
async function handleUpdate(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  kind: ApiKind,
): Promise<ApiResponse> {
  const { subresource } = route
  const options = parseWriteOptions(request.query, 'UpdateOptions', request.userAgent)
  const { object, warnings } = decodeBody(await request.readBody(), request.contentType, kind, options.fieldValidation)
  checkNameMatchesUrl(object, route.name)
  const write = toWriteRequest(request, route, options)
  const stored = state.storage.collection(kind.collectionName).get(storageKey(route.namespace, route.name))
  if (!stored && kind.isCreatedByPut && subresource === '')
    return objectResponse(201, kind, createObject(state, kind, object, write), warnings)
  if (!stored) throw notFound(kind, route.name)
  const updated = updateObject(state, kind, kind.fromStorage(stored), object, write, { subresource, isPatch: false })
  return objectResponse(200, kind, updated, [...warnings, ...(kind.strategy.warningsFor?.(updated) ?? [])])
}

async function handlePatch(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  kind: ApiKind,
): Promise<ApiResponse> {
  const { subresource } = route
  const type = parsePatchMediaType(request.contentType, kind)
  const options = parseWriteOptions(request.query, 'PatchOptions', request.userAgent, type === serverSideApplyMediaType)
  const body = await request.readBody()
  const write = toWriteRequest(request, route, options)
  // Server-side apply is the only type of patch that can create the object.
  if (type === serverSideApplyMediaType) {
    const applied = applyObject(state, kind, body, write, { ...options, subresource })
    return objectResponse(applied.isCreated ? 201 : 200, kind, applied.object, applied.warnings)
  }
  const current = requireObject(state, kind, route)
  const { object, warnings } = patchObject(current, body, type, kind, options)
  checkNameMatchesUrl(object, route.name)
  const updated = updateObject(state, kind, current, object, write, { subresource, isPatch: true })
  return objectResponse(200, kind, updated, [...warnings, ...(kind.strategy.warningsFor?.(updated) ?? [])])
}

async function handleDelete(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  kind: ApiKind,
): Promise<ApiResponse> {
  const options = await readDeleteOptions(request)
  const object = requireObject(state, kind, route)
  return { kind: 'document', status: 200, document: deleteObject(state, kind, object, options) }
}

async function handleDeleteCollection(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  kind: ApiKind,
): Promise<ApiResponse> {
  const options = await readDeleteOptions(request)
  const isLegacyWatch = false
  const listOptions = parseListOptions(request.query, isLegacyWatch)
  const selection = parseSelection(kind, route, listOptions.labelSelector, listOptions.fieldSelector)
  const list = await listObjects(state, kind, selection, listOptions)
  for (const object of list.items) deleteObject(state, kind, object, options)
  return { kind: 'list', list }
}

async function readDeleteOptions(request: ApiRequest): Promise<DeleteOptions> {
  return parseDeleteOptions(request.query, parseDeleteOptionsBody(await request.readBody(), request.contentType))
}

function toWriteRequest(
  request: ApiRequest,
  { namespace, name }: ResourceRoute,
  { fieldManager, isDryRun }: { readonly fieldManager: string; readonly isDryRun: boolean },
): WriteRequest {
  return { namespace, name, user: request.user.name, fieldManager, isDryRun }
}

function objectResponse(status: number, kind: ApiKind, object: ApiObject, warnings?: readonly string[]): ApiResponse {
  return { kind: 'object', status, apiKind: kind, object, ...(warnings && { headers: warningHeaders(warnings) }) }
}
