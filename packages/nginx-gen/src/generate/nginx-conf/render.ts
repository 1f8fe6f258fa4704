// Model → configuration tree. Pure and total: whatever translation made can be rendered.

import { definedOptions } from '@kubewire/kube-model/internal'
import { block, type ConfigNode, type ConfigTree, directive, literal, raw } from '../../language/syntax/node.ts'
import { usesGeoip2 } from '../../read/config-map/geoip2.ts'
import { hasLua } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import { connectionsOf } from './connections.ts'
import { type Router, renderHttp } from './http.ts'
import { mayHoist } from './inherit.ts'
import { renderErrorLog } from './logs.ts'
import { type ConfigPaths, defaultConfigPaths } from './paths.ts'
import { sharedSource } from './real-ip.ts'
import { type RenderModel, renderModelOf } from './render-model.ts'
import { withSecondTry } from './second-try.ts'
import { renderSettingsOf } from './settings.ts'
import { renderStream } from './stream.ts'

/**
 * Renders a model as the tree of one nginx.conf for nginx 1.22 with Debian's modules lua, headers-more and stream.
 *
 * @param model - what `translateIngresses` returned
 * @param paths - where files and sockets stand; Debian's places for what is absent
 * @example
 * console.log(printConfig(renderConfig(model)))
 */
export function renderConfig(model: Model, paths: Partial<ConfigPaths> = {}): ConfigTree {
  return createRenderer().render(model, paths)
}

/** Renders one model after the other. */
export interface Renderer {
  /** The same as `renderConfig` gives. */
  render(model: Model, paths?: Partial<ConfigPaths>): ConfigTree
}

/** Creates a renderer that keeps the trees of servers that are the same objects as in the model before. */
export function createRenderer(): Renderer {
  let before: RenderModel | undefined
  return {
    render: (model, paths = {}) => {
      const render = renderModelOf(model, { ...defaultConfigPaths, ...definedOptions(paths) }, before, mayHoist(model))
      before = render
      return renderTree(render)
    },
  }
}

/** The tree of what has been computed; `router` and `own` are the server for hosts that are data and the hosts that are not. */
export function renderTree(render: RenderModel, router?: Router, own: RenderModel = render): ConfigTree {
  const http = withSecondTry([renderHttp(own, router)], sharedSource(render.model))
  return [...renderMain(render), ...http, ...renderStream(render)]
}

function renderMain({ model, paths }: RenderModel): ConfigNode[] {
  const { settings, options } = model
  const modules = [
    ...(hasLua(model.options) ? ['ndk_http_module', 'ngx_http_lua_module'] : []),
    'ngx_http_headers_more_filter_module',
    'ngx_stream_module',
    ...(paths.streamScript === undefined || /^[^#\n]*ngx_stream_js_module/m.test(settings['main-snippet'])
      ? []
      : ['ngx_stream_js_module']),
    ...(options.modules.brotli ? ['ngx_http_brotli_filter_module'] : []),
    ...(usesGeoip2(settings, options) ? ['ngx_http_geoip2_module'] : []),
    ...(options.modules.modsecurity === undefined ? [] : ['ngx_http_modsecurity_module']),
  ]
  return [
    ...modules.map((name) => directive('load_module', literal(`${paths.modulesDir}/${name}.so`))),
    ...renderProcess(model, paths, settings['main-snippet']),
  ]
}

/** The main context after its modules, and `events`. */
export function renderProcess(model: Model, paths: ConfigPaths, snippet: string): ConfigNode[] {
  const { settings, options } = model
  // nginx counts the processors of the machine, of which a container may use a few only.
  const isCounted = settings['worker-processes'] === 'auto' && options.cpus !== undefined
  const mainSettings = isCounted ? { ...settings, 'worker-processes': String(options.cpus) } : settings
  return [
    directive('pid', literal(paths.pidFile)),
    ...(paths.user === undefined ? [] : [directive('user', literal(paths.user))]),
    renderErrorLog(model, paths),
    ...renderSettingsOf('main', mainSettings),
    ...(snippet === '' ? [] : [raw(snippet)]),
    block(
      'events',
      [],
      [
        ...renderSettingsOf('events', { ...settings, 'max-worker-connections': connectionsOf(model) }),
        directive('use', 'epoll'),
        ...settings['debug-connections'].map((address) => directive('debug_connection', literal(address))),
      ],
    ),
  ]
}
