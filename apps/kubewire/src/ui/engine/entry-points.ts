// Lists the entry points through which a client outside the cluster can reach each Service, with an example URL for
// each. summarize-cluster.ts adds them to the Services on the web UI's map.

import {
  hasInternalLoadBalancer,
  listServiceEntryPoints,
  routeManifest,
  type ServedPath,
  type ServedRule,
  type ServedStream,
} from '@kubewire/analysis/internal'
import { regexExample } from '@kubewire/analysis/internal/ui'
import { groupBy, type Ingress, joinHostPort, keyOf, type Service } from '@kubewire/kube-model'
import { anyHostname, type GatewaySnapshot } from '@kubewire/kube-model/gateway'

/**
 * An entry point from outside the cluster to a Service: a host and path, a load balancer, a node port or an external
 * IP.
 */
export interface MapEntryPoint {
  /**
   * The destination with which to trace it, such as `https://shop.example.org/tea`. For a stream, it is `HOST:PORT` for
   * a route, or `svc/NAMESPACE/NAME:PORT` for the Service's own port.
   */
  readonly url: string
  /** The method and headers that a request needs to take it, such as a canary's header. */
  readonly method?: string | undefined
  readonly headers?: readonly string[]
  /** Which entry point a `svc/…` destination stands for. */
  readonly via?: 'loadBalancer' | 'nodePort'
  /** The first part of its label: a host name, `''` for any host, an external IP, or a text such as `node port 30080`. */
  readonly host: string
  /** The rest of its label: the path, or for a stream a text such as `:5432 TCP`. */
  readonly path: string
  /** Whether it belongs to a canary Ingress, so that only some requests take it. */
  readonly isCanary: boolean
  /** Whether it is a stream: a TLS, TCP or UDP port instead of an HTTP path. */
  readonly isStream?: boolean
}

/** The routes from outside the cluster that Ingresses and Gateways serve. */
export interface ServedRoutes {
  /** The paths of the Ingresses. */
  readonly ingressPaths: readonly ServedPath[]
  /** The rules of HTTPRoutes and GRPCRoutes. */
  readonly rules: readonly ServedRule[]
  /** The TCP, UDP and TLS routes. */
  readonly streams: readonly ServedStream[]
}

/** Returns the entry points of the routes, by the `namespace/name` of their backend Service. */
export function entryPointsByService(
  snapshot: GatewaySnapshot,
  { ingressPaths, rules, streams }: ServedRoutes,
): ReadonlyMap<string, readonly MapEntryPoint[]> {
  const pathsByService = groupBy(
    ingressPaths,
    ({ ingress, service }) => service && `${ingress.metadata?.namespace}/${service}`,
  )
  const rulesByService = groupBy(rules, (rule) => backendServiceKey(snapshot, rule))
  const streamsByService = groupBy(streams, ({ backend }) => `${backend.namespace}/${backend.name}`)
  const byService = new Map<string, readonly MapEntryPoint[]>()
  for (const key of new Set([...pathsByService.keys(), ...rulesByService.keys(), ...streamsByService.keys()])) {
    // Skip the paths and rules that name no Service.
    if (key === undefined) continue
    const entryPoints = [
      ...(pathsByService.get(key) ?? []).map(ingressEntryPoint),
      ...(rulesByService.get(key) ?? []).map(routeEntryPoint),
      ...(streamsByService.get(key) ?? []).map(streamEntryPoint),
    ]
    byService.set(key, distinctEntryPoints(entryPoints))
  }
  return byService
}

/** Keeps one entry point per host, path and condition, preferring HTTPS, because several listeners may serve the same path. */
function distinctEntryPoints(entryPoints: readonly MapEntryPoint[]): readonly MapEntryPoint[] {
  return [
    ...groupBy(entryPoints, ({ host, path, method, headers }) => [host, path, method, headers].join(' ')).values(),
  ].flatMap((group) => group.find(({ url }) => url.startsWith('https:')) ?? group.slice(0, 1))
}

/**
 * Returns the entry points that the Service's own spec creates: its load balancer, node ports and external IPs.
 *
 * @param written - the Service as the input has it, without assumed node ports
 */
export function serviceEntryPoints(service: Service, written: Service | undefined): readonly MapEntryPoint[] {
  const balancer = hasInternalLoadBalancer(service) ? 'internal load balancer' : 'load balancer'
  return (service.spec?.ports ?? []).flatMap((servicePort, at) => {
    const { port, protocol = 'TCP' } = servicePort
    const suffix = protocol === 'TCP' ? '' : `/${protocol.toLowerCase()}`
    const common = { path: ` → ${port}${suffix}`, isCanary: false, isStream: true }
    const nodePort = `node port ${written?.spec?.ports?.[at]?.nodePort || ''}`.trim()
    return listServiceEntryPoints(service, servicePort).map((entryPoint): MapEntryPoint => {
      if (entryPoint.kind === 'externalIP')
        return { ...common, url: joinHostPort(entryPoint.address, port) + suffix, host: entryPoint.address }
      const via = entryPoint.kind
      return {
        ...common,
        url: `svc/${keyOf(service)}:${port}${suffix}`,
        via,
        host: via === 'nodePort' ? nodePort : balancer,
      }
    })
  })
}

function ingressEntryPoint({ ingress, host, path, isCanary }: ServedPath): MapEntryPoint {
  const isSecured = ingress.spec?.tls?.some(({ hosts }) => hosts?.includes(host))
  const url = `${isSecured ? 'https' : 'http'}://${sampleHost(host)}${path.startsWith('/') ? literalPrefixOf(path) : '/'}`
  return { url, headers: isCanary ? canaryHeaders(ingress) : [], host, path, isCanary }
}

/** Returns the header or cookie that selects a canary. A canary with only a weight has none. */
function canaryHeaders({ metadata }: Ingress): readonly string[] {
  const annotations = Object.entries(metadata?.annotations ?? {})
  const [header, value, pattern, cookie] = ['header', 'header-value', 'header-pattern', 'cookie'].map(
    (name) => annotations.find(([key]) => key.endsWith(`/canary-by-${name}`))?.[1],
  )
  if (header) return [`${header}: ${value || (pattern ? regexExample(pattern) : 'always')}`]
  return cookie ? [`Cookie: ${cookie}=always`] : []
}

/** Returns a concrete host that matches a host, a wildcard, or `''` for any host. */
function sampleHost(host: string): string {
  return host === '' ? 'any-host.example.org' : host.replace(/^\*/, 'any')
}

/**
 * Returns `namespace/name` of a rule's Service. A missing Service has no resolved backend, so its name is read from the
 * route object.
 */
function backendServiceKey(snapshot: GatewaySnapshot, { route, ruleIndex, target }: ServedRule): string | undefined {
  if (target.backend !== undefined) return keyOf(target.backend.service)
  const firstBackend = routeManifest(snapshot, route)?.spec?.rules?.[ruleIndex]?.backendRefs?.[0]
  const { kind = 'Service', namespace = route.namespace, name } = firstBackend ?? {}
  return kind === 'Service' && name !== undefined ? `${namespace}/${name}` : undefined
}

function routeEntryPoint({ listener: { object }, hostname, match }: ServedRule): MapEntryPoint {
  const host = hostname === anyHostname ? '' : hostname
  // Omit the default port. Also omit ports below 80, which are made up for the listeners of a Gateway that is not in
  // the input.
  const defaultPort = object.protocol === 'HTTPS' ? 443 : 80
  const port = object.port < 80 || object.port === defaultPort ? '' : `:${object.port}`
  const path = match.path || '/'
  // For a regex, the example URL uses its literal prefix, without a leading `(?i)` or `^`.
  const start = match.pathType === 'RegularExpression' ? literalPrefixOf(path.replace(/^(\(\?i\))?\^?/, '')) : path
  const query = match.queryParams
    .map(({ name, value }, at) => `${at === 0 ? '?' : '&'}${new URLSearchParams({ [name]: value })}`)
    .join('')
  const url = `${object.protocol.toLowerCase()}://${sampleHost(host)}${port}${start}${query}`
  const headers = match.headers.map(
    ({ name, type, value }) => `${name}: ${type === 'RegularExpression' ? regexExample(value) : value}`,
  )
  return { url, method: match.method, headers, host, path: path + query, isCanary: false }
}

function streamEntryPoint({ listener: { object }, hostname, port }: ServedStream): MapEntryPoint {
  const host = hostname === anyHostname ? '' : hostname
  const { protocol } = object
  // The port is unknown if the Gateway is not in the input and the route names none. The example URL then uses 443.
  const url = `${sampleHost(host)}:${port ?? 443}${protocol === 'UDP' ? '/udp' : ''}`
  const path = port === undefined ? ` ${protocol}` : `:${port} ${protocol}`
  return { url, host, path, isCanary: false, isStream: true }
}

/**
 * Returns the literal start of a path that may be a regex, for use in an example URL: `/v1.0/(.*)` gives `/v1.0/`. A
 * dot without a quantifier is kept, because it also matches itself.
 */
function literalPrefixOf(path: string): string {
  const [start = '/'] = path.replaceAll('\\.', '.').split(/\.[*+?{]|[(\\[*+?|^$]/)
  return start === '' ? '/' : start
}
