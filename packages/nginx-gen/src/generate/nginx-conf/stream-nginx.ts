// Renders the configuration of the TCP/UDP nginx, a second nginx that the controller runs for stream traffic only.
//
// A reload ends all UDP sessions, so this nginx is kept apart from the HTTP nginx and the reloads that HTTP routes
// cause. For the same reason, nothing in this configuration depends on HTTP settings or HTTP routes. SSL passthrough on
// the HTTPS port stays in the HTTP nginx.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, type ConfigTree, directive, literal, raw } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { renderLuaStreamSessionWatch } from '../../read/annotations/lua-setup.ts'
import { tracksOpenSessions } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import type { ConfigFile } from '../../read/model/tls.ts'
import { streamWorkerConnectionsOf } from './connections.ts'
import type { ConfigPaths } from './paths.ts'
import { renderMainAndEvents } from './render.ts'
import {
  renderMapSizes,
  renderStreamRealIp,
  renderStreamServers,
  renderStreamSettings,
  streamSnippetsOf,
} from './stream.ts'
import { renderNjsScriptSetup } from './stream-script.ts'
import { renderTempPaths } from './temp-paths.ts'

/** The environment of the TCP/UDP nginx. */
export interface StreamNginxOptions {
  /**
   * The run directory. Its `control/` contains the status socket, and its `tables/` contains the njs script and the
   * data that the script reads. `keys/` contains the key pairs, and `hops/` the sockets of inner servers.
   */
  readonly directory: string
  /**
   * The source of the njs script that picks endpoints, or `undefined` if the njs module is not installed. Without the
   * script, endpoints are written into the configuration, and every endpoint change needs a reload.
   */
  readonly script: string | undefined
  /** Reports whether OpenSSL can load a CA bundle, given as a generated file or a path. By default, it can load all. */
  readonly canLoadCaBundle?: (bundle: ConfigFile | string) => boolean
}

/**
 * Returns the script's file name in `tables/`. The name is a hash of the content, so a release that changes the script
 * causes a reload.
 */
export const njsScriptFileName = (script: string): string => `${hashText(script)}.js`

/**
 * The upper limit for `worker-processes: auto`. Each worker needs several MiB even when idle, and relaying bytes takes
 * little CPU.
 */
const maxAutomaticWorkers = 4

/** Renders the complete nginx.conf of the TCP/UDP nginx. */
export function renderStreamNginx(model: Model, paths: ConfigPaths, environment: StreamNginxOptions): ConfigTree {
  const { directory, script } = environment
  const tables = `${directory}/tables`
  const ownPaths = { ...paths, filesDir: `${directory}/keys`, streamDir: `${directory}/hops` }
  const hasNjs = script !== undefined
  const options = { ...model.options, cpus: Math.min(model.options.cpus ?? 1, maxAutomaticWorkers) }
  const settings = { ...model.settings, 'max-worker-connections': streamWorkerConnectionsOf(model) }
  // Whether workers close open sessions that the current access rules deny. This needs the njs script to record the
  // sessions, and Lua to close them.
  const closesDeniedSessions = hasNjs && tracksOpenSessions(options)
  const modules = ['ngx_stream_module']
  if (hasNjs) modules.push('ngx_stream_js_module')
  if (closesDeniedSessions) modules.push('ndk_http_module', 'ngx_http_lua_module')
  // Without the script, the hostnames of TLS listeners are keys of `map` blocks, whose hash tables must be large
  // enough.
  const tlsPorts = (model.gateway?.streams ?? []).filter(({ protocol }) => protocol === 'TLS')
  const hostnameCount = tlsPorts.flatMap(({ hosts }) => hosts).length
  return [
    ...modules.map((name) => directive('load_module', literal(`${paths.modulesDir}/${name}.so`))),
    ...renderSnippetModules(model, modules),
    // The main context and the `events` block. The last argument is empty to omit the rest of `main-snippet`.
    ...renderMainAndEvents({ ...model, options, settings }, { ...paths, pidFile: `${directory}/nginx.pid` }, ''),
    renderStatusHttpBlock(directory, closesDeniedSessions ? renderLuaStreamSessionWatch(paths.luaDir) : []),
    block(
      'stream',
      [],
      [
        ...renderStreamSettings(model, paths),
        ...(model.stream.some(({ acceptsProxyProtocol }) => acceptsProxyProtocol) ? renderStreamRealIp(model) : []),
        ...(hasNjs
          ? renderNjsScriptSetup(
              { file: `${tables}/${njsScriptFileName(script)}`, tables },
              options.streamPort,
              options,
            )
          : []),
        ...(hasNjs || hostnameCount === 0 ? [] : renderMapSizes(hostnameCount)),
        ...renderStreamServers(model, ownPaths, { isStreamOnly: true, usesNjsScript: hasNjs }),
        ...renderSnippetDirectives(model),
      ],
    ),
  ]
}

/** Copies from the ConfigMap's `main-snippet` the `load_module` directives for stream modules other than `loaded`. */
function renderSnippetModules({ settings }: Model, loaded: readonly string[]): readonly ConfigNode[] {
  return splitSnippetStatements(settings['main-snippet'])
    .filter(({ name, text }) => name === 'load_module' && text.includes('ngx_stream_'))
    .filter(({ text }) => !loaded.some((moduleName) => text.includes(moduleName)))
    .map(({ text }) => raw(text))
}

/**
 * Copies the stream snippets, except for their `server` and `upstream` blocks. Those run in the HTTP nginx, where the
 * controller can find the Ingress with a broken snippet by running `nginx -t`.
 */
function renderSnippetDirectives(model: Model): readonly ConfigNode[] {
  return streamSnippetsOf(model)
    .flatMap(splitSnippetStatements)
    .filter(({ name }) => name !== 'server' && name !== 'upstream')
    .map(({ text }) => raw(text))
}

/**
 * Renders a minimal `http` block that serves connection counters for the controller's metrics. It also holds the `lua`
 * directives, whose timers run in the same workers as the streams.
 */
function renderStatusHttpBlock(directory: string, lua: readonly ConfigNode[]): ConfigNode {
  const server = [directive('listen', literal(`unix:${directory}/control/status.sock`)), directive('stub_status')]
  return block(
    'http',
    [],
    [
      ...lua,
      directive('access_log', 'off'),
      // nginx creates these directories even if nothing uses them.
      ...renderTempPaths(() => `${directory}/temp`),
      block('server', [], server),
    ],
  )
}

/** Splits a snippet into its top-level statements, and returns the name and source text of each. */
function splitSnippetStatements(snippet: string): readonly { readonly name: string; readonly text: string }[] {
  const lines = snippet.split('\n')
  const nodes = parseConfig(snippet).value.flatMap((node) => {
    if (node.kind === 'raw' || node.position === undefined) return []
    const { line, column } = node.position
    const lineStart = lines.slice(0, line - 1).reduce((offset, text) => offset + text.length + '\n'.length, 0)
    const start = lineStart + column - 1
    return { name: node.kind === 'comment' ? undefined : node.name, start }
  })
  // A statement's text ends where the next node starts. Comments count as nodes here, so that they are not included.
  return nodes.flatMap(({ name, start }, index) => {
    const end = nodes[index + 1]?.start
    return name === undefined ? [] : { name, text: snippet.slice(start, end).trim() }
  })
}
