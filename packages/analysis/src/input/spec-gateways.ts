// Works out which routes attach to the Gateways of other controllers, using only what the Gateway API specification
// guarantees, for `explain`, `diff` and `lint`. It reuses the resolver of ingress-ts, Kubewire's own controller. Fields
// whose support varies between implementations are removed first, so that the limitations of ingress-ts do not apply.
// An object without them is called portable. Its indexes in `listeners`, `rules` and `backendRefs` are preserved.

import { keyOf, type Service, snapshotOf } from '@kubewire/kube-model'
import {
  type Gateway,
  type GatewayResolution,
  type GatewayRoute,
  type GatewaySnapshot,
  type Listener,
  type ListenerSet,
  type ObjectFault,
  type RouteFilter,
  resolutionFaults,
  resolveGateways,
  wellFormed,
} from '@kubewire/kube-model/gateway'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { isTerminatingTlsListener } from '@kubewire/kube-model/internal/gateway'
import { gatewayRoutesOf } from './gateway-input.ts'
import { buildPlaceholderGateways } from './placeholder-gateways.ts'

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
  ownGateways: OwnGateways | undefined,
): OtherGatewayResolution {
  return resolveCached(snapshot)(ownGateways?.gateways.length ? ownGateways : noGateways)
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
  const portable: GatewaySnapshot = snapshotOf([
    ...wellFormed('Gateway', snapshot.gateways)
      .filter((one) => !handled.has(keyOf(one)))
      .map(portableGateway),
    ...wellFormed('ListenerSet', snapshot.listenerSets).map(portableListenerSet),
    ...placeholderGateways.map(portableGateway),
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

function portableGateway({ spec, ...gateway }: Gateway): Gateway {
  if (spec === undefined) return gateway
  const { addresses: _addresses, infrastructure: _infrastructure, tls: _tls, ...rest } = spec
  return { ...gateway, spec: { ...rest, listeners: (spec.listeners ?? []).map(portableListener) } }
}

/**
 * Removes a listener's filters and most of its TLS settings. A terminating listener that refers to no Secret gets a
 * placeholder, because its controller may obtain the certificate in another way.
 */
function portableListener(original: Listener): Listener {
  const { filters: _, tls, ...listener } = original
  if (listener.protocol !== 'HTTPS' && !isTerminatingTlsListener(original))
    return listener.protocol === 'TLS' ? { ...listener, tls: { mode: 'Passthrough' } } : listener
  const secrets = (tls?.certificateRefs ?? []).filter(({ kind = 'Secret' }) => kind === 'Secret')
  return { ...listener, tls: { certificateRefs: secrets.length > 0 ? secrets : [{ name: placeholderTlsSecretName }] } }
}

/** The placeholder Secret name for a listener that gets its certificate from vendor-specific options. */
export const placeholderTlsSecretName = 'certificate-of-the-implementation'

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
