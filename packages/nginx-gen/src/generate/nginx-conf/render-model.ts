// What is computed once per rendering and read by every server and location.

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
import type { Neighbour } from './route-directives.ts'
import { hasTenantDefaultContext } from './tls-context.ts'

/** The model with what follows from it for all locations. */
export interface RenderModel {
  readonly model: Model
  readonly paths: ConfigPaths
  readonly filePath: (name: string) => string
  readonly backends: ReadonlyMap<string, Backend>
  readonly headers: readonly RequestHeader[]
  /** Whether the directives of a location without annotations are written once, in `http`. */
  readonly hoists: boolean
  /** One with a routing table only where it renders settings classes; a host that keeps its server block has none. */
  readonly form: ConfigForm
  /** Location defaults in `http`. */
  readonly defaults: readonly ConfigNode[]
  readonly inherited: Inherited
  /** Settings parts rendered so far, by features and by what else they depend on. */
  readonly rendered: WeakMap<FeatureValues, Map<SettingsKey, RenderedSettings>>
  readonly servers: WeakMap<Server, RenderedServer>
  readonly neighbour: Neighbour
}

/** What the settings part of a location depends on besides its features. */
export type SettingsKey = number | string

/** A server with what it needs in `http`. */
export interface RenderedServer {
  readonly server: ConfigNode
  readonly http: readonly ConfigNode[]
}

/** The settings part of a location and what it needs around it. */
export interface RenderedSettings {
  readonly body: readonly ConfigNode[]
  readonly server: readonly ConfigNode[]
  /** Answers of the whole host. */
  readonly redirects: readonly HostRedirect[]
  /** What the directives leave to Lua. */
  readonly data?: RouteData | undefined
  readonly http: readonly ConfigNode[]
}

/** Slots whose directives nginx inherits from `http`. */
const inheritedSlots: ReadonlySet<string> = new Set(['body', 'proxy', 'response', 'after-pass'])

/** Computes what all locations share; what was rendered `before` on the same terms is kept. */
export function renderModelOf(
  model: Model,
  paths: ConfigPaths,
  before: RenderModel | undefined,
  hoists: boolean,
): RenderModel {
  const backends = new Map(model.backends.map((backend) => [backend.name, backend]))
  if (before?.hoists === hoists && isOnSameTerms(before, model, paths)) {
    if (!hasLua(model.options))
      return {
        ...before,
        model,
        paths,
        backends,
        rendered: new WeakMap(),
        servers: unchangedServers(before, model, backends),
      }
    // An extension may look at more of a location than its values.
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

/** Without Lua, the text of a server also depends on the endpoints and canaries of its backends. */
function unchangedServers(
  before: RenderModel,
  model: Model,
  backends: RenderModel['backends'],
): RenderModel['servers'] {
  const isSameBackend = (name: string): boolean => deepEqual(before.backends.get(name), backends.get(name))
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

function isOnSameTerms(before: RenderModel, model: Model, paths: ConfigPaths): boolean {
  const terms = (one: Model, where: ConfigPaths): unknown => [
    { ...where, sharedDicts: undefined },
    one.options,
    one.settings,
    one.global,
    one.defaults,
    hasTenantDefaultContext(one),
  ]
  // Without Lua, servers are compared by value, and those of an extension may hold anything.
  const isComparable = hasLua(model.options) || model.options.extraFamilies.length === 0
  return isComparable && deepEqual(terms(before.model, before.paths), terms(model, paths))
}

/** Rendered once as HTTP and once as gRPC, since each has directives of its own. */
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
  const seen = new Set<string>()
  return nodes.filter((node) => {
    // `proxy_redirect default` belongs to one proxy_pass and cannot stand outside its location.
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

/** A server without settings of its own. */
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

/** Restores nginx's own body limit, for a location that does not proxy and must not inherit a hoisted one. */
export function renderOwnBodyLimit({ hoists, model }: RenderModel): readonly ConfigNode[] {
  return hoists && model.settings['proxy-body-size'] !== '1m' ? [directive('client_max_body_size', '1m')] : []
}
