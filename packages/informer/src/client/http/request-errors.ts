// Creates the errors for requests that got no complete response, and decides whether they can be repeated.

import {
  afterAbort,
  hasTimedOut,
  permanentError,
  WatchError,
  type WatchErrorParts,
  type WatchStep,
} from '../../api/watch-error.ts'
import { errorCode } from '../transport/connection.ts'
import { explainSmallKey } from '../transport/go-trust.ts'

interface FailedRequest {
  readonly step: WatchStep
  readonly method: string
  readonly pathAndQuery: string
  readonly signal: AbortSignal
}

const tlsCodes = /^(?:ERR_TLS|ERR_SSL|ERR_OSSL|CERT_|UNABLE_TO_|DEPTH_ZERO|SELF_SIGNED|EPROTO)/
/** Node's codes for a URL, method, path or header that cannot be sent. */
const invalidInputCodes = /^ERR_(?:INVALID_(?:URL|CHAR|HTTP_TOKEN)|UNESCAPED_CHARACTERS|HTTP2?_INVALID_HEADER_VALUE)$/
/** After these, the request has not left this machine. */
const unsentCodes = /^(?:ECONNREFUSED|ENOTFOUND|EAI_AGAIN)$/

/**
 * Converts an exception to a `WatchError`, unless it already is one. The code is `INF_TLS` for Node's TLS and
 * certificate errors, and otherwise `INF_CONNECT`.
 */
export function toTransportError(thrown: unknown, request: FailedRequest): WatchError {
  return afterAbort(thrown instanceof WatchError ? thrown : wrap(thrown, request), request.signal)
}

export function requestLabel({ method, pathAndQuery }: FailedRequest): string {
  return `${method} ${pathAndQuery.split('?', 1)[0]}`
}

function wrap(thrown: unknown, request: FailedRequest): WatchError {
  const code = errorCode(thrown)
  const smallKey = explainSmallKey(thrown)
  const message = `${requestLabel(request)}: ${smallKey ?? describe(thrown, request.signal)}`
  const parts: WatchErrorParts = { code: 'INF_CONNECT', step: request.step, message, cause: thrown }
  if (tlsCodes.test(code) || smallKey) return new WatchError({ ...parts, code: 'INF_TLS' })
  if (invalidInputCodes.test(code)) return permanentError(parts)
  const mayHaveCreated = request.method === 'POST' && !unsentCodes.test(code)
  return new WatchError(mayHaveCreated ? { ...parts, message: `${message}; the object may exist` } : parts)
}

function describe(thrown: unknown, signal: AbortSignal): string {
  if (signal.aborted && errorCode(thrown) === 'ABORT_ERR')
    return hasTimedOut(signal) ? 'the request timed out' : 'the request was aborted'
  return thrown instanceof Error ? thrown.message : String(thrown)
}
