// The entry point for each HTTP request. It applies injected faults (failures that a test asked for, such as delays and
// errors), authenticates the user, calls `handleRequest` and writes the response.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { ApiStatusError, badRequest } from '../api-status.ts'
import type { FaultRule, FaultRules } from '../faults/faults.ts'
import { handleFaultRequest, isFaultPath } from '../faults/handle-fault-request.ts'
import { negotiateResponseFormat, type ResponseFormat } from '../request/negotiate.ts'
import { createApiRequest } from '../request/request.ts'
import type { ServerState } from '../server-state.ts'
import { authenticate } from '../users.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import { handleRequest, statusResponse, unauthorized } from './handle-request.ts'
import { type RenderedResponse, type ResponseRenderOptions, renderResponse, wantsPretty } from './render-response.ts'
import {
  applyConnectionFaults,
  faultAttributesOf,
  injectedFaultResponse,
  withoutIgnoredParameters,
  writeSlowly,
} from './request-faults.ts'
import type { IncludeObject } from './table.ts'
import { startWatchStream } from './watch-stream.ts'

/** Options of `serveRequest`. */
export interface ServeRequestOptions {
  /** Treats a request without a token as the administrator's. */
  readonly treatsAnonymousAsAdmin: boolean
  readonly faults: FaultRules
  /** Whether to serve `/__faults`, through which clients inject faults. */
  readonly servesFaultEndpoint: boolean
  /** Called once a response has started. It is not called for a request that a fault leaves unanswered. */
  readonly onRequest?: (request: RecordedRequest) => void
}

/** A summary of a request and its response status, for tests and logs. */
export interface RecordedRequest {
  readonly method: string
  readonly path: string
  readonly query: string
  readonly userAgent: string
  readonly status: number
}

interface RequestContext {
  readonly state: ServerState
  readonly options: ServeRequestOptions
  readonly message: IncomingMessage
  readonly response: ServerResponse
  readonly url: URL
  /** The injected faults that apply to this request. */
  readonly faultRules: readonly FaultRule[]
}

/** Serves one request. For a watch, it resolves once the stream has started. */
export async function serveRequest(
  state: ServerState,
  options: ServeRequestOptions,
  message: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const url = parseUrl(message.url ?? '/')
  // This also counts the request against the limits of the matching rules.
  const faultRules = url ? options.faults.consumeMatching(faultAttributesOf(message, url)) : []
  // An invalid URL is replaced by a placeholder, so that its 400 error can be written like any other response.
  const context: RequestContext = {
    state,
    options,
    message,
    response,
    url: url ?? new URL('http://server/'),
    faultRules,
  }
  const staysUnanswered = await applyConnectionFaults(context)
  if (staysUnanswered) return
  const apiResponse = url
    ? await authenticateAndHandle(context)
    : statusResponse(badRequest('the path of the request does not parse'))
  const status = respond(context, apiResponse)
  options.onRequest?.({
    method: message.method ?? '',
    path: context.url.pathname,
    query: context.url.search.slice(1),
    userAgent: message.headers['user-agent'] ?? '',
    status,
  })
}

async function authenticateAndHandle({
  state,
  options,
  message,
  url,
  faultRules,
}: RequestContext): Promise<ApiResponse> {
  for (const rule of faultRules) {
    const apiResponse = injectedFaultResponse(rule, url.searchParams)
    if (apiResponse) return apiResponse
  }
  const user = authenticate(message.headers.authorization, state.usersByToken, options.treatsAnonymousAsAdmin)
  if (!user) return statusResponse(unauthorized())
  // A fault can make the server ignore `limit` or the selectors.
  const request = createApiRequest(message, url, withoutIgnoredParameters(faultRules, url.searchParams), user)
  const isFaultApiRequest = options.servesFaultEndpoint && isFaultPath(url.pathname)
  return isFaultApiRequest
    ? handleFaultRequest(request, options.faults).catch(failureResponse)
    : handleRequest(state, request)
}

function failureResponse(error: unknown): ApiResponse {
  if (error instanceof ApiStatusError) return statusResponse(error)
  throw error
}

/** Writes the response in the negotiated format, or starts the watch stream. Returns the HTTP status that was sent. */
function respond(context: RequestContext, apiResponse: ApiResponse): number {
  const { state, message, response, url, faultRules } = context
  const includeObject = parseIncludeObject(url.searchParams)
  let format: ResponseFormat
  try {
    format = formatFor(apiResponse, message.headers.accept)
    if (apiResponse.kind !== 'watch')
      return writeResponse(context, renderResponse(apiResponse, renderOptions(context, format, includeObject)))
  } catch (error) {
    if (!(error instanceof ApiStatusError)) throw error
    return writeResponse(
      context,
      renderResponse(statusResponse(error), renderOptions(context, defaultJsonFormat, includeObject)),
    )
  }
  startWatchStream(response, apiResponse, { format, includeObject, faultRules, clock: state.clock })
  return 200
}

// Negotiates the response format for objects, lists and watches. A `Status` or a discovery document is always JSON.
function formatFor(apiResponse: ApiResponse, accept: string | undefined): ResponseFormat {
  const isNegotiated = apiResponse.kind === 'object' || apiResponse.kind === 'list' || apiResponse.kind === 'watch'
  return isNegotiated ? negotiateResponseFormat(accept, apiResponse.kind === 'watch') : defaultJsonFormat
}

/** JSON, with no conversion to a Table or to PartialObjectMetadata. */
const defaultJsonFormat: ResponseFormat = { mediaType: 'application/json', convertTo: 'object', metaVersion: '' }

function renderOptions(
  { state, message, url }: RequestContext,
  format: ResponseFormat,
  includeObject: IncludeObject,
): ResponseRenderOptions {
  return {
    format,
    includeObject,
    isPretty: wantsPretty(url.searchParams.get('pretty'), message.headers['user-agent'] ?? ''),
    acceptsGzip: /\bgzip\b/.test(String(message.headers['accept-encoding'] ?? '')),
    nowMs: state.clock.nowMs(),
  }
}

function writeResponse(
  { message, response, faultRules, state }: RequestContext,
  { status, headers, body }: RenderedResponse,
): number {
  const omitsBody = message.method === 'HEAD' || status === 304
  response.writeHead(status, { ...headers, ...(status === 304 ? {} : { 'content-length': body.length }) })
  const slow = faultRules.find(({ kind }) => kind === 'slowBody')
  if (slow && !omitsBody) writeSlowly(response, body, slow, state)
  else response.end(omitsBody ? undefined : body)
  // Drain a request body that was never read, as after an early rejection, so that it does not block the connection.
  if (!message.readableEnded) message.resume()
  return status
}

/** Reads `includeObject`, which selects how much of its object each row of a Table response contains. */
function parseIncludeObject(query: URLSearchParams): IncludeObject {
  const value = query.get('includeObject')
  return value === 'Object' || value === 'None' ? value : 'Metadata'
}

function parseUrl(text: string): URL | undefined {
  try {
    return new URL(text, 'http://server')
  } catch {
    return undefined
  }
}
