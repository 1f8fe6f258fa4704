// Looks up the endpoints of an HTTP backend, which is one Service port that an Ingress or a Gateway API route refers
// to. Used when a backend is built, and again when the EndpointSlices of its Service change.

import type { Service, ServicePort } from '@kubewire/kube-model'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { Backend, BackendEndpoint } from '../model/backend.ts'
import type { ReadContext } from './drafts.ts'
import {
  collectReadyEndpoints,
  type EndpointSliceLookup,
  findServicePort,
  parseExternalNameTarget,
} from './endpoints.ts'

/**
 * Returns the cluster IP as the only endpoint, for the annotation `service-upstream`. Returns `undefined` if the
 * Service has no cluster IP, or if `port` is a name that it does not define.
 */
export function clusterIpEndpoints(service: Service, port: string): readonly BackendEndpoint[] | undefined {
  const address = service.spec?.clusterIP
  if (address === undefined || address === '' || address === 'None') return undefined
  if (/^[0-9]+$/.test(port)) return [{ address, port: Number(port) }]
  const number = service.spec?.ports?.find(({ name }) => name === port)?.port
  return number === undefined ? undefined : [{ address, port: number }]
}

/** Returns the endpoints of the Service port that an Ingress backend specifies by number or name. */
export function serviceEndpoints(
  service: Service,
  port: string,
  endpointSlicesOf: EndpointSliceLookup,
  options: ControllerOptions,
): readonly BackendEndpoint[] {
  const servicePort =
    service.spec?.type === 'ExternalName' ? findExternalNamePort(service, port) : findServicePort(service, port)
  return servicePort === undefined ? [] : portEndpoints(service, servicePort, endpointSlicesOf, options)
}

/** Finds a port of an ExternalName Service. A numeric port works even if the Service does not list it. */
function findExternalNamePort(service: Service, port: string): ServicePort | undefined {
  const number = Number(port)
  return findServicePort(service, port) ?? (number > 0 ? { port: number, targetPort: number } : undefined)
}

/**
 * Returns the target of a backend whose Service is an ExternalName, even if the controller forbids that destination.
 * Returns an empty list for other backends, or if ExternalName Services are disabled.
 */
export function externalNameTargetsOf(
  backend: Backend,
  { snapshot, options }: Pick<ReadContext, 'snapshot' | 'options'>,
): readonly BackendEndpoint[] {
  const service = backend.service && snapshot.services.get(backend.service.name, backend.service.namespace)
  if (service?.spec?.type !== 'ExternalName' || options.disableExternalName) return []
  if (backend.endpoints.length > 0) return backend.endpoints
  // Gateway API backends have `servicePort`, and those of Ingress rules have `port`. A default backend has neither,
  // and uses the Service's first port.
  const port = backend.servicePort ?? findExternalNamePort(service, backend.port) ?? service.spec.ports?.[0]
  return port === undefined ? [] : parseExternalNameTarget(service, port)
}

/** Returns the backend with the current endpoints of its Service. */
export function withCurrentEndpoints(
  backend: Backend,
  { snapshot, options }: Pick<ReadContext, 'snapshot' | 'options'>,
  endpointSlicesOf: EndpointSliceLookup,
): Backend {
  const service = backend.service && snapshot.services.get(backend.service.name, backend.service.namespace)
  if (service === undefined) return backend
  // The backend of a Gateway API route has an already resolved port.
  if (backend.servicePort !== undefined) {
    const clusterIp = backend.usesClusterIp ? clusterIpEndpoints(service, backend.port) : undefined
    return {
      ...backend,
      endpoints: clusterIp ?? portEndpoints(service, backend.servicePort, endpointSlicesOf, options),
    }
  }
  // With `service-upstream`, the only endpoint is the cluster IP, regardless of the EndpointSlices.
  const [first] = backend.endpoints
  if (first !== undefined && first.address === service.spec?.clusterIP) return backend
  return { ...backend, endpoints: serviceEndpoints(service, backend.port, endpointSlicesOf, options) }
}

/** Returns the endpoints of an already resolved Service port. */
function portEndpoints(
  service: Service,
  port: ServicePort,
  endpointSlicesOf: EndpointSliceLookup,
  options: ControllerOptions,
): readonly BackendEndpoint[] {
  return service.spec?.type === 'ExternalName' && options.disableExternalName
    ? []
    : collectReadyEndpoints(service, port, 'TCP', endpointSlicesOf, options)
}

/** Returns the endpoints of a Service's first port, or an empty list if there is no such Service or port. */
export function firstPortEndpoints(
  service: Service | undefined,
  endpointSlicesOf: EndpointSliceLookup,
  options: ControllerOptions,
): readonly BackendEndpoint[] {
  const port = service?.spec?.ports?.[0]
  return service === undefined || port === undefined
    ? []
    : collectReadyEndpoints(service, port, 'TCP', endpointSlicesOf, options)
}
