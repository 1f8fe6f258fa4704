// The entry `@kubewire/informer/resources`: predefined resources to pass to `Cluster.source`. Use `defineResource` for
// any other kind.

import type {
  ConfigMap,
  EndpointSlice,
  Ingress,
  IngressClass,
  KubeObject,
  Namespace,
  Node,
  Pod,
  Secret,
  Service,
  ServiceCidr,
  ServiceImport,
} from '@kubewire/kube-model'
import { type GatewayKind, gatewayGroup, gatewayKinds } from '@kubewire/kube-model/gateway'
import { defineResource, type Resource } from './api/resource.ts'
import type { Lease } from './leader-election/lease-machine.ts'

/** The commonly used fields of a core/v1 Event. */
export interface KubeEvent extends KubeObject {
  readonly involvedObject?: {
    readonly apiVersion?: string
    readonly kind?: string
    readonly namespace?: string
    readonly name?: string
    readonly uid?: string
  }
  readonly type?: string
  readonly reason?: string
  readonly message?: string
  readonly count?: number
  readonly firstTimestamp?: string
  readonly lastTimestamp?: string
  readonly source?: { readonly component?: string; readonly host?: string }
}

/** core/v1 Endpoints. Kubernetes deprecated it in 1.33 in favour of EndpointSlice. */
export interface Endpoints extends KubeObject {
  readonly subsets?: readonly {
    readonly addresses?: readonly { readonly ip: string; readonly hostname?: string; readonly nodeName?: string }[]
    readonly notReadyAddresses?: readonly { readonly ip: string }[]
    readonly ports?: readonly { readonly name?: string; readonly port: number; readonly protocol?: string }[]
  }[]
}

/** core/v1 Service. */
export const Services: Resource<Service> = defineCoreResource('services', 'Service')
/** core/v1 Endpoints. */
export const Endpoints: Resource<Endpoints> = defineCoreResource('endpoints', 'Endpoints')
/** core/v1 Pod. */
export const Pods: Resource<Pod> = defineCoreResource('pods', 'Pod')
/** core/v1 Node. */
export const Nodes: Resource<Node> = defineCoreResource('nodes', 'Node', { isNamespaced: false })
/** core/v1 Namespace. */
export const Namespaces: Resource<Namespace> = defineCoreResource('namespaces', 'Namespace', { isNamespaced: false })
/** core/v1 Secret. */
export const Secrets: Resource<Secret> = defineCoreResource('secrets', 'Secret')
/** core/v1 ConfigMap. */
export const ConfigMaps: Resource<ConfigMap> = defineCoreResource('configmaps', 'ConfigMap')
/** core/v1 Event. */
export const Events: Resource<KubeEvent> = defineCoreResource('events', 'Event')
/** discovery.k8s.io/v1 EndpointSlice. */
export const EndpointSlices: Resource<EndpointSlice> = defineGroupResource(
  'discovery.k8s.io/v1',
  'endpointslices',
  'EndpointSlice',
)
/** networking.k8s.io/v1 Ingress. */
export const Ingresses: Resource<Ingress> = defineGroupResource('networking.k8s.io/v1', 'ingresses', 'Ingress')
/** networking.k8s.io/v1 IngressClass. */
export const IngressClasses: Resource<IngressClass> = defineGroupResource(
  'networking.k8s.io/v1',
  'ingressclasses',
  'IngressClass',
  { isNamespaced: false },
)
/** networking.k8s.io/v1 ServiceCIDR. */
export const ServiceCidrs: Resource<ServiceCidr> = defineGroupResource(
  'networking.k8s.io/v1',
  'servicecidrs',
  'ServiceCIDR',
  {
    isNamespaced: false,
  },
)
/** coordination.k8s.io/v1 Lease. */
export const Leases: Resource<Lease> = defineGroupResource('coordination.k8s.io/v1', 'leases', 'Lease')
/** multicluster.x-k8s.io/v1alpha1 ServiceImport (KEP-1645). */
export const ServiceImports: Resource<ServiceImport> = defineGroupResource(
  'multicluster.x-k8s.io/v1alpha1',
  'serviceimports',
  'ServiceImport',
)

/**
 * Returns the resource of a Gateway API kind. `discoverGatewayKinds` finds the kinds and versions that a cluster
 * serves.
 */
export function gatewayResource<T extends KubeObject>(kind: GatewayKind, version = 'v1'): Resource<T> {
  // `gatewayKinds` maps each kind to its plural in camel case, such as `HTTPRoute` to `httpRoutes`.
  const plural = gatewayKinds[kind].toLowerCase()
  return defineGroupResource(`${gatewayGroup}/${version}`, plural, kind, { isNamespaced: kind !== 'GatewayClass' })
}

function defineCoreResource<T extends KubeObject>(
  plural: string,
  kind: string,
  { isNamespaced = true } = {},
): Resource<T> {
  return defineResource<T>({ group: '', version: 'v1', plural, kind, isNamespaced })
}

function defineGroupResource<T extends KubeObject>(
  groupVersion: string,
  plural: string,
  kind: string,
  { isNamespaced = true } = {},
): Resource<T> {
  const [group = '', version = ''] = groupVersion.split('/')
  return defineResource<T>({ group, version, plural, kind, isNamespaced })
}
