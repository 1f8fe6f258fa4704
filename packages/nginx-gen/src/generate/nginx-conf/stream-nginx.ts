// The configuration of the daemon's second nginx, which serves only TCP and UDP. A reload ends every UDP session of an nginx,
// so nothing in here depends on HTTP. SSL passthrough on the HTTPS port stays in the first one.

import { hashText } from '../../language/encoding/hash.ts'
import { block, type ConfigNode, type ConfigTree, directive, literal, raw } from '../../language/syntax/node.ts'
import { parseConfig } from '../../language/syntax/parse.ts'
import { luaStreamWatch } from '../../read/annotations/lua-directives.ts'
import { watchesSessions } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import { streamConnectionsOf } from './connections.ts'
import type { ConfigPaths } from './paths.ts'
import { renderProcess } from './render.ts'
import {
  renderMapSizes,
  renderStreamRealIp,
  renderStreamServers,
  renderStreamSettings,
  streamSnippetsOf,
} from './stream.ts'
import { renderScript } from './stream-script.ts'
import { renderTempPaths } from './temp-paths.ts'

/** Where the nginx for streams runs. */
export interface StreamNginxOptions {
  /** Its run directory, with `control/` and `tables/` inside. */
  readonly directory: string
  /** The njs script. Without the module there is none: the endpoints are in the text, and each change of them needs a reload. */
  readonly script: string | undefined
}

/** The script's file in `tables/`. It is named by its content, so another release needs a reload. */
export const scriptName = (script: string): string => `${hashText(script)}.js`

/** A worker takes several MiB before its first session, and passing bytes on takes little CPU. */
const mostAutomaticWorkers = 4

/** The whole file. */
export function renderStreamNginx(model: Model, paths: ConfigPaths, own: StreamNginxOptions): ConfigTree {
  const { directory, script } = own
  const tables = `${directory}/tables`
  const hasNjs = script !== undefined
  const options = { ...model.options, cpus: Math.min(model.options.cpus ?? 1, mostAutomaticWorkers) }
  const settings = { ...model.settings, 'max-worker-connections': streamConnectionsOf(model) }
  const isWatched = hasNjs && watchesSessions(options)
  const modules = ['ngx_stream_module']
  if (hasNjs) modules.push('ngx_stream_js_module')
  if (isWatched) modules.push('ndk_http_module', 'ngx_http_lua_module')
  const moreModules = statementsOf(model.settings['main-snippet']).filter(
    ({ name, text }) =>
      name === 'load_module' && text.includes('ngx_stream_') && !modules.some((one) => text.includes(one)),
  )
  // The servers of a snippet run in the first nginx, where `nginx -t` can find the Ingress of a broken one.
  const defaults = streamSnippetsOf(model)
    .flatMap(statementsOf)
    .filter(({ name }) => name !== 'server' && name !== 'upstream')
  const names = (model.gateway?.streams ?? []).flatMap(({ protocol, hosts }) =>
    protocol === 'TLS' ? hosts : [],
  ).length
  return [
    ...modules.map((name) => directive('load_module', literal(`${paths.modulesDir}/${name}.so`))),
    ...moreModules.map(({ text }) => raw(text)),
    ...renderProcess({ ...model, options, settings }, { ...paths, pidFile: `${directory}/nginx.pid` }, ''),
    renderStatus(directory, isWatched ? luaStreamWatch(paths.luaDir) : []),
    block(
      'stream',
      [],
      [
        ...renderStreamSettings(model, paths),
        ...(model.stream.some(({ acceptsProxyProtocol }) => acceptsProxyProtocol) ? renderStreamRealIp(model) : []),
        ...(hasNjs
          ? renderScript({ file: `${tables}/${scriptName(script)}`, tables }, options.streamPort, options)
          : []),
        ...(hasNjs || names === 0 ? [] : renderMapSizes(names)),
        ...renderStreamServers(model, paths, { isAlone: true, isScripted: hasNjs }),
        ...defaults.map(({ text }) => raw(text)),
      ],
    ),
  ]
}

/** The connection counters, for the controller's metrics. The timers of `lua` run in the same workers as the streams. */
function renderStatus(directory: string, lua: readonly ConfigNode[]): ConfigNode {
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

/** The outermost statements of a snippet, as they are written. */
function statementsOf(snippet: string): readonly { readonly name: string; readonly text: string }[] {
  const lines = snippet.split('\n')
  const nodes = parseConfig(snippet).value.flatMap((node) => {
    if (node.kind === 'raw' || node.position === undefined) return []
    const { line, column } = node.position
    const start = lines.slice(0, line - 1).reduce((sum, { length }) => sum + length + 1, column - 1)
    return { name: node.kind === 'comment' ? undefined : node.name, start }
  })
  return nodes.flatMap(({ name, start }, at) =>
    name === undefined ? [] : { name, text: snippet.slice(start, nodes[at + 1]?.start).trim() },
  )
}
