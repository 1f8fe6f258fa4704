// Parses and renders the annotations `enable-cors` and `cors-*`. nginx answers preflight requests itself, before any
// access check. registry.ts lists this family (group of related annotations).
//
// With dynamic routing (`hasRouteData`), many routes share one location. The values that differ between them are stored
// in a routing table that Lua reads, so changing them needs no reload. `routeData` and `markPerRoute` put them there.
// Source: ingress-nginx 1.15 annotations/cors and template CORS.

import { quoteFound } from '@kubewire/kube-model'
import { hashText } from '../../language/encoding/hash.ts'
import {
  type Argument,
  block,
  type ConfigNode,
  directive,
  interpolated,
  list,
  literal,
  type TextArgument,
} from '../../language/syntax/node.ts'
import { anyLine, flag, integer, listOf, splitList, validatedText } from '../../language/values/values.ts'
import {
  type AnnotationReader,
  at,
  defineAnnotation,
  featureOf,
  inHttp,
  markPerRoute,
  type PlacedOutput,
  type RenderContext,
  type ResolveContext,
} from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { buildCorsHeaders, originsRegex } from '../model/cors-policy.ts'
import { snippets } from './snippets.ts'
import { findUnknownVariable } from './variables.ts'

/** The values of the CORS response headers. An empty `origins` list allows no origin. */
export interface Cors {
  readonly origins: readonly string[] | '*'
  readonly methods: string
  readonly headers: string
  readonly allowsCredentials: boolean
  readonly exposeHeaders: string | undefined
  readonly maxAgeSeconds: number
}

const defaultMethods = 'GET, PUT, POST, DELETE, PATCH, OPTIONS'
const defaultHeaders =
  'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization'

// In the definitions below, `invalid` is the effect of a malformed value: `ignore` it, `refuse` the whole Ingress, or
// `deny` its paths with 503. `access` says whether a change can affect who is admitted, and whether `kubewire diff` can
// simulate that. `protective` marks an access restriction. `fallback` describes the default for the documentation, and
// `tier` ranks usage from 1 (common) to 3 (rare). `risk` and `scope` are ingress-nginx's classifications.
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

/** Renders the CORS directives of a location, and the `map` blocks for the `http` context whose variables they read. */
export function renderCors(
  value: Cors,
  context: RenderContext,
): {
  readonly location: readonly ConfigNode[]
  readonly http: readonly ConfigNode[]
} {
  if (value.origins === '*') {
    const headers = renderHeaders(value, context)
    return { location: [renderPreflight(['$request_method', '=', 'OPTIONS'], headers), ...headers], http: [] }
  }
  if (value.origins.length === 0) return { location: [], http: [] }
  const allowedVariable = originAllowedVariable(value.origins, context)
  // nginx's `if` cannot combine conditions, so a second variable is 1 for an OPTIONS request from an allowed origin.
  // Its `map` joins the method and the first variable, which gives `OPTIONS1` for such a request.
  const preflightVariable = allowedVariable.replace('cors', 'cors_preflight')
  const headers = renderHeaders(value, context)
  // With `hasRouteData`, the `map` only declares the variable, which Lua sets.
  const entries = context.hasRouteData ? [] : [directive(`~*${originsPattern(value.origins)}`, '1')]
  return {
    location: [renderPreflight([preflightVariable], headers), block('if', [allowedVariable], headers)],
    http: [
      block('map', ['$http_origin', allowedVariable], [directive('default', literal('')), ...entries]),
      block(
        'map',
        [interpolated(`$request_method${allowedVariable}`), preflightVariable],
        [directive('default', literal('')), directive('OPTIONS1', '1')],
      ),
    ],
  }
}

/**
 * Returns the nginx variable that is 1 if the request's origin is allowed. If the location takes its values from the
 * routing table (`hasRouteData`), Lua sets the variable. Otherwise a `map` does.
 */
function originAllowedVariable(origins: readonly string[], { hasRouteData }: RenderContext): string {
  return hasRouteData ? '$route_cors' : `$cors_${hashText(origins.join(','))}`
}

function originsPattern(origins: readonly string[]): string {
  return `^(?:${originsRegex(origins, 'one-label')})$`
}

function renderPreflight(condition: readonly (Argument | string)[], headers: readonly ConfigNode[]): ConfigNode {
  return block('if', condition, [
    ...headers,
    directive('more_set_headers', literal('Content-Type: text/plain charset=UTF-8')),
    directive('more_set_headers', literal('Content-Length: 0')),
    directive('return', 204),
  ])
}

/** The nginx variables through which the routing table supplies these header values. */
const routeVariables: Readonly<Record<string, `route_${string}`>> = {
  'Access-Control-Allow-Methods': 'route_cors_methods',
  'Access-Control-Allow-Headers': 'route_cors_headers',
  'Access-Control-Expose-Headers': 'route_cors_expose',
  'Access-Control-Max-Age': 'route_cors_age',
}

/**
 * Renders the CORS response headers. COMPAT: as in ingress-nginx, ordinary responses get the same CORS headers as
 * preflight responses.
 */
function renderHeaders(policy: Cors, context: RenderContext): readonly ConfigNode[] {
  const headers = buildCorsHeaders({ ...policy, origin: policy.origins === '*' ? '*' : { echoes: 'origin' } })
  return headers.flatMap(({ name, value }) => {
    if (value === '') return []
    // `{ echoes: 'origin' }` stands for the value of that request header.
    if (typeof value !== 'string') return directive('more_set_headers', interpolated(`${name}: $http_${value.echoes}`))
    return directive('more_set_headers', list('', literal(`${name}: `), headerArgument(name, value, context)))
  })
}

/** Returns a header's value as an argument. With dynamic routing, a value without variables is in the routing table. */
function headerArgument(name: string, value: string, { hasRouteData }: RenderContext): TextArgument {
  const routeVariable = routeVariables[name]
  if (hasRouteData && routeVariable && !value.includes('$')) return markPerRoute(routeVariable, literal(value))
  // An unknown variable would make nginx reject the configuration, so such a value is written as literal text.
  return findUnknownVariable(value) === undefined ? interpolated(value) : literal(value)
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

/**
 * Sets the variables that a snippet of the location reads. COMPAT: the ingress-nginx template sets `$cors`, and
 * overwrites `$http_origin` for the origin `*`; existing snippets depend on both.
 */
function renderCorsVariables({ origins }: Cors, context: RenderContext): readonly ConfigNode[] {
  const { location, settings } = context
  const snippetText = `${featureOf(location.features, snippets).location} ${settings['location-snippet']}`
  const overwritesOrigin = origins === '*' && snippetText.includes('$http_origin')
  const setOrigin = overwritesOrigin ? [directive('set', '$http_origin', '*')] : []
  const readsCorsVariable = /\$\{?cors\b/.test(snippetText)
  if (!readsCorsVariable) return setOrigin
  if (origins.length === 0) return [directive('set', '$cors', literal(''))]
  const setCors = directive('set', '$cors', 'true')
  if (origins === '*') return [...setOrigin, setCors]
  return [block('if', [originAllowedVariable(origins, context)], [setCors])]
}
