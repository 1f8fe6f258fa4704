// The CORS logic that the `enable-cors` annotation and the CORS filter of Gateway API share: which origins match, and
// which response headers they get. The callers turn the result into nginx directives (for the annotation) or into data
// that nginx's Lua code applies to each request (for the filter). The annotation uses directives because it must work
// without Lua and together with snippets.

import { quoteRegex } from '../../language/encoding/quote-regex.ts'

/** A header value that is copied from the request. `echoes` names the request header. */
export interface EchoedRequestHeader {
  readonly echoes: string
}

/** The CORS header values for an allowed origin. A header with an empty value is not sent. */
export interface CorsPolicy {
  readonly origin: '*' | EchoedRequestHeader
  readonly allowsCredentials: boolean
  readonly methods: string | EchoedRequestHeader
  readonly headers: string | EchoedRequestHeader
  readonly exposeHeaders: string | undefined
  readonly maxAgeSeconds: number
}

/** One CORS response header. */
export interface CorsHeader {
  readonly name: string
  readonly value: string | EchoedRequestHeader
  /** Whether browsers read the header only in the response to a preflight request. */
  readonly isForPreflight: boolean
}

/** Returns the response headers of a policy. Source: the Fetch standard, "HTTP responses" of the CORS protocol. */
export function buildCorsHeaders(policy: CorsPolicy): readonly CorsHeader[] {
  return [
    { name: 'Access-Control-Allow-Origin', value: policy.origin, isForPreflight: false },
    { name: 'Access-Control-Allow-Credentials', value: policy.allowsCredentials ? 'true' : '', isForPreflight: false },
    { name: 'Access-Control-Allow-Methods', value: policy.methods, isForPreflight: true },
    { name: 'Access-Control-Allow-Headers', value: policy.headers, isForPreflight: true },
    { name: 'Access-Control-Expose-Headers', value: policy.exposeHeaders ?? '', isForPreflight: false },
    { name: 'Access-Control-Max-Age', value: String(policy.maxAgeSeconds), isForPreflight: true },
  ]
}

const wildcardPatterns = { 'one-label': '[A-Za-z0-9-]+', 'many-labels': '[\\w.-]+' }

/**
 * Returns an unanchored regex that matches any of `origins`. The origin `*` matches every origin. In
 * `https://*.example.org`, the `*` matches `a` with `one-label`, and also `a.b` with `many-labels`.
 */
export function originsRegex(origins: readonly string[], wildcard: 'one-label' | 'many-labels'): string {
  const regexOf = (origin: string): string => origin.split('*').map(quoteRegex).join(wildcardPatterns[wildcard])
  return origins.map((origin) => (origin === '*' ? '.+' : regexOf(origin))).join('|')
}
