// The annotations `auth-keepalive*`, which reuse connections to an external auth service. nginx's `auth_request` does
// not keep connections alive, so Lua sends the auth subrequest instead. Lua cannot send subrequests under HTTP/2, so
// `use-http2` must be off. Source: ingress-nginx 1.15 annotations/authreq, template shouldApplyAuthUpstream,
// lua/nginx/ngx_conf_external_auth.lua.

import { hashText } from '../../language/encoding/hash.ts'
import {
  block,
  type ConfigNode,
  directive,
  interpolated,
  literal,
  type TextArgument,
} from '../../language/syntax/node.ts'
import { flag, integer } from '../../language/values/values.ts'
import { hasLua } from '../flags/form.ts'
import { type Annotation, type AnnotationReader, defineAnnotation, type ResolveContext } from '../model/annotation.ts'
import type { BackendEndpoint } from '../model/backend.ts'
import type { AuthCookieDirectives } from './auth-cookies.ts'
import { luaAuthRequestHook, renderLuaAuthBalancer } from './lua-directives.ts'

/** The pool of keepalive connections to one auth service. */
export interface AuthKeepalive {
  /**
   * The name of the `upstream` block. It has a hash of the Ingress's `namespace/name`, the scheme, the address and the
   * keepalive settings.
   */
  readonly upstream: string
  /**
   * The name under which the Lua balancer looks up the auth service's endpoint. It has colons, so it cannot collide
   * with the name of a Service's backend.
   */
  readonly backend: string
  readonly endpoint: BackendEndpoint
  readonly connections: number
  readonly requests: number
  readonly timeoutSeconds: number
  readonly sharesVariables: boolean
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const common = { group: 'access', scope: 'location', risk: 'Low', invalid: 'ignore', tier: 3 } as const

const connections = defineAnnotation({
  ...common,
  names: ['auth-keepalive'],
  access: 'not-simulated',
  value: integer,
  fallback: '0',
  summary:
    'idle keepalive connections to the auth service; needs use-http2: false and an auth-url host without variables',
  gatewayApi: '',
})
const sharesVariables = defineAnnotation({
  ...common,
  names: ['auth-keepalive-share-vars'],
  access: 'not-simulated',
  value: flag,
  fallback: 'false',
  summary: 'shares nginx variables between the request and its auth subrequest',
  gatewayApi: '',
})
const requests = defineAnnotation({
  ...common,
  names: ['auth-keepalive-requests'],
  access: 'harmless',
  value: integer,
  fallback: '1000',
  summary: 'maximum requests per auth-keepalive connection',
  gatewayApi: '',
})
const timeout = defineAnnotation({
  ...common,
  names: ['auth-keepalive-timeout'],
  access: 'harmless',
  value: integer,
  fallback: '60',
  summary: 'idle timeout of auth-keepalive connections, in seconds',
  gatewayApi: '',
})

/** The `auth-keepalive*` annotations, which are registered along with `auth-url`. */
export const authKeepaliveAnnotations: readonly Annotation<unknown>[] = [
  connections,
  sharesVariables,
  requests,
  timeout,
]

/**
 * Reads the `auth-keepalive*` annotations. Returns `undefined` if keepalive is off. If it is on but cannot be used,
 * adds a warning and also returns `undefined`.
 */
export function readAuthKeepalive(
  read: AnnotationReader,
  url: string,
  context: ResolveContext,
): AuthKeepalive | undefined {
  const pool = {
    connections: read(connections) ?? 0,
    requests: read(requests) ?? 1000,
    timeoutSeconds: read(timeout) ?? 60,
    sharesVariables: read(sharesVariables) ?? false,
  }
  if (pool.connections <= 0) return undefined
  const endpoint = parseUrlEndpoint(url)
  const fallback = 'each auth subrequest opens a new connection'
  if (endpoint === undefined) {
    context.warn(connections, 'the host of auth-url has a variable', fallback)
    return undefined
  }
  const reason = whyNoKeepalive(pool, context)
  if (reason !== undefined) {
    context.warn(connections, reason, fallback)
    return undefined
  }
  const [scheme] = url.split(':')
  const identity = [context.key, scheme, endpoint, pool]
  return {
    ...pool,
    endpoint,
    upstream: `auth_${hashText(JSON.stringify(identity))}`,
    backend: `external-auth:${endpoint.address}:${endpoint.port}`,
  }
}

function whyNoKeepalive(
  value: Pick<AuthKeepalive, 'requests' | 'timeoutSeconds'>,
  { settings, options }: ResolveContext,
): string | undefined {
  if (value.requests <= 0 || value.timeoutSeconds <= 0) return 'expected requests and a timeout above 0'
  if (settings['use-http2']) return 'needs use-http2: "false" in the ConfigMap'
  return hasLua(options) ? undefined : 'needs the Lua module'
}

/** Returns the host and port of an HTTP(S) URL, or `undefined` if either has a variable or cannot be parsed. */
function parseUrlEndpoint(url: string): BackendEndpoint | undefined {
  const [, scheme, host, port] = /^(https?):\/\/([^/:?#$]+)(?::([0-9]{1,5}))?(?=[/?]|$)/i.exec(url) ?? []
  if (host === undefined) return undefined
  const defaultPort = scheme?.toLowerCase() === 'https' ? 443 : 80
  return { address: host, port: port === undefined ? defaultPort : Number(port) }
}

/** Renders the `upstream` block of the auth service, for the `http` context. */
export function renderAuthUpstream(value: AuthKeepalive): ConfigNode {
  return block(
    'upstream',
    [value.upstream],
    [
      ...renderLuaAuthBalancer(),
      directive('keepalive', value.connections),
      directive('keepalive_requests', value.requests),
      directive('keepalive_timeout', `${value.timeoutSeconds}s`),
    ],
  )
}

/**
 * Renders the directives with which a location has Lua send the auth subrequest. Lua reads its parameters from these
 * variables, and stores the response's cookie and headers in `$auth_cookie` and `$authHeaderN`.
 */
export function renderLuaAuthRequest(
  value: AuthKeepalive,
  path: TextArgument,
  responseHeaders: readonly string[],
  cookies: AuthCookieDirectives,
): readonly ConfigNode[] {
  return [
    directive('set', '$auth_cookie', literal('')),
    // COMPAT: as in the ingress-nginx template, there is no `always`, regardless of `auth-always-set-cookie`.
    ...cookies.response(/* always */ false),
    ...responseHeaders.map((_, i) => directive('set', `$authHeader${i}`, literal(''))),
    directive('set', '$auth_path', path),
    directive('set', '$auth_shares_variables', value.sharesVariables ? 'true' : 'false'),
    directive('set', '$auth_response_headers', literal(responseHeaders.join(','))),
    luaAuthRequestHook(),
  ]
}

/**
 * Renders the connection directives of the internal location that proxies the auth subrequest. It proxies to
 * `$auth_target`, which is `url` with the name of the keepalive `upstream` block in place of the host.
 */
export function renderKeepaliveTarget(value: AuthKeepalive, url: string): readonly ConfigNode[] {
  const [, scheme = 'http', rest = ''] = /^(https?):\/\/[^/?]*(.*)$/i.exec(url) ?? []
  const path = rest === '' || rest.startsWith('?') ? `/${rest}` : rest
  return [
    directive('proxy_http_version', '1.1'),
    directive('proxy_set_header', 'Connection', literal('')),
    directive('proxy_ssl_name', literal(value.endpoint.address)),
    directive('set', '$auth_upstream', literal(value.backend)),
    directive('set', '$auth_target', interpolated(`${scheme}://${value.upstream}${path}`)),
  ]
}
