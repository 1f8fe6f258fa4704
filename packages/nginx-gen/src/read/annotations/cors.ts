// Parses the annotations `enable-cors` and `cors-*`; cors-render.ts builds their directives. nginx answers preflight
// requests itself, before any access check.
// Source: ingress-nginx 1.15 annotations/cors.

import { quoteFound } from '@kubewire/kube-model'
import { anyLine, flag, integer, listOf, splitList, validatedText } from '../../language/values/values.ts'
import { type AnnotationReader, defineAnnotation, type ResolveContext } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at, inHttp, type PlacedOutput } from '../model/placed-output.ts'
import { type Cors, originsPattern, renderCors, renderCorsVariables } from './cors-render.ts'

const defaultMethods = 'GET, PUT, POST, DELETE, PATCH, OPTIONS'
const defaultHeaders =
  'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization'

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `protective`: the annotation restricts access.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation. So is `difference`, which says how the behaviour differs from ingress-nginx.
const enableCors = defineAnnotation({
  names: ['enable-cors'],
  access: 'simulated',
  group: 'headers',
  scope: 'ingress',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'false',
  summary: 'enables CORS headers and preflight responses',
  tier: 1,
})

const validOrigin =
  /^(?:\*|null|(?:[a-z][a-z0-9+.-]*:\/\/)(?:\*\.)?[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)*(?::[0-9]{1,5})?)$/i

const corsAllowOrigin = defineAnnotation({
  names: ['cors-allow-origin'],
  access: 'simulated',
  protective: true,
  group: 'headers',
  scope: 'ingress',
  risk: 'Medium',
  value: {
    expected: 'comma-separated origins, such as https://*.example.org:8443',
    parse: (text) => (/^[A-Za-z0-9:/.,*+\- ]*$/.test(text) ? splitList(text) : undefined),
    // Line breaks count as spaces. `unvalidated` replaces this parser with `--enable-annotation-validation=false`.
    foldsLines: true,
    unvalidated: listOf(anyLine),
  },
  // ingress-nginx treats an invalid value as `*`, which allows every origin. Here it allows none.
  invalid: 'ignore',
  fallback: 'every origin if absent; none if invalid',
  summary: 'origins that are allowed; *. is one label',
  tier: 1,
  difference: 'an invalid value allows no origin (ingress-nginx: every origin); patterns are anchored at both ends',
})

const corsAllowMethods = defineAnnotation({
  names: ['cors-allow-methods'],
  access: 'not-simulated',
  group: 'headers',
  scope: 'ingress',
  risk: 'Medium',
  value: validatedText(/^[A-Za-z]+(?:(?:, ?| )[A-Za-z]+)*,? ?$/, 'comma-separated methods'),
  invalid: 'ignore',
  fallback: defaultMethods,
  summary: 'methods that are allowed',
  tier: 1,
})

const corsAllowHeaders = defineAnnotation({
  names: ['cors-allow-headers'],
  access: 'not-simulated',
  group: 'headers',
  scope: 'ingress',
  risk: 'Medium',
  value: validatedText(/^[A-Za-z0-9\-_, ]+$/, 'comma-separated header names'),
  invalid: 'ignore',
  fallback: defaultHeaders,
  summary: 'request headers that are allowed',
  tier: 1,
})

const corsAllowCredentials = defineAnnotation({
  names: ['cors-allow-credentials'],
  access: 'simulated',
  group: 'headers',
  scope: 'ingress',
  risk: 'Low',
  value: flag,
  invalid: 'ignore',
  fallback: 'true',
  summary: 'sends Access-Control-Allow-Credentials',
  tier: 1,
})

const corsExposeHeaders = defineAnnotation({
  names: ['cors-expose-headers'],
  access: 'not-simulated',
  group: 'headers',
  scope: 'ingress',
  risk: 'Medium',
  value: validatedText(/^[A-Za-z0-9\-_*]+(?:(?:, ?| )[A-Za-z0-9\-_*]+)*,? ?$/, 'comma-separated header names'),
  invalid: 'ignore',
  fallback: 'none',
  summary: 'response headers that scripts may read',
  tier: 2,
})

const corsMaxAge = defineAnnotation({
  names: ['cors-max-age'],
  access: 'harmless',
  group: 'headers',
  scope: 'ingress',
  risk: 'Low',
  value: integer,
  invalid: 'ignore',
  fallback: '1728000',
  summary: 'seconds that browsers may cache a preflight response',
  tier: 2,
})

/** The annotation family for CORS. Its value is `undefined` unless `enable-cors` is true. */
export const cors: BuiltInFamily<Cors | undefined> = {
  name: 'cors',
  annotations: [
    enableCors,
    corsAllowOrigin,
    corsAllowMethods,
    corsAllowHeaders,
    corsAllowCredentials,
    corsExposeHeaders,
    corsMaxAge,
  ],
  gatewayApi: 'HTTPRoute: CORS filter',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    if (!read(enableCors)) return undefined
    return {
      origins: readOrigins(read, context),
      methods: read(corsAllowMethods) ?? defaultMethods,
      headers: read(corsAllowHeaders) ?? defaultHeaders,
      allowsCredentials: read(corsAllowCredentials) ?? true,
      exposeHeaders: read(corsExposeHeaders),
      maxAgeSeconds: read(corsMaxAge) ?? 1728000,
    }
  },
  // With dynamic routing (`hasRouteData`), Lua reads the origins from its routing table, so they change without a
  // reload.
  routeData: (value, { hasRouteData }) => {
    if (!hasRouteData || value === undefined) return undefined
    const { origins } = value
    return origins === '*' || origins.length === 0 ? undefined : { origins: originsPattern(origins) }
  },
  render: (value, context) => {
    if (value === undefined) return []
    const { location, http } = renderCors(value, context)
    // `at` puts directives into the named section of the location, and `inHttp` puts them into the `http` block.
    const placed: PlacedOutput[] = [at('cors', ...renderCorsVariables(value, context), ...location)]
    return http.length === 0 ? placed : [...placed, inHttp(...http)]
  },
}

/** Returns the valid origins of `cors-allow-origin`, or `*` for all, and warns about invalid ones. */
function readOrigins(read: AnnotationReader, context: ResolveContext): Cors['origins'] {
  if (!context.has(corsAllowOrigin)) return '*'
  // A value that is malformed as a whole allows no origin.
  const items = read(corsAllowOrigin) ?? []
  for (const item of items.filter((item) => !validOrigin.test(item))) {
    const message = `${quoteFound(item)} is not an origin such as https://example.org`
    context.warn(corsAllowOrigin, message, 'this item is ignored')
  }
  const valid = items.filter((item) => validOrigin.test(item))
  return valid.includes('*') ? '*' : valid
}
