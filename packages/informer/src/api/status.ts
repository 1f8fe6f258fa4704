// Decodes and classifies the `Status` object (apimachinery `meta/v1`) that the API server returns for a failed request.
// Only the fields that affect error handling are kept.

/** The `Status` object of a failed API request. */
export interface Status {
  /** HTTP status code. */
  readonly code?: number
  readonly reason?: string
  readonly message?: string
  /** From `details.retryAfterSeconds`. The HTTP client substitutes the `Retry-After` header if that is larger. */
  readonly retryAfterSeconds?: number
  readonly causes?: readonly { readonly reason?: string; readonly message?: string; readonly field?: string }[]
}

/** Extracts a `Status` from parsed JSON, ignoring fields of the wrong type. */
export function statusOf(value: unknown): Status {
  const { code, reason, message, details } = fieldsOf(value)
  const { retryAfterSeconds, causes } = fieldsOf(details)
  return {
    ...(typeof code === 'number' ? { code } : {}),
    ...(typeof reason === 'string' && reason !== '' ? { reason } : {}),
    ...(typeof message === 'string' ? { message } : {}),
    ...(typeof retryAfterSeconds === 'number' ? { retryAfterSeconds } : {}),
    ...(Array.isArray(causes) ? { causes: causes.map(causeOf) } : {}),
  }
}

/** Reports whether the requested resourceVersion is too old: the code is 410, or the reason is `Expired` or `Gone`. */
export function isExpired(status: Status): boolean {
  return status.code === 410 || status.reason === 'Expired' || status.reason === 'Gone'
}

/** Reports whether the requested resourceVersion is newer than the API server's current one. */
export function isTooLargeVersion(status: Status): boolean {
  return (
    status.causes?.some((cause) => cause.reason === 'ResourceVersionTooLarge') === true ||
    (status.code === 504 && /too large resource version/i.test(status.message ?? ''))
  )
}

function causeOf(value: unknown): { reason?: string; message?: string; field?: string } {
  const { reason, message, field } = fieldsOf(value)
  return {
    ...(typeof reason === 'string' ? { reason } : {}),
    ...(typeof message === 'string' ? { message } : {}),
    ...(typeof field === 'string' ? { field } : {}),
  }
}

function fieldsOf(value: unknown): { readonly [key: string]: unknown } {
  return typeof value === 'object' && value !== null ? (value as { readonly [key: string]: unknown }) : {}
}
