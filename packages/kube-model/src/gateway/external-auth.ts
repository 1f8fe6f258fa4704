// Validates the ExternalAuth filter of a route rule, and resolves its backend. The filter makes the Gateway ask that
// backend whether to allow each request. Source: Gateway API 1.7, HTTPExternalAuthFilter.

import type { GatewayReference } from '../objects/gateway.ts'
import type { ExternalAuthFilter } from '../objects/gateway-route.ts'
import { quoteFound } from '../problem.ts'
import { type Fault, isFault } from './conditions.ts'
import type { ResolvedAuth, ServiceBackend } from './resolution.ts'

/** The CRD's pattern for `http.path`, restricted to absolute paths. */
const authPathPattern = /^\/(?:[-\w/.~!$&'()*+,;=:@]|%[0-9a-f]{2})*$/i

/** Returns an error message if the filter is invalid or unsupported. It does not look up the backend. */
export function whyInvalidExternalAuth({
  protocol,
  backendRef,
  http,
  forwardBody,
}: ExternalAuthFilter): string | undefined {
  if (protocol !== 'HTTP') return `ExternalAuth with protocol ${quoteFound(protocol ?? '')} is not supported: use HTTP`
  // A `maxSize` of 0 means that the body is not forwarded, so it is accepted.
  if (forwardBody?.maxSize) return 'forwardBody of ExternalAuth is not supported'
  if (!backendRef?.name) return 'ExternalAuth needs a backendRef'
  const { path, allowedHeaders = [], allowedResponseHeaders = [] } = http ?? {}
  if (path && (path.length > 1024 || !authPathPattern.test(path)))
    return `${quoteFound(path)} is not a valid absolute path`
  const invalidName = [...allowedHeaders, ...allowedResponseHeaders].find((name) => !/^[\w-]{1,256}$/.test(name))
  if (invalidName !== undefined) return `${quoteFound(invalidName)} is not a header name of letters, digits, - and _`
  return undefined
}

/**
 * Resolves the backend and applies defaults. The filter must have passed `whyInvalidExternalAuth`. If the backend
 * cannot be used, returns a `Fault`: the reason and message for a status condition.
 */
export function resolveExternalAuth(
  { backendRef, http = {} }: ExternalAuthFilter,
  backendOf: (reference: GatewayReference) => ServiceBackend | Fault,
): ResolvedAuth | Fault {
  const backend = backendOf(backendRef as GatewayReference)
  if (isFault(backend)) return { ...backend, message: `ExternalAuth: ${backend.message}` }
  if (backend.isHttp2) return { reason: 'UnsupportedProtocol', message: 'ExternalAuth needs an HTTP/1.1 backend' }
  return {
    backend,
    // The prefix is put before the request's path, which already starts with a slash.
    pathPrefix: (http.path ?? '').replace(/\/$/, ''),
    requestHeaders: http.allowedHeaders ?? [],
    responseHeaders: http.allowedResponseHeaders ?? [],
  }
}
