// Works out which routes attach to the Gateways of other controllers, using only what the Gateway API specification
// guarantees, for `explain`, `diff` and `lint`. It reuses the resolver of ingress-ts, Kubewire's own controller. Fields
// whose support varies between implementations are removed first, so that the limitations of ingress-ts do not apply.
// Indexes in `listeners`, `rules` and `backendRefs` are preserved.

import { groupBy, keyOf, refOf, type Service, snapshotOf } from '@kubewire/kube-model'
import {
  type Gateway,
  type GatewayResolution,
  type GatewayRoute,
  type GatewaySnapshot,
  gatewayGroup,
  type Listener,
  type ListenerSet,
  type ObjectFault,
  parentKey,
  type RouteFilter,
  resolutionFaults,
  resolveGateways,
  wellFormed,
} from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from './completeness.ts'
import { gatewayRoutesOf } from './gateway-input.ts'

/** The resolved Gateways of other controllers. */
export interface OtherGatewayResolution {
  readonly resolution: GatewayResolution
  /**
   * The placeholder Gateways, as `namespace/name`, that were created because routes refer to them and the input lacks
   * them.
   */
  readonly placeholderGatewayKeys: ReadonlySet<string>
}

/**
 * Resolves every Gateway that is not in `ownGateways`. The result is cached.
 *
 * @param ownGateways - the Gateways that ingress-ts has resolved
 */
export function resolveOtherGateways(
  snapshot: GatewaySnapshot,
  ownGateways: GatewayResolution | undefined,
): OtherGatewayResolution {
  return resolveCached(snapshot)(ownGateways ?? noGateways)
}

type OwnGateways = Pick<GatewayResolution, 'gateways'>

const noGateways: OwnGateways = { gateways: [] }
// A cache with two keys: the snapshot, then the Gateways of ingress-ts.
const resolveCached = memoizeByIdentity((snapshot: GatewaySnapshot) =>
  memoizeByIdentity((ownGateways: OwnGateways) => resolveBySpecification(snapshot, ownGateways)),
)

function resolveBySpecification(snapshot: GatewaySnapshot, ownGateways: OwnGateways): OtherGatewayResolution {
  const handled = new Set(ownGateways.gateways.map(({ object }) => keyOf(object)))
  const routes = gatewayRoutesOf(snapshot)
  const placeholderGateways = buildPlaceholderGateways(snapshot, routes)
  // A "portable" object has only the fields that every implementation treats alike.
  const portable: GatewaySnapshot = snapshotOf([
    ...wellFormed('Gateway', snapshot.gateways)
      .filter((one) => !handled.has(keyOf(one)))
      .map(portableGateway),
    ...wellFormed('ListenerSet', snapshot.listenerSets).map(portableListenerSet),
    ...placeholderGateways,
    ...routes.map(portableRoute),
    ...(routes.length > 0 ? [...snapshot.services].map(portableService) : []),
    ...(snapshot.referenceGrants ?? []),
  ])
  const resolution = resolveGateways(
    { ...portable, namespaces: snapshot.namespaces, secrets: snapshot.secrets },
    // Resolves as a controller that accepts every class and supports every optional feature.
    {
      controllerName: '',
      assumedClasses: ['*'],
      assumesCertificates: true,
      servesStreams: true,
      terminatesTls: true,
      mixesTlsAndHttps: true,
    },
  )
  return { resolution, placeholderGatewayKeys: new Set(placeholderGateways.map(keyOf)) }
}

const specMandatedReasons = new Set([
  'NoMatchingParent',
  'NotAllowedByListeners',
  'NoMatchingListenerHostname',
  'BackendNotFound',
  'RefNotPermitted',
  'HostnameConflict',
  'NotAllowed',
])

/** Reports whether every conformant implementation would report this condition reason. */
export function isSpecMandatedReason(reason: string): boolean {
  return specMandatedReasons.has(reason)
}

/** Returns the errors that every conformant implementation would report. */
export function specMandatedErrors({ resolution }: OtherGatewayResolution): readonly ObjectFault[] {
  return resolutionFaults(resolution).filter((error) => isSpecMandatedReason(error.reason))
}

/**
 * Removes a listener's filters and most of its TLS settings. An HTTPS listener that refers to no Secret gets a
 * placeholder, because its controller may obtain the certificate in another way.
 */
function portableListener({ filters: _, tls, ...listener }: Listener): Listener {
  if (listener.protocol === 'TLS') return { ...listener, tls: { mode: tls?.mode ?? 'Terminate' } }
  if (listener.protocol !== 'HTTPS') return listener
  const secrets = (tls?.certificateRefs ?? []).filter(({ kind = 'Secret' }) => kind === 'Secret')
  return { ...listener, tls: { certificateRefs: secrets.length > 0 ? secrets : [{ name: placeholderTlsSecretName }] } }
}

/** The placeholder Secret name for a listener that gets its certificate from vendor-specific options. */
export const placeholderTlsSecretName = 'certificate-of-the-implementation'

function portableGateway({ spec, ...gateway }: Gateway): Gateway {
  if (spec === undefined) return gateway
  const { addresses: _addresses, infrastructure: _infrastructure, tls: _tls, ...rest } = spec
  return { ...gateway, spec: { ...rest, listeners: (spec.listeners ?? []).map(portableListener) } }
}

function portableService(service: Service): Service {
  const ports = (service.spec?.ports ?? []).map(({ appProtocol: _, ...port }) => port)
  return { ...service, spec: { ...service.spec, ports } }
}

function portableListenerSet(set: ListenerSet): ListenerSet {
  return set.spec ? { ...set, spec: { ...set.spec, listeners: (set.spec.listeners ?? []).map(portableListener) } } : set
}

/**
 * Keeps only each rule's matches, backends and redirect filters. Redirects stay because they answer a request without a
 * backend.
 */
function portableRoute(route: GatewayRoute): GatewayRoute {
  const redirects = (filters: readonly RouteFilter[] = []): readonly RouteFilter[] =>
    filters.filter(({ type }) => type === 'RequestRedirect')
  const rules = route.spec?.rules?.map(({ matches = [], filters, backendRefs = [] }) => ({
    matches,
    filters: redirects(filters),
    backendRefs: backendRefs.map((backend) => ({ ...backend, filters: [] })),
  }))
  return rules === undefined ? route : { ...route, spec: { ...route.spec, rules } }
}

/**
 * Creates a placeholder for each Gateway that routes refer to and the input lacks. Its listeners follow the routes'
 * parentRefs and admit every namespace, so that the routes' backends are still resolved.
 */
function buildPlaceholderGateways({ gateways }: GatewaySnapshot, routes: readonly GatewayRoute[]): readonly Gateway[] {
  const references = routes
    .flatMap(gatewayReferencesOf)
    .filter(({ name, namespace }) => gateways?.get(name, namespace) === undefined)
  const byGateway = groupBy(references, ({ name, namespace }) => `${namespace}/${name}`)
  return [...byGateway.values()].map(placeholderGateway)
}

/** A route's parentRef to a Gateway. */
interface GatewayParentRef {
  readonly name: string
  readonly namespace: string
  readonly sectionName?: string | undefined
  readonly port?: number | undefined
  /** The listener protocol that the kind of route needs: `TLS`, `TCP`, `UDP` or `HTTP`. */
  readonly protocol: string
}

function gatewayReferencesOf(route: GatewayRoute): readonly GatewayParentRef[] {
  // A parent key is `Kind namespace/name`.
  const toGateways = (route.spec?.parentRefs ?? []).filter((one) => parentKey(refOf(route), one).startsWith('Gateway '))
  const protocol = /^(TLS|TCP|UDP)Route$/.exec(route.kind ?? '')?.[1] ?? 'HTTP'
  return toGateways.map((one) => ({ ...one, namespace: one.namespace ?? route.metadata?.namespace ?? '', protocol }))
}

/** Builds a Gateway from the parentRefs that name it, with one listener for each section name, or protocol and port. */
function placeholderGateway(references: readonly GatewayParentRef[]): Gateway {
  const { name = '', namespace = '' } = references[0] ?? {}
  const byListenerName = groupBy(
    references,
    ({ sectionName, port, protocol }) => sectionName ?? `${protocol.toLowerCase()}-${port ?? 'listener'}`,
  )
  const listeners = [...byListenerName].map(([listenerName, parents], index) => ({
    name: listenerName,
    // If no route names a port, any distinct number will do.
    port: parents.find(({ port }) => port !== undefined)?.port ?? index + 1,
    // TLS is preferred, because a TLS listener in Terminate mode accepts TCPRoutes too.
    protocol: (parents.find(({ protocol }) => protocol === 'TLS') ?? parents[0])?.protocol ?? 'HTTP',
    allowedRoutes: { namespaces: { from: 'All' } },
  }))
  return {
    apiVersion: `${gatewayGroup}/v1`,
    kind: 'Gateway',
    metadata: { name, namespace },
    spec: { gatewayClassName: 'unknown', listeners },
  }
}
