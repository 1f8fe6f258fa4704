// Builds the summary from which the web UI draws its map of Services and offers autocompletion. The input, a live
// cluster or manifest files, stays in a Web Worker. The worker sends the page only this much smaller summary.

import {
  describeSkipped,
  hasInternalLoadBalancer,
  routeManifest,
  type ServedPath,
  type ServedRule,
  type ServedStream,
} from '@kubewire/analysis/internal'
import {
  type ClusterSnapshot,
  compareText,
  type EndpointSlice,
  groupBy,
  keyOf,
  type ObjectRef,
  refOf,
  type Service,
  serviceNameLabel,
  sortedObjects,
} from '@kubewire/kube-model'
import { anyHostname, type GatewaySnapshot } from '@kubewire/kube-model/gateway'
import type { ClusterDocument } from '../cluster-document.ts'

/** A Service as shown on the map. */
export interface MapService {
  readonly ref: ObjectRef
  /** The `spec.type`, or a label such as `not found` if the Service is missing. */
  readonly type: string
  /** The first cluster IP if the input states it, `headless`, or the external name. */
  readonly address: string
  /** Each in the form `http 80/TCP`. */
  readonly ports: readonly string[]
  readonly firstPort: number | undefined
  /** The Service's entry points from outside the cluster. */
  readonly entryPoints: readonly MapEntryPoint[]
  /**
   * Absent if the Service is missing. For manifests, it is also absent if no endpoint has an address that the input
   * states.
   */
  readonly endpoints?: readonly MapEndpoint[]
  /** Whether an Ingress or route refers to the Service, but the input does not contain it. */
  readonly isMissing?: boolean
}

/**
 * An entry point from outside the cluster to a Service: a host and path, a load balancer, a node port or an external
 * IP.
 */
export interface MapEntryPoint {
  readonly url: string
  readonly host: string
  readonly path: string
  /** Whether it belongs to a canary Ingress, so that only some requests take it. */
  readonly isCanary: boolean
  /**
   * Whether it is a TLS, TCP or UDP port. `url` is then `HOST:PORT` for a route, or `svc/NAMESPACE/NAME:PORT` for the
   * Service's own port. `path` is a label for the port.
   */
  readonly isStream?: boolean
}

export interface MapEndpoint {
  readonly address: string
  readonly isReady: boolean
  readonly pod: string | undefined
  readonly node: string | undefined
}

/** What the page knows about the input without sending a request to the worker. */
export interface ClusterSummary {
  readonly inputName: string
  /** Increases whenever the input changes. */
  readonly generation: number
  /** Why the input could not be read, if that failed. */
  readonly loadError: string | undefined
  /**
   * Describes the input that was not rendered or read, and is therefore missing from the map. There is one line per
   * reason.
   */
  readonly skippedInputLines: readonly string[]
  readonly counts: readonly (readonly [kind: string, count: number])[]
  readonly services: readonly MapService[]
  readonly nodes: readonly string[]
  /** The Pods and workloads that can send a request, such as `deploy/shop/web`. The worker adds them afterwards. */
  readonly clients?: readonly string[]
  /** The Pods that have an IP address, such as `shop/tea-1`. */
  readonly pods: readonly string[]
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

/**
 * Builds the summary. Manifests lack the IP addresses that a cluster would assign, so the simulation makes them up.
 * The made-up addresses are the keys of `addressPlaceholders`.
 *
 * @param document - the input as it was read
 * @param snapshot - the objects of the simulation, indexed by kind
 */
export function summarizeCluster(
  document: ClusterDocument,
  snapshot: GatewaySnapshot,
  addressPlaceholders: ReadonlyMap<string, string>,
  routes: ServedRoutes,
): ClusterSummary {
  const entryPoints = entryPointsByService(snapshot, routes)
  const slices = slicesByService(snapshot)
  const services = sortedObjects(snapshot.services).map((service) => {
    const key = keyOf(service)
    const mapped = toMapService(service, entryPoints.get(key) ?? [], slices.get(key) ?? [])
    return withoutAssumedAddresses(mapped, document, addressPlaceholders)
  })
  const missing = missingServices(document, snapshot, entryPoints)
  const allServices = [...services, ...missing].sort(
    (a, b) => compareText(a.ref.namespace ?? '', b.ref.namespace ?? '') || compareText(a.ref.name, b.ref.name),
  )

  const skippedManifests = (document.skipped ?? []).filter(({ reason }) => reason !== 'not-manifest')
  const maxNamesPerLine = 1
  return {
    inputName: document.source,
    generation: document.generation,
    loadError: document.failure,
    skippedInputLines: describeSkipped(skippedManifests, maxNamesPerLine),
    counts: objectCounts(document, snapshot, allServices),
    services: allServices,
    nodes: sortedObjects(snapshot.nodes).map(({ metadata }) => metadata?.name ?? ''),
    pods: sortedObjects(snapshot.pods)
      .filter(({ status }) => status?.podIP !== undefined)
      .map((pod) => keyOf(pod)),
  }
}

/** Omits a made-up cluster IP. For manifests, also omits the endpoints, unless one has an address that they state. */
function withoutAssumedAddresses(
  service: MapService,
  { isCluster }: ClusterDocument,
  addressPlaceholders: ReadonlyMap<string, string>,
): MapService {
  const address = addressPlaceholders.has(service.address) ? '' : service.address
  const { endpoints = [], ...withoutEndpoints } = service
  const hasRealEndpoints = isCluster || endpoints.some((endpoint) => !addressPlaceholders.has(endpoint.address))
  return hasRealEndpoints ? { ...service, address } : { ...withoutEndpoints, address }
}

/** Returns the entry points of the routes, by the `namespace/name` of their backend Service. */
function entryPointsByService(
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

/** Returns a placeholder for each Service that a route refers to, but that is not in the input. */
function missingServices(
  { isCluster }: ClusterDocument,
  snapshot: ClusterSnapshot,
  byService: ReadonlyMap<string, readonly MapEntryPoint[]>,
): readonly MapService[] {
  const type = isCluster ? 'not found' : 'not in the files'
  return [...byService].flatMap(([key, entryPoints]): MapService[] => {
    const [namespace = '', name] = key.split('/')
    if (name === undefined || snapshot.services.get(name, namespace) !== undefined) return []
    const ref = { kind: 'Service', namespace, name }
    return [{ ref, type, address: '', ports: [], firstPort: undefined, entryPoints, isMissing: true }]
  })
}

function objectCounts(
  { objects }: ClusterDocument,
  snapshot: GatewaySnapshot,
  services: readonly MapService[],
): ClusterSummary['counts'] {
  const countOfKind = (kind: string): number => objects.filter((object) => object.kind === kind).length
  const routes = [snapshot.httpRoutes, snapshot.grpcRoutes, snapshot.tlsRoutes, snapshot.tcpRoutes, snapshot.udpRoutes]
  const counts: ClusterSummary['counts'] = [
    ['namespaces', new Set(services.map(({ ref }) => ref.namespace)).size],
    ['nodes', countOfKind('Node')],
    ['services', services.length],
    ['ingresses', snapshot.ingresses.size],
    ['routes', routes.reduce((sum, collection) => sum + (collection?.size ?? 0), 0)],
    ['endpoint slices', countOfKind('EndpointSlice')],
    ['pods', countOfKind('Pod')],
  ]
  return counts.filter(([, count]) => count > 0)
}

function toMapService(
  service: Service,
  entryPoints: readonly MapEntryPoint[],
  slices: readonly EndpointSlice[],
): MapService {
  const { type = 'ClusterIP', clusterIP = '', externalName = '', ports = [] } = service.spec ?? {}
  const clusterAddress = clusterIP === 'None' ? 'headless' : clusterIP
  return {
    ref: refOf(service, 'Service'),
    type,
    address: type === 'ExternalName' ? externalName : clusterAddress,
    ports: ports.map(
      ({ name, port, protocol = 'TCP' }) => `${name === undefined ? '' : `${name} `}${port}/${protocol}`,
    ),
    firstPort: ports[0]?.port,
    entryPoints: [...entryPoints, ...serviceEntryPoints(service)],
    endpoints: endpointsOf(slices),
  }
}

/** Keeps one entry point per host and path, preferring HTTPS, because several listeners may serve the same path. */
function distinctEntryPoints(entryPoints: readonly MapEntryPoint[]): readonly MapEntryPoint[] {
  return [...groupBy(entryPoints, ({ host, path }) => host + path).values()].flatMap(
    (group) => group.find(({ url }) => url.startsWith('https:')) ?? group.slice(0, 1),
  )
}

/** Returns the entry points that the Service's own spec creates: its load balancer, node ports or external IPs. */
function serviceEntryPoints(service: Service): readonly MapEntryPoint[] {
  const { ports = [] } = service.spec ?? {}
  const host = exposureLabel(service)
  if (host === undefined) return []
  return ports.map(({ port, protocol = 'TCP' }) => {
    const name = protocol === 'TCP' ? String(port) : `${port}/${protocol.toLowerCase()}`
    return { url: `svc/${keyOf(service)}:${name}`, host, path: ` → ${name}`, isCanary: false, isStream: true }
  })
}

function exposureLabel(service: Service): string | undefined {
  const { type, externalIPs = [] } = service.spec ?? {}
  if (type === 'LoadBalancer') return hasInternalLoadBalancer(service) ? 'internal load balancer' : 'load balancer'
  return type === 'NodePort' ? 'node port' : externalIPs[0]
}

/**
 * Returns one endpoint per Pod, or per address if the slice names no Pod. A dual-stack endpoint is counted once, by its
 * IPv4 address.
 */
function endpointsOf(slices: readonly EndpointSlice[]): readonly MapEndpoint[] {
  const endpointsByPodOrAddress = new Map<string, MapEndpoint>()
  // Sorting puts the IPv4 slices before the IPv6 ones.
  const ordered = [...slices].sort((a, b) => compareText(a.addressType ?? '', b.addressType ?? ''))
  for (const { endpoints, addressType } of ordered) {
    for (const { addresses = [], conditions, targetRef, nodeName } of endpoints ?? []) {
      const [address = ''] = addresses
      const pod = targetRef?.kind === 'Pod' ? targetRef.name : undefined
      // Without a Pod, an IPv6 address cannot be paired with an IPv4 one, so it is skipped once any endpoint is known.
      const isSecondFamily = addressType === 'IPv6' && pod === undefined && endpointsByPodOrAddress.size > 0
      const key = pod ?? address
      if (endpointsByPodOrAddress.has(key) || isSecondFamily) continue
      endpointsByPodOrAddress.set(key, { address, isReady: conditions?.ready !== false, pod, node: nodeName })
    }
  }
  return [...endpointsByPodOrAddress.values()]
}

function slicesByService(snapshot: ClusterSnapshot): ReadonlyMap<string, readonly EndpointSlice[]> {
  const slices = new Map<string, EndpointSlice[]>()
  for (const slice of snapshot.endpointSlices) {
    const { namespace, labels } = slice.metadata ?? {}
    const name = labels?.[serviceNameLabel]
    if (name === undefined) continue
    const key = `${namespace}/${name}`
    const serviceSlices = slices.get(key)
    if (serviceSlices === undefined) slices.set(key, [slice])
    else serviceSlices.push(slice)
  }
  return slices
}

function ingressEntryPoint({ ingress, host, path, isCanary }: ServedPath): MapEntryPoint {
  const isSecured = ingress.spec?.tls?.some(({ hosts }) => hosts?.includes(host))
  const url = `${isSecured ? 'https' : 'http'}://${sampleHost(host)}${path.startsWith('/') ? literalPrefixOf(path) : '/'}`
  return { url, host, path, isCanary }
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
  return { url, host, path: path + query, isCanary: false }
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
