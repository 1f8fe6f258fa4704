// Concise builders of Kubernetes objects for the tests of this package. Not exported from the package.
// A `key` parameter is `namespace/name`. Except in `backend`, it may also be a bare name in the namespace `shop`.
// A `minute` (0 to 9) is the minute of the creationTimestamp, which lets a test decide which object is older.

import type { ConfigMap, Ingress, KubeObject } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { configMap } from './objects.ts'

type StringMap = { readonly [name: string]: string }
type Rules = NonNullable<NonNullable<Ingress['spec']>['rules']>

/** The options of `simpleIngress`. By default, the Ingress sends `/` of `NAME.example.org` to the Service `tea`. */
export interface SimpleIngressOptions {
  /** An empty string gives a rule without a host. */
  readonly host?: string | readonly string[]
  readonly path?: string
  /** The name of the Service. */
  readonly serviceName?: string
  /** The name of the TLS Secret. */
  readonly tlsSecretName?: string
  /** The minute of its creationTimestamp, from 0 to 9. */
  readonly creationMinute?: number
  readonly uid?: string
}

const apiVersion = 'gateway.networking.k8s.io/v1'

function metadataOf(key: string, minute = 0): { namespace: string; name: string; creationTimestamp: string } {
  const [name = '', namespace = 'shop'] = key.split('/').reverse()
  return { namespace, name, creationTimestamp: `2026-01-01T00:0${minute}:00Z` }
}

/**
 * Builds an Ingress with one path for each host. Annotation names without a slash get the ingress-nginx prefix.
 */
export function simpleIngress(key: string, annotations: StringMap = {}, options: SimpleIngressOptions = {}): Ingress {
  const metadata = metadataOf(key, options.creationMinute)
  const { host = `${metadata.name}.example.org`, path = '/', serviceName = 'tea', tlsSecretName, uid = key } = options
  const backend = { service: { name: serviceName, port: { number: 80 } } }
  const http = { paths: [{ path, pathType: 'ImplementationSpecific' as const, backend }] }
  const hosts = [host].flat()
  const spec = {
    rules: hosts.map((name) => ({ ...(name !== '' && { host: name }), http })),
    ...(tlsSecretName !== undefined && { tls: [{ secretName: tlsSecretName, hosts }] }),
  }
  const prefixed = Object.entries(annotations).map(([name, text]) => [
    name.includes('/') ? name : `nginx.ingress.kubernetes.io/${name}`,
    text,
  ])
  return { ...ingress(key, spec), metadata: { ...metadata, uid, annotations: Object.fromEntries(prefixed) } }
}

/**
 * Returns the Ingress with the backend of its first path as `spec.defaultBackend`, and with `rules` in place of its
 * own.
 */
export function withDefaultBackend(one: Ingress, rules: Rules = one.spec?.rules ?? []): Ingress {
  const defaultBackend = one.spec?.rules?.[0]?.http?.paths?.[0]?.backend
  return { ...one, spec: { rules, ...(defaultBackend && { defaultBackend }) } }
}

/** Returns the Ingress with `ingressClassName: nginx`. */
export function withNginxClass(one: Ingress): Ingress {
  return { ...one, spec: { ...one.spec, ingressClassName: 'nginx' } }
}

/** Builds the IngressClass `nginx`. */
export function ingressClass(controller = 'k8s.io/ingress-nginx'): KubeObject {
  const type = { apiVersion: 'networking.k8s.io/v1', kind: 'IngressClass' }
  return { ...type, metadata: { name: 'nginx' }, spec: { controller } } as KubeObject
}

/**
 * Builds an HTTPRoute that attaches to the Gateway `shop/edge` and sends `NAME.routes.example` to the Service `tea`.
 */
export function httpRoute(key: string, spec: object = {}, minute = 0): KubeObject {
  const metadata = metadataOf(key, minute)
  const parentRefs = [{ namespace: 'shop', name: 'edge' }]
  const rules = [{ backendRefs: [{ name: 'tea', port: 80 }] }]
  const fullSpec = { parentRefs, hostnames: [`${metadata.name}.routes.example`], rules, ...spec }
  return { apiVersion, kind: 'HTTPRoute', metadata, spec: fullSpec } as KubeObject
}

/** Builds a Gateway whose listeners allow routes from all namespaces. Each defaults to HTTP on port 80. */
export function gateway(key: string, listeners: readonly object[] = [{}], minute = 0): KubeObject {
  const common = { protocol: 'HTTP', port: 80, allowedRoutes: { namespaces: { from: 'All' } } }
  const spec = {
    gatewayClassName: 'kubewire',
    listeners: listeners.map((one, at) => ({ name: `l${at}`, ...common, ...one })),
  }
  return { apiVersion, kind: 'Gateway', metadata: metadataOf(key, minute), spec } as KubeObject
}

/** Builds a Gateway API object of any kind. */
export function gatewayObject(kind: string, key: string, spec: object): KubeObject {
  return { apiVersion, kind, metadata: metadataOf(key), spec } as KubeObject
}

/** Builds a BackendTLSPolicy for the Service `tea`, with the CA from the ConfigMap `ca`. */
export function backendTlsPolicy(hostname = 'tea.example'): KubeObject {
  return gatewayObject('BackendTLSPolicy', 'tea', {
    targetRefs: [{ group: '', kind: 'Service', name: 'tea' }],
    validation: { hostname, caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] },
  })
}

/** Builds a Service with port 80, and its EndpointSlice. */
export function backend(key: string, ...addresses: readonly string[]): readonly [KubeObject, KubeObject] {
  const ports = [{ port: 80, targetPort: 8080, protocol: 'TCP' as const }]
  return [service(key, { clusterIP: '10.96.0.1', ports }), endpointSlice(key, addresses)]
}

/** Builds the ConfigMap `shop/settings`, which tests use as the controller's main ConfigMap. */
export function settingsConfigMap(data: StringMap): ConfigMap {
  return configMap('shop/settings', data)
}

/** The ConfigMap settings that allow snippet annotations. */
export const snippetSettings: StringMap = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }

/**
 * The base objects for Ingress tests: the Service `tea` with one endpoint. They include no Gateway, because a Gateway
 * makes rendering nginx.conf much slower.
 */
export const teaServiceObjects: readonly KubeObject[] = backend('shop/tea', '10.20.3.4')

/** The base objects for Gateway API tests: a GatewayClass, the Gateway `shop/edge` and the Service `tea`. */
export const gatewayBaseObjects: readonly KubeObject[] = [
  {
    apiVersion,
    kind: 'GatewayClass',
    metadata: { name: 'kubewire' },
    spec: { controllerName: 'kubewire/ingress-ts' },
  } as KubeObject,
  gateway('shop/edge'),
  ...teaServiceObjects,
]

/**
 * Prepends the base objects: `gatewayBaseObjects` if any of the objects belongs to Gateway API, and otherwise
 * `teaServiceObjects`.
 */
export function withBaseObjects(objects: readonly KubeObject[]): readonly KubeObject[] {
  return [
    ...(objects.some((one) => one.apiVersion === apiVersion) ? gatewayBaseObjects : teaServiceObjects),
    ...objects,
  ]
}
