// Warnings that explain why traffic is not served as intended, such as an unknown IngressClass, a Service without ready
// endpoints or a missing ConfigMap. Only the running controller reports them. They depend on the live state of the
// cluster, so they are kept out of the Ingress translation, which the admission webhook and offline tools also use.

import {
  type Ingress,
  type ObjectRef,
  type Problem,
  parseIp,
  printRef,
  quoteFound,
  refOf,
  type Service,
} from '@kubewire/kube-model'
import type { ResolveName } from '../../generate/shared-memory/backends.ts'
import type { NginxProblemCode } from '../../problem-codes.ts'
import type { Backend } from '../../read/model/backend.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import type { StreamService } from '../../read/model/stream.ts'
import { externalNameTargetsOf } from '../../read/translate/backend-endpoints.ts'
import { needsNoBackend } from '../../read/translate/backend-use.ts'
import type { ParsedIngress, ReadContext } from '../../read/translate/drafts.ts'
import { findServicePort } from '../../read/translate/endpoints.ts'
import { portText } from '../../read/translate/rule-parts.ts'
import { classAnnotation, createNamespaceFilter } from '../../read/translate/select.ts'

type DiagnosisContext = Pick<ReadContext, 'snapshot' | 'options'>

/**
 * Explains why this controller ignores an Ingress. The caller must already know that it is ignored. Returns nothing if
 * the Ingress is outside the watched namespaces or clearly belongs to another controller.
 */
export function diagnoseIngressClass(ingress: Ingress, { snapshot, options }: DiagnosisContext): readonly Problem[] {
  if (!createNamespaceFilter(snapshot, options)(ingress.metadata?.namespace ?? 'default')) return []
  const ignored = (path: string, message: string, reason: string): readonly Problem[] => [
    {
      ...warning('NGX_INGRESS_NOT_SELECTED', refOf(ingress, 'Ingress'), path, message, 'the Ingress is ignored'),
      reason,
    },
  ]
  const controllerOf = (name: string): string | undefined =>
    (snapshot.ingressClasses.get(name) as { readonly spec?: { readonly controller?: string } } | undefined)?.spec
      ?.controller
  const field = 'spec.ingressClassName'
  const name = ingress.spec?.ingressClassName ?? undefined
  // `hasIngressClasses` is false if the controller cannot read IngressClasses. It then ignores `spec.ingressClassName`.
  if (name !== undefined && options.hasIngressClasses) {
    const controller = controllerOf(name)
    if (controller === undefined)
      return ignored(field, `IngressClass ${quoteFound(name)} does not exist`, 'UnknownClass')
    const message = `IngressClass ${quoteFound(name)} has the controller ${quoteFound(controller)}`
    // A class of another controller deserves a warning only if it has the name that `--ingress-class` gives.
    return name === options.ingressClass ? ignored(field, message, 'OtherController') : []
  }
  const annotation = ingress.metadata?.annotations?.[classAnnotation]
  if (annotation !== undefined) {
    // An annotation that names no IngressClass is not known to belong to another controller, so it gets a warning.
    const controller = controllerOf(annotation) ?? options.controllerClass
    if (controller !== options.controllerClass) return []
    const message = `expected the class ${quoteFound(options.ingressClass)}, got ${quoteFound(annotation)}`
    return ignored(`metadata.annotations["${classAnnotation}"]`, message, 'OtherAnnotation')
  }
  if (name === undefined) return ignored(field, 'it has no class', 'NoClass')
  // Here the Ingress names a class, but IngressClasses cannot be read.
  return name === options.ingressClass ? ignored(field, 'IngressClasses are not readable', 'ClassesForbidden') : []
}

/** Returns a warning for each backend of an Ingress that refers to a port which its Service does not have. */
export function diagnoseServicePorts(parsed: ParsedIngress, { snapshot }: DiagnosisContext): readonly Problem[] {
  const { backendRefs, namespace, ref } = parsed
  return backendRefs.flatMap(({ backend, field }) => {
    const serviceName = backend.service?.name ?? ''
    const service = snapshot.services.get(serviceName, namespace)
    if (service === undefined || hasPort(service, portText(backend)) || needsNoBackend(parsed)) return []
    const ports = (service.spec?.ports ?? []).map(({ port, name }) => (name ? `${port} (${name})` : port))
    const message = `Service ${namespace}/${serviceName} has no port ${quoteFound(portText(backend))}, only ${ports.join(', ') || 'none'}`
    return { ...warning('NGX_BACKEND', ref, field, message, 'no request can reach that port'), reason: 'UnknownPort' }
  })
}

/**
 * Explains why a backend has no address. Returns nothing if it has one. It also returns nothing if its Service, or the
 * port that an Ingress names, does not exist, because that is reported elsewhere.
 *
 * @param ingress - the `namespace/name` of an Ingress that uses the backend
 * @param resolve - returns the addresses of a DNS name, for an ExternalName Service
 */
export function diagnoseEndpoints(
  backend: Backend,
  ingress: string | undefined,
  context: DiagnosisContext,
  resolve: ResolveName,
): readonly Problem[] {
  const { service: ref, port, endpoints } = backend
  const service = ref && context.snapshot.services.get(ref.name, ref.namespace)
  if (ref === undefined || service === undefined) return []
  const isExternalName = service.spec?.type === 'ExternalName'
  if (endpoints.length > 0 && !isExternalName) return []
  if (ingress !== undefined && !hasPort(service, port)) return []
  // The status is not known here: a redirect, a main backend or a `default-backend` may answer instead.
  const fallback = `no request${ingress === undefined ? '' : ` for Ingress ${ingress}`} can reach it`
  if (!isExternalName) return [noReadyEndpoint(ref, port, fallback)]
  const externalNameWarning = (path: string, message: string, reason: string): readonly Problem[] => [
    { ...warning('NGX_NO_ENDPOINTS', ref, path, message, fallback), reason },
  ]
  if (context.options.disableExternalName)
    return externalNameWarning('spec.type', 'ExternalName Services are disabled', 'ExternalNameDisabled')
  // `externalNameTargetsOf` returns the Service's target even if the controller forbids that destination. A forbidden
  // destination is reported elsewhere, so it counts as an address here.
  const hasAddress = externalNameTargetsOf(backend, context).some(
    ({ address }) => parseIp(address) !== undefined || resolve(address).length > 0,
  )
  const message = `${quoteFound(service.spec?.externalName ?? '')} does not resolve`
  return hasAddress ? [] : externalNameWarning('spec.externalName', message, 'Unresolved')
}

/**
 * Creates the warning for a Service port without a ready endpoint. The text names no Pod, so it stays the same while
 * Pods come and go.
 */
function noReadyEndpoint(service: ObjectRef, port: string | number, fallback: string): Problem {
  const message = port === '' ? 'it has no ready endpoint' : `port ${port} has no ready endpoint`
  return { ...warning('NGX_NO_ENDPOINTS', service, '', message, fallback), reason: 'NotReady' }
}

/**
 * Returns a warning for each port of the TCP and UDP ConfigMaps that has no endpoint, unless `reportedProblems` already
 * has a problem for that port.
 */
export function diagnoseStreams(
  streams: readonly StreamService[],
  reportedProblems: readonly Problem[],
): readonly Problem[] {
  const reportedPaths = new Set(reportedProblems.map(({ path }) => path))
  // Each port is a key of the ConfigMap, so a problem with port 53 has the path `data["53"]`.
  return streams
    .filter(({ port, endpoints }) => endpoints.length === 0 && !reportedPaths.has(`data["${port}"]`))
    .map(({ service, servicePort, protocol, port }) =>
      noReadyEndpoint(service, servicePort, `${protocol} port ${port} closes its connections`),
    )
}

/** Returns a warning for each backend without endpoints among the TLS, TCP or UDP routes of one port. */
export function diagnoseStreamRoutes({ hosts }: Pick<GatewayStream, 'hosts'>): readonly Problem[] {
  return hosts.flatMap(({ route, targets }) =>
    targets.flatMap(({ backend }) => {
      if (route === undefined || backend === undefined) return []
      if (backend.endpoints.length > 0) return []
      return noReadyEndpoint(backend.service, backend.port, `${printRef(route)} closes its connections`)
    }),
  )
}

/** Returns a warning for each ConfigMap that a flag names but the controller cannot see. */
export function diagnoseConfigMaps({ snapshot, options }: DiagnosisContext): readonly Problem[] {
  const configMapFlags = [
    ['--configmap', options.configMap, 'the default settings are used'],
    ['--tcp-services-configmap', options.tcpServices, 'no TCP port is exposed'],
    ['--udp-services-configmap', options.udpServices, 'no UDP port is exposed'],
  ] as const
  return configMapFlags.flatMap(([flag, reference = '', fallback]) => {
    const [namespace = '', name = ''] = reference.split('/')
    if (name === '' || snapshot.configMaps.get(name, namespace) !== undefined) return []
    const object = { kind: 'ConfigMap', namespace, name }
    const problem = (state: string): Problem =>
      warning('NGX_SETTING_REFERENCE', object, '', `${flag} names it, but it ${state}`, fallback)
    const isUnwatched = options.watchNamespace && options.watchNamespace !== namespace
    return isUnwatched
      ? { ...problem('is outside --watch-namespace'), reason: 'Unwatched' }
      : { ...problem('does not exist'), missing: object }
  })
}

/** Reports whether a Service has a port. An ExternalName Service need not list a port that is given by number. */
function hasPort(service: Service, port: string): boolean {
  return findServicePort(service, port) !== undefined || (service.spec?.type === 'ExternalName' && Number(port) > 0)
}

/** Creates a warning. `path` is the object's field that is at fault, and `fallback` describes the consequence. */
function warning(code: NginxProblemCode, object: ObjectRef, path: string, message: string, fallback: string): Problem {
  return { code, severity: 'warning', object, path, message, fallback }
}
