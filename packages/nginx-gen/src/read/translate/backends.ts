// Builds the backends (Service ports with their endpoints) that Ingresses refer to. Used by the translation, and to
// refresh endpoints. Normally, the oldest Ingress that refers to a backend decides its load balancing. A draft is a
// backend that is still being built, and a `reading` is an Ingress with its parsed annotations.
//
// Source: ingress-nginx 1.15 controller.go createUpstreams.

import {
  type IngressBackend,
  type ObjectRef,
  type Problem,
  refOf,
  type Service,
  type ServicePort,
} from '@kubewire/kube-model'
import { balancing } from '../annotations/balancing.ts'
import { canary } from '../annotations/canary.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import { featureOf } from '../model/annotation.ts'
import { type Backend, type BackendEndpoint, defaultBackendName } from '../model/backend.ts'
import { oncePerObject } from '../model/once-per-object.ts'
import { addAuthBackends } from './auth-backends.ts'
import type { BackendDraft, ReadContext, ReadIngress } from './drafts.ts'
import { endpointsOf, externalTarget, findServicePort, type SlicesOf } from './endpoints.ts'
import { defaultBackendField, portText } from './rule-parts.ts'

/**
 * Returns the backends by name: first `fallback`, the default backend, then all that `ingresses` (sorted by age) refer
 * to.
 */
export function collectBackends(
  ingresses: readonly ReadIngress[],
  fallback: Backend,
  context: ReadContext,
  slicesOf: SlicesOf,
  problems: Problem[],
): Map<string, BackendDraft> {
  const drafts = new Map<string, BackendDraft>()
  drafts.set(defaultBackendName, { ...fallback, affinityMode: undefined, alternatives: [], isOrdinary: true })
  const owners = defaultBackendOwners(ingresses)
  for (const reading of ingresses) {
    for (const { backend, path, name } of reading.backendRefs) {
      if (name === undefined) {
        problems.push(backendProblem(reading, path, 'the backend is not a Service', 'the path is ignored'))
        continue
      }
      const owner = owners.get(name)
      const field = owner === undefined ? path : defaultBackendField
      const draft =
        drafts.get(name) ??
        // The first reference creates the backend. Its settings come from the first of these that exists:
        // 1. the Ingress that names it in `spec.defaultBackend`;
        // 2. if this Ingress is a canary, an ordinary Ingress that uses the backend on another host or path;
        // 3. this Ingress.
        newDraft(
          name,
          backend,
          owner ?? findPreview(reading, name, ingresses) ?? reading,
          context,
          slicesOf,
          field,
          problems,
        )
      drafts.set(name, draft)
      if (reading.isCanary && (owner === undefined || owner === reading))
        draft.canary ??= featureOf(reading.features, canary)
    }
  }
  addAuthBackends(ingresses, context, drafts)
  return drafts
}

/**
 * If `reading` is a canary, finds an ordinary Ingress that serves the same backend on another host or path, such as a
 * preview site. That Ingress then defines the backend as if it were the older one.
 */
function findPreview(reading: ReadIngress, name: string, ingresses: readonly ReadIngress[]): ReadIngress | undefined {
  if (!reading.isCanary) return undefined
  const isElsewhere = ({ host, location }: ReadIngress['paths'][number]): boolean =>
    location.backend === name && !reading.paths.some((own) => own.host === host && own.location.path === location.path)
  return ingresses.find((other) => !other.isCanary && other.paths.some(isElsewhere))
}

/**
 * Maps each backend named in a `spec.defaultBackend` to the Ingress that defines it. COMPAT: that field recreates the
 * backend even if an older Ingress uses it, so the last such Ingress decides its balancing and whether it is a canary
 * (controller.go createUpstreams). A canary does not take over a backend that ordinary Ingresses use.
 */
function defaultBackendOwners(ingresses: readonly ReadIngress[]): ReadonlyMap<string, ReadIngress> {
  const owners = new Map<string, ReadIngress>()
  for (const reading of ingresses) {
    const first = reading.backendRefs[0]
    if (first?.name === undefined || first.path !== defaultBackendField) continue
    const { name } = first
    if (
      !reading.isCanary ||
      !ingresses.some((other) => !other.isCanary && other.backendRefs.some((it) => it.name === name))
    )
      owners.set(name, reading)
  }
  return owners
}

/** Converts a draft to a backend of the model. */
export function finishBackend(draft: BackendDraft): Backend {
  const { affinity, affinityMode } = draft
  return {
    name: draft.name,
    service: draft.service,
    port: draft.port,
    endpoints: draft.endpoints,
    balancing: draft.balancing,
    affinity: affinity === undefined ? undefined : { ...affinity, mode: affinityMode ?? 'balanced' },
    canary: draft.canary,
    alternatives: draft.alternatives,
  }
}

const refOfService = oncePerObject((service: Service) => refOf(service, 'Service'))

function newDraft(
  name: string,
  backend: IngressBackend,
  reading: ReadIngress,
  context: ReadContext,
  slicesOf: SlicesOf,
  path: string,
  problems: Problem[],
): BackendDraft {
  const service = context.snapshot.services.get(backend.service?.name ?? '', reading.namespace)
  const balancingSettings = featureOf(reading.features, balancing)
  if (service === undefined) {
    const missing = { kind: 'Service', namespace: reading.namespace, name: backend.service?.name ?? '' }
    problems.push({
      ...backendProblem(reading, path, 'the Service does not exist', 'its requests are answered 503'),
      missing,
    })
  }
  const port = portText(backend)
  const clusterIp =
    service !== undefined && balancingSettings.usesClusterIp ? clusterEndpoint(service, port) : undefined
  return {
    name,
    service: service === undefined ? undefined : refOfService(service),
    port,
    endpoints: clusterIp ?? (service === undefined ? [] : serviceEndpoints(service, port, slicesOf, context.options)),
    balancing: balancingSettings.balancing,
    affinity: undefined,
    affinityMode: undefined,
    canary: undefined,
    alternatives: [],
    isOrdinary: !reading.isCanary,
    origin: { ingress: reading.ingress, isFromDefaultBackend: path === defaultBackendField },
  }
}

/** Returns the cluster IP as the only endpoint, for `service-upstream`, or `undefined` if the Service has none. */
function clusterEndpoint(service: Service, port: string): readonly BackendEndpoint[] | undefined {
  const address = service.spec?.clusterIP
  if (address === undefined || address === '' || address === 'None') return undefined
  const number = /^[0-9]+$/.test(port) ? Number(port) : service.spec?.ports?.find((p) => p.name === port)?.port
  return number === undefined ? undefined : [{ address, port: number }]
}

/** Returns the endpoints of the Service port that an Ingress backend specifies by number or name. */
function serviceEndpoints(
  service: Service,
  port: string,
  slicesOf: SlicesOf,
  options: ControllerOptions,
): readonly BackendEndpoint[] {
  if (service.spec?.type === 'ExternalName') {
    if (options.disableExternalName) return []
    const servicePort = externalPort(service, port)
    return servicePort === undefined ? [] : endpointsOf(service, servicePort, 'TCP', slicesOf, options)
  }
  const servicePort = findServicePort(service, port)
  return servicePort === undefined ? [] : endpointsOf(service, servicePort, 'TCP', slicesOf, options)
}

/** Finds a port of an ExternalName Service. A numeric port works even if the Service does not list it. */
function externalPort(service: Service, port: string): ServicePort | undefined {
  const number = Number(port)
  return findServicePort(service, port) ?? (number > 0 ? { port: number, targetPort: number } : undefined)
}

/**
 * Returns the target of a backend whose Service is an ExternalName, even if the controller forbids that destination.
 * Returns an empty list for other backends, or if ExternalName Services are disabled.
 */
export function externalTargets(
  backend: Backend,
  { snapshot, options }: Pick<ReadContext, 'snapshot' | 'options'>,
): readonly BackendEndpoint[] {
  const service = backend.service && snapshot.services.get(backend.service.name, backend.service.namespace)
  if (service?.spec?.type !== 'ExternalName' || options.disableExternalName) return []
  if (backend.endpoints.length > 0) return backend.endpoints
  // A default backend uses the first port.
  const port = backend.servicePort ?? externalPort(service, backend.port) ?? service.spec.ports?.[0]
  return port === undefined ? [] : externalTarget(service, port)
}

/** Returns the backend with the current endpoints of its Service. */
export function withEndpoints(
  backend: Backend,
  { snapshot, options }: Pick<ReadContext, 'snapshot' | 'options'>,
  slicesOf: SlicesOf,
): Backend {
  const service = backend.service && snapshot.services.get(backend.service.name, backend.service.namespace)
  if (service === undefined) return backend
  if (backend.servicePort !== undefined)
    return { ...backend, endpoints: portEndpoints(service, backend.servicePort, slicesOf, options) }
  // With `service-upstream`, the only endpoint is the cluster IP, regardless of the EndpointSlices.
  const [first] = backend.endpoints
  if (first !== undefined && first.address === service.spec?.clusterIP) return backend
  return { ...backend, endpoints: serviceEndpoints(service, backend.port, slicesOf, options) }
}

/** Returns the endpoints of an already resolved Service port. */
function portEndpoints(
  service: Service,
  port: ServicePort,
  slicesOf: SlicesOf,
  options: ControllerOptions,
): readonly BackendEndpoint[] {
  return service.spec?.type === 'ExternalName' && options.disableExternalName
    ? []
    : endpointsOf(service, port, 'TCP', slicesOf, options)
}

/** Returns the endpoints of a Service's first port, or an empty list if there is no such Service or port. */
export function firstPortEndpoints(
  service: Service | undefined,
  slicesOf: SlicesOf,
  options: ControllerOptions,
): readonly BackendEndpoint[] {
  const port = service?.spec?.ports?.[0]
  return service === undefined || port === undefined ? [] : endpointsOf(service, port, 'TCP', slicesOf, options)
}

/**
 * Builds the backend for requests that match no rule: `--default-backend-service` if it has endpoints, otherwise the
 * built-in 404 server.
 */
export function defaultBackend(context: ReadContext, slicesOf: SlicesOf, problems: Problem[]): Backend {
  const { options, snapshot } = context
  const [namespace = '', name = ''] = (options.defaultBackendService ?? '').split('/')
  const service = name === '' ? undefined : snapshot.services.get(name, namespace)
  const endpoints = firstPortEndpoints(service, slicesOf, options)
  if (name !== '' && endpoints.length === 0) {
    const object: ObjectRef = { kind: 'Service', namespace, name }
    problems.push({
      code: 'NGX_BACKEND',
      severity: 'warning',
      object,
      path: '',
      message:
        service === undefined ? 'the default backend does not exist' : 'the default backend has no ready endpoint',
      fallback: 'the built-in 404 answers',
    })
  }
  return {
    name: defaultBackendName,
    service: service === undefined ? undefined : refOf(service, 'Service'),
    port: '',
    endpoints: endpoints.length > 0 ? endpoints : [{ address: '127.0.0.1', port: options.defaultServerPort }],
    balancing: { kind: 'round-robin' },
    affinity: undefined,
    canary: undefined,
    alternatives: [],
  }
}

function backendProblem(reading: ReadIngress, path: string, message: string, fallback: string): Problem {
  const object = reading.ref
  return { code: 'NGX_BACKEND', severity: 'warning', object, path, message, fallback }
}
