// Fault injection makes the API server misbehave on purpose, in order to test its clients. This file implements the
// faults that replace a response or alter a request's query. `serveRequest` applies them to the matching requests.

import { ApiStatusError, expired } from '../api-status.ts'
import type { FaultRule } from '../faults/faults.ts'
import type { ApiResponse } from '../verbs/api-response.ts'
import { tooLargeVersionError } from '../verbs/list.ts'
import { statusResponse, unauthorized } from './handle-request.ts'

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
