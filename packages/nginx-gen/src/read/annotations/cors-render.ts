// Renders the nginx directives for CORS: the response headers, and the answer to preflight requests.
//
// With dynamic routing (`hasRouteData`), many routes share one location. The values that differ between them are stored
// in a routing table that Lua reads, so changing them needs no reload. `markPerRoute` puts a value there.
// Source: ingress-nginx 1.15 template CORS.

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
import { featureOf, type RenderContext } from '../model/annotation.ts'
import { buildCorsHeaders, type CorsHeader, originsRegex } from '../model/cors-policy.ts'
import { markPerRoute } from '../model/placed-output.ts'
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

interface RenderedCors {
  readonly location: readonly ConfigNode[]
  readonly http: readonly ConfigNode[]
}

/**
 * Renders the CORS directives of a location, and the `map` blocks for the `http` context whose variables they read.
 * The origin `*` needs no `map`. For a list of origins, without dynamic routing, the result is in outline:
 *
 *     map $http_origin $cors_HASH { default ""; ~*ORIGINS 1; }
 *     map $request_method$cors_HASH $cors_preflight_HASH { default ""; OPTIONS1 1; }
 *
 *     if ($cors_preflight_HASH) { more_set_headers …; return 204; }
 *     if ($cors_HASH) { more_set_headers …; }
 */
export function renderCors(value: Cors, context: RenderContext): RenderedCors {
  return renderForOrigins(value, renderHeaders(headersOf(value), context), context)
}

/** Renders CORS for an error page. If the page's backend names an origin, it decides on the origin and credentials. */
export function renderErrorPageCors(value: Cors, context: RenderContext): RenderedCors {
  const maps: ConfigNode[] = []
  const headers = headersOf(value).flatMap((header) => {
    if (header.value === '' || !/-(?:Origin|Credentials)$/.test(header.name)) return renderHeaders([header], context)
    const own = typeof header.value === 'string' ? header.value : `$http_${header.value.echoes}`
    const variable = `$kubewire_cors_${hashText(header.name + own)}`
    const fromBackend = `$upstream_http_${header.name.toLowerCase().replaceAll('-', '_')}`
    const entries = [
      directive('default', fromBackend),
      ...['', '*'].map((origin) => directive(origin, interpolated(own))),
    ]
    maps.push(block('map', ['$upstream_http_access_control_allow_origin', variable], entries))
    return directive('more_set_headers', interpolated(`${header.name}: ${variable}`))
  })
  const { location, http } = renderForOrigins(value, headers, context)
  return { location, http: [...http, ...maps] }
}

function renderForOrigins(value: Cors, headers: readonly ConfigNode[], context: RenderContext): RenderedCors {
  if (value.origins === '*') {
    return { location: [renderPreflight(['$request_method', '=', 'OPTIONS'], headers), ...headers], http: [] }
  }
  if (value.origins.length === 0) return { location: [], http: [] }
  const allowedVariable = originAllowedVariable(value.origins, context)
  // nginx's `if` cannot combine conditions, so a second variable is 1 for an OPTIONS request from an allowed origin.
  // Its `map` joins the method and the first variable, which gives `OPTIONS1` for such a request.
  const preflightVariable = allowedVariable.replace('cors', 'cors_preflight')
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

/** Returns an anchored regex for the allowed origins. A `*.` in an origin matches exactly one label. */
export function originsPattern(origins: readonly string[]): string {
  return `^(?:${originsRegex(origins, 'one-label')})$`
}

/** Renders an `if` block that answers a preflight request with 204. */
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

function headersOf(policy: Cors): readonly CorsHeader[] {
  return buildCorsHeaders({ ...policy, origin: policy.origins === '*' ? '*' : { echoes: 'origin' } })
}

/**
 * Renders the CORS response headers. COMPAT: as in ingress-nginx, ordinary responses get the same CORS headers as
 * preflight responses.
 */
function renderHeaders(headers: readonly CorsHeader[], context: RenderContext): readonly ConfigNode[] {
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

/**
 * Sets the variables that a snippet of the location reads. COMPAT: the ingress-nginx template sets `$cors`, and
 * overwrites `$http_origin` for the origin `*`; existing snippets depend on both.
 */
export function renderCorsVariables({ origins }: Cors, context: RenderContext): readonly ConfigNode[] {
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
