// Fault injection makes the API server misbehave on purpose, in order to test its clients. This file implements the
// faults that affect one request: they delay, withhold, replace or slow down the response, or alter the query.
// `serveRequest` applies them to the matching requests.

import type { IncomingMessage, ServerResponse } from 'node:http'
import { ApiStatusError, expired } from '../api-status.ts'
import type { FaultRequestAttributes, FaultRule } from '../faults/faults.ts'
import { parseRoute } from '../request/route.ts'
import type { ServerState } from '../server-state.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import { tooLargeVersionError } from '../verbs/wait-for-version.ts'
import { statusResponse, unauthorized } from './handle-request.ts'
import { verbOf } from './handle-resource.ts'

/** A request in progress, with the fault rules that match it. */
interface FaultedRequest {
  readonly state: ServerState
  readonly message: IncomingMessage
  readonly response: ServerResponse
  readonly faultRules: readonly FaultRule[]
}

/** Returns the attributes of a request that fault rules match on. */
export function faultAttributesOf(message: IncomingMessage, url: URL): FaultRequestAttributes {
  const userAgent = message.headers['user-agent'] ?? ''
  const method = message.method ?? 'GET'
  const route = parseRoute(url.pathname)
  // A `plain` path is one without a resource, such as `/version`.
  if (route.kind === 'plain') return { verb: method.toLowerCase(), resource: '', name: '', userAgent }
  return { verb: verbOf(method, route, url.searchParams), resource: route.plural, name: route.name, userAgent }
}

/** Applies delays, clock skew, and the faults that prevent a response. Returns true if no response must be sent. */
export async function applyConnectionFaults({
  faultRules,
  message,
  response,
  state,
}: FaultedRequest): Promise<boolean> {
  const delayMs = Math.max(0, ...faultRules.filter(delaysRequest).map(({ afterMs = 0 }) => afterMs))
  if (delayMs > 0) await new Promise<void>((resolve) => state.clock.after(delayMs, resolve))
  if (faultRules.some(({ kind }) => kind === 'refuseConnection')) {
    message.socket.resetAndDestroy()
    return true
  }
  const skew = faultRules.find(({ kind }) => kind === 'clockSkew')
  // A `clockSkew` fault shifts the `Date` header by `skew.by` milliseconds, one hour by default.
  if (skew) response.setHeader('date', new Date(state.clock.nowMs() + (skew.by ?? 3_600_000)).toUTCString())
  return faultRules.some(({ kind }) => kind === 'hang')
}

/**
 * Reports whether the server waits for this fault's `afterMs` before it handles the request. The listed faults reset
 * the connection or replace the response: `throttle` with a 429, `expired` with a 410, `garbage` with a web page, etc.
 * Watch faults are not listed, because they apply their delay to the stream instead.
 */
function delaysRequest({ kind }: FaultRule): boolean {
  const kinds = ['throttle', 'serverError', 'unauthorized', 'forbidden', 'expired', 'garbage', 'refuseConnection']
  return kinds.includes(kind)
}

/** Returns the response to send instead of the real one, or `undefined` if this fault does not replace it. */
export function injectedFaultResponse(rule: FaultRule, query: URLSearchParams): ApiResponse | undefined {
  switch (rule.kind) {
    case 'throttle':
      return throttledResponse(rule.retryAfter ?? 1)
    case 'serverError':
      return serverErrorResponse(rule)
    case 'unauthorized':
      return statusResponse(unauthorized())
    case 'forbidden':
      return statusResponse(
        new ApiStatusError({ code: 403, reason: 'Forbidden', message: 'forbidden by an injected fault', details: {} }),
      )
    case 'expired':
      return statusResponse(expired('The resourceVersion for the provided list is too old.'))
    case 'expirePage':
      // Only the later pages of a list fail. The first page has no continue token, and is served normally.
      return query.has('continue') ? statusResponse(expired('The provided continue parameter is too old.')) : undefined
    case 'tooLargeVersion':
      // The requested and the current resourceVersion are made up. They appear only in the error message.
      return statusResponse(tooLargeVersionError(999_999_999, 1000))
    case 'garbage':
      return {
        kind: 'text',
        status: 200,
        text: '<html><body>hello</body></html>',
        headers: { 'content-type': 'text/html' },
      }
    default:
      return undefined
  }
}

/** Returns the query without the parameters that `ignoreLimit` and `ignoreSelector` faults make the server ignore. */
export function withoutIgnoredParameters(rules: readonly FaultRule[], query: URLSearchParams): URLSearchParams {
  const changed = new URLSearchParams(query)
  for (const { kind } of rules) {
    if (kind === 'ignoreLimit') changed.delete('limit')
    if (kind === 'ignoreSelector') {
      changed.delete('labelSelector')
      changed.delete('fieldSelector')
    }
  }
  return changed
}

/** Implements the `slowBody` fault: writes `chunk` bytes of the body every `everyMs`, and then ends the response. */
export function writeSlowly(
  response: ServerResponse,
  body: Uint8Array,
  { chunk = 1, everyMs = 5 }: FaultRule,
  state: ServerState,
): void {
  let at = 0
  const step = (): void => {
    if (response.destroyed) return
    response.write(body.subarray(at, at + chunk))
    at += chunk
    if (at >= body.length) response.end()
    else state.clock.after(everyMs, step)
  }
  if (body.length === 0) response.end()
  else step()
}

// COMPAT: kube-apiserver's 429 response is plain text, not a `Status`.
function throttledResponse(retryAfter: number): ApiResponse {
  const headers = { 'content-type': 'text/plain; charset=utf-8', ...retryHeader(retryAfter) }
  return { kind: 'text', status: 429, text: 'Too many requests, please try again later.\n', headers }
}

/** Returns an error response whose body is a `Status` (`json`), a proxy's error page (`html`) or `empty`. */
function serverErrorResponse({ status = 500, body = 'json', retryAfter = 0 }: FaultRule): ApiResponse {
  const headers = retryHeader(retryAfter)
  if (body === 'empty') return { kind: 'text', status, text: '', headers }
  if (body === 'html') {
    const text = `<html><head><title>${status}</title></head><body>proxy error</body></html>`
    return { kind: 'text', status, text, headers: { ...headers, 'content-type': 'text/html' } }
  }
  const reasons: { readonly [code: number]: string } = {
    500: 'InternalError',
    503: 'ServiceUnavailable',
    504: 'Timeout',
  }
  const reason = reasons[status]
  const error = new ApiStatusError(
    { code: status, ...(reason ? { reason } : {}), message: 'injected fault', details: {} },
    headers,
  )
  return statusResponse(error)
}

function retryHeader(seconds: number): { readonly [name: string]: string } {
  return seconds > 0 ? { 'retry-after': String(seconds) } : {}
}
