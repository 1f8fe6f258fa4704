// Handles the requests that create, update, patch or delete objects. Each handler parses the options and the body,
// calls the implementation in verbs/, and returns the response. `handleResource` calls them once it has checked that
// the verb is allowed.

import { type ApiObject, storageKey } from '@kubewire/kube-model/internal/api'
import { notFound } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { decodeBody } from '../request/decode-body.ts'
import { parseListOptions } from '../request/list-options.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ResourceRoute } from '../request/route.ts'
import { type DeleteOptions, parseDeleteOptions, parseWriteOptions } from '../request/write-options.ts'
import type { ServerState } from '../server-state.ts'
import { type ApiResponse, objectResponse } from '../verbs/api-response.ts'
import { applyObject } from '../verbs/apply.ts'
import { createObject, type WriteRequest } from '../verbs/create.ts'
import { deleteObject } from '../verbs/delete.ts'
import { listObjects } from '../verbs/list.ts'
import { parsePatchMediaType, patchObject, serverSideApplyMediaType } from '../verbs/patch.ts'
import { requireObject } from '../verbs/require-object.ts'
import { parseSelection } from '../verbs/selection.ts'
import { updateObject } from '../verbs/update.ts'
import { checkNameMatchesUrl } from '../verbs/url-name.ts'
import { parseDeleteOptionsBody } from './options-body.ts'

export async function handleCreate(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  apiKind: ApiKind,
): Promise<ApiResponse> {
  const options = parseWriteOptions(request.query, 'CreateOptions', request.userAgent)
  const { object, warnings } = decodeBody(
    await request.readBody(),
    request.contentType,
    apiKind,
    options.fieldValidation,
  )
  // A review, such as TokenReview, is answered without being stored.
  if (apiKind.answerReview)
    return objectResponse(201, apiKind, apiKind.answerReview(object as ApiObject, request.user, state), warnings)
  const created = createObject(state, apiKind, object, toWriteRequest(request, route, options))
  return objectResponse(201, apiKind, created, [...warnings, ...(apiKind.strategy.warningsFor?.(created) ?? [])])
}

/** Handles a PUT of an object, or of a subresource that is part of it, such as `status`. */
export async function handleUpdate(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  apiKind: ApiKind,
): Promise<ApiResponse> {
  const { subresource } = route
  const options = parseWriteOptions(request.query, 'UpdateOptions', request.userAgent)
  const { object, warnings } = decodeBody(
    await request.readBody(),
    request.contentType,
    apiKind,
    options.fieldValidation,
  )
  checkNameMatchesUrl(object, route.name)
  const write = toWriteRequest(request, route, options)
  const stored = state.storage.collection(apiKind.collectionName).get(storageKey(route.namespace, route.name))
  if (!stored && apiKind.isCreatedByPut && subresource === '')
    return objectResponse(201, apiKind, createObject(state, apiKind, object, write), warnings)
  if (!stored) throw notFound(apiKind, route.name)
  const updated = updateObject(state, apiKind, apiKind.fromStorage(stored), object, write, {
    subresource,
    isPatch: false,
  })
  return objectResponse(200, apiKind, updated, [...warnings, ...(apiKind.strategy.warningsFor?.(updated) ?? [])])
}

export async function handlePatch(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  apiKind: ApiKind,
): Promise<ApiResponse> {
  const { subresource } = route
  const mediaType = parsePatchMediaType(request.contentType, apiKind)
  const isApply = mediaType === serverSideApplyMediaType
  const options = parseWriteOptions(request.query, 'PatchOptions', request.userAgent, isApply)
  const body = await request.readBody()
  const write = toWriteRequest(request, route, options)
  // Server-side apply is the only type of patch that can create the object.
  if (isApply) {
    const applied = applyObject(state, apiKind, body, write, { ...options, subresource })
    return objectResponse(applied.isCreated ? 201 : 200, apiKind, applied.object, applied.warnings)
  }
  const current = requireObject(state, apiKind, route)
  const { object, warnings } = patchObject(current, body, mediaType, apiKind, options)
  checkNameMatchesUrl(object, route.name)
  const updated = updateObject(state, apiKind, current, object, write, { subresource, isPatch: true })
  return objectResponse(200, apiKind, updated, [...warnings, ...(apiKind.strategy.warningsFor?.(updated) ?? [])])
}

export async function handleDelete(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  apiKind: ApiKind,
): Promise<ApiResponse> {
  const options = await readDeleteOptions(request)
  const object = requireObject(state, apiKind, route)
  return { kind: 'document', status: 200, document: deleteObject(state, apiKind, object, options) }
}

export async function handleDeleteCollection(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  apiKind: ApiKind,
): Promise<ApiResponse> {
  const options = await readDeleteOptions(request)
  const isLegacyWatch = false
  const listOptions = parseListOptions(request.query, isLegacyWatch)
  const selection = parseSelection(apiKind, route, listOptions.labelSelector, listOptions.fieldSelector)
  const list = await listObjects(state, apiKind, selection, listOptions)
  for (const object of list.items) deleteObject(state, apiKind, object, options)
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
