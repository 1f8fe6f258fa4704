// Renders the directives with which a Gateway API rule reaches one *target* (backendRef): proxying, retries, backend
// TLS, mirrors, external authentication, and the Lua hooks for filters. Together these are the target's *transport*.
//
// The directives are added to those rendered from `features`: the target's settings in the form of parsed Ingress
// annotations. `RenderedSettings` has the directives for the location (`body`), and those that it needs in `server` and
// `http`.

import { type ConfigNode, type Directive, directive, type LuaBlock, lua } from '../../../language/syntax/node.ts'
import { proxy } from '../../../read/annotations/proxy.ts'
import { sourceRanges } from '../../../read/annotations/source-ranges.ts'
import { type CompressionSettings, renderCompressionOverride } from '../../../read/config-map/compression.ts'
import { settings as definitions, type Settings } from '../../../read/config-map/registry.ts'
import { featureOf } from '../../../read/model/annotation.ts'
import type { FeatureValues } from '../../../read/model/location.ts'
import type { RenderedSettings, RenderModel } from '../../nginx-conf/render-model.ts'
import { renderFilterAuthMethod } from '../../nginx-conf/sessions.ts'
import { type AuthTransport, renderAuthSubrequest } from './gateway-auth.ts'
import { renderMirrors } from './gateway-mirrors.ts'
import { directivesSetBySnippet, mentionsBufferSizes, snippetControlsAccess } from './gateway-snippets.ts'
import {
  isUpstreamWithPrefix,
  type RouteUpstreamTls,
  renderBackendTls,
  renderUpstreamPool,
} from './gateway-upstream.ts'
import { hasClientAddress, managedHeaderVariable } from './header-variables.ts'

/** The properties of a rule's target that need directives in nginx.conf, and therefore select its settings class. */
export interface TargetTransport {
  readonly isHttp2: boolean
  /** Whether the target has an "action": filters, timeouts or retries that Lua applies from the routing table. */
  readonly hasAction: boolean
  /** The number of `mirror` directives. If a rule has fewer mirrors, Lua ends the spare subrequests. */
  readonly mirrorSlots: number
  /** The status codes that cause a retry. Set, possibly empty, if Lua rather than nginx limits the attempts. */
  readonly retryCodes?: readonly number[] | undefined
  readonly tls?: RouteUpstreamTls | undefined
  readonly auth?: AuthTransport | undefined
  /** The Gateway's compression settings. */
  readonly compression?: CompressionSettings | undefined
}

const noDirectives: Omit<RenderedSettings, 'hostRedirects'> = { body: [], server: [], http: [] }

/**
 * Adds the directives that a transport needs to those from annotations. The directives for authentication, compression,
 * Lua hooks and proxying (`overriding`) replace those of the same name.
 */
export function withTransport(
  fromAnnotations: RenderedSettings,
  transport: TargetTransport,
  features: FeatureValues,
  render: RenderModel,
): RenderedSettings {
  const { hasAction, compression } = transport
  const { settings, options } = render.model
  const mirrors =
    transport.mirrorSlots === 0 ? noDirectives : renderMirrors(transport.mirrorSlots, fromAnnotations.body, render)
  const { bufferSize } = featureOf(withHeaderBuffer(features, render), proxy)
  const auth = transport.auth === undefined ? noDirectives : renderAuthSubrequest(transport.auth, bufferSize, render)
  const pass = renderProxyPass(transport, features, render)

  const overriding: ConfigNode[] = [...auth.body]
  if (compression !== undefined) overriding.push(...renderCompressionOverride(compression, options.modules))
  if (hasAction) overriding.push(...renderActionHooks(features, settings, fromAnnotations.body))
  overriding.push(...pass.body)
  const overriddenNames = overriding.flatMap((node) => ('name' in node ? node.name : []))

  const body: ConfigNode[] = []
  if (hasAction) body.push(...renderHeaderVariables(render))
  if (transport.auth !== undefined) body.push(...renderFilterAuthMethod(render.model))
  body.push(...mirrors.body, ...withoutDirectives(fromAnnotations.body, overriddenNames), ...overriding)
  // `pass` replaces the pool that an Ingress would use.
  const http = fromAnnotations.http.filter((node) => !isUpstreamWithPrefix(node, 'upstream_balancer_'))
  return {
    hostRedirects: [],
    data: fromAnnotations.data,
    // Omits directives that the ConfigMap's `location-snippet` sets too, because nginx rejects duplicates.
    body: withoutDirectives(body, directivesSetBySnippet(settings)),
    server: [...fromAnnotations.server, ...mirrors.server, ...auth.server],
    http: [...http, ...mirrors.http, ...auth.http, ...pass.http],
  }
}

function withoutDirectives(nodes: readonly ConfigNode[], names: readonly string[]): readonly ConfigNode[] {
  return nodes.filter((node) => !('name' in node && names.includes(node.name)))
}

/**
 * Initializes a variable for each request header that nginx sets, except those with the client's address. The header
 * directives read these variables, so a filter can change the headers.
 */
function renderHeaderVariables({ requestHeaders }: RenderModel): readonly ConfigNode[] {
  return requestHeaders
    .filter((header) => !hasClientAddress(header))
    .map(({ name, value }) => directive('set', `$${managedHeaderVariable(name)}`, value))
}

/** Renders the directives that proxy a request to the backend, and the upstream that they refer to. */
function renderProxyPass(
  { isHttp2, hasAction, retryCodes, tls }: TargetTransport,
  features: FeatureValues,
  render: RenderModel,
): Pick<RenderedSettings, 'body' | 'http'> {
  const module = isHttp2 ? 'grpc' : 'proxy'
  const { nextUpstreamTries, readTimeout } = featureOf(features, proxy)
  const body: ConfigNode[] = []
  const luaControlsAttempts = retryCodes !== undefined
  if (!luaControlsAttempts) body.push(directive(`${module}_next_upstream_tries`, nextUpstreamTries))
  else {
    body.push(directive(`${module}_next_upstream`, 'error', 'timeout', ...retryCodes.map((code) => `http_${code}`)))
    // 0 removes nginx's limit, because Lua counts the attempts.
    body.push(directive(`${module}_next_upstream_tries`, 0))
  }
  // Otherwise Lua would change the underscores in a response header's name to hyphens.
  if (hasAction) body.push(directive('lua_transform_underscores_in_response_headers', 'off'))
  // In a bidirectional gRPC stream, the request body may be idle for as long as the response. A rule with its own
  // timeouts or retries leaves those to Lua, so nginx's limit is then a whole day.
  if (isHttp2 && !render.model.settings['location-snippet'].includes('client_body_timeout'))
    body.push(
      directive(
        'client_body_timeout',
        luaControlsAttempts ? '1d' : `${streamBodySeconds(readTimeout, render.model.settings)}s`,
      ),
    )
  if (tls !== undefined) body.push(...renderBackendTls(module, tls, render))

  const pool = renderUpstreamPool(module, tls, render)
  const protocol = isHttp2 ? 'grpc' : 'http'
  const scheme = tls === undefined ? protocol : `${protocol}s`
  // Lua sets `$gateway_target` to the path and query when a filter rewrites the path. `grpc_pass` does not accept a
  // URI.
  const uri = hasAction && !isHttp2 ? '$gateway_target' : ''
  body.push(directive(`${module}_pass`, `${scheme}://${pool.name}${uri}`))
  return { body, http: [pool.node] }
}

/** `client-body-timeout` counts only if it was raised, so that its default does not outlast a short read timeout. */
function streamBodySeconds(readTimeout: number, { 'client-body-timeout': seconds }: Settings): number {
  return seconds > definitions['client-body-timeout'].fallback ? Math.max(seconds, readTimeout) : readTimeout
}

/** The size of the buffer for response headers. nginx's default of 4k is too small for large cookies and tokens. */
const responseHeaderBufferSize = '32k'

/**
 * Returns the features with `responseHeaderBufferSize` as the buffer size, unless buffers are configured explicitly. It
 * applies to the backend and to the auth subrequest.
 */
export function withHeaderBuffer(features: FeatureValues, render: RenderModel): FeatureValues {
  if (!hasDefaultBuffers(features, render)) return features
  return { ...features, [proxy.name]: { ...featureOf(features, proxy), bufferSize: responseHeaderBufferSize } }
}

/**
 * Reports whether no setting or snippet changes the buffer sizes. nginx validates them against each other, so a larger
 * header buffer is safe only then. nginx also requires the temporary file size to be 0 or at least the buffer size,
 * which any value with the suffix `m` or `g` satisfies.
 */
function hasDefaultBuffers(features: FeatureValues, { model }: RenderModel): boolean {
  const { bufferSize, busyBuffersSize, maxTempFileSize } = featureOf(features, proxy)
  const isDefault = bufferSize === '4k' && busyBuffersSize === '' && /^0$|[mg]$/i.test(maxTempFileSize)
  const snippets = [
    model.settings['http-snippet'],
    model.settings['server-snippet'],
    model.settings['location-snippet'],
    model.settings['global-auth-snippet'],
  ]
  return isDefault && !snippets.some(mentionsBufferSizes)
}

/**
 * Renders the Lua hooks that apply an action. The request is normally changed in the access phase, because
 * authentication must see the client's original headers. It is changed in the rewrite phase instead in two cases: under
 * `satisfy any`, where a Lua access handler would admit every client, and if a snippet controls access.
 */
function renderActionHooks(
  features: FeatureValues,
  settings: Settings,
  fromAnnotations: readonly ConfigNode[],
): readonly (Directive | LuaBlock)[] {
  // A location has only one header filter, so it also runs that of `auth-url`.
  const otherFilters = fromAnnotations.flatMap((node) =>
    node.kind === 'lua' && node.name === 'header_filter_by_lua_block' ? node.code : [],
  )
  const responseHooks = [
    lua('header_filter_by_lua_block', ['kubewire.gateway.change_response()', ...otherFilters].join('\n')),
    lua('body_filter_by_lua_block', 'return kubewire.gateway.watch_body()'),
  ]
  if (featureOf(features, sourceRanges).satisfy === 'any' || snippetControlsAccess(settings))
    return [
      lua('rewrite_by_lua_block', 'kubewire.gateway.begin()\nkubewire.gateway.change_request()'),
      ...responseHooks,
    ]
  return [
    lua('rewrite_by_lua_block', 'kubewire.gateway.begin()'),
    directive('satisfy', 'all'),
    lua('access_by_lua_block', 'kubewire.gateway.change_request()'),
    ...responseHooks,
  ]
}
