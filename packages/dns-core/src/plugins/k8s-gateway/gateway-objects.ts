// Selects the Kubernetes objects that the k8s_gateway plugin watches, and derives the hostnames of a Service. The
// plugin serves DNS records for objects such as Ingresses, routes and Services, and is compatible with version 1.8 of
// github.com/k8s-gateway/k8s_gateway. To save memory, each object is trimmed to the fields that the plugin reads.

import { type EndpointSlice, type KubeObject, keyOf, type Service, serviceNameLabel } from '@kubewire/kube-model'
import type { PluginWatch } from '../../extension/watched-kinds.ts'
import { type GatewayConfig, routeKinds } from './gateway-config.ts'

/** The plugin does not serve the hostnames of an object that has this label with the value `true`. */
export const ignoreLabel = 'k8s-gateway.dns/ignore'
const endpointsAnnotation = 'k8s-gateway.dns/resolve-endpoints'
const corednsHostnameAnnotation = 'coredns.io/hostname'
const alphaHostnameAnnotation = 'external-dns.alpha.kubernetes.io/hostname'
const stableHostnameAnnotation = 'external-dns.kubernetes.io/hostname'

/** A tree of the fields to keep. `true` keeps the whole value, and the fields of a list apply to each item. */
type Fields = true | { readonly [name: string]: Fields }

const keepFields = (...names: readonly string[]): { readonly [name: string]: Fields } =>
  Object.fromEntries(names.map((name) => [name, true]))
const metadataFields = { ...keepFields('name', 'namespace'), labels: keepFields(ignoreLabel, serviceNameLabel) }
const loadBalancerFields = { loadBalancer: { ingress: keepFields('ip', 'hostname') } }

const fieldsByKind: { readonly [kind: string]: Fields } = {
  Ingress: {
    metadata: metadataFields,
    spec: { ingressClassName: true, rules: keepFields('host') },
    status: loadBalancerFields,
  },
  ...Object.fromEntries(
    routeKinds.map((kind) => [kind, { metadata: metadataFields, spec: keepFields('hostnames', 'parentRefs') }]),
  ),
  Gateway: { metadata: metadataFields, spec: keepFields('gatewayClassName'), status: keepFields('addresses') },
  DNSEndpoint: { metadata: metadataFields, spec: { endpoints: keepFields('dnsName', 'recordType', 'targets') } },
  Node: { metadata: metadataFields, status: keepFields('addresses') },
}
const serviceFields: Fields = {
  metadata: {
    ...metadataFields,
    // All labels are kept, because the Corefile setting `serviceLabelSelectors` may test any of them.
    labels: true,
    annotations: keepFields(
      endpointsAnnotation,
      corednsHostnameAnnotation,
      alphaHostnameAnnotation,
      stableHostnameAnnotation,
    ),
  },
  spec: keepFields('type', 'externalIPs', 'clusterIP', 'clusterIPs'),
  status: loadBalancerFields,
}
/** DNSEndpoint is a custom resource of ExternalDNS, so its watch must state where the API server serves it. */
const dnsEndpointResource = { apiVersion: 'externaldns.k8s.io/v1alpha1', plural: 'dnsendpoints' }

/**
 * EndpointSlices are watched only while some Service has the `resolve-endpoints` annotation, because an installation
 * with the RBAC rules of k8s_gateway 1.8 is not allowed to read them.
 */
const endpointSlices: PluginWatch = {
  kind: 'EndpointSlice',
  // `trim` reduces each object before it is stored. Watches of the same objects with the same `id` are shared.
  trim: { id: 'k8s_gateway', apply: readyAddresses },
  onlyFor: { kind: 'Service', when: usesEndpoints },
}

/** Returns the watches that a server block's directives need. */
export function gatewayWatches(configs: readonly GatewayConfig[]): readonly PluginWatch[] {
  const configuredKinds = configs.flatMap(({ resources }) => resources)
  // A route resolves to the addresses of its parent Gateways, so Gateways are watched if any kind of route is.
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
  // The setting `controllerService NAMESPACE/NAME` makes the hostnames of Ingresses or routes resolve to that Service's
  // cluster IPs. That Service must be watched even if Services are not among the configured kinds.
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
  // `coredns.io/hostname` replaces all other names. Without it, the alpha ExternalDNS annotation replaces the default
  // name `NAME.NAMESPACE`. The stable ExternalDNS annotation only adds names, because k8s_gateway 1.8 ignores it, and
  // every name that 1.8 serves must keep resolving.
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
  // In the EndpointSlice API, an unset `ready` condition counts as ready.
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
