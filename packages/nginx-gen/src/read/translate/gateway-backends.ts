// Builds the backends (load-balanced groups of endpoints) for the backendRefs of Gateway API routes. Session affinity
// and `service-upstream` are properties of a backend, so rules that differ in them get separate ones for a Service port.
//
// `features` holds a rule's settings in the form of parsed Ingress annotations. `featureOf` returns one group of them.

import { refOf } from '@kubewire/kube-model'
import type { ServiceBackend } from '@kubewire/kube-model/gateway'
import { hashText } from '../../language/encoding/hash.ts'
import { affinity } from '../annotations/affinity.ts'
import { balancing } from '../annotations/balancing.ts'
import { featureOf } from '../model/annotation.ts'
import type { Backend, CookieAffinity } from '../model/backend.ts'
import { gatewayBackendName } from '../model/gateway-keys.ts'
import type { FeatureValues } from '../model/location.ts'

/** Returns the backend name for a Service port. `service-upstream` and affinity each add a suffix. */
export function routeBackendName(backend: ServiceBackend, features: FeatureValues): string {
  const affinitySettings = featureOf(features, affinity)
  const name = gatewayBackendName(backend) + (featureOf(features, balancing).usesClusterIp ? '_cluster-ip' : '')
  return affinitySettings.isOn ? `${name}_${hashText(JSON.stringify(affinitySettings)).slice(0, 16)}` : name
}

/** Builds the backend for a Service port, without endpoints. */
export function buildRouteBackend(backend: ServiceBackend, features: FeatureValues): Backend {
  const { service, port } = backend
  return {
    name: routeBackendName(backend, features),
    service: refOf(service, 'Service'),
    port: String(port.port),
    servicePort: port,
    ...(featureOf(features, balancing).usesClusterIp && { usesClusterIp: true }),
    endpoints: [],
    balancing: featureOf(features, balancing).balancing,
    affinity: affinityOf(backend, features),
    // These two fields are for canary Ingresses.
    canary: undefined,
    alternatives: [],
  }
}

function affinityOf(
  { service: { metadata }, port }: ServiceBackend,
  features: FeatureValues,
): CookieAffinity | undefined {
  const { isOn, mode = 'balanced', cookie } = featureOf(features, affinity)
  if (!isOn) return undefined
  // The route also accepts the affinity cookies of equivalent Ingress backends. An Ingress can refer to the port by
  // number, name or target port, and each gives a different backend name.
  const portReferences = new Set([port.port, port.name, port.targetPort].filter(Boolean))
  const ingressBackends = Array.from(portReferences, (portRef) => `${metadata?.namespace}-${metadata?.name}-${portRef}`)
  // `locations` is empty because a route sets the cookie on every path.
  return { ...cookie, mode, locations: {}, ingressBackends }
}
