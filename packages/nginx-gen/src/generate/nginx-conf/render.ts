// Renders the model (the translated Ingresses and settings) as an nginx configuration tree with one server block per
// host. Dynamic routing, which serves most hosts from a Lua routing table instead, reuses `renderTree`. Rendering is
// pure.

import { withoutUndefined } from '@kubewire/kube-model/internal'
import { block, type ConfigNode, type ConfigTree, directive, literal, raw } from '../../language/syntax/node.ts'
import { usesGeoip2 } from '../../read/config-map/geoip2.ts'
import { hasLua } from '../../read/flags/form.ts'
import type { Model } from '../../read/model/model.ts'
import { workerConnectionsOf } from './connections.ts'
import { type RouterServers, renderHttp } from './http.ts'
import { mayHoistDefaultsToHttp } from './inherit.ts'
import { renderErrorLog } from './logs.ts'
import { type ConfigPaths, defaultConfigPaths } from './paths.ts'
import { ingressAddressSource } from './real-ip.ts'
import { buildRenderModel, type RenderModel } from './render-model.ts'
import { withLocationRealIp } from './second-try.ts'
import { renderContextSettings } from './settings.ts'
import { renderStream } from './stream.ts'

/**
 * Renders a model as the tree of one nginx.conf, for nginx 1.22 with Debian's lua, headers-more and stream modules.
 * Pass the tree to `printConfig` for text, or to `simulateRequest`.
 *
 * This is a lower-level call. Most programs need `generateNginx`, which returns files that stock nginx can serve.
 *
 * @param model - the `value` that `translateIngresses` returned
 * @param paths - the paths of files and sockets; missing ones come from `defaultConfigPaths`
 * @example
 * console.log(printConfig(renderConfig(model)))
 */
export function renderConfig(model: Model, paths: Partial<ConfigPaths> = {}): ConfigTree {
  return createRenderer().render(model, paths)
}

/** Renders successive models, and reuses the unchanged parts of the previous result. */
export interface Renderer {
  /** Returns the same tree as `renderConfig`. */
  render(model: Model, paths?: Partial<ConfigPaths>): ConfigTree
}

/**
 * Creates a renderer with a cache. While the options, settings and paths are unchanged, it reuses the output of
 * unchanged servers. Most programs need `generateNginx`, whose option `previous` uses such a cache.
 */
export function createRenderer(): Renderer {
  let previous: RenderModel | undefined
  return {
    render: (model, paths = {}) => {
      const render = buildRenderModel(
        model,
        { ...defaultConfigPaths, ...withoutUndefined(paths) },
        previous,
        mayHoistDefaultsToHttp(model),
      )
      previous = render
      return renderTree(render)
    },
  }
}

/**
 * Renders the whole of nginx.conf. `render` is the model together with the paths and other inputs of the rendering.
 * With dynamic routing, `router` is the one server that serves all hosts in the routing table, and `serverBlocksRender`
 * is `render` reduced to the hosts that keep their own server block.
 */
export function renderTree(
  render: RenderModel,
  router?: RouterServers,
  serverBlocksRender: RenderModel = render,
): ConfigTree {
  // Behind a proxy, nginx's realip module tries twice to find the client's address: with the directives of the server,
  // and then with those of the location. `withLocationRealIp` adds the location's directives where they are needed.
  const http = withLocationRealIp([renderHttp(serverBlocksRender, router)], ingressAddressSource(render.model))
  return [...renderMain(render), ...http, ...renderStream(render)]
}

/** Renders everything before the `http` block: `load_module`, the other main directives and `events`. */
function renderMain({ model, paths }: RenderModel): ConfigNode[] {
  const { settings, options } = model
  // `streamScript` needs the njs (nginx JavaScript) module. The ConfigMap's `main-snippet` may already load it, and
  // nginx rejects a module that is loaded twice.
  const snippetLoadsNjs = /^[^#\n]*ngx_stream_js_module/m.test(settings['main-snippet'])
  const needsNjs = paths.streamScript !== undefined && !snippetLoadsNjs
  const modules = [
    ...(hasLua(model.options) ? ['ndk_http_module', 'ngx_http_lua_module'] : []),
    'ngx_http_headers_more_filter_module',
    'ngx_stream_module',
    ...(needsNjs ? ['ngx_stream_js_module'] : []),
    ...(options.modules.brotli ? ['ngx_http_brotli_filter_module'] : []),
    ...(usesGeoip2(settings, options) ? ['ngx_http_geoip2_module'] : []),
    ...(options.modules.modsecurity === undefined ? [] : ['ngx_http_modsecurity_module']),
  ]
  return [
    ...modules.map((name) => directive('load_module', literal(`${paths.modulesDir}/${name}.so`))),
    ...renderMainAndEvents(model, paths, settings['main-snippet']),
  ]
}

/** Renders the directives of the main context that follow `load_module`, and the `events` block. */
export function renderMainAndEvents(model: Model, paths: ConfigPaths, snippet: string): ConfigNode[] {
  const { settings, options } = model
  // With `auto`, nginx counts all CPUs of the machine, although a container may be limited to a few of them.
  const usesCpuLimit = settings['worker-processes'] === 'auto' && options.cpus !== undefined
  const mainSettings = usesCpuLimit ? { ...settings, 'worker-processes': String(options.cpus) } : settings
  return [
    directive('pid', literal(paths.pidFile)),
    ...(paths.user === undefined ? [] : [directive('user', literal(paths.user))]),
    renderErrorLog(model, paths),
    ...renderContextSettings('main', mainSettings),
    ...(snippet === '' ? [] : [raw(snippet)]),
    block(
      'events',
      [],
      [
        ...renderContextSettings('events', { ...settings, 'max-worker-connections': workerConnectionsOf(model) }),
        directive('use', 'epoll'),
        ...settings['debug-connections'].map((address) => directive('debug_connection', literal(address))),
      ],
    ),
  ]
}
