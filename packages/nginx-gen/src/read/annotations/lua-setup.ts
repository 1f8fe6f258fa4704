// Builds the nginx directives that load Kubewire's Lua code when nginx starts: search paths, shared dictionaries, and
// the start-up code of master and workers. No user text is ever written into Lua source, which rules out code
// injection.
//
// The *run directory* is where the controller keeps the files that it shares with nginx.

import { type ConfigNode, directive, literal, lua } from '../../language/syntax/node.ts'
import type { Settings } from '../config-map/registry.ts'
import { type ControllerOptions, defaultControllerOptions } from '../flags/controller-options.ts'
import { tracksOpenSessions } from '../flags/form.ts'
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
const defaultSharedDicts: { readonly [name: string]: string } = {
  balancer_ewma: '10m',
  balancer_ewma_last_touched_at: '10m',
  certificate_data: '20m',
  certificate_servers: '5m',
  configuration_data: '20m',
  ocsp_response_cache: '5m',
  // Not in ingress-nginx: the table in which Lua looks up a request's host and path. It needs about half a kilobyte
  // per host. Do not use 32m, the size in Kubewire 0.1. A reload keeps a dictionary of unchanged size, so workers of
  // both versions would share one table.
  route_table: '40m',
}

/** Returns the sizes of `defaultSharedDicts`, overridden and extended by `lua-shared-dicts`. */
export function configuredSharedDictSizes(settings: Settings): { readonly [name: string]: string } {
  return {
    ...defaultSharedDicts,
    ...Object.fromEntries(settings['lua-shared-dicts'].map(({ name, size }) => [name, size])),
  }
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
  // With `tracksOpenSessions`, the workers close open sessions, such as WebSockets, that the current rules deny. They
  // also enforce `limit-connections` in Lua.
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
