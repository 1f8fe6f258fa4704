// Small manifests, as a repository has them: workloads without Pods, and Services without addresses.

const nameOf = (key) => key.split('/').at(-1)

export function object(apiVersion, kind, key, { metadata, ...rest } = {}) {
  const [name, namespace] = key.split('/').reverse()
  return { apiVersion, kind, metadata: { name, namespace, ...metadata }, ...rest }
}

export function workload(key, { kind = 'Deployment', pod, container, ...spec } = {}) {
  const labels = { app: nameOf(key) }
  const containers = [{ name: 'main', image: 'app:1', ports: [{ containerPort: 8080 }], ...container }]
  const template = { metadata: { labels }, spec: { containers, ...pod } }
  return object('apps/v1', kind, key, { spec: { selector: { matchLabels: labels }, template, ...spec } })
}

export const service = (key, spec, rest) =>
  object('v1', 'Service', key, {
    spec: { selector: { app: nameOf(key) }, ports: [{ port: 80, targetPort: 8080 }], ...spec },
    ...rest,
  })

export const app = (key, spec) => [workload(key), service(key, spec)]

export const configMap = (key, data) => object('v1', 'ConfigMap', key, { data })

export const namespace = (name, labels) => object('v1', 'Namespace', name, { metadata: { labels } })

export const node = (name, address, labels) =>
  object('v1', 'Node', name, { metadata: { labels }, status: { addresses: [{ type: 'InternalIP', address }] } })

/** A NetworkPolicy that admits these peers, or CIDRs, to the application of the same name. */
export function admitting(key, ...peers) {
  const from = peers.map((peer) => (typeof peer === 'string' ? { ipBlock: { cidr: peer } } : peer))
  const spec = { podSelector: { matchLabels: { app: nameOf(key) } }, ingress: [{ from }] }
  return object('networking.k8s.io/v1', 'NetworkPolicy', key, { spec })
}

export function ingress(key, host, annotations = {}, { path = '/', to = nameOf(key), ...spec } = {}) {
  const paths = [{ path, pathType: 'Prefix', backend: { service: { name: to, port: { number: 80 } } } }]
  const entries = Object.entries(annotations).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value])
  return object('networking.k8s.io/v1', 'Ingress', key, {
    metadata: { annotations: Object.fromEntries(entries) },
    spec: { ingressClassName: 'nginx', rules: [{ host, http: { paths } }], ...spec },
  })
}

export const snippetsAllowed = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical' }
export const headerSnippet = { 'configuration-snippet': 'more_set_headers "X-Cache: none";' }
export const luaSnippet = { 'configuration-snippet': 'header_filter_by_lua_block { ngx.header["X-Cache"] = "none" }' }

/** The workload, ConfigMap and IngressClass of ingress-nginx's chart, which leaves `--ingress-class` at `nginx`. */
export function controller(className, { config = {}, version = '1.15.1', args = [], ...container } = {}) {
  const key = `edge/ingress-nginx-${className}-controller`
  const controllerClass = className === 'nginx' ? 'k8s.io/ingress-nginx' : `k8s.io/${className}`
  const flags = [`--controller-class=${controllerClass}`, '--ingress-class=nginx', `--configmap=${key}`, ...args]
  const image = `registry.k8s.io/ingress-nginx/controller:v${version}`
  return [
    workload(key, { container: { image, args: ['/nginx-ingress-controller', ...flags], ...container } }),
    configMap(key, config),
    object('networking.k8s.io/v1', 'IngressClass', className, { spec: { controller: controllerClass } }),
  ]
}

export const corefile = (lines = '', port = 53) =>
  configMap('kube-system/coredns', {
    Corefile: `.:${port} {
    errors
    health
    ready
    ${lines}
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        pods insecure
        fallthrough in-addr.arpa ip6.arpa
        ttl 30
    }
    prometheus :9153
    forward . 192.0.2.53
    cache 30
    loop
    reload
    loadbalance
}
`,
  })

export const importedCorefile = (text) => [
  corefile('import /etc/coredns/custom/*.override'),
  configMap('kube-system/coredns-custom', { 'shop.override': text }),
]

export const hostsBlock = (option = '') => `hosts {\n192.0.2.5 nas.example.org\n${option}\n}`
