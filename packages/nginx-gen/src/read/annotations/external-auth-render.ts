// Renders external authentication for external-auth.ts: the directives of the protected location, and the internal
// location that sends the auth subrequest. In outline:
//
//     location /app { auth_request /_external-auth-HASH; }
//     location = /_external-auth-HASH { internal; set $auth_target AUTH_URL; proxy_pass …; }
//
// Custom error pages never apply to the subrequest, because a page with status 200 would turn a denial into an approval
// (CVE-2026-24513).
//
// With dynamic routing (`hasRouteData`), many routes share one location, and the values that differ between them are
// stored in a routing table that Lua reads.
// Source: ingress-nginx 1.15 template (auth location).

import { hashText } from '../../language/encoding/hash.ts'
import {
  type Argument,
  block,
  type ConfigNode,
  directive,
  interpolated,
  literal,
  type TextArgument,
  word,
} from '../../language/syntax/node.ts'
import { renderUserSnippet } from '../../language/syntax/set-misc.ts'
import { parseFixedHostPort, renderSubrequest, type Subrequest } from '../destinations/subrequest.ts'
import { featureOf, type RenderContext } from '../model/annotation.ts'
import { at, inHttp, inServer, type PlacedOutput, requestHeader } from '../model/placed-output.ts'
import { hashWithoutRouteValues, perRoutePrefix } from './as-data.ts'
import { type AuthCookieDirectives, renderAuthCookies } from './auth-cookies.ts'
import {
  type AuthKeepalive,
  renderAuthUpstream,
  renderKeepaliveTarget,
  renderLuaAuthRequest,
} from './auth-keepalive.ts'
import { renderEscapedRequestUri, renderSignin, signinUrl } from './external-auth-signin.ts'
import { renderModsecurityOptOut } from './modsecurity.ts'
import { proxy } from './proxy.ts'
import { renderRequestBodySizes, renderResponseBuffers } from './proxy-render.ts'

/** The settings of an auth subrequest, from the `auth-*` annotations or the ConfigMap's `global-auth-*` keys. */
export interface ExternalAuth {
  readonly url: string
  /** The host in `url`, which is sent as the Host header. */
  readonly host: string
  readonly method: string | undefined
  /** The URL of the sign-in page, to which a client is redirected on 401. */
  readonly signin: string | undefined
  /** The query parameter that tells the sign-in page which URL the client requested. */
  readonly signinRedirectParam: string
  /** The headers to copy from the auth response to the backend request. */
  readonly responseHeaders: readonly string[]
  /** The value of the subrequest's `X-Auth-Request-Redirect` header. */
  readonly requestRedirect: string | undefined
  /** Further headers of the subrequest. */
  readonly setHeaders: readonly (readonly [name: string, value: string])[]
  /** Auth responses are cached only if this is set. */
  readonly cacheKey: string | undefined
  /** The arguments of each `proxy_cache_valid` directive, such as `200 202 5m`. */
  readonly cacheDurations: readonly string[]
  /** Whether a cookie from the auth service is passed to the client even with an error response. */
  readonly alwaysSetCookie: boolean
  readonly snippet: string | undefined
  /** Set if connections to the auth service are reused. Lua then sends the subrequest, instead of `auth_request`. */
  readonly keepalive: AuthKeepalive | undefined
  /** Whether authentication is required even on the paths that `no-auth-locations` exempts. */
  readonly isMandatory?: boolean
}

/** The cache zone for auth responses. It is declared once, in the `http` block. */
const cacheZone = 'auth_cache'

/** Reports false for a path that `no-auth-locations` exempts. */
export function appliesToLocation({ isMandatory }: ExternalAuth, { location, settings }: RenderContext): boolean {
  return isMandatory || !settings['no-auth-locations'].some((prefix) => location.route.path.startsWith(prefix))
}

/** Renders everything that a location needs for external authentication, or nothing if its path is exempt. */
export function renderExternalAuth(value: ExternalAuth | undefined, context: RenderContext): readonly PlacedOutput[] {
  if (value === undefined || !appliesToLocation(value, context)) return []
  // `renderSubrequest` adds the destination check, which keeps a tenant's auth URL from reaching loopback or link-local
  // addresses: nginx resolves the URL's host through the controller, which rejects such answers.
  const subrequest = renderSubrequest(buildAuthSubrequest(value, context), context)
  // A URL that skips the destination check (`isDirect`) is kept in a different variable from one that needs it. A
  // backend can enter any location with X-Accel-Redirect, so a shared variable would let it fetch a URL through a
  // location that skips the check.
  const urlVariable = subrequest.isDirect ? 'route_auth_direct_url' : 'route_auth_url'
  const target = perRouteArgument(urlVariable, withDefaultPath(value.url), value, context)
  const cookies = renderAuthCookies(value.snippet, context)
  const body = [
    ...renderAuthLocation(value, target, context),
    ...(value.keepalive === undefined ? cookies.subrequest : []),
    ...subrequest.location,
  ]
  // The path is a hash of the directives, apart from values in the routing table. Locations with equal settings
  // therefore share one internal location.
  const path = `/_external-auth-${hashWithoutRouteValues(body)}`
  // `inServer`, `inHttp` and `at` place directives in the server, in `http`, or in a section of the protected location.
  const placed: PlacedOutput[] = [
    inServer(block('location', ['=', literal(path)], body)),
    inHttp(subrequest.http, ...cookies.http),
    at('auth', ...renderAuthRequest(value, literal(path), cookies)),
    ...value.responseHeaders.map((name, i) => requestHeader(name, word(`$authHeader${i}`))),
    ...(value.signin === undefined ? [] : renderSignin(signinArgument(value.signin, value, context), cookies, context)),
  ]
  if (value.cacheKey !== undefined) placed.push(inHttp(renderAuthCachePath(context.tempDir)))
  if (value.keepalive !== undefined) placed.push(inHttp(renderAuthUpstream(value.keepalive)))
  return placed
}

/**
 * Reports whether the auth URL is stored in the Lua routing table instead of nginx.conf. Only the text before the first
 * variable can be stored, and it must contain the whole host and port, which have been checked as a destination.
 */
function isUrlInRoutingTable(
  { url, keepalive, snippet }: ExternalAuth,
  { hasRouteData = false, settings }: RenderContext,
): boolean {
  if (!hasRouteData || url === settings['global-auth-url']) return false
  if (keepalive !== undefined || snippet !== undefined) return false
  return /^https?:\/\/[^/$]+\//i.test(withDefaultPath(url))
}

/**
 * Returns `text` as the argument of a directive. If the auth URL is in the routing table, the part of `text` before its
 * first variable is stored there too, and the directive reads that part from the nginx variable `name`.
 */
function perRouteArgument(
  name: `route_${string}`,
  text: string,
  value: ExternalAuth,
  context: RenderContext,
): Argument {
  return isUrlInRoutingTable(value, context) ? perRoutePrefix(name, text) : interpolated(text)
}

/** Returns the URL to which a client is redirected on 401, as the argument of a directive. */
function signinArgument(signin: string, value: ExternalAuth, context: RenderContext): Argument {
  return perRouteArgument('route_auth_signin', signinUrl(signin, value.signinRedirectParam), value, context)
}

function buildAuthSubrequest(value: ExternalAuth, context: RenderContext): Subrequest {
  const { settings } = context
  const { url, host, requestRedirect = '', setHeaders, keepalive, snippet = '' } = value
  // The global URL is not trusted if a variable can change its host or port (`parseFixedHostPort` is then `undefined`).
  const isFixedGlobalUrl = url === settings['global-auth-url'] && parseFixedHostPort(url) !== undefined
  return {
    purpose: 'auth',
    url,
    sniHost: perRouteArgument('route_auth_host', host, value, context),
    headerValues: [host, requestRedirect, ...setHeaders.map(([, text]) => text)],
    // A trusted URL skips the destination check. The global URL comes from the administrator. The endpoints of a
    // keepalive upstream are already checked. A snippet may set its own `resolver` or `proxy_ssl_name`, because its
    // author counts as an administrator.
    skipsDestinationPolicy:
      isFixedGlobalUrl || keepalive !== undefined || /\b(?:resolver|proxy_ssl_name)\s/.test(snippet),
  }
}

/**
 * Renders the directives with which the protected location starts the subrequest and copies headers from its response.
 */
function renderAuthRequest(
  value: ExternalAuth,
  path: TextArgument,
  cookies: AuthCookieDirectives,
): readonly ConfigNode[] {
  const { keepalive, responseHeaders } = value
  if (keepalive !== undefined) return renderLuaAuthRequest(keepalive, path, responseHeaders, cookies)
  return [
    directive('auth_request', path),
    directive('auth_request_set', '$auth_cookie', '$upstream_http_set_cookie'),
    ...cookies.response(value.alwaysSetCookie),
    ...responseHeaders.map((name, i) =>
      directive('auth_request_set', `$authHeader${i}`, `$upstream_http_${name.toLowerCase().replaceAll('-', '_')}`),
    ),
  ]
}

function renderAuthCachePath(tempDir: string): ConfigNode {
  return directive(
    'proxy_cache_path',
    literal(`${tempDir}/auth-cache`),
    'levels=1:2',
    `keys_zone=${cacheZone}:10m`,
    'max_size=128m',
    'inactive=30m',
    'use_temp_path=off',
  )
}

/** Renders the body of the internal auth location, except for the `proxy_pass`. `target` is the auth URL. */
function renderAuthLocation(value: ExternalAuth, target: Argument, context: RenderContext): readonly ConfigNode[] {
  const { settings, location } = context
  // The protected location's parsed `proxy-*` annotations.
  const proxySettings = featureOf(location.features, proxy)
  // nginx caches only buffered responses.
  const buffers = value.cacheKey === undefined ? proxySettings : { ...proxySettings, buffering: 'on' as const }
  return [
    directive('internal'),
    ...(settings['enable-auth-access-log'] ? [] : [directive('access_log', 'off')]),
    ...renderModsecurityOptOut(settings, context.options),
    // This placeholder stops the location from inheriting any `error_page`. nginx never generates status 306.
    directive('error_page', 306, '/'),
    directive('proxy_intercept_errors', 'off'),
    ...renderCache(value, context),
    directive('proxy_pass_request_body', 'off'),
    directive('proxy_pass_request_headers', 'on'),
    ...renderMethodAndHeaders(value, context),
    ...renderRequestBodySizes(proxySettings),
    ...renderResponseBuffers(buffers, settings),
    directive('proxy_request_buffering', proxySettings.requestBuffering),
    ...(value.keepalive === undefined ? [directive('proxy_http_version', proxySettings.httpVersion)] : []),
    directive('proxy_ssl_server_name', 'on'),
    ...(readsEscapedRequestUri(value) ? [renderEscapedRequestUri(context)] : []),
    ...(value.snippet === undefined ? [] : [renderUserSnippet(value.snippet)]),
    ...(value.keepalive === undefined
      ? [directive('set', '$auth_target', target)]
      : renderKeepaliveTarget(value.keepalive, value.url)),
  ]
}

/** Renders the method of the subrequest, and the headers that describe the client's request to the auth service. */
function renderMethodAndHeaders(value: ExternalAuth, context: RenderContext): readonly ConfigNode[] {
  const { clientAuth } = context.server
  const certificate = clientAuth?.kind === 'verify' ? clientAuth : undefined
  const header = (name: string, text: string): ConfigNode =>
    directive('proxy_set_header', name, text === '' ? literal('') : word(text))
  return [
    header('Content-Length', ''),
    header('X-Forwarded-Proto', ''),
    header('X-Request-ID', '$req_id'),
    ...(value.method === undefined
      ? []
      : [
          directive('proxy_method', literal(value.method)),
          header('X-Original-URI', '$request_uri'),
          header('X-Scheme', '$pass_access_scheme'),
        ]),
    directive('proxy_set_header', 'Host', perRouteArgument('route_auth_host', value.host, value, context)),
    directive('proxy_set_header', 'X-Original-URL', interpolated('$scheme://$http_host$request_uri')),
    header('X-Original-Method', '$request_method'),
    directive('proxy_set_header', 'X-Sent-From', literal('nginx-ingress-controller')),
    header('X-Real-IP', '$remote_addr'),
    header('X-Forwarded-For', usesFullForwardedFor(context) ? '$full_x_forwarded_for' : '$remote_addr'),
    directive(
      'proxy_set_header',
      'X-Auth-Request-Redirect',
      value.requestRedirect === undefined ? word('$request_uri') : interpolated(value.requestRedirect),
    ),
    ...(certificate?.passCertificate ? [header('ssl-client-cert', '$ssl_client_escaped_cert')] : []),
    ...(certificate === undefined ? [] : certificateHeaders.map(([name, text]) => header(name, text))),
    ...value.setHeaders.map(([name, text]) => directive('proxy_set_header', literal(name), interpolated(text))),
  ]
}

function readsEscapedRequestUri({ url, requestRedirect, cacheKey, snippet, setHeaders }: ExternalAuth): boolean {
  const texts = [url, requestRedirect, cacheKey, snippet, ...setHeaders.flat()]
  return texts.some((text) => text?.includes('escaped_request_uri'))
}

const certificateHeaders: readonly (readonly [string, string])[] = [
  ['ssl-client-verify', '$ssl_client_verify'],
  ['ssl-client-subject-dn', '$ssl_client_s_dn'],
  ['ssl-client-issuer-dn', '$ssl_client_i_dn'],
]

function renderCache(value: ExternalAuth, context: RenderContext): readonly ConfigNode[] {
  if (value.cacheKey === undefined) return []
  // The cache key contains `$uri`, the path of this location, which has a hash of the subrequest's settings. A URL in
  // the routing table is not part of that hash, so it is hashed separately. Otherwise two auth services would share
  // cached responses.
  const urlHash = isUrlInRoutingTable(value, context) ? hashText(value.url) : ''
  const key = `${urlHash}$server_name$uri\${location_path}${value.cacheKey}`
  return [
    directive('proxy_cache', cacheZone),
    directive('proxy_cache_key', perRouteArgument('route_auth_cache', key, value, context)),
    ...value.cacheDurations.map((item) => directive('proxy_cache_valid', ...item.split(' ').map(literal))),
  ]
}

/**
 * Appends `/` to a URL without a path. Otherwise `proxy_pass` with a variable would send the path of the internal
 * location. A URL with a variable such as `$request_uri` is left alone, because the variable supplies the path.
 */
function withDefaultPath(url: string): string {
  const endsAfterAuthority = /^https?:\/\/[^/?]+$/i.test(url)
  if (!endsAfterAuthority) return url
  const hasPathVariable = /\$\{?\w*(?:uri|path)\b/.test(url)
  return hasPathVariable ? url : `${url}/`
}

function usesFullForwardedFor({ settings }: RenderContext): boolean {
  return settings['use-forwarded-headers'] && settings['compute-full-forwarded-for']
}
