// Lists the entry points through which a client outside the cluster can reach each Service, with an example URL for
// each. summarize-cluster.ts adds them to the Services on the web UI's map.

import {
  hasInternalLoadBalancer,
  listServiceEntryPoints,
  routeManifest,
  type ServedPath,
  type ServedRule,
  type ServedStream,
  sampleUrl,
} from '@kubewire/analysis/internal'
import {
  backendRefsWithWeight,
  type ConfigMapStream,
  ingressBackendId,
  matchesSample,
  regexExample,
  routeBackendId,
  sampleHost,
  sampleRequestFor,
} from '@kubewire/analysis/internal/ui'
import { type Ingress, joinHostPort, keyOf, type ObjectRef, refOf, type Service } from '@kubewire/kube-model'
import { anyHostname, type GatewayReference, type GatewaySnapshot } from '@kubewire/kube-model/gateway'
import type { Optional } from '@kubewire/kube-model/internal'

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
  /** For a rule: the IDs of the backends that it stands for. Equal rules share an entry point. */
  readonly backendIds?: readonly string[]
  /** The Service port that the rule names. The map shows it only if the rule has several for this Service. */
  readonly backendPort?: number | undefined
  /** The first part of its label: a host name, `''` for any host, an external IP, or a text such as `node port 30080`. */
  readonly host: string
  /** The rest of its label: the path, or for a stream a text such as `:5432 TCP`. */
  readonly path: string
  /** Whether it belongs to a canary Ingress, so that only some requests take it. */
  readonly isCanary: boolean
  /** Whether it is a stream: a TLS, TCP or UDP port instead of an HTTP path. */
  readonly isStream?: boolean
  /** Whether `url` may not match the rule, so that its failure says nothing about the rule. */
  readonly isGuess?: boolean
  /** The addresses of a load balancer that the input states. */
  readonly addresses?: readonly string[]
  /** The same rule on the other of ports 80 and 443. The map lists it only if its verdict differs. */
  readonly twin?: MapEntryPoint
  /** For a twin: whether the input has a listener for it. An Ingress names no ports. */
  readonly hasListener?: boolean
}

/** The routes from outside the cluster that Ingresses and Gateways serve. */
export interface ServedRoutes {
  /** The paths of the Ingresses. */
  readonly ingressPaths: readonly ServedPath[]
  /** The rules of HTTPRoutes and GRPCRoutes. */
  readonly rules: readonly ServedRule[]
  /** The Gateways that routes name, but that the input lacks, as `namespace/name`. */
  readonly absentGateways?: ReadonlySet<string>
  /** The TCP, UDP and TLS routes. */
  readonly streams: readonly ServedStream[]
  /** The entries of `tcp-services` and `udp-services`. */
  readonly configMapStreams: readonly ConfigMapStream[]
}

/** Returns the entry points of the routes, by the `namespace/name` of their backend Service. */
export function entryPointsByService(
  snapshot: GatewaySnapshot,
  { ingressPaths, rules, absentGateways, streams, configMapStreams }: ServedRoutes,
): ReadonlyMap<string, readonly MapEntryPoint[]> {
  const all = [
    ...ingressPaths.map((path) => ({
      key: path.service && `${path.ingress.metadata?.namespace}/${path.service}`,
      entryPoint: ingressEntryPoint(path),
    })),
    ...rules.flatMap((rule) => {
      const { route, ruleIndex } = rule
      const entryPoint = routeEntryPoint(rule, absentGateways)
      const backendRefs = routeManifest(snapshot, route)?.spec?.rules?.[ruleIndex]?.backendRefs
      return backendRefsWithWeight(backendRefs).map(({ reference }) =>
        forBackend(entryPoint, route, ruleIndex, reference),
      )
    }),
    ...streams.map((stream) => forBackend(streamEntryPoint(stream), stream.route, undefined, stream.backend)),
    ...configMapStreams.flatMap((stream) =>
      configMapEntryPoints(stream).map((entryPoint) => ({ key: keyOf({ metadata: stream.service }), entryPoint })),
    ),
  ]
  // The paths and rules that name no Service are skipped.
  const groups = [...Map.groupBy(all, ({ key }) => key)]
  return new Map(
    groups.flatMap(([key, group]) =>
      key ? [[key, distinctEntryPoints(group.map(({ entryPoint }) => entryPoint))]] : [],
    ),
  )
}

/**
 * Keeps one entry point per label, condition and backend port. If ports 80 and 443 both have it, the one of HTTP
 * becomes a twin.
 */
function distinctEntryPoints(entryPoints: readonly MapEntryPoint[]): readonly MapEntryPoint[] {
  const byLabel = Map.groupBy(entryPoints, ({ host, path, method, headers, isCanary }) =>
    [host, path, method, headers, isCanary].join(' '),
  )
  return [...byLabel.values()].flatMap((sameLabel) => {
    // Only a route's entry point has a port, so that of an equal Ingress path must not count as a second port.
    const hasSeveralPorts = new Set(sameLabel.flatMap(({ backendPort }) => backendPort ?? [])).size > 1
    const byPort = Map.groupBy(sameLabel, ({ backendPort }) => (hasSeveralPorts ? backendPort : undefined))
    return [...byPort].flatMap(([port, samePort]) => {
      const backendIds = [...new Set(samePort.flatMap((one) => one.backendIds ?? []))]
      const suffix = port === undefined ? '' : ` → ${port}`
      const merge = (one: MapEntryPoint): MapEntryPoint => ({
        ...one,
        path: one.path + suffix,
        backendIds,
        ...(one.twin && { twin: merge(one.twin) }),
      })
      const [secure, plain] = ['https:', 'http:'].map((scheme) => samePort.find(({ url }) => url.startsWith(scheme)))
      if (secure === undefined || plain === undefined) return samePort.slice(0, 1).map(merge)
      return merge({ ...secure, twin: { ...plain, path: `:80${plain.path}`, hasListener: true } })
    })
  })
}

/**
 * Returns the entry points that the Service's own spec creates: its load balancer, node ports and external IPs.
 *
 * @param written - the Service as the input has it, without assumed node ports
 */
export function serviceEntryPoints(service: Service, written: Service | undefined): readonly MapEntryPoint[] {
  const balancer = hasInternalLoadBalancer(service) ? 'internal load balancer' : 'load balancer'
  const assigned = written?.status?.loadBalancer?.ingress?.flatMap(({ ip, hostname }) => [ip, hostname]) ?? []
  const addresses = [written?.spec?.loadBalancerIP, ...assigned].flatMap((address) => address ?? [])
  return (service.spec?.ports ?? []).flatMap((servicePort, at) => {
    const { port, protocol = 'TCP' } = servicePort
    if (!port) return []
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
        ...(via === 'nodePort' ? { host: nodePort } : { host: balancer, addresses }),
      }
    })
  })
}

function ingressEntryPoint({ ingress, host, path, isRegex, isCanary }: ServedPath): MapEntryPoint {
  const withScheme = (scheme: string): MapEntryPoint => {
    // The path of a default backend is only a label.
    const rulePath = path.startsWith('/') || isRegex ? path : '/'
    const url = sampleUrl(scheme, host, rulePath)
    // Only nginx sets `isRegex`. To other controllers, `*` or `(` marks a pattern, as in `/api/*`.
    const isPattern = isRegex ?? /[*(]/.test(rulePath)
    const isGuess = !matchesRule(url, host, rulePath, isPattern ? `^${path}` : undefined)
    const headers = isCanary ? canaryHeaders(ingress) : []
    const backendIds = [ingressBackendId(refOf(ingress, 'Ingress'), path)]
    return { url, headers, backendIds, host, path, isCanary, ...(isGuess && { isGuess }) }
  }
  const isSecured = ingress.spec?.tls?.some(({ hosts }) => hosts?.includes(host))
  const twin = { ...withScheme(isSecured ? 'http' : 'https'), path: `:${isSecured ? 80 : 443}${path}` }
  return { ...withScheme(isSecured ? 'https' : 'http'), twin }
}

/** Reports whether a sample URL has a rule's host, and starts with its path or matches its regular expression. */
function matchesRule(url: string, host: string, path: string, pattern: string | undefined): boolean {
  const [, sampledHost = '', sampledPath = ''] = /^\w+:\/\/([^/:]*)[^/]*([^?#]*)/.exec(url) ?? []
  const hasPath = pattern === undefined ? sampledPath.startsWith(path) : matchesSample(pattern, sampledPath)
  return hasPath && sampledHost.endsWith(host.replace(/^\*/, ''))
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

/** Restricts a rule's entry point to one of its backends. `key` is `namespace/name`, if that is a Service. */
function forBackend(
  entryPoint: MapEntryPoint,
  route: ObjectRef,
  ruleIndex: number | undefined,
  backend: Optional<GatewayReference>,
): { readonly key: string | undefined; readonly entryPoint: MapEntryPoint } {
  const { kind = 'Service', namespace = route.namespace, name, port } = backend
  return {
    key: kind === 'Service' && name ? `${namespace}/${name}` : undefined,
    entryPoint: { ...entryPoint, backendIds: [routeBackendId(route, ruleIndex, backend)], backendPort: port },
  }
}

function routeEntryPoint(rule: ServedRule, absentGateways?: ReadonlySet<string>): MapEntryPoint {
  const { listener, hostname, match } = rule
  const { protocol, port: listenerPort } = listener.object
  const host = hostname === anyHostname ? '' : hostname
  // The listeners of a Gateway that is not in the input have made-up ports below 80.
  const isMadeUp = listenerPort < 80 && absentGateways?.has(keyOf({ metadata: listener.ref }))
  const port = isMadeUp || listenerPort === (protocol === 'HTTPS' ? 443 : 80) ? undefined : listenerPort
  const { to: url, method, headers = [] } = sampleRequestFor(rule, { protocol, port })
  const path = match.path || '/'
  const isSampled = ({ type, value }: (typeof match.headers)[number]): boolean =>
    type !== 'RegularExpression' || matchesSample(anchored(value), regexExample(value))
  const pattern = match.pathType === 'RegularExpression' ? anchored(path) : undefined
  const isGuess = !matchesRule(url, host, path, pattern) || ![...match.headers, ...match.queryParams].every(isSampled)
  const label = `${port === undefined ? '' : `:${port}`}${path}${/\?.*/.exec(url)?.[0] ?? ''}`
  return { url, method, headers, host, path: label, isCanary: false, ...(isGuess && { isGuess }) }
}

/** A leading `(?i)` stays in front, because `matchesSample` understands it only there. */
function anchored(pattern: string): string {
  const flag = pattern.startsWith('(?i)') ? '(?i)' : ''
  return `${flag}^(?:${pattern.slice(flag.length)})$`
}

function streamEntryPoint({ listener: { object }, hostname, port }: ServedStream): MapEntryPoint {
  const host = hostname === anyHostname ? '' : hostname
  const { protocol } = object
  // The port is unknown if the Gateway is not in the input and the route names none. The example URL then uses 443.
  const url = `${sampleHost(host)}:${port ?? 443}${protocol === 'UDP' ? '/udp' : ''}`
  const path = port === undefined ? ` ${protocol}` : `:${port} ${protocol}`
  return { url, host, path, isCanary: false, isStream: true }
}

/** Without a Service in front of the controller, as when that is not in the input, the verdict is unknown. */
function configMapEntryPoints({ port, protocol, frontServices }: ConfigMapStream): readonly MapEntryPoint[] {
  const suffix = `:${port}${protocol === 'UDP' ? '/udp' : ''}`
  const common = { path: `:${port} ${protocol}`, isCanary: false, isStream: true }
  if (frontServices.length === 0) return [{ ...common, url: sampleHost('') + suffix, host: '', isGuess: true }]
  return frontServices.map((key) => ({ ...common, url: `svc/${key}${suffix}`, host: key }))
}
