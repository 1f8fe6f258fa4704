// Handles requests for API resources, such as `GET /api/v1/namespaces/default/pods`. It finds the kind, checks that the
// verb is allowed, and serves reads. Writes go to handle-write.ts, and special subresources to subresources/.

import { forbiddenField } from '@kubewire/kube-model/internal/api'
import { invalidObject, methodNotAllowed, resourceNotServed } from '../api-status.ts'
import type { ApiKind } from '../kinds/define-kind.ts'
import { parseBooleanParameter, parseListOptions } from '../request/list-options.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ResourceRoute } from '../request/route.ts'
import type { ServerState } from '../server-state.ts'
import { findSubresourceHandler } from '../subresources/registry.ts'
import { type ApiResponse, objectResponse } from '../verbs/api-response.ts'
import { listObjects } from '../verbs/list.ts'
import { requireObject } from '../verbs/require-object.ts'
import { parseSelection } from '../verbs/selection.ts'
import { waitForRequestedVersion } from '../verbs/wait-for-version.ts'
import { watchObjects } from '../verbs/watch.ts'
import { handleCreate, handleDelete, handleDeleteCollection, handlePatch, handleUpdate } from './handle-write.ts'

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
  const apiKind = state.kinds.findByResource(route.group, route.version, route.plural)
  if (!apiKind) throw resourceNotServed()
  if (!apiKind.isNamespaced && route.namespace !== '') throw resourceNotServed()
  if (route.subresource !== '') return handleSubresource(state, request, route, apiKind)
  const verb = verbOf(request.method, route, request.query)
  checkVerbAllowed(apiKind, route, verb)
  switch (verb) {
    case 'list':
    case 'watch':
      return handleListOrWatch(state, request, route, apiKind)
    case 'get':
      await waitForRequestedVersion(state, request.query.get('resourceVersion') ?? '')
      return objectResponse(200, apiKind, requireObject(state, apiKind, route))
    case 'create':
      return handleCreate(state, request, route, apiKind)
    case 'update':
      return handleUpdate(state, request, route, apiKind)
    case 'patch':
      return handlePatch(state, request, route, apiKind)
    case 'delete':
      return handleDelete(state, request, route, apiKind)
    default:
      // The only remaining verb is `deletecollection`.
      return handleDeleteCollection(state, request, route, apiKind)
  }
}

/** Throws a 405 error unless the kind supports the verb and the verb fits the path. */
function checkVerbAllowed(apiKind: ApiKind, route: ResourceRoute, verb: string): void {
  if (!apiKind.verbs.includes(verb) || !isPathValidForVerb(apiKind, route, verb)) throw methodNotAllowed()
}

function isPathValidForVerb(apiKind: ApiKind, { namespace, name }: ResourceRoute, verb: string): boolean {
  const isCollection = name === ''
  const lacksNamespace = apiKind.isNamespaced && namespace === ''
  switch (verb) {
    case 'watch':
      return true
    case 'list':
      return isCollection
    case 'create':
    case 'deletecollection':
      // A review, such as LocalSubjectAccessReview, may omit the namespace.
      return isCollection && (!lacksNamespace || apiKind.answerReview !== undefined)
    default:
      return !isCollection && !lacksNamespace
  }
}

async function handleSubresource(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  apiKind: ApiKind,
): Promise<ApiResponse> {
  const subresource = apiKind.subresources.find(({ name }) => name === route.subresource)
  if (!subresource) throw resourceNotServed()
  const verb = verbOf(request.method, route, request.query)
  if (!subresource.verbs.includes(verb)) throw methodNotAllowed()
  const handler = findSubresourceHandler(apiKind, route.subresource)
  if (handler) return handler(state, request, route, apiKind)
  // A subresource without a handler of its own, such as `status`, is read and written as part of the object.
  if (verb === 'get') return objectResponse(200, apiKind, requireObject(state, apiKind, route))
  return verb === 'update' ? handleUpdate(state, request, route, apiKind) : handlePatch(state, request, route, apiKind)
}

async function handleListOrWatch(
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  apiKind: ApiKind,
): Promise<ApiResponse> {
  const options = parseListOptions(request.query, route.isLegacyWatch)
  // A server without the WatchList feature rejects the `sendInitialEvents` parameter, even if it is false.
  if (!state.hasWatchList && options.sendsInitialEvents !== undefined) throw watchListDisabledError()
  const selection = parseSelection(apiKind, route, options.labelSelector, options.fieldSelector)
  if (!options.isWatch) return { kind: 'list', list: await listObjects(state, apiKind, selection, options) }
  return { kind: 'watch', apiKind, start: (sink) => watchObjects(state, apiKind, selection, options, sink) }
}

// Returns kube-apiserver's error for `sendInitialEvents` when the WatchList feature gate is off, as in 1.33.
function watchListDisabledError(): Error {
  const detail = 'sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled'
  return invalidObject({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', [forbiddenField('sendInitialEvents', detail)])
}
