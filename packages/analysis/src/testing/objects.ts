// Builders of Kubernetes objects for this package's tests. A `key` is `NAME` or `NAMESPACE/NAME`, and `rest` holds
// additional top-level fields, such as `status`.
import type { KubeObject } from '@kubewire/kube-model'

/** Builds any object. `type` is the apiVersion and kind, such as `v1 Service`. */
export function object(type: string, key: string, spec?: object, metadata: object = {}, rest: object = {}): KubeObject {
  const [apiVersion = '', kind = ''] = type.split(' ')
  // Namespaces, Nodes and kinds such as IngressClass are cluster-scoped.
  const defaultNamespace = /^(?:Namespace|Node|\w+Class)$/.test(kind) ? undefined : 'default'
  const [name = '', namespace = defaultNamespace] = key.split('/').reverse()
  return {
    apiVersion,
    kind,
    metadata: { name, ...(namespace && { namespace }), ...metadata },
    ...(spec && { spec }),
    ...rest,
  }
}

const appOf = (key: string): { app: string } => ({ app: key.replace(/.*\//, '') })

/** Builds a Deployment with the label `app: NAME` and container port 8080. */
export function deployment(
  key: string,
  more: { labels?: object; container?: object; pod?: object; spec?: object } = {},
): KubeObject {
  const { labels = appOf(key), container, pod, spec } = more
  const containers = [{ name: 'main', image: 'main', ports: [{ name: 'http', containerPort: 8080 }], ...container }]
  const template = { metadata: { labels }, spec: { containers, ...pod } }
  return object('apps/v1 Deployment', key, { selector: { matchLabels: labels }, template, ...spec })
}

/** Builds a Service that selects `app: NAME` and maps port 80 to 8080. */
export function service(key: string, spec: object = {}, metadata: object = {}, rest: object = {}): KubeObject {
  return object(
    'v1 Service',
    key,
    { selector: appOf(key), ports: [{ port: 80, targetPort: 8080 }], ...spec },
    metadata,
    rest,
  )
}

/** Builds a Deployment and its Service. */
export const app = (key: string): readonly KubeObject[] => [deployment(key), service(key)]

/** Builds a NetworkPolicy that selects `app: SELECTED`, or every Pod if `selected` is empty. */
export function policy(key: string, selected: string, spec: object = {}): KubeObject {
  return object('networking.k8s.io/v1 NetworkPolicy', key, {
    podSelector: selected ? { matchLabels: appOf(selected) } : {},
    ...spec,
  })
}

/** Builds a NetworkPolicy peer that selects `app: NAME`. */
export const peer = (name: string): object => ({ podSelector: { matchLabels: { app: name } } })

/**
 * Builds an Ingress of class nginx for the host `shop.test`.
 *
 * @param paths - Each as `PATH TYPE SERVICE [PORT]`.
 * @param annotations - Keys without a prefix get the prefix of ingress-nginx.
 */
export function ingress(
  key: string,
  paths: readonly string[],
  annotations: object = {},
  more: { host?: string; [field: string]: unknown } = {},
): KubeObject {
  const { host = 'shop.test', ...spec } = more
  const httpPaths = paths.map((line) => {
    const [path, pathType, name, port = '80'] = line.split(' ')
    return {
      path,
      pathType,
      backend: { service: { name, port: Number(port) ? { number: Number(port) } : { name: port } } },
    }
  })
  const prefixed = Object.entries(annotations).map(([name, value]) => [
    name.includes('/') ? name : `nginx.ingress.kubernetes.io/${name}`,
    value,
  ])
  const rules = [{ ...(host && { host }), http: { paths: httpPaths } }]
  return object(
    'networking.k8s.io/v1 Ingress',
    key,
    { ingressClassName: 'nginx', rules, ...spec },
    { annotations: Object.fromEntries(prefixed) },
  )
}

/** Builds a Gateway with one HTTP listener, of a class that Kubewire's controller does not serve. */
export function gateway(key: string, spec: object = {}, status?: object): KubeObject {
  const listeners = [{ name: 'http', protocol: 'HTTP', port: 80 }]
  return object(
    'gateway.networking.k8s.io/v1 Gateway',
    key,
    { gatewayClassName: 'other', listeners, ...spec },
    {},
    status && { status },
  )
}

/** Builds an HTTPRoute for `shop.test` on the Gateway `edge`. */
export function route(key: string, rules: readonly object[], spec: object = {}, rest: object = {}): KubeObject {
  return object(
    'gateway.networking.k8s.io/v1 HTTPRoute',
    key,
    { parentRefs: [{ name: 'edge' }], hostnames: ['shop.test'], rules, ...spec },
    {},
    rest,
  )
}

/** Builds a route rule that forwards to port 80 of a Service. */
export const routeRuleTo = (name: string, ...matches: readonly object[]): object => ({
  ...(matches.length > 0 && { matches }),
  backendRefs: [{ name, port: 80 }],
})

/** Serializes objects as a multi-document manifest file. */
export const manifestText = (objects: readonly unknown[]): string =>
  objects.map((one) => `---\n${JSON.stringify(one)}\n`).join('')

/** Builds a running, ready Pod with container port 8080. Its `app` label is its name without a numeric suffix. */
export function pod(
  key: string,
  podIP: string,
  more: { labels?: object; container?: object; spec?: object; metadata?: object; isReady?: boolean } = {},
): KubeObject {
  const { labels = appOf(key.replace(/-\d+$/, '')), container, spec, metadata, isReady = true } = more
  const containers = [{ name: 'main', image: 'main', ports: [{ name: 'http', containerPort: 8080 }], ...container }]
  const status = { phase: 'Running', podIP, conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }] }
  return object('v1 Pod', key, { containers, ...spec }, { labels, ...metadata }, { status })
}

/** Builds a Node with an InternalIP. */
export function node(name: string, address: string, spec?: object): KubeObject {
  const addresses = [
    { type: 'Hostname', address: name },
    { type: 'InternalIP', address },
  ]
  return object('v1 Node', name, spec, {}, { status: { addresses } })
}

/** Builds the EndpointSlice of a Service, for port 8080. Each endpoint is an address or a complete entry. */
export function endpointSlice(key: string, endpoints: readonly (string | object)[], rest: object = {}): KubeObject {
  return object(
    'discovery.k8s.io/v1 EndpointSlice',
    key,
    undefined,
    { labels: { 'kubernetes.io/service-name': appOf(key).app } },
    {
      addressType: 'IPv4',
      ports: [{ port: 8080 }],
      endpoints: endpoints.map((one) => (typeof one === 'string' ? { addresses: [one] } : one)),
      ...rest,
    },
  )
}

export const configMap = (key: string, data: object): KubeObject => object('v1 ConfigMap', key, undefined, {}, { data })

export const ingressClass = (name: string, controller = 'k8s.io/ingress-nginx'): KubeObject =>
  object('networking.k8s.io/v1 IngressClass', name, { controller })

export const gatewayClass = (name: string, controllerName = 'x.test/x'): KubeObject =>
  object('gateway.networking.k8s.io/v1 GatewayClass', name, { controllerName })

/**
 * Builds a TLSRoute, TCPRoute or UDPRoute on the Gateway `edge` that forwards to port 80 of the Service with the same
 * name.
 */
export function streamRoute(kind: string, name: string, spec: object = {}, metadata: object = {}): KubeObject {
  const fullSpec = { parentRefs: [{ name: 'edge' }], rules: [routeRuleTo(name)], ...spec }
  return object(`gateway.networking.k8s.io/v1alpha2 ${kind}`, name, fullSpec, metadata)
}

/** Builds an ingress controller's Deployment `edge/NAME`, with its Helm chart's label and no declared port. */
export function controllerDeployment(name: string, container: object = {}, spec: object = {}): KubeObject {
  const labels = { 'app.kubernetes.io/name': name }
  return deployment(`edge/${name}`, { labels, container: { ports: [], ...container }, spec })
}

/** Builds the controller's LoadBalancer Service `edge/NAME`, for ports 80 and 443. */
export function controllerService(name: string, spec: object = {}): KubeObject {
  const ports = [80, 443].map((port) => ({ name: `p${port}`, port }))
  return service(`edge/${name}`, { type: 'LoadBalancer', selector: { 'app.kubernetes.io/name': name }, ports, ...spec })
}

/** Returns a Service or Ingress with an IP address or host name in its load balancer status. */
export function withLoadBalancerStatus(one: KubeObject, address: string): KubeObject {
  const ingress = [/^[\d.]+$|:/.test(address) ? { ip: address } : { hostname: address }]
  return { ...one, status: { loadBalancer: { ingress } } } as KubeObject
}

/** Returns an object with additional metadata. */
export const withMetadata = (one: KubeObject, metadata: object): KubeObject => ({
  ...one,
  metadata: { ...one.metadata, ...metadata },
})
