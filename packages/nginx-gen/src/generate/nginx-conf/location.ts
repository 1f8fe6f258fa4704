// Renders one `location` block. A location has two parts: `set` directives that identify its route (Ingress, path and
// Service), and its settings, which are the directives produced by its annotations. With Lua, the settings usually name
// no host, path or backend, so many locations can share them.
//
// A "family" is a group of related annotations, and a location's `features` are the parsed values of each family. An
// extension (a user's plug-in) can add `extraFamilies`. `render` is the model together with the paths and caches that
// rendering needs.

import {
  type Argument,
  block,
  type ConfigNode,
  directive,
  interpolated,
  list,
  literal,
  regex,
} from '../../language/syntax/node.ts'
import { renderUserSnippet } from '../../language/syntax/set-misc.ts'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { backendProtocolFamily, speaksGrpc, upstreamModuleOf } from '../../read/annotations/backend-protocol.ts'
import { withGeneratedGroupNames } from '../../read/annotations/captures.ts'
import { luaRewriteHook } from '../../read/annotations/lua-directives.ts'
import { luaCountsConnections } from '../../read/annotations/rate-limit.ts'
import { redirect as redirectFamily } from '../../read/annotations/redirect.ts'
import { builtInFamilies, families } from '../../read/annotations/registry.ts'
import { sslRedirect, sslRedirectMode } from '../../read/annotations/ssl-redirect.ts'
import { hasLua, tracksOpenSessions } from '../../read/flags/form.ts'
import { featureOf, type RenderContext } from '../../read/model/annotation.ts'
import { backendLabel, defaultBackendName } from '../../read/model/backend.ts'
import type { Location } from '../../read/model/location.ts'
import {
  type HostRedirect,
  type LocationSection,
  locationSections,
  type PlacedOutput,
} from '../../read/model/placed-output.ts'
import type { Server } from '../../read/model/server.ts'
import { renderHealthException } from '../../read/translate/apply-closed-version.ts'
import { withConnectionPool } from './connection-pools.ts'
import { renderExtension, renderHostProtections } from './extension-outputs.ts'
import { renderFastcgiHeaders } from './fastcgi-headers.ts'
import { withoutInherited } from './inherit.ts'
import { settingsKeyOf } from './location-settings-key.ts'
import { type RenderedSettings, type RenderModel, renderDefaultBodyLimit } from './render-model.ts'
import { headersFor, type RequestHeader, renderHeaders } from './request-headers.ts'
import { type RouteVariable, withRouteVariables } from './route-directives.ts'
import { renderSessionRecord } from './sessions.ts'
import { overridesHsts, renderVariablesIfRead, resolveSnippetConflicts } from './snippet-context.ts'
import { renderStaticRedirect, renderStaticUnavailable, upstreamArgument } from './static-balancing.ts'

/** A `location` block, with the directives that it needs in the enclosing `server` and `http` blocks. */
export interface RenderedLocation {
  readonly location: ConfigNode
  readonly server: readonly ConfigNode[]
  readonly http: readonly ConfigNode[]
}

/** Renders a location with both its route variables and its settings. */
export function renderLocation(location: Location, server: Server, render: RenderModel): RenderedLocation {
  const settings = renderLocationSettings(location, server, render)
  return {
    location: locationBlock(location, prependRouteVariables(location, settings.body, render)),
    server:
      settings.hostRedirects.length === 0
        ? settings.server
        : [...settings.server, ...settings.hostRedirects.map(renderHostRedirect)],
    http: settings.http,
  }
}

const maxCachedKeys = 256

/**
 * Returns the settings part of a location. The result is cached, because thousands of locations share a handful of
 * distinct settings.
 */
export function renderLocationSettings(location: Location, server: Server, render: RenderModel): RenderedSettings {
  // `denied` is the reason why the location must fail closed, such as a missing auth Secret.
  if (location.denied !== undefined) return renderDeniedSettings(location, server, render)
  let cache = render.locationSettingsCache.get(location.features)
  if (cache === undefined) {
    cache = new Map()
    render.locationSettingsCache.set(location.features, cache)
  }
  const key = settingsKeyOf(location, server, render)
  let cached = cache.get(key)
  if (cached === undefined) {
    cached = renderSettingsUncached(location, server, render)
    // Bounds the cache. Some keys contain a path, and stay in the cache after that path has been removed.
    if (cache.size >= maxCachedKeys) cache.clear()
    cache.set(key, cached)
  }
  return cached
}

/**
 * Renders the settings of a location that answers every request with 503.
 *
 * COMPAT: as in ingress-nginx, its log settings and host-wide redirects such as `app-root` still apply (nginx.tmpl,
 * Logs, Rewrite.AppRoot).
 */
function renderDeniedSettings(location: Location, server: Server, render: RenderModel): RenderedSettings {
  const context = buildRenderContext(location, server, render)
  const outputs = renderFamilies(context, render)
  // The other Ingresses of the host are still served, so an extension's protection of the host stays.
  const ofHost = renderHostProtections(context, render.model.options)
  const hostRedirects = outputs.filter((output) => output.kind === 'host-redirect')
  const inSection = (section: string, from: typeof outputs): readonly ConfigNode[] =>
    from.flatMap((output) => (output.kind === 'location' && output.slot === section ? output.nodes : []))
  // The snippet's error page could pass the requests of a closed version to a backend. nginx never generates status
  // 306.
  const cancelsErrorPages =
    location.route.backend === defaultBackendName &&
    snippetDirectives(server.snippet).some(({ name, args }) => name === 'error_page' && args.includes('503'))
  return {
    body: [
      // nginx rejects a variable that no location sets, and the protection of the host may read one.
      ...inSection('variables', ofHost),
      ...inSection('logs', outputs),
      ...(cancelsErrorPages ? [directive('error_page', 306, '/')] : []),
      ...renderHsts(location, server, render),
      ...renderDefaultBodyLimit(render),
      ...renderHealthException(server.host, render.model.options),
      directive('return', 503),
    ],
    server: nodesIn('server', ofHost),
    hostRedirects,
    http: nodesIn('http', ofHost),
  }
}

function renderSettingsUncached(location: Location, server: Server, render: RenderModel): RenderedSettings {
  const context = buildRenderContext(location, server, render)
  const outputs = [
    // Records each request, so that the controller can close it if it is still open when newer rules would deny it.
    ...renderSessionRecord(context),
    ...renderFamilies(context, render),
  ]
  // `resolveSnippetConflicts` drops generated directives that a snippet sets again.
  const { body, http } = withConnectionPool(
    resolveSnippetConflicts(renderSections(outputs, context, render)),
    context,
    render,
  )
  const variables = renderVariablesIfRead(body, server, render.model)
  // Some annotation values are not rendered as directives. They go into the routing table that Lua reads for each
  // request, so that they can change without a reload.
  const data = builtInFamilies.flatMap(
    (family) => family.routeData?.(featureOf(location.features, family), context) ?? [],
  )
  return {
    data: data.length === 0 ? undefined : Object.assign({}, ...data),
    body: withoutInherited(
      [...variables, ...renderHsts(location, server, render), ...body],
      render.inheritedDirectives,
    ),
    server: nodesIn('server', outputs),
    hostRedirects: outputs.filter((output) => output.kind === 'host-redirect'),
    http: [...http, ...nodesIn('http', outputs)],
  }
}

function nodesIn(kind: 'server' | 'http', outputs: readonly PlacedOutput[]): readonly ConfigNode[] {
  return outputs.flatMap((output) => (output.kind === kind ? output.nodes : []))
}

function renderHostRedirect({ path, status, target }: HostRedirect): ConfigNode {
  return block('if', ['$uri', '=', literal(path)], [directive('return', status, target)])
}

function locationBlock(location: Location, children: readonly ConfigNode[]): ConfigNode {
  const { ingress } = location.route
  const args = locationArguments(location)
  if (ingress === undefined) return { kind: 'block', name: 'location', args, children }
  return { kind: 'block', name: 'location', args, children, origin: { object: ingress, path: location.field } }
}

/**
 * Collects the output of every annotation family for a location, in registry order. Each item says in which block it
 * belongs.
 */
function renderFamilies(context: RenderContext, { model }: RenderModel): readonly PlacedOutput[] {
  const { features } = context.location
  const extensionOutputs = renderExtension(context, model.options)
  const extended = { ...context, extensionOutputs }
  return [
    ...families.flatMap((family) => family.render?.(featureOf(features, family), extended) ?? []),
    ...extensionOutputs,
  ]
}

/** Builds the argument for the `render` function of each annotation family. */
function buildRenderContext(
  location: Location,
  server: Server,
  { model, filePath, paths, configForm }: RenderModel,
): RenderContext {
  const isGrpc = speaksGrpc(featureOf(location.features, backendProtocolFamily), location.route.backend)
  return {
    location,
    server,
    settings: model.settings,
    options: model.options,
    filePath,
    tempDir: paths.tempDir,
    hasRouteData: configForm === 'route-data',
    // Lua takes over `limit-connections` only if there is no extension, because an extension may rely on nginx's own
    // directives.
    mayCountConnections: tracksOpenSessions(model.options) && model.options.hasExtension !== true,
    setHeader: isGrpc ? 'grpc_set_header' : 'proxy_set_header',
  }
}

function locationArguments({ route }: Location): Argument[] {
  // Named groups are renamed, because nginx makes each a global variable that could shadow one that other hosts use.
  if (route.match === 'regex') return [literal('~*'), list('', regex('^'), regex(withGeneratedGroupNames(route.path)))]
  return route.match === 'exact' ? [exactSign, literal(route.path)] : [literal(route.path)]
}

const exactSign = literal('=')

/** The nginx variables that identify a location's route. Logs, metrics and error pages read them. */
export const routeVariables: readonly RouteVariable[] = [
  { name: 'namespace', valueFor: ({ ingress }) => ingress?.namespace ?? '' },
  { name: 'ingress_name', valueFor: ({ ingress }) => ingress?.name ?? '' },
  { name: 'service_name', valueFor: ({ serviceName }) => serviceName },
  { name: 'service_port', valueFor: ({ servicePort }) => servicePort },
  { name: 'location_path', valueFor: ({ rulePath }) => rulePath },
  { name: 'proxy_upstream_name', valueFor: ({ backend }) => backendLabel(backend) },
]

function prependRouteVariables(
  { route }: Location,
  settings: readonly ConfigNode[],
  { model, backends, lastLocationCache }: RenderModel,
): readonly ConfigNode[] {
  // This reuses the `set` directives of the previous location where they are equal.
  if (hasLua(model.options)) return withRouteVariables(route, settings, routeVariables, lastLocationCache)
  const sets = routeVariables.map(({ name, valueFor }) => {
    // Without Lua, this variable selects the upstream, so it must contain the choice between a backend and its canary.
    const isUpstream = name === 'proxy_upstream_name'
    return directive(
      'set',
      `$${name}`,
      isUpstream ? upstreamArgument(route.backend, backends) : literal(valueFor(route)),
    )
  })
  return [...sets, ...settings]
}

/**
 * Renders the Strict-Transport-Security header.
 *
 * COMPAT: as in ingress-nginx, the header is set in locations and not in servers. A response that nginx sends before
 * it has chosen a location therefore lacks it (template, header filter).
 */
function renderHsts({ features }: Location, server: Server, { model }: RenderModel): ConfigNode[] {
  if (featureOf(features, redirectFamily).isWwwRedirect) return []
  const header = interpolated('Strict-Transport-Security: $hsts')
  return model.settings.hsts && !overridesHsts(server, model) ? [directive('more_set_headers', header)] : []
}

/**
 * Renders the directives of the settings part, ordered by the section of the location, such as `auth` or `proxy`, that
 * each output names in `slot`. The caller removes those that the location inherits from `http` anyway.
 */
function renderSections(outputs: readonly PlacedOutput[], context: RenderContext, render: RenderModel): ConfigNode[] {
  const bySection = new Map<LocationSection, ConfigNode[]>(locationSections.map((section) => [section, []]))
  const headers: RequestHeader[] = []
  for (const output of outputs) {
    if (output.kind === 'location') bySection.get(output.slot)?.push(...output.nodes)
    else if (output.kind === 'request-header') headers.push(output)
  }
  bySection.get('proxy')?.push(...renderRequestHeaders(headers, context, render))
  const snippet = render.model.settings['location-snippet']
  if (snippet !== '') bySection.get('snippet')?.push(renderUserSnippet(snippet))
  // Without Lua, the HTTPS redirect and the 503 go in the `return` section, before the rewrite, because nginx skips
  // an `if` or `return` that follows `rewrite … break`. A Lua handler runs after all of those, wherever it is placed.
  const logicSection = hasLua(context.options) ? 'rewrite' : 'return'
  bySection.get(logicSection)?.push(...renderRequestLogic(context, render))
  return locationSections.flatMap((section) => bySection.get(section) ?? [])
}

function renderRequestHeaders(
  own: readonly RequestHeader[],
  context: RenderContext,
  { requestHeaders: common }: RenderModel,
): readonly ConfigNode[] {
  const module = upstreamModuleOf(context)
  const headers = headersFor(module, common, own)
  if (module !== 'fastcgi') return renderHeaders(headers, context.setHeader)
  // A snippet may send some requests to `proxy_pass`.
  return [
    ...renderHeaders(headersFor('proxy', common, own), 'proxy_set_header'),
    ...renderFastcgiHeaders(headers, context),
  ]
}

/**
 * Renders the per-request logic, such as the HTTPS redirect and the 503 for a backend without endpoints. It is a Lua
 * call if Lua is available, and plain directives otherwise.
 */
function renderRequestLogic(context: RenderContext, { model, backends }: RenderModel): readonly ConfigNode[] {
  if (hasLua(model.options)) return [luaRewriteHook(luaCountsConnections(context))]
  const { location, server } = context
  const redirect = featureOf(location.features, sslRedirect)
  const mode = sslRedirectMode(redirect, location.route.path, model.settings)
  return [
    ...renderStaticRedirect(redirect, mode, server.certificate !== undefined, model),
    ...renderStaticUnavailable(location.route.backend, backends),
  ]
}
