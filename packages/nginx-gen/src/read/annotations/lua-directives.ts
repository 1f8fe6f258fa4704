// Builds the nginx directives that load and call Kubewire's Lua code, with one function for each hook. No user text is
// ever written into Lua source, which rules out code injection. Such text reaches Lua through nginx variables, shared
// dictionaries and the control socket.
//
// The *routing table* is the shared dictionary in which Lua looks up a request's host and path. The *run directory* is
// where the controller keeps the files that it shares with nginx.

import { block, type ConfigNode, directive, list, literal, lua } from '../../language/syntax/node.ts'
import type { Settings } from '../config-map/registry.ts'
import { type ControllerOptions, defaultControllerOptions } from '../flags/controller-options.ts'
import { hasLua, tracksOpenSessions } from '../flags/form.ts'
import { sendsLateGoaway } from '../flags/nginx-version.ts'

/** The settings that the Lua code needs when nginx starts. */
export interface LuaOptions {
  /** The directory that contains Kubewire's Lua modules. */
  readonly luaDir: string
  /** The sizes of shared dictionaries by name, such as `20m`. Missing ones get their size from `defaultSharedDicts`. */
  readonly sharedDicts: { readonly [name: string]: string }
  /** The maximum number of requests per worker and second that are counted in metrics. 0 disables request metrics. */
  readonly maxBatchSize: number
}

/** The default sizes of the Lua shared dictionaries (ingress-nginx 1.15.1, `lua-shared-dicts`). */
export const defaultSharedDicts: { readonly [name: string]: string } = {
  balancer_ewma: '10m',
  balancer_ewma_last_touched_at: '10m',
  certificate_data: '20m',
  certificate_servers: '5m',
  configuration_data: '20m',
  ocsp_response_cache: '5m',
  // Not in ingress-nginx: the routing table, which needs about half a kilobyte per host. Do not use 32m, the size in
  // Kubewire 0.1. A reload keeps a dictionary of unchanged size, so workers of both versions would share one table.
  route_table: '40m',
}

/**
 * Renders the Lua setup for the `http` block: search paths, shared dictionaries, and the start-up code of master and
 * workers.
 */
export function renderLuaHttpSetup(
  { luaDir, sharedDicts, maxBatchSize }: LuaOptions,
  options: ControllerOptions = defaultControllerOptions,
): readonly ConfigNode[] {
  const sizes = { ...defaultSharedDicts, ...sharedDicts }
  const masterCode = ['require("resty.core")', 'kubewire = require("kubewire")', 'kubewire.init()']
  const workerCode = [`kubewire.init_worker(${Math.trunc(maxBatchSize)})`]
  // Since 1.27.1, an exiting nginx worker itself sends GOAWAY on an HTTP/2 connection whose handshake completes late,
  // so the Lua workaround for that is disabled.
  if (sendsLateGoaway(options)) masterCode.push('require("kubewire.late_http2").leave_to_nginx()')
  // With `tracksOpenSessions`, the workers close open sessions, such as WebSockets, that the current rules deny. They also
  // enforce `limit-connections` in Lua.
  if (tracksOpenSessions(options)) {
    // 20m is enough to count the connections of about 150,000 pairs of client and Ingress.
    sizes['connection_counts'] ??= '20m'
    masterCode.push(loadSessionWatch)
    // The argument is the run directory, relative to nginx's prefix (`nginx -p`). Here the two are the same directory.
    workerCode.push('session_watch.start("")')
  }
  const dicts = Object.entries(sizes).sort(([a], [b]) => (a < b ? -1 : 1))
  return [
    ...renderLuaSearchPaths(luaDir),
    ...dicts.map(([name, size]) => directive('lua_shared_dict', name, size)),
    lua('init_by_lua_block', [...masterCode, 'collectgarbage()'].join('\n')),
    lua('init_worker_by_lua_block', workerCode.join('\n')),
  ]
}

/**
 * Renders the Lua code that watches open sessions, for the `http` block of the separate nginx instance that serves TCP
 * and UDP. The prefix of that instance is a subdirectory of the run directory, hence `../`.
 */
export function renderLuaStreamSessionWatch(luaDir: string): readonly ConfigNode[] {
  return [
    ...renderLuaSearchPaths(luaDir),
    lua('init_by_lua_block', loadSessionWatch),
    lua('init_worker_by_lua_block', 'session_watch.start("../")'),
  ]
}

const loadSessionWatch = 'session_watch = require("kubewire.session_watch")'

function renderLuaSearchPaths(luaDir: string): readonly ConfigNode[] {
  return [
    directive('lua_package_path', literal(`${luaDir}/?.lua;/usr/share/lua/5.1/?.lua;;`)),
    // Debian's multi-arch directories. Lua skips those that do not exist.
    directive(
      'lua_package_cpath',
      literal('/usr/lib/x86_64-linux-gnu/lua/5.1/?.so;/usr/lib/aarch64-linux-gnu/lua/5.1/?.so;;'),
    ),
  ]
}

/** Renders the Lua balancer of the upstream that all locations share. It must precede the keepalive directives. */
export function renderLuaBalancer(): readonly ConfigNode[] {
  return [
    // nginx requires a `server` line, but the address is never used.
    directive('server', '0.0.0.1'),
    lua('balancer_by_lua_block', 'kubewire.balance()'),
  ]
}

/**
 * Renders the Lua balancer that picks an endpoint of the authentication service for an auth subrequest (a "question" in
 * the Lua code). It must precede the upstream's keepalive directives.
 */
export function renderLuaAuthBalancer(): readonly ConfigNode[] {
  return [directive('server', '0.0.0.1'), lua('balancer_by_lua_block', 'kubewire.balance_question()')]
}

/** Renders the hook that sends the auth subrequest over keepalive connections. */
export function luaAuthRequestHook(): ConfigNode {
  return lua('access_by_lua_block', 'kubewire.ask()')
}

/**
 * Renders the hook for the default server of a TLS listener. It selects the certificate by SNI, before nginx selects a
 * server.
 */
export function luaClientHelloHook(): ConfigNode {
  return lua('ssl_client_hello_by_lua_block', 'kubewire.client_hello()')
}

/**
 * Renders the hook for a server with its own TLS context. It selects the certificate by SNI, and staples an OCSP
 * response if `isStapled`.
 */
export function luaCertificateHook(isStapled: boolean): ConfigNode {
  return lua('ssl_certificate_by_lua_block', isStapled ? 'kubewire.stapled_certificate()' : 'kubewire.certificate()')
}

/**
 * Renders the hook for every location that proxies to a rule's backend. It redirects to HTTPS if required, returns 503
 * if there are no endpoints, and chooses between the main backend and the canary. With `countsConnections`, it also
 * enforces `limit-connections`.
 */
export function luaRewriteHook(countsConnections = false): ConfigNode {
  const limitCall = countsConnections ? '\nkubewire.limit_connections()' : ''
  return lua('rewrite_by_lua_block', `kubewire.rewrite()${limitCall}`)
}

/** Matches the request header in which lua/kubewire/hops.lua counts hops to detect loops. No annotation may set it. */
export const hopCountHeaderPattern: RegExp = /^x-ingress-hops$/i

/**
 * Renders the hook that keeps an error page or a mirror from feeding a proxy loop, in which nginx proxies to itself.
 * `count_hop` counts the request for an error page in `hopCountHeaderPattern`, and `mirror` drops a mirror subrequest that is part
 * of a loop. Returns no directives for a configuration without Lua.
 */
export function luaLoopProtectionHook(
  handler: 'count_hop' | 'mirror',
  options: ControllerOptions,
): readonly ConfigNode[] {
  return hasLua(options) ? [lua('rewrite_by_lua_block', `kubewire.${handler}()`)] : []
}

/**
 * Renders the hook for dynamic routing. It looks the request up in the routing table, and jumps to the named location
 * that has the route's settings.
 *
 * @param entry - the Lua function to call: `route` for Ingresses, `route_gateway` for a Gateway's servers, or
 * `route_challenge` for the paths of ACME HTTP-01 challenges
 */
export function luaRoutingHook(entry: 'route' | 'route_gateway' | 'route_challenge' = 'route'): ConfigNode {
  return lua('rewrite_by_lua_block', `kubewire.${entry}()`)
}

/** Renders the handler on the status port that lists the backends. */
export function luaListBackendsHandler(): ConfigNode {
  return lua('content_by_lua_block', 'kubewire.list_backends()')
}

/** Returns the sizes of `defaultSharedDicts`, overridden and extended by `lua-shared-dicts`. */
export function configuredSharedDictSizes(settings: Settings): { readonly [name: string]: string } {
  return {
    ...defaultSharedDicts,
    ...Object.fromEntries(settings['lua-shared-dicts'].map(({ name, size }) => [name, size])),
  }
}

/** Renders the log hook for the `http` block, which updates EWMA statistics and metrics when a request ends. */
export function luaLogHook(): ConfigNode {
  return lua('log_by_lua_block', 'kubewire.log()')
}

/**
 * Renders the server on the control socket, through which the controller pushes backends and certificates, checks
 * readiness and reads nginx's counters. Every request must carry the content of `control/token`, under nginx's prefix,
 * as a bearer token.
 *
 * @param extraDirectives - further directives for the server
 * @param controlSocket - the socket's path. nginx creates it with mode 0666, so its directory must be closed to other
 * users.
 */
export function renderLuaControlServer(controlSocket: string, extraDirectives: readonly ConfigNode[] = []): ConfigNode {
  return block(
    'server',
    [],
    [
      directive('listen', list('', 'unix:', literal(controlSocket))),
      directive('server_name', literal('')),
      ...extraDirectives,
      lua('rewrite_by_lua_block', 'kubewire.authenticate()'),
      directive('access_log', 'off'),
      // Overrides the global log level: at `debug`, nginx would log the header that contains the token.
      directive('error_log', 'stderr', 'error'),
      directive('keepalive_timeout', '0'),
      directive('client_max_body_size', 0),
      // Keeps pushed data, which includes private keys, out of temporary files. nginx allocates only as much as it
      // needs.
      directive('client_body_buffer_size', '256m'),
      block('location', ['/'], [lua('content_by_lua_block', 'kubewire.control()')]),
      block('location', ['=', '/nginx_status'], [directive('stub_status')]),
    ],
  )
}
