// What the enable-cors annotation and the CORS filter of Gateway API share: which origins match, and which headers they get.
// The annotation prints the result as directives, since it must work without Lua and beside snippets. The filter's is route data.

import { quoteRegex } from '../../language/encoding/quote-regex.ts'

/** A header of the request, whose value the response repeats. */
export interface Echo {
  readonly echoes: string
}

/** The values for an allowed origin. An empty one is not sent. */
export interface CorsPolicy {
  readonly origin: '*' | Echo
  readonly credentials: boolean
  readonly methods: string | Echo
  readonly headers: string | Echo
  readonly exposeHeaders: string | undefined
  readonly maxAgeSeconds: number
}

/** A response header. */
export interface CorsHeader {
  readonly name: string
  readonly value: string | Echo
  /** Browsers read it only in the response to a preflight. */
  readonly isForPreflight: boolean
}

/** The response headers. Source: the Fetch standard, "HTTP responses" of the CORS protocol. */
export function corsHeaders(policy: CorsPolicy): readonly CorsHeader[] {
  return [
    { name: 'Access-Control-Allow-Origin', value: policy.origin, isForPreflight: false },
    { name: 'Access-Control-Allow-Credentials', value: policy.credentials ? 'true' : '', isForPreflight: false },
    { name: 'Access-Control-Allow-Methods', value: policy.methods, isForPreflight: true },
    { name: 'Access-Control-Allow-Headers', value: policy.headers, isForPreflight: true },
    { name: 'Access-Control-Expose-Headers', value: policy.exposeHeaders ?? '', isForPreflight: false },
    { name: 'Access-Control-Max-Age', value: String(policy.maxAgeSeconds), isForPreflight: true },
  ]
}

const wildcards = { 'one-label': '[A-Za-z0-9-]+', 'many-labels': '[\\w.-]+' }

/** A regex for these origins, without anchors. `*` alone is every origin. */
export function originsRegex(origins: readonly string[], wildcard: 'one-label' | 'many-labels'): string {
  const regexOf = (origin: string): string => origin.split('*').map(quoteRegex).join(wildcards[wildcard])
  return origins.map((origin) => (origin === '*' ? '.+' : regexOf(origin))).join('|')
}
