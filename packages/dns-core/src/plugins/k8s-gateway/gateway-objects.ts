// Defines the watches of the k8s_gateway plugin. Each object is trimmed to the fields that the plugin reads, to save
// memory.

import { type EndpointSlice, type KubeObject, keyOf, type Service, serviceNameLabel } from '@kubewire/kube-model'
import type { PluginWatch } from '../../extension/watched-kinds.ts'
import { type GatewayConfig, routeKinds } from './gateway-config.ts'

export const ignoreLabel = 'k8s-gateway.dns/ignore'
const endpointsAnnotation = 'k8s-gateway.dns/resolve-endpoints'
const corednsHostnameAnnotation = 'coredns.io/hostname'
const alphaHostnameAnnotation = 'external-dns.alpha.kubernetes.io/hostname'
const stableHostnameAnnotation = 'external-dns.kubernetes.io/hostname'

/** A tree of the fields to keep. `true` keeps the whole value, and the fields of a list apply to each item. */
type Fields = true | { readonly [name: string]: Fields }

const only = (...names: readonly string[]): { readonly [name: string]: Fields } =>
  Object.fromEntries(names.map((name) => [name, true]))
const metadataFields = { ...only('name', 'namespace'), labels: only(ignoreLabel, serviceNameLabel) }
const loadBalancerFields = { loadBalancer: { ingress: only('ip', 'hostname') } }

const fieldsByKind: { readonly [kind: string]: Fields } = {
  Ingress: {
    metadata: metadataFields,
    spec: { ingressClassName: true, rules: only('host') },
    status: loadBalancerFields,
  },
  ...Object.fromEntries(
    routeKinds.map((kind) => [kind, { metadata: metadataFields, spec: only('hostnames', 'parentRefs') }]),
  ),
  Gateway: { metadata: metadataFields, spec: only('gatewayClassName'), status: only('addresses') },
  DNSEndpoint: { metadata: metadataFields, spec: { endpoints: only('dnsName', 'recordType', 'targets') } },
  Node: { metadata: metadataFields, status: only('addresses') },
}
const serviceFields: Fields = {
  metadata: {
    ...metadataFields,
    // `serviceLabelSelectors` may test any label.
    labels: true,
    annotations: only(
      endpointsAnnotation,
      corednsHostnameAnnotation,
      alphaHostnameAnnotation,
      stableHostnameAnnotation,
    ),
  },
  spec: only('type', 'externalIPs', 'clusterIP', 'clusterIPs'),
  status: loadBalancerFields,
}
const dnsEndpointResource = { apiVersion: 'externaldns.k8s.io/v1alpha1', plural: 'dnsendpoints' }

/**
 * The RBAC rules of k8s_gateway 1.8 do not cover EndpointSlices, so they are watched only while a Service has the
 * `resolve-endpoints` annotation.
 */
const endpointSlices: PluginWatch = {
  kind: 'EndpointSlice',
  // `trim` reduces each object before it is stored. Watches with the same `id` are shared.
  trim: { id: 'k8s_gateway', apply: readyAddresses },
  onlyFor: { kind: 'Service', when: usesEndpoints },
}

/** Returns the watches that a server block's directives need. */
export function gatewayWatches(configs: readonly GatewayConfig[]): readonly PluginWatch[] {
  const configuredKinds = configs.flatMap(({ resources }) => resources)
  const isWanted = (kind: string): boolean =>
    kind === 'Gateway' ? routeKinds.some((route) => configuredKinds.includes(route)) : configuredKinds.includes(kind)
  const watches = Object.entries(fieldsByKind)
    .filter(([kind]) => isWanted(kind))
    .map(
      ([kind, fields]): PluginWatch => ({
        kind,
        ...(kind === 'DNSEndpoint' && dnsEndpointResource),
        trim: { id: 'k8s_gateway', apply: (object) => pick(object, fields) },
      }),
    )
  const controllerServiceKeys = configs.flatMap(({ controller }) => controller?.key ?? [])
  if (isWanted('Service')) return [...watches, serviceWatch(controllerServiceKeys), endpointSlices]
  return controllerServiceKeys.length > 0 ? [...watches, serviceWatch(controllerServiceKeys)] : watches
}

/** Reports whether a Service is annotated to resolve to its endpoints. */
export function usesEndpoints({ metadata }: KubeObject): boolean {
  return metadata?.annotations?.[endpointsAnnotation] === 'true'
}

/** Returns the hostnames of a Service. It has none unless it is a LoadBalancer or resolves to its endpoints. */
export function serviceHostnames(service: Service): readonly string[] {
  if (service.spec?.type !== 'LoadBalancer' && !usesEndpoints(service)) return []
  const { name, namespace, annotations = {} } = service.metadata ?? {}
  const listed = (key: string): readonly string[] | undefined => annotations[key]?.replaceAll(' ', '').split(',')
  // `coredns.io/hostname` replaces all other names. Otherwise the alpha annotation replaces the default
  // `NAME.NAMESPACE`. The stable annotation only adds names: k8s_gateway 1.8 ignores that annotation, and the names
  // that 1.8 serves must keep working.
  return (
    listed(corednsHostnameAnnotation) ?? [
      ...(listed(alphaHostnameAnnotation) ?? [`${name}.${namespace}`]),
      ...(listed(stableHostnameAnnotation) ?? []),
    ]
  )
}

/** Returns a watch that keeps only the Services that have a hostname or that a `controllerService` setting names. */
function serviceWatch(controllerServiceKeys: readonly string[]): PluginWatch {
  const isRelevant = (service: Service): boolean =>
    serviceHostnames(service).length > 0 || controllerServiceKeys.includes(keyOf(service))
  const apply = (service: Service): Service | undefined =>
    isRelevant(service) ? pick(service, serviceFields) : undefined
  // The id includes the Service keys, so that watches that keep different Services are not shared.
  return { kind: 'Service', trim: { id: `k8s_gateway ${controllerServiceKeys}`, apply } }
}

/** Trims a slice to its metadata and one endpoint that lists all ready addresses. */
function readyAddresses(slice: EndpointSlice): EndpointSlice {
  const ready = (slice.endpoints ?? []).filter(({ conditions }) => conditions?.ready !== false)
  return {
    ...pick(slice, { metadata: metadataFields }),
    endpoints: [{ addresses: ready.flatMap(({ addresses = [] }) => addresses) }],
  }
}

function pick<T>(value: T, fields: Fields): T {
  if (fields === true || typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item) => pick(item, fields)) as T
  const kept = Object.entries(value).filter(([name]) => Object.hasOwn(fields, name))
  return Object.fromEntries(kept.map(([name, inner]) => [name, pick(inner, fields[name] ?? true)])) as T
}
