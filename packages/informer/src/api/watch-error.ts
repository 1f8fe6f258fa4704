// `WatchError`, the error class used throughout this package, and the functions that create one from an API response or
// an exception.

import type { InformerCode } from '../problem-codes.ts'
import { isExpired, isTooLargeVersion, type Status } from './status.ts'

/**
 * The operation during which a `WatchError` occurred. `frame` is the reading of one watch event, `handler` is a
 * subscriber's callback, and `request` is a call of `Cluster.request`.
 */
export type WatchStep = 'connect' | 'list' | 'watch' | 'frame' | 'transform' | 'index' | 'handler' | 'request'

/** The constructor argument of `WatchError`. */
export interface WatchErrorParts {
  readonly code: InformerCode
  readonly step: WatchStep
  readonly message: string
  readonly status?: Status
  readonly retryInMs?: number
  readonly cause?: unknown
}

/** The parts of an error that the same call would meet again, whatever its code says. */
interface PermanentErrorParts extends WatchErrorParts {
  readonly isPermanent: true
}

/**
 * A failed request to the API server, or an exception in a transform or index function. Informers emit it on `errors$`
 * and in `status$`, and keep running. `Cluster.request` rejects with it.
 */
export class WatchError extends Error {
  override readonly name = 'WatchError'
  /** Identifies the kind of failure, such as `INF_FORBIDDEN`. `informerCodes` describes each code. */
  readonly code: InformerCode
  readonly step: WatchStep
  /** The API server's response, if there was one. */
  readonly status?: Status
  /** Whether the same attempt may succeed later. After a POST without a response, the object may exist already. */
  readonly isRetryable: boolean
  /** Delay until the next attempt, when one is planned. */
  readonly retryInMs?: number

  constructor(parts: WatchErrorParts) {
    super(parts.message, parts.cause === undefined ? undefined : { cause: parts.cause })
    this.code = parts.code
    this.step = parts.step
    if (parts.status !== undefined) this.status = parts.status
    if (parts.retryInMs !== undefined) this.retryInMs = parts.retryInMs
    this.isRetryable = !('isPermanent' in parts) && isRetryableCode(parts.code, parts.status)
  }
}

/** Creates an error that is not retryable, such as one for input that the client rejects. */
export function permanentError(parts: WatchErrorParts): WatchError {
  const permanentParts: PermanentErrorParts = { ...parts, isPermanent: true }
  return new WatchError(permanentParts)
}

/** Returns a copy of the error with some parts replaced. An error that is not retryable stays so. */
export function copyError(error: WatchError, replaced: Partial<WatchErrorParts>): WatchError {
  const parts = { ...partsOf(error), ...replaced }
  return error.isRetryable ? new WatchError(parts) : permanentError(parts)
}

/** Returns a copy of the error with `retryInMs` set. */
export function withRetryDelay(error: WatchError, retryInMs: number): WatchError {
  return copyError(error, { retryInMs })
}

/** Makes an error permanent if the caller has aborted the call. A signal that timed out leaves it as it is. */
export function afterAbort(error: WatchError, signal: AbortSignal): WatchError {
  return signal.aborted && !hasTimedOut(signal) && error.isRetryable ? permanentError(partsOf(error)) : error
}

export function hasTimedOut({ reason }: AbortSignal): boolean {
  return typeof reason === 'object' && reason?.name === 'TimeoutError'
}

function partsOf({ code, step, message, status, cause }: WatchError): WatchErrorParts {
  return { code, step, message, cause, ...(status === undefined ? {} : { status }) }
}

/** Wraps an exception from a request as an `INF_CONNECT` error. A `WatchError` is returned unchanged. */
export function asWatchError(thrown: unknown, step: WatchStep): WatchError {
  if (thrown instanceof WatchError) return thrown
  const message = thrown instanceof Error ? thrown.message : String(thrown)
  return new WatchError({ code: 'INF_CONNECT', step, message, cause: thrown })
}

/** Creates the error for a failure response. The message starts with `requestName`, such as `list services`. */
export function errorOfStatus(status: Status, step: WatchStep, requestName: string): WatchError {
  const serverMessage = status.message ?? status.reason ?? 'no message'
  const text = serverMessage.length > 200 ? `${serverMessage.slice(0, 199)}…` : serverMessage
  return new WatchError({
    code: codeOfStatus(status),
    step,
    status,
    message: `${requestName}: ${status.code ?? '?'} ${text}`,
  })
}

/**
 * Reports whether an error from this package or from `@kubernetes/client-node` is a 409 response: the object has
 * changed since it was read, or already exists. Read the object again before you retry.
 */
export function isConflict(error: unknown): boolean {
  if (error instanceof WatchError) return error.status?.code === 409
  return (error as { readonly code?: unknown } | undefined)?.code === 409
}

function codeOfStatus(status: Status): InformerCode {
  if (isExpired(status)) return 'INF_EXPIRED'
  if (isTooLargeVersion(status)) return 'INF_TOO_LARGE_VERSION'
  switch (status.code) {
    case 401:
      return 'INF_UNAUTHORIZED'
    case 403:
      return 'INF_FORBIDDEN'
    case 404:
      return 'INF_NOT_FOUND'
    case 409:
      return 'INF_CONFLICT'
    case 429:
      return 'INF_THROTTLED'
    default:
      return 'INF_SERVER'
  }
}

function isRetryableCode(code: InformerCode, status: Status | undefined): boolean {
  switch (code) {
    case 'INF_TRANSFORM':
    case 'INF_INDEX':
    case 'INF_HANDLER':
    case 'INF_WRONG_KIND':
    case 'INF_CONFLICT':
      return false
    case 'INF_REQUEST':
    case 'INF_SERVER':
      // An error without an HTTP status counts as a server error, which is retryable.
      return (status?.code ?? 500) >= 500
    default:
      return true
  }
}
