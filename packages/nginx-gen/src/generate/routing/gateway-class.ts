// The settings classes of Gateway API routes: what the annotation families render, with the directives that actions,
// mirrors, retries and backend TLS need. Whatever can be data is not here.

import { type ConfigNode, type Directive, directive, type LuaBlock, lua, word } from '../../language/syntax/node.ts'
import { upstreaming } from '../../read/annotations/backend-protocol.ts'
import { proxy } from '../../read/annotations/proxy.ts'
import { sourceRanges } from '../../read/annotations/source-ranges.ts'
import { type CompressionSettings, renderOwnCompression } from '../../read/config-map/compression.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { FeatureValues, Location, Route } from '../../read/model/location.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import { locationSettings } from '../nginx-conf/location.ts'
import { defaultServer, type RenderedSettings, type RenderModel } from '../nginx-conf/render-model.ts'
import { renderFilterLogin } from '../nginx-conf/sessions.ts'
import { type AuthTransport, renderAuth } from './gateway-auth.ts'
import { renderMirrors } from './gateway-mirrors.ts'
import { setsBuffers, snippetControlsAccess, snippetSettings } from './gateway-snippets.ts'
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
export const commonTransports: readonly Transport[] = [false, true].flatMap(listCommonTransports)

function listCommonTransports(isHttp2: boolean): readonly Transport[] {
  const plain: Transport = { isHttp2, hasAction: false, mirrorSlots: 0 }
  const withAction: Transport = { ...plain, hasAction: true }
  const withFilters: Transport[] = [withAction, { ...withAction, mirrorSlots: mirrorSlots(1) }]
  if (!isHttp2) withFilters.push({ ...withAction, auth: { headers: [], tls: undefined } })
  // A rule with a timeout or `retry` has Lua count its tries.
  const withRetries = withFilters.map((transport) => ({ ...transport, retryCodes: [] }))
  return [plain, ...withFilters, ...withRetries]
}

/** The class and the table entry of a route. */
export type SplitTarget = (route: Route, features: FeatureValues, transport: Transport) => SplitLocation

/** Creates a splitter that renders equal settings once. */
export function createTargetSplitter(base: RenderModel, splitOnce: SplitOnce): SplitTarget {
  const model = { ...base.model, settings: { ...base.model.settings, hsts: false } }
  // A target with an action sends the usual headers through variables, so that a filter can change them.
  const plain: RenderModel = { ...base, model, rendered: new WeakMap() }
  const headers = base.headers.map(({ name }) => ({ name, value: word(`$${managedVariable(name)}`) }))
  const withVariables: RenderModel = { ...plain, headers, rendered: new WeakMap() }
  const knownTransports = oncePerObject((_: RenderedSettings) => new Map<string, RenderedSettings>())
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
    const known = knownTransports(common)
    const settings = known.get(key) ?? withTransport(common, transport, given, base)
    if (known.size >= 256) known.clear()
    known.set(key, settings)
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

/** Adds what a transport needs to the settings of the annotation families. A directive of ours replaces theirs of that name. */
function withTransport(
  common: RenderedSettings,
  transport: Transport,
  features: FeatureValues,
  render: RenderModel,
): RenderedSettings {
  const { hasAction, compression } = transport
  const { settings, options } = render.model
  const mirrors = transport.mirrorSlots === 0 ? nothing : renderMirrors(transport.mirrorSlots, common.body, render)
  const { bufferSize } = featureOf(withHeaderBuffer(features, render), proxy)
  const auth = transport.auth === undefined ? nothing : renderAuth(transport.auth, bufferSize, render)
  const pass = renderPass(transport, features, render)

  const own: ConfigNode[] = [...auth.body]
  if (compression !== undefined) own.push(...renderOwnCompression(compression, options.modules))
  if (hasAction) own.push(...renderHooks(features, settings))
  own.push(...pass.body)
  const ownNames = own.flatMap((node) => ('name' in node ? node.name : []))

  const body: ConfigNode[] = []
  if (hasAction) body.push(...renderHeaderVariables(render))
  if (transport.auth !== undefined) body.push(...renderFilterLogin(render.model))
  body.push(...mirrors.body, ...withoutDirectives(common.body, ownNames), ...own)
  return {
    redirects: [],
    data: common.data,
    body: withoutDirectives(body, snippetSettings(settings)),
    server: [...common.server, ...mirrors.server, ...auth.server],
    http: [...common.http, ...mirrors.http, ...auth.http, ...pass.http],
  }
}

function withoutDirectives(nodes: readonly ConfigNode[], names: readonly string[]): readonly ConfigNode[] {
  return nodes.filter((node) => !('name' in node && names.includes(node.name)))
}

/** A filter can change a header that nginx sets, because the directive takes its value from one of these variables. */
function renderHeaderVariables({ headers }: RenderModel): readonly ConfigNode[] {
  return headers
    .filter((header) => !hasClientAddress(header))
    .map(({ name, value }) => directive('set', `$${managedVariable(name)}`, value))
}

/** The directives that send a request to the backend, and the upstream that they name. */
function renderPass(
  { isHttp2, hasAction, retryCodes, tls }: Transport,
  features: FeatureValues,
  render: RenderModel,
): Pick<RenderedSettings, 'body' | 'http'> {
  const module = isHttp2 ? 'grpc' : 'proxy'
  const { nextUpstreamTries, readTimeout } = featureOf(features, proxy)
  const body: ConfigNode[] = []
  if (retryCodes === undefined) body.push(directive(`${module}_next_upstream_tries`, nextUpstreamTries))
  else {
    body.push(directive(`${module}_next_upstream`, 'error', 'timeout', ...retryCodes.map((code) => `http_${code}`)))
    body.push(directive(`${module}_next_upstream_tries`, 0))
  }
  if (hasAction) body.push(directive('lua_transform_underscores_in_response_headers', 'off'))
  if (isHttp2 && hasDefaultBuffers(features, render)) body.push(directive('grpc_buffer_size', headerBuffer))
  // The request of a bidirectional stream may be quiet for as long as its response.
  if (isHttp2 && !render.model.settings['location-snippet'].includes('client_body_timeout'))
    body.push(directive('client_body_timeout', retryCodes === undefined ? `${readTimeout}s` : '1d'))
  if (tls !== undefined) body.push(...renderBackendTls(module, tls, render))

  const pool = renderPool(module, tls, render)
  const scheme = `${isHttp2 ? 'grpc' : 'http'}${tls === undefined ? '' : 's'}`
  // `grpc_pass` takes no URI.
  const uri = hasAction && !isHttp2 ? '$gateway_target' : ''
  body.push(directive(`${module}_pass`, `${scheme}://${pool.name}${uri}`))
  return { body, http: [pool.node] }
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
  return isDefault && !snippets.some(setsBuffers)
}

/** Authentication must see the client's headers. With `satisfy any`, though, Lua in the access phase would admit all. */
function renderHooks(features: FeatureValues, settings: Settings): readonly (Directive | LuaBlock)[] {
  const ofResponse = [
    lua('header_filter_by_lua_block', 'kubewire.gateway.change_response()'),
    lua('body_filter_by_lua_block', 'return kubewire.gateway.watch_body()'),
  ]
  if (featureOf(features, sourceRanges).satisfy === 'any' || snippetControlsAccess(settings))
    return [lua('rewrite_by_lua_block', 'kubewire.gateway.begin()\nkubewire.gateway.change_request()'), ...ofResponse]
  return [
    lua('rewrite_by_lua_block', 'kubewire.gateway.begin()'),
    directive('satisfy', 'all'),
    lua('access_by_lua_block', 'kubewire.gateway.change_request()'),
    ...ofResponse,
  ]
}
