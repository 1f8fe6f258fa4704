// Builds the summary from which the web UI draws its map of Services and offers autocompletion. The input, a live
// cluster or manifest files, stays in a Web Worker. The worker sends the page only this much smaller summary.

import {
  describeSkipped,
  type InternalSkipped,
  isUnreadableInput,
  printCountAndNames,
} from '@kubewire/analysis/internal'
import {
  type ClusterSnapshot,
  compareText,
  type EndpointSlice,
  keyOf,
  type ObjectRef,
  printProblem,
  refOf,
  type Service,
  serviceNameLabel,
  sortedObjects,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import type { GatewaySnapshot } from '@kubewire/kube-model/gateway'
import type { ClusterDocument } from '../cluster-document.ts'
import { entryPointsByService, type MapEntryPoint, type ServedRoutes, serviceEntryPoints } from './entry-points.ts'

/** A Service as shown in the Map view. */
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

/** An endpoint of a Service, as shown in the Map view. */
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
   * Describes the input that was not rendered or read, and is therefore missing from every view.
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
  const written = new Map(
    document.objects
      .filter(({ kind }) => kind === 'Service')
      .map((one) => [keyOf(withDefaultNamespace(one)), one as Service]),
  )
  const services = sortedObjects(snapshot.services).map((service) => {
    const key = keyOf(service)
    const mapped = toMapService(
      service,
      [...(entryPoints.get(key) ?? []), ...serviceEntryPoints(service, written.get(key))],
      slices.get(key) ?? [],
    )
    return withoutAssumedAddresses(mapped, document, addressPlaceholders)
  })
  const missing = missingServices(document, snapshot, entryPoints)
  const allServices = [...services, ...missing].sort(
    (a, b) => compareText(a.ref.namespace ?? '', b.ref.namespace ?? '') || compareText(a.ref.name, b.ref.name),
  )

  return {
    inputName: document.source,
    generation: document.generation,
    loadError: document.failure,
    skippedInputLines: describeMissingInput(document),
    counts: objectCounts(document, snapshot, allServices),
    services: allServices,
    nodes: sortedObjects(snapshot.nodes).map(({ metadata }) => metadata?.name ?? ''),
    pods: sortedObjects(snapshot.pods)
      .filter(({ status }) => status?.podIP !== undefined)
      .map((pod) => keyOf(pod)),
  }
}

/** The most files that are named as unreadable, and as skipped for one reason. */
const maxNamedFiles = 3

function describeMissingInput({ problems, skipped = [] }: ClusterDocument): readonly string[] {
  // The first error of each file, because the others are often its consequences.
  const errors = problems.filter((problem) => isUnreadableInput(problem) && problem.severity === 'error')
  const files = [...Map.groupBy(errors, ({ position }) => position?.file).values()].flatMap((group) =>
    group.slice(0, 1),
  )
  const unparsed = skipped.flatMap(({ name, syntaxError }: InternalSkipped) => (syntaxError ? name : []))
  const skippedManifests = skipped.filter(({ reason }) => reason !== 'not-manifest')
  return [
    ...files.slice(0, maxNamedFiles).map(printProblem),
    ...(files.length > maxNamedFiles ? [`${files.length - maxNamedFiles} more files with errors; see Findings`] : []),
    ...(unparsed.length > 0
      ? [`skipped files that are not valid YAML: ${printCountAndNames(unparsed, maxNamedFiles)}`]
      : []),
    ...describeSkipped(skippedManifests, maxNamedFiles),
  ]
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
  const { type = 'ClusterIP', clusterIP = '', externalName = '' } = service.spec ?? {}
  const ports = service.spec?.ports?.filter(({ port }) => port) ?? []
  const clusterAddress = clusterIP === 'None' ? 'headless' : clusterIP
  return {
    ref: refOf(service, 'Service'),
    type,
    address: type === 'ExternalName' ? externalName : clusterAddress,
    ports: ports.map(
      ({ name, port, protocol = 'TCP' }) => `${name === undefined ? '' : `${name} `}${port}/${protocol}`,
    ),
    firstPort: ports[0]?.port,
    entryPoints,
    endpoints: endpointsOf(slices),
  }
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
