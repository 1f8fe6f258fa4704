// Builds the `RenderModel`: the values that are computed once per rendering and then read by every server and location.
// It also carries the caches that let the next rendering reuse unchanged servers and locations.

import { deepEqual } from '@kubewire/kube-model'
import { type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import { families } from '../../read/annotations/registry.ts'
import { type ConfigForm, chooseForm, hasLua } from '../../read/flags/form.ts'
import { featureOf, type HostRedirect, type RenderContext } from '../../read/model/annotation.ts'
import type { Backend } from '../../read/model/backend.ts'
import type { FeatureValues, Location } from '../../read/model/location.ts'
import type { Model } from '../../read/model/model.ts'
import { oncePerObject } from '../../read/model/once-per-object.ts'
import type { RouteData } from '../../read/model/route-data.ts'
import { catchAllHost, type Server } from '../../read/model/server.ts'
import { type Inherited, inheritedFrom } from './inherit.ts'
import type { ConfigPaths } from './paths.ts'
import { commonRequestHeaders, type RequestHeader, renderHeaders } from './request-headers.ts'
import type { LastLocationCache } from './route-directives.ts'
import { hasTenantDefaultContext } from './tls-context.ts'

/** The model, with the derived values and caches that all servers and locations share. */
export interface RenderModel {
  readonly model: Model
  readonly paths: ConfigPaths
  readonly filePath: (name: string) => string
  readonly backends: ReadonlyMap<string, Backend>
  /** The request headers that nginx sends to every backend. */
  readonly headers: readonly RequestHeader[]
  /**
   * Whether the directives of a location without annotations are written once in `http`, instead of in every location.
   */
  readonly hoists: boolean
  /**
   * How much of the configuration is moved into Lua (see read/flags/form.ts). This is a form with a routing table only
   * while a settings class (a named location shared by all routes with equal settings) is rendered, and never for a
   * host that has its own server block.
   */
  readonly form: ConfigForm
  /** The location defaults that are written in the `http` block. */
  readonly defaults: readonly ConfigNode[]
  /**
   * An index of `defaults`, with which a location omits the directives that it inherits unchanged. It is empty unless
   * `hoists` is true.
   */
  readonly inherited: Inherited
  /** Caches the settings part of locations, first by annotation values and then by the other inputs. */
  readonly rendered: WeakMap<FeatureValues, Map<SettingsKey, RenderedSettings>>
  /** Caches the rendered server blocks. */
  readonly servers: WeakMap<Server, RenderedServer>
  /** Caches the previous location, whose `set` directives the next one can often reuse. */
  readonly neighbour: LastLocationCache
}

/** A cache key for the inputs of a location's settings, other than its annotation values. */
export type SettingsKey = number | string

/** A `server` block, with the directives that it needs in the `http` block. */
export interface RenderedServer {
  readonly server: ConfigNode
  readonly http: readonly ConfigNode[]
}

/** The settings part of a location (`body`), with the directives that it needs in the `server` and `http` blocks. */
export interface RenderedSettings {
  readonly body: readonly ConfigNode[]
  readonly server: readonly ConfigNode[]
  /** Redirects that apply to the whole host, such as that of `app-root`. */
  readonly redirects: readonly HostRedirect[]
  /** Values that Lua reads from the routing table, instead of their being written into the directives. */
  readonly data?: RouteData | undefined
  readonly http: readonly ConfigNode[]
}

/** The slots (sections of a location) whose directives nginx inherits from `http`. */
const inheritedSlots: ReadonlySet<string> = new Set(['body', 'proxy', 'response', 'after-pass'])

/**
 * Computes the values that all locations share. The caches of `before` are reused if the options, settings and paths
 * are unchanged.
 */
export function renderModelOf(
  model: Model,
  paths: ConfigPaths,
  before: RenderModel | undefined,
  hoists: boolean,
): RenderModel {
  const backends = new Map(model.backends.map((backend) => [backend.name, backend]))
  if (before?.hoists === hoists && hasSameGlobalInputs(before, model, paths)) {
    // Without Lua, a location's directives depend on the endpoints of its backend, so most cached results may be stale.
    if (!hasLua(model.options))
      return {
        ...before,
        model,
        paths,
        backends,
        rendered: new WeakMap(),
        servers: unchangedServers(before, model, backends),
      }
    // An extension's annotations may depend on parts of a location that the cache key does not cover.
    const rendered = model.options.extraFamilies.length === 0 ? before.rendered : new WeakMap()
    return { ...before, model, paths, backends, rendered }
  }
  const headers = commonRequestHeaders(model)
  const filePath = (name: string): string => `${paths.filesDir}/${name}`
  const defaults = hoists
    ? [
        ...defaultDirectives(model, paths, filePath),
        ...renderHeaders(headers, 'proxy_set_header'),
        ...renderHeaders(headers, 'grpc_set_header'),
      ]
    : [
        directive('client_body_buffer_size', literal(model.settings['client-body-buffer-size'])),
        directive('port_in_redirect', 'off'),
      ]
  return {
    form: chooseForm(model.options, 'static'),
    hoists,
    backends,
    model,
    paths,
    filePath,
    headers,
    defaults,
    inherited: inheritedFrom(hoists ? defaults : []),
    rendered: new WeakMap(),
    servers: new WeakMap(),
    neighbour: { last: undefined },
  }
}

/**
 * Returns the cached servers that are still valid, for a configuration without Lua. There a server's text also depends
 * on the endpoints and canaries of its backends.
 */
function unchangedServers(
  before: RenderModel,
  model: Model,
  backends: RenderModel['backends'],
): RenderModel['servers'] {
  const isSameBackend = (name: string): boolean => deepEqual(before.backends.get(name), backends.get(name))
  // Thousands of locations share a few feature objects, so each pair of them is compared only once.
  const isSameFeatures = oncePerObject((now: FeatureValues) =>
    oncePerObject((old: FeatureValues) => deepEqual(old, now)),
  )
  const isSameLocation = (now: Location, old: Location | undefined): boolean =>
    old !== undefined &&
    isSameFeatures(now.features)(old.features) &&
    deepEqual({ ...now, features: old.features }, old)
  const isSameServer = (now: Server, old: Server): boolean =>
    now.locations.length === old.locations.length &&
    now.locations.every((one, at) => isSameLocation(one, old.locations[at])) &&
    deepEqual({ ...now, locations: old.locations }, old)
  const byHost = new Map(before.model.servers.map((server) => [server.host, server]))
  const kept: RenderModel['servers'] = new WeakMap()
  for (const server of model.servers) {
    const old = byHost.get(server.host)
    const rendered = old && (old === server || isSameServer(server, old)) && before.servers.get(old)
    const hasSameBackends = server.locations.every(
      ({ route: { backend } }) =>
        isSameBackend(backend) && (backends.get(backend)?.alternatives ?? []).every(isSameBackend),
    )
    if (rendered && hasSameBackends) kept.set(server, rendered)
  }
  return kept
}

function hasSameGlobalInputs(before: RenderModel, model: Model, paths: ConfigPaths): boolean {
  const globalInputs = (one: Model, configPaths: ConfigPaths): unknown => [
    // The dictionary sizes change with the amount of data, but no server or location depends on them.
    { ...configPaths, sharedDicts: undefined },
    one.options,
    one.settings,
    one.global,
    one.defaults,
    hasTenantDefaultContext(one),
  ]
  // Without Lua, servers are compared by value, which is unreliable if an extension has stored arbitrary values in
  // them.
  const isComparable = hasLua(model.options) || model.options.extraFamilies.length === 0
  return isComparable && deepEqual(globalInputs(before.model, before.paths), globalInputs(model, paths))
}

/**
 * Returns the inheritable directives of a location without annotations. The location is rendered once for HTTP and once
 * for gRPC, because each protocol has its own directives.
 */
function defaultDirectives(
  model: Model,
  paths: ConfigPaths,
  filePath: (name: string) => string,
): readonly ConfigNode[] {
  const nodes = (['proxy_set_header', 'grpc_set_header'] as const).flatMap((setHeader) => {
    const context: RenderContext = {
      location: defaultLocation(model),
      server: defaultServer,
      settings: model.settings,
      options: model.options,
      filePath,
      tempDir: paths.tempDir,
      setHeader,
    }
    return [...families, ...model.options.extraFamilies]
      .flatMap((family) => family.render?.(featureOf(model.defaults, family), context) ?? [])
      .flatMap((one) => (one.kind === 'location' && inheritedSlots.has(one.slot) ? one.nodes : []))
  })
  // The two renderings have most directives in common, so duplicates are removed.
  const seen = new Set<string>()
  return nodes.filter((node) => {
    // `proxy_redirect default` refers to a `proxy_pass`, so it is invalid outside a location.
    if (node.kind === 'directive' && node.name === 'proxy_redirect' && JSON.stringify(node.args).includes('"default"'))
      return false
    const text = JSON.stringify(node)
    return seen.has(text) ? false : seen.add(text)
  })
}

function defaultLocation(model: Model): Location {
  return {
    route: {
      match: 'prefix',
      path: '/',
      rulePath: '/',
      pathType: 'Prefix',
      backend: '',
      ingress: undefined,
      serviceName: '',
      servicePort: '',
    },
    field: '',
    isDefaultBackend: false,
    denied: undefined,
    features: model.defaults,
  }
}

/** A catch-all server without locations or annotations, for rendering settings that belong to no particular host. */
export const defaultServer: Server = {
  host: catchAllHost,
  aliases: [],
  locations: [],
  usesRegex: false,
  certificate: undefined,
  clientAuth: undefined,
  ciphers: undefined,
  prefersServerCiphers: undefined,
  proxyTls: undefined,
  snippet: undefined,
  passthrough: undefined,
  redirectsFromWww: false,
}

/**
 * Restores nginx's default body size limit, for a location that does not proxy and must not inherit `proxy-body-size`
 * from `http`.
 */
export function renderOwnBodyLimit({ hoists, model }: RenderModel): readonly ConfigNode[] {
  return hoists && model.settings['proxy-body-size'] !== '1m' ? [directive('client_max_body_size', '1m')] : []
}
