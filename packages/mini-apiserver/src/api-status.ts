// The API errors that request handlers throw. Each has a `Status` document, which the server sends as the response.
// Messages and key order match kube-apiserver 1.37 (apimachinery `pkg/api/errors` and `field.Error`).

import type { FieldError, JsonObject } from '@kubewire/kube-model/internal/api'

export type { FieldError }

/** An API failure, with the `Status` document and headers of its response. */
export class ApiStatusError extends Error {
  override readonly name = 'ApiStatusError'
  readonly code: number
  readonly status: JsonObject
  readonly headers: { readonly [name: string]: string }

  constructor(parts: StatusFields, headers: { readonly [name: string]: string } = {}) {
    super(parts.message)
    this.code = parts.code
    this.status = statusDocument(parts)
    this.headers = headers
  }
}

/** The fields of a failure's `Status` document. */
export interface StatusFields {
  readonly code: number
  readonly reason?: string
  readonly message: string
  readonly details?: JsonObject
  /** A new continue token, for a 410 response to an expired one. */
  readonly continueToken?: string
}

/** The names of a resource that error messages need. */
export interface ResourceNames {
  readonly group: string
  readonly plural: string
  readonly kind: string
}

/** Builds the `Status` document of a failure, with keys in the same order as kube-apiserver. */
function statusDocument({ code, reason, message, details, continueToken }: StatusFields): JsonObject {
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: continueToken === undefined ? {} : { continue: continueToken },
    status: 'Failure',
    message,
    ...(reason === undefined ? {} : { reason }),
    ...(details === undefined ? {} : { details }),
    code,
  }
}

/** Returns a name such as `services` or `ingresses.networking.k8s.io`. */
function qualifiedResource({ group, plural }: ResourceNames): string {
  return group === '' ? plural : `${plural}.${group}`
}

/** Returns a name such as `Service` or `Ingress.networking.k8s.io`. */
function qualifiedKind({ group, kind }: ResourceNames): string {
  return group === '' ? kind : `${kind}.${group}`
}

/** Returns the `Status.details` for an object. As in kube-apiserver, its `kind` is the plural, such as `services`. */
export function resourceDetails(resource: ResourceNames, name: string): JsonObject {
  return {
    ...(name === '' ? {} : { name }),
    ...(resource.group === '' ? {} : { group: resource.group }),
    kind: resource.plural,
  }
}

/** Creates a 400 error. */
export function badRequest(message: string): ApiStatusError {
  return new ApiStatusError({ code: 400, reason: 'BadRequest', message })
}

/** Creates the 404 error for a missing object. */
export function notFound(resource: ResourceNames, name: string): ApiStatusError {
  const message = `${qualifiedResource(resource)} "${name}" not found`
  return new ApiStatusError({ code: 404, reason: 'NotFound', message, details: resourceDetails(resource, name) })
}

/** Creates the 404 error for a resource that is not served. */
export function resourceNotServed(): ApiStatusError {
  const message = 'the server could not find the requested resource'
  return new ApiStatusError({ code: 404, reason: 'NotFound', message, details: {} })
}

/** Creates a 405 error. */
export function methodNotAllowed(): ApiStatusError {
  const message = 'the server does not allow this method on the requested resource'
  return new ApiStatusError({ code: 405, reason: 'MethodNotAllowed', message, details: {} })
}

/** Creates the 409 error for a name that is already taken. */
export function alreadyExists(resource: ResourceNames, name: string): ApiStatusError {
  const message = `${qualifiedResource(resource)} "${name}" already exists`
  return new ApiStatusError({ code: 409, reason: 'AlreadyExists', message, details: resourceDetails(resource, name) })
}

const staleVersionMessage =
  'the object has been modified; please apply your changes to the latest version and try again'

/** Creates the 409 error for a stale resourceVersion or a failed precondition. */
export function conflict(resource: ResourceNames, name: string, why: string = staleVersionMessage): ApiStatusError {
  const message = `Operation cannot be fulfilled on ${qualifiedResource(resource)} "${name}": ${why}`
  return new ApiStatusError({ code: 409, reason: 'Conflict', message, details: resourceDetails(resource, name) })
}

/** Creates a 403 error that names the object and the reason. */
export function forbidden(
  resource: ResourceNames,
  name: string,
  why: string,
  causes: readonly FieldError[] = [],
): ApiStatusError {
  const subject = name === '' ? qualifiedResource(resource) : `${qualifiedResource(resource)} "${name}"`
  const details = resourceDetails(resource, name)
  if (causes.length > 0) details['causes'] = causes.map((cause) => ({ ...cause }))
  return new ApiStatusError({
    code: 403,
    reason: 'Forbidden',
    message: `${subject} is forbidden: ${why}`,
    details,
  })
}

/**
 * Creates a 422 error with one cause per invalid field. The message lists the causes, in brackets if there are several.
 */
export function invalidObject(
  resource: Pick<ResourceNames, 'group' | 'kind'>,
  name: string,
  causes: readonly FieldError[],
): ApiStatusError {
  const messages = causes.map(({ field, message }) => `${field}: ${message}`)
  const list = messages.length === 1 ? messages[0] : `[${messages.join(', ')}]`
  const details: JsonObject = {
    ...(name === '' ? {} : { name }),
    ...(resource.group === '' ? {} : { group: resource.group }),
    ...(resource.kind === '' ? {} : { kind: resource.kind }),
    causes: causes.map(({ reason, message, field }) => ({ ...(reason ? { reason } : {}), message, field })),
  }
  const message = `${qualifiedKind({ ...resource, plural: '' })} "${name}" is invalid: ${list}`
  return new ApiStatusError({ code: 422, reason: 'Invalid', message, details })
}

/**
 * Creates the 422 error for an update without a resourceVersion. COMPAT: as in kube-apiserver, it names the resource
 * (`leases`), whereas other 422 errors name the kind (`Lease`).
 */
export function missingResourceVersion(resource: ResourceNames, name: string): ApiStatusError {
  const message = 'Invalid value: 0: must be specified for an update'
  const field = 'metadata.resourceVersion'
  const details = { ...resourceDetails(resource, name), causes: [{ reason: 'FieldValueInvalid', message, field }] }
  return new ApiStatusError({
    code: 422,
    reason: 'Invalid',
    message: `${qualifiedResource(resource)} "${name}" is invalid: ${field}: ${message}`,
    details,
  })
}

/** Creates the 410 error for an expired resourceVersion or continue token. */
export function expired(message: string, continueToken?: string): ApiStatusError {
  return new ApiStatusError({
    code: 410,
    reason: 'Expired',
    message,
    ...(continueToken === undefined ? {} : { continueToken }),
  })
}

/** Creates a 415 error. */
export function unsupportedMediaType(message: string, details?: JsonObject): ApiStatusError {
  return new ApiStatusError({
    code: 415,
    reason: 'UnsupportedMediaType',
    message,
    ...(details === undefined ? {} : { details }),
  })
}

/** Creates a 406 error. */
export function notAcceptable(message: string): ApiStatusError {
  return new ApiStatusError({ code: 406, reason: 'NotAcceptable', message, details: {} })
}

/** Creates a 500 error without a `reason`, as kube-apiserver returns for a non-numeric resourceVersion, for example. */
export function internalError(message: string): ApiStatusError {
  return new ApiStatusError({ code: 500, message })
}
