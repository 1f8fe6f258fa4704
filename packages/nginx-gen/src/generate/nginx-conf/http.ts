// Renders the `http` block for render.ts: first the directives that apply to all servers, then the servers.
// Source: ingress-nginx 1.15 template, http part.

import { block, type ConfigNode, directive, interpolated, list, literal } from '../../language/syntax/node.ts'
import { renderUserSnippet } from '../../language/syntax/set-misc.ts'
import { renderErrorPageOptOut, renderGlobalErrorPages } from '../../read/annotations/error-pages.ts'
import { luaListBackendsHandler, luaLogHook, renderLuaControlServer } from '../../read/annotations/lua-directives.ts'
import { configuredSharedDictSizes, renderLuaHttpSetup } from '../../read/annotations/lua-setup.ts'
import { renderGlobalModsecurity, renderModsecurityOptOut } from '../../read/annotations/modsecurity.ts'
import { declareTraceVariables } from '../../read/annotations/tracing.ts'
import { renderCompression } from '../../read/config-map/compression.ts'
import { renderGeoip2 } from '../../read/config-map/geoip2.ts'
import { hasLua } from '../../read/flags/form.ts'
import { hasSafeAioThreads } from '../../read/flags/nginx-version.ts'
import type { Model } from '../../read/model/model.ts'
import type { ServerNamePattern } from '../../read/model/server.ts'
import { renderHttpSnippetOptOut } from './http-snippet-opt-out.ts'
import { listenArgument } from './listeners.ts'
import { renderErrorLog, renderHttpLogs } from './logs.ts'
import { renderRealIp } from './real-ip.ts'
import { type RenderedServer, type RenderModel, renderDefaultBodyLimit, uniqueNodes } from './render-model.ts'
import { renderResolver } from './resolver.ts'
import { renderServer, renderWwwRedirect } from './server.ts'
import { orderServers } from './server-order.ts'
import { renderSessionDeclarations, renderSessionVariables } from './sessions.ts'
import { renderContextSettings } from './settings.ts'
import { renderStaticHttpMaps } from './static-balancing.ts'
import { renderTempPaths } from './temp-paths.ts'
import { renderUpstreams } from './upstreams.ts'
import { renderVariables } from './variables.ts'

/**
 * The server block for hosts that have no block of their own. Lua looks their routes up in a routing table in shared
 * memory, which is called dynamic routing.
 */
export interface RouterServers extends RenderedServer {
  /**
   * A second such server block, which lists hosts of the routing table (`names`) in its `server_name`. Without it, a
   * block named `*.example.org` would take the requests for `shop.example.org` from the routing table.
   */
  readonly hostListingServer?: { readonly server: ConfigNode; readonly names: readonly ServerNamePattern[] } | undefined
}

/** Renders the complete `http` block. `router` is given only with dynamic routing. */
export function renderHttp(render: RenderModel, router?: RouterServers): ConfigNode {
  const { model, paths } = render
  const listedNames = router?.hostListingServer?.names ?? []
  // nginx takes the first regex `server_name` that matches. Servers whose aliases could take requests from a wildcard
  // host therefore follow the other servers and `router.hostListingServer`.
  const { beforeListing, afterListing } = orderServers(model.servers, listedNames)
  const servers = [
    ...beforeListing.map((server) => renderServer(server, render)),
    ...(router?.hostListingServer === undefined ? [] : [{ server: router.hostListingServer.server, http: [] }]),
    ...afterListing.map((server) => renderServer(server, render)),
    ...(router === undefined ? [] : [router]),
  ]
  return block(
    'http',
    [],
    [
      ...renderLua(render),
      ...renderTransport(render),
      ...renderContextSettings('http', model.settings),
      ...renderCompression(model.settings, model.options.modules),
      ...renderGlobalModsecurity(model.settings, model.options),
      ...renderHashSizes(model, listedNames),
      ...renderTls(render),
      // The directives that locations inherit unless their annotations differ.
      ...render.httpDefaults,
      ...(model.settings['relative-redirects'] ? [directive('absolute_redirect', 'off')] : []),
      ...renderGeoip2(model.settings, model.options),
      ...renderHttpLogs(model, paths),
      renderErrorLog(model, paths),
      ...renderVariables(model),
      ...renderSessionVariables(model),
      ...renderRealIp(model),
      ...renderResponseDefaults(model),
      ...renderUpstreams(model),
      // Without Lua, `map` blocks choose between each backend and its canary.
      ...(hasLua(model.options) ? [] : renderStaticHttpMaps(render.backends)),
      // The maps, zones and upstreams that the servers need in this block.
      ...uniqueNodes(servers.flatMap(({ http }) => http)),
      ...model.settings['block-cidrs'].map((range) => directive('deny', literal(range))),
      ...(model.settings['http-snippet'] === '' ? [] : [renderUserSnippet(model.settings['http-snippet'])]),
      ...model.wwwRedirects.map((redirect) => renderWwwRedirect(redirect, render)),
      ...servers.map(({ server }) => server),
      renderDefaultBackendServer(render),
      renderStatusServer(model),
      ...(hasLua(model.options) ? [renderControlServer(render)] : []),
    ],
  )
}

/** Renders the server on the control socket, through which the controller pushes data to shared memory. */
function renderControlServer({ model: { settings, options }, paths }: RenderModel): ConfigNode {
  return renderLuaControlServer(paths.controlSocket, [
    ...renderModsecurityOptOut(settings, options),
    ...renderErrorPageOptOut(settings),
    ...renderHttpSnippetOptOut(settings, options),
  ])
}

function renderLua({ model, paths }: RenderModel): readonly ConfigNode[] {
  if (!hasLua(model.options)) return []
  const sharedDicts = { ...configuredSharedDictSizes(model.settings), ...paths.sharedDicts }
  // The most requests a second for which a worker records metrics.
  const maxBatchSize = model.options.metrics ? paths.maxMetricsBatch : 0
  const lua = { luaDir: paths.luaDir, sharedDicts, maxBatchSize }
  return [...renderLuaHttpSetup(lua, model.options), luaLogHook()]
}

function renderTransport({ paths, model }: RenderModel): ConfigNode[] {
  return [
    directive('include', literal(paths.mimeTypes)),
    // On reload, nginx before 1.25.4 drops the requests that are waiting for a thread.
    ...(hasSafeAioThreads(model.options) ? [directive('aio', 'threads')] : []),
    directive('tcp_nopush', 'on'),
    directive('tcp_nodelay', 'on'),
    directive('log_subrequest', 'on'),
    directive('reset_timedout_connection', 'on'),
    directive('server_name_in_redirect', 'off'),
    directive('uninitialized_variable_warn', 'off'),
    ...renderTempPaths((name) => `${paths.tempDir}/${name}`, model.settings['http-snippet']),
    ...renderResolver(model, paths),
  ]
}

/** Renders hash table sizes that are large enough for the server names in this configuration. */
function renderHashSizes(
  { settings, servers, wwwRedirects }: Model,
  listedNames: readonly ServerNamePattern[],
): ConfigNode[] {
  const names = [
    ...listedNames.map(({ name }) => name),
    ...servers.flatMap(({ host, aliases }) => [host, ...aliases]),
    ...wwwRedirects.map(({ from }) => from),
  ]
  const longest = names.reduce((maxLength, { length }) => Math.max(maxLength, length), 0)
  // A bucket must hold a name, three 8-byte pointers and a 2-byte length.
  const entryBytes = longest + 3 * 8 + 2
  // With many names, several collide in one bucket. Without room for them, nginx would try every table size and then
  // log a warning.
  const entriesPerBucket = names.length > 500 ? 8 : 1
  // A setting of 0 means that the size is computed.
  const bucket = settings['server-name-hash-bucket-size'] || nextPowerOfTwo(Math.max(entriesPerBucket * entryBytes, 64))
  const neededSize = nextPowerOfTwo(Math.max(names.length, 1) * 2)
  return [
    directive('types_hash_max_size', 2048),
    directive('server_names_hash_max_size', Math.max(settings['server-name-hash-max-size'], neededSize)),
    directive('server_names_hash_bucket_size', bucket),
  ]
}

function nextPowerOfTwo(min: number): number {
  return 2 ** Math.ceil(Math.log2(min))
}

function renderTls({ model, filePath }: RenderModel): ConfigNode[] {
  const { settings, global } = model
  return [
    ...(settings['ssl-session-cache']
      ? [
          directive('ssl_session_cache', list('', 'shared:SSL:', literal(settings['ssl-session-cache-size']))),
          directive('ssl_session_timeout', literal(settings['ssl-session-timeout'])),
        ]
      : []),
    ...(global.dhParamFile === undefined ? [] : [directive('ssl_dhparam', literal(filePath(global.dhParamFile)))]),
    ...(global.ticketKeyFile === undefined
      ? []
      : [directive('ssl_session_ticket_key', literal(filePath(global.ticketKeyFile)))]),
    directive('proxy_ssl_session_reuse', 'on'),
  ]
}

function renderResponseDefaults({ settings, global }: Model): ConfigNode[] {
  const codes = settings['custom-http-errors']
  return [
    ...global.responseHeaders.map(([name, value]) =>
      directive('more_set_headers', list('', literal(name), literal(': '), interpolated(value))),
    ),
    ...(codes.length > 0 && !settings['disable-proxy-intercept-errors']
      ? [directive('proxy_intercept_errors', 'on')]
      : []),
    ...renderGlobalErrorPages(settings),
    // `geo` only defines a constant here. lua/kubewire/redirect.lua reads it for redirects to HTTPS.
    block('geo', ['$redirect_code'], [directive('default', settings['http-redirect-code'])]),
  ]
}

/**
 * Renders the status server, which serves health checks and counters to exporters on the same host. It is read-only:
 * endpoints that change state are on the control socket.
 */
function renderStatusServer({ options, settings }: Model): ConfigNode {
  return block(
    'server',
    [],
    [
      directive('listen', listenArgument('127.0.0.1', options.statusPort)),
      ...renderErrorPageOptOut(settings),
      ...renderModsecurityOptOut(settings, options),
      directive('access_log', 'off'),
      // Keeps Ingresses from exposing this server. nginx adds these headers to proxied requests and auth subrequests,
      // and 444 closes the connection without a response.
      ...['$http_x_real_ip', '$http_x_forwarded_for'].map((name) => block('if', [name], [directive('return', 444)])),
      block('location', ['=', literal(options.healthCheckPath)], [directive('return', 200)]),
      block('location', ['=', '/nginx_status'], [directive('stub_status')]),
      ...(hasLua(options) ? [block('location', ['=', '/configuration/backends'], [luaListBackendsHandler()])] : []),
      block('location', ['/'], [directive('return', 404)]),
    ],
  )
}

/** Renders the built-in default backend, which answers 404. It is used if no default backend Service is configured. */
function renderDefaultBackendServer(render: RenderModel): ConfigNode {
  const { options, settings } = render.model
  const reuse = settings['reuse-port'] ? ['reuseport'] : []
  // nginx rejects unknown variables, so the trace variables are declared if a log format, header or snippet reads one.
  const readsTraceVariable = JSON.stringify([settings, render.model.global]).includes('opentelemetry_')
  return block(
    'server',
    [],
    [
      directive('listen', listenArgument('127.0.0.1', options.defaultServerPort), 'default_server', ...reuse),
      ...renderErrorPageOptOut(settings),
      ...renderDefaultBodyLimit(render),
      // These variables are set here only to declare them. No other server may set them at server level, because a
      // subrequest runs its server's rewrite directives again and would reset the values of the main request.
      directive('set', '$proxy_upstream_name', literal('internal')),
      directive('set', '$proxy_alternative_upstream_name', literal('')),
      ...renderSessionDeclarations(render.model),
      ...(readsTraceVariable ? [declareTraceVariables()] : []),
      directive('access_log', 'off'),
      block('location', ['/'], [directive('return', 404)]),
    ],
  )
}
