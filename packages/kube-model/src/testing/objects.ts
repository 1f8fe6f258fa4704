// The `/testing` entry point: builders of minimal Kubernetes objects, so that a test states only the fields that it is
// about. A key is `namespace/name`, or a bare name for the namespace `default`.

import type { Endpoint, EndpointPort, EndpointSlice } from '../objects/endpoint-slice.ts'
import type { Ingress, IngressSpec } from '../objects/ingress.ts'
import type { Namespace } from '../objects/namespace.ts'
import type { Node } from '../objects/node.ts'
import type { Pod } from '../objects/pod.ts'
import type { Service, ServiceSpec } from '../objects/service.ts'

export { extensionRef, gateway, gatewayObject, httpRoute, ruleTo } from './gateway.ts'

/**
 * Builds a Service from `namespace/name`. By default it has the type ClusterIP and one TCP port, 80, with target port
 * 8080. `spec` overrides these defaults, and `extra` replaces whole top-level fields, such as `metadata` or `status`.
 */
export function service(key: string, spec: ServiceSpec = {}, extra: Partial<Service> = {}): Service {
  const [namespace, name] = splitKey(key)
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace, name },
    spec: { type: 'ClusterIP', ports: [{ name: 'http', port: 80, protocol: 'TCP', targetPort: 8080 }], ...spec },
    ...extra,
  }
}

/** An endpoint for `endpointSlice`: either an address, or a full endpoint with conditions and topology. */
export type TestEndpoint = string | Endpoint

/**
 * Builds an EndpointSlice for the Service `namespace/name`. A plain address becomes a ready endpoint, and the default
 * port is 8080. The slice is named `NAME-SUFFIX`, so give further slices of one Service a `suffix` other than `a`.
 */
export function endpointSlice(
  serviceKey: string,
  endpoints: readonly TestEndpoint[],
  options: { readonly ports?: readonly EndpointPort[]; readonly suffix?: string } = {},
): EndpointSlice {
  const [namespace, name] = splitKey(serviceKey)
  const list = endpoints.map((endpoint) =>
    typeof endpoint === 'string' ? { addresses: [endpoint], conditions: { ready: true } } : endpoint,
  )
  const isIpv6 = list.some((endpoint) => endpoint.addresses?.some((address) => address.includes(':')))
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace, name: `${name}-${options.suffix ?? 'a'}`, labels: { 'kubernetes.io/service-name': name } },
    addressType: isIpv6 ? 'IPv6' : 'IPv4',
    endpoints: list,
    ports: options.ports ?? [{ name: 'http', port: 8080, protocol: 'TCP' }],
  }
}

/** Builds an Ingress from `namespace/name`. */
export function ingress(
  key: string,
  spec: IngressSpec,
  annotations: { readonly [name: string]: string } = {},
): Ingress {
  const [namespace, name] = splitKey(key)
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata: { namespace, name, annotations }, spec }
}

/** Builds a Namespace with the given labels. */
export function namespace(name: string, labels: { readonly [key: string]: string } = {}): Namespace {
  return { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } }
}

/** Builds a Node with the given InternalIP addresses and labels. */
export function node(
  name: string,
  addresses: readonly string[],
  labels: { readonly [key: string]: string } = {},
): Node {
  const list = addresses.map((address) => ({ type: 'InternalIP', address }))
  return { apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, status: { addresses: list } }
}

/** Builds a running Pod from `namespace/name`, with the given IPs and labels. */
export function pod(key: string, addresses: readonly string[], labels: { readonly [key: string]: string } = {}): Pod {
  const [namespace, name] = splitKey(key)
  const podIP = addresses[0]
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name, labels },
    status: { phase: 'Running', podIPs: addresses.map((ip) => ({ ip })), ...(podIP === undefined ? {} : { podIP }) },
  }
}

function splitKey(key: string): [string, string] {
  const slash = key.indexOf('/')
  return slash < 0 ? ['default', key] : [key.slice(0, slash), key.slice(slash + 1)]
}
