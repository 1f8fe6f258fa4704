// Objects of two namespaces, `victim` and `tenant`, for the tests that run inside the lab.

import type { KubeObject } from '@kubewire/kube-model'

export { addresses } from './addresses.ts'

export const gatewayApi = 'gateway.networking.k8s.io/v1'

export function ingress(
  namespace,
  name,
  annotations = {},
  { host = `${name}.${namespace}.test`, service = 'web', port = 80, paths = ['/'] } = {},
) {
  const prefixed = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  const backend = { service: { name: service, port: { number: port } } }
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: {
      namespace,
      name,
      annotations: { 'kubernetes.io/ingress.class': 'nginx', ...Object.fromEntries(prefixed) },
    },
    spec: {
      rules: [{ host, http: { paths: paths.map((path) => ({ path, pathType: 'ImplementationSpecific', backend })) } }],
    },
  }
}

export function service(namespace, name, endpoints: readonly string[], port = 8080): KubeObject[] {
  const metadata = { namespace, name, labels: { 'kubernetes.io/service-name': name } }
  return [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { clusterIP: 'None', ports: [{ port: 80, targetPort: port }] },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata,
      addressType: 'IPv4',
      ports: [{ port }],
      endpoints: endpoints.map((address) => ({ addresses: [address] })),
    },
  ]
}

export function externalName(namespace, name, target, port = 8080) {
  const spec = { type: 'ExternalName', externalName: target, ports: [{ port: 80, targetPort: port }] }
  return { apiVersion: 'v1', kind: 'Service', metadata: { namespace, name }, spec }
}

export function configMap(namespace, name, data) {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data }
}

export function gateway(namespace, name, listeners = [{}]) {
  const complete = listeners.map((one, at) => ({ name: `l${at}`, protocol: 'HTTP', port: 80, ...one }))
  const spec = { gatewayClassName: 'kubewire', listeners: complete }
  return { apiVersion: gatewayApi, kind: 'Gateway', metadata: { namespace, name }, spec }
}

export function route(namespace, name, spec = {}) {
  return {
    apiVersion: gatewayApi,
    kind: 'HTTPRoute',
    metadata: { namespace, name },
    spec: {
      parentRefs: [{ namespace: 'ingress', name: 'edge' }],
      hostnames: [`${name}.${namespace}.test`],
      rules: [{ backendRefs: [{ name: 'web', port: 80 }] }],
      ...spec,
    },
  }
}

export function times<T>(count: number, make: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => make(at))
}
