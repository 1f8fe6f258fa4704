// The settings classes of Gateway API routes: what the annotation families render, with the directives that actions,
// mirrors, retries and backend TLS need. Whatever can be data is not here.

import { hashText } from '../../language/encoding/hash.ts'
import {
  block,
  type ConfigNode,
  type Directive,
  directive,
  type LuaBlock,
  lua,
  word,
} from '../../language/syntax/node.ts'
import { upstreaming } from '../../read/annotations/backend-protocol.ts'
import { withoutModsecurity } from '../../read/annotations/modsecurity.ts'
import { proxy } from '../../read/annotations/proxy.ts'
import { sourceRanges } from '../../read/annotations/source-ranges.ts'
import { type CompressionSettings, renderOwnCompression } from '../../read/config-map/compression.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { FeatureValues, Location, Route } from '../../read/model/location.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import { locationSettings } from '../nginx-conf/location.ts'
import { defaultServer, type RenderedSettings, type RenderModel } from '../nginx-conf/render-model.ts'
import { renderFilterLogin } from '../nginx-conf/sessions.ts'
import { type AuthTransport, renderAuth } from './gateway-auth.ts'
import { snippetControlsAccess, snippetSettings } from './gateway-snippets.ts'
import { renderBackendTls, renderPool, type UpstreamTls } from './gateway-upstream.ts'
import { hasClientAddress, managedVariable } from './header-variables.ts'
import type { SettingsClass } from './settings-class.ts'
import { type SplitLocation, type SplitOnce, splitLocation } from './split.ts'

/** What nginx must know in advance about a target. */
export interface Transport {
  readonly isHttp2: boolean
  readonly hasAction: boolean
  /** `mirror` directives; Lua ends the subrequests that are not needed. */
  readonly mirrorSlots: number
  /** Set where Lua counts the tries. */
  readonly retryCodes?: readonly number[] | undefined
  readonly tls?: UpstreamTls | undefined
  readonly auth?: AuthTransport | undefined
  /** That of the Gateway. */
  readonly compression?: CompressionSettings | undefined
}

/** The slots for some mirrors, in steps, so that the usual numbers share a class. */
export function mirrorSlots(count: number): number {
  return Math.ceil(count / 4) * 4
}

/** nginx always has these, so that adding a route or a filter needs no reload. */
export const commonTransports: readonly Transport[] = [false, true].flatMap((isHttp2) => [
  { isHttp2, hasAction: false, mirrorSlots: 0 },
  ...[0, mirrorSlots(1)].flatMap((slots) =>
    [undefined, []].map((retryCodes) => ({ isHttp2, hasAction: true, mirrorSlots: slots, retryCodes })),
  ),
  ...(isHttp2 ? [] : [undefined, []]).map((retryCodes) => ({
    isHttp2,
    hasAction: true,
    mirrorSlots: 0,
    retryCodes,
    auth: { headers: [], tls: undefined },
  })),
])

/** The class and the table entry of a route. */
export type SplitTarget = (route: Route, features: FeatureValues, transport: Transport) => SplitLocation

/** Creates a splitter that renders equal settings once. */
export function createTargetSplitter(base: RenderModel, splitOnce: SplitOnce): SplitTarget {
  const model = { ...base.model, settings: { ...base.model.settings, hsts: false } }
  const plain: RenderModel = { ...base, model, rendered: new WeakMap() }
  const headers = base.headers.map(({ name }) => ({ name, value: word(`$${managedVariable(name)}`) }))
  const withVariables: RenderModel = { ...plain, headers, rendered: new WeakMap() }
  const variantsOf = oncePerObject((_: RenderedSettings) => new Map<string, RenderedSettings>())
  const buffered = oncePerObject((features: FeatureValues) => withHeaderBuffer(features, base))
  return (route, given, transport) => {
    const features = buffered(given)
    const location: Location = {
      route,
      field: '',
      isDefaultBackend: false,
      denied: undefined,
      features: transport.isHttp2 ? overHttp2(features) : features,
    }
    const common = locationSettings(location, defaultServer, transport.hasAction ? withVariables : plain)
    const key = JSON.stringify(transport)
    const settings = variantsOf(common).get(key) ?? withTransport(common, transport, given, base)
    if (variantsOf(common).size >= 256) variantsOf(common).clear()
    variantsOf(common).set(key, settings)
    return splitLocation(location, settings, defaultServer, plain, splitOnce)
  }
}

/** Whether a class was rendered here: only those have an upstream of that name. */
export function isGatewayClass({ http }: SettingsClass): boolean {
  return http.some(
    (node) =>
      node.kind === 'block' &&
      node.name === 'upstream' &&
      node.args[0]?.kind === 'word' &&
      node.args[0].text.startsWith('gateway_'),
  )
}

const overHttp2 = oncePerObject(
  (features: FeatureValues): FeatureValues => ({
    ...features,
    [upstreaming.name]: { ...featureOf(features, upstreaming), protocol: 'GRPC' },
  }),
)

const nothing: Omit<RenderedSettings, 'redirects'> = { body: [], server: [], http: [] }

function withTransport(
  common: RenderedSettings,
  transport: Transport,
  features: FeatureValues,
  render: RenderModel,
): RenderedSettings {
  const { isHttp2, hasAction, retryCodes, tls, compression } = transport
  const { settings } = render.model
  const module = isHttp2 ? 'grpc' : 'proxy'
  const pool = renderPool(module, tls, render)
  const scheme = `${isHttp2 ? 'grpc' : 'http'}${tls === undefined ? '' : 's'}`
  const mirrors = renderMirrors(transport.mirrorSlots, common.body, render)
  const { bufferSize } = featureOf(withHeaderBuffer(features, render), proxy)
  const auth = transport.auth === undefined ? nothing : renderAuth(transport.auth, bufferSize, render)
  const replacements = [
    ...auth.body,
    ...(compression === undefined ? [] : renderOwnCompression(compression, render.model.options.modules)),
    ...(hasAction
      ? renderHooks(featureOf(features, sourceRanges).satisfy === 'any' || snippetControlsAccess(settings))
      : []),
    ...(retryCodes === undefined
      ? [directive(`${module}_next_upstream_tries`, featureOf(features, proxy).nextUpstreamTries)]
      : [
          directive(`${module}_next_upstream`, 'error', 'timeout', ...retryCodes.map((code) => `http_${code}`)),
          directive(`${module}_next_upstream_tries`, 0),
        ]),
    ...(hasAction ? [directive('lua_transform_underscores_in_response_headers', 'off')] : []),
    ...(isHttp2 && hasDefaultBuffers(features, render) ? [directive('grpc_buffer_size', headerBuffer)] : []),
    // The request of a bidirectional stream may be quiet for as long as its response.
    ...(isHttp2 && !settings['location-snippet'].includes('client_body_timeout')
      ? [
          directive(
            'client_body_timeout',
            retryCodes === undefined ? `${featureOf(features, proxy).readTimeout}s` : '1d',
          ),
        ]
      : []),
    ...(tls === undefined ? [] : renderBackendTls(module, tls, render)),
    directive(`${module}_pass`, `${scheme}://${pool.name}${hasAction && !isHttp2 ? '$gateway_target' : ''}`),
  ]
  const replaced = new Set(replacements.flatMap((node) => ('name' in node ? node.name : [])))
  const leftToSnippet = snippetSettings(settings)
  return {
    redirects: [],
    data: common.data,
    body: [
      ...(hasAction
        ? render.headers
            .filter((one) => !hasClientAddress(one))
            .map(({ name, value }) => directive('set', `$${managedVariable(name)}`, value))
        : []),
      ...(transport.auth === undefined ? [] : renderFilterLogin(render.model)),
      ...mirrors.body,
      ...common.body.filter((node) => !('name' in node && replaced.has(node.name))),
      ...replacements,
    ].filter((node) => !('name' in node && leftToSnippet.includes(node.name))),
    server: [...common.server, ...mirrors.server, ...auth.server],
    http: [...common.http, ...mirrors.http, ...auth.http, pool.node],
  }
}

/** The buffer limits the headers of a response, and its default of 4k is too small for large cookies and tokens. */
const headerBuffer = '32k'

/** The settings with that buffer, for the backend and for the auth subrequest. */
function withHeaderBuffer(features: FeatureValues, render: RenderModel): FeatureValues {
  if (!hasDefaultBuffers(features, render)) return features
  return { ...features, [proxy.name]: { ...featureOf(features, proxy), bufferSize: headerBuffer } }
}

function hasDefaultBuffers(features: FeatureValues, { model }: RenderModel): boolean {
  const { bufferSize, busyBuffersSize, maxTempFileSize } = featureOf(features, proxy)
  const isDefault = bufferSize === '4k' && busyBuffersSize === '' && /^0$|[mg]$/i.test(maxTempFileSize)
  const snippets = [
    model.settings['http-snippet'],
    model.settings['server-snippet'],
    model.settings['location-snippet'],
    model.settings['global-auth-snippet'],
  ]
  return isDefault && !/(?:proxy|grpc)_(?:bu|temp_file|max_temp)/.test(snippets.join())
}

/** Authentication must see the client's headers. With `satisfy any`, though, Lua in the access phase would admit all. */
function renderHooks(leavesAccessPhase: boolean): readonly (Directive | LuaBlock)[] {
  return [
    ...(leavesAccessPhase
      ? [lua('rewrite_by_lua_block', 'kubewire.gateway.begin()\nkubewire.gateway.change_request()')]
      : [
          lua('rewrite_by_lua_block', 'kubewire.gateway.begin()'),
          directive('satisfy', 'all'),
          lua('access_by_lua_block', 'kubewire.gateway.change_request()'),
        ]),
    lua('header_filter_by_lua_block', 'kubewire.gateway.change_response()'),
    lua('body_filter_by_lua_block', 'return kubewire.gateway.watch_body()'),
  ]
}

function renderMirrors(
  slots: number,
  body: readonly ConfigNode[],
  render: RenderModel,
): Omit<RenderedSettings, 'redirects'> {
  if (slots === 0) return nothing
  const { model } = render
  const pool = renderPool('proxy', undefined, render)
  const headers = body.flatMap((node) =>
    node.kind === 'directive' && /^(proxy|grpc)_set_header$/.test(node.name)
      ? { ...node, name: 'proxy_set_header' }
      : [],
  )
  const children = [
    directive('internal'),
    ...withoutModsecurity(model.settings, model.options),
    directive('access_log', 'off'),
    directive('client_max_body_size', 0),
    lua('rewrite_by_lua_block', 'kubewire.gateway.mirror()'),
    ...headers,
    directive('proxy_http_version', '1.1'),
    directive('proxy_next_upstream', 'off'),
    // The next request of the client's connection waits for its mirrors.
    ...['connect', 'send', 'read'].map((name) => directive(`proxy_${name}_timeout`, '2s')),
    directive('proxy_pass', `http://${pool.name}$gateway_mirror_target`),
  ]
  const path = `/_gateway-mirror-${hashText(JSON.stringify(children))}/`
  return {
    body: Array.from({ length: slots }, (_, at) => directive('mirror', `${path}${at + 1}`)),
    server: [block('location', [path], children)],
    http: [pool.node],
  }
}
