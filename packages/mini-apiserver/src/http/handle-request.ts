// Authorizes an authenticated request and routes it to a resource handler or a non-resource path.

import { ApiStatusError, forbidden, resourceDetails } from '../api-status.ts'
import { handleNonResourcePath } from '../discovery/handle-plain.ts'
import type { ApiRequest } from '../request/request.ts'
import { parseRoute, type ResourceRoute } from '../request/route.ts'
import type { ServerState } from '../server-state.ts'
import { mayReadPath, mayUseResource } from '../users.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import { handleResource, verbOf } from './handle-resource.ts'

/**
 * Returns the response to a request. An `ApiStatusError` becomes a `Status` response; any other exception is a bug and
 * is rethrown.
 */
export async function handleRequest(state: ServerState, request: ApiRequest): Promise<ApiResponse> {
  try {
    return await authorizeAndRoute(state, request)
  } catch (error) {
    if (error instanceof ApiStatusError) return statusResponse(error)
    throw error
  }
}

/** Converts an error to a response with its `Status` document. */
export function statusResponse(error: ApiStatusError): Extract<ApiResponse, { kind: 'document' }> {
  return { kind: 'document', status: error.code, document: error.status, headers: error.headers }
}

/** Creates the 401 error. */
export function unauthorized(): ApiStatusError {
  return new ApiStatusError({ code: 401, reason: 'Unauthorized', message: 'Unauthorized' })
}

async function authorizeAndRoute(state: ServerState, request: ApiRequest): Promise<ApiResponse> {
  const parsedRoute = parseRoute(request.path)
  // A `plain` route is a non-resource path.
  if (parsedRoute.kind === 'plain') {
    if (!mayReadPath(request.user, parsedRoute.path)) throw forbiddenPathError(request)
    return handleNonResourcePath(state, request, parsedRoute.path)
  }
  const verb = verbOf(request.method, parsedRoute, request.query)
  if (!mayUseResource(request.user, verb, parsedRoute.plural)) throw forbiddenResourceError(request, parsedRoute, verb)
  // An unknown API group is answered like an unknown path, in plain text instead of with a `Status`.
  if (parsedRoute.group !== '' && !state.kinds.hasGroup(parsedRoute.group)) return pathNotFound()
  return handleResource(state, request, parsedRoute)
}

/** Returns the plain-text 404 response for an unknown path. */
function pathNotFound(): ApiResponse {
  return { kind: 'text', status: 404, text: '404 page not found\n', headers: { 'x-content-type-options': 'nosniff' } }
}

function forbiddenPathError({ user, method, path }: ApiRequest): ApiStatusError {
  const verb = method === 'GET' ? 'get' : method.toLowerCase()
  const message = `forbidden: User ${JSON.stringify(user.name)} cannot ${verb} path ${JSON.stringify(path)}`
  return new ApiStatusError({ code: 403, reason: 'Forbidden', message, details: {} })
}

function forbiddenResourceError({ user }: ApiRequest, parsedRoute: ResourceRoute, verb: string): ApiStatusError {
  const { group, plural, name, namespace, subresource } = parsedRoute
  const resource = subresource === '' ? plural : `${plural}/${subresource}`
  const scope = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`
  const explanation = `User "${user.name}" cannot ${verb} resource "${resource}" in API group "${group}" ${scope}`
  // The error names the resource by its group and plural, so `kind` is not needed.
  const names = { group, plural, kind: '' }
  const error = forbidden(names, name, explanation)
  error.status['details'] = resourceDetails(names, name)
  return error
}
