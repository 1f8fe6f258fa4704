// Builders for the properties about closed URLs. Every application is in the namespace `shop`.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KubeObject } from '@kubewire/kube-model'
import { type ClusterUnderTest, type LoadOptions, loadCluster } from '@kubewire/testing'
import { object } from '../referee-cluster.ts'

export const configMap = (namespace: string, name: string, data: object): KubeObject =>
  object('v1 ConfigMap', namespace, name, { data })

export function application(name: string, port = 80): readonly KubeObject[] {
  const labels = { app: name }
  const containers = [{ name: 'main', image: 'main', ports: [{ containerPort: 8080 }] }]
  const template = { metadata: { labels }, spec: { containers } }
  return [
    object('apps/v1 Deployment', 'shop', name, { spec: { selector: { matchLabels: labels }, template } }),
    object('v1 Service', 'shop', name, { spec: { selector: labels, ports: [{ port, targetPort: 8080 }] } }),
  ]
}

export const passwords = object('v1 Secret', 'shop', 'staff', { data: { auth: btoa('ann:{PLAIN}ann\n') } })

/** An Ingress for the host `NAME.test` and the Service `NAME`. `keys` are annotations without their prefix. */
export function ingressWith(name: string, keys: object, className = 'nginx', more: object = {}): KubeObject {
  const annotations = Object.entries(keys).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: 80 } } } }]
  const spec = { ingressClassName: className, rules: [{ host: `${name}.test`, http: { paths } }] }
  const metadata = { annotations: { ...Object.fromEntries(annotations), ...more } }
  return object('networking.k8s.io/v1 Ingress', 'shop', name, { spec }, metadata)
}

/** The same as a route, with a Gateway of its own. */
export function routeWith(name: string, keys: object, gatewayName = name, annotations = {}): readonly KubeObject[] {
  const hostname = `${name}.test`
  const listeners = [{ name: 'http', protocol: 'HTTP', port: 80, hostname }]
  const hasKeys = Object.keys(keys).length > 0
  const filters = hasKeys ? [{ type: 'ExtensionRef', extensionRef: { group: '', kind: 'ConfigMap', name } }] : []
  const rules = [{ filters, backendRefs: [{ name, port: 80 }] }]
  const gateway = { spec: { gatewayClassName: 'kubewire', listeners } }
  return [
    ...(hasKeys ? [configMap('shop', name, keys)] : []),
    object('gateway.networking.k8s.io/v1 Gateway', 'shop', gatewayName, gateway, { annotations }),
    object('gateway.networking.k8s.io/v1 HTTPRoute', 'shop', name, {
      spec: { parentRefs: [{ name: gatewayName }], hostnames: [hostname], rules },
    }),
  ]
}

interface Installation {
  readonly args: readonly string[]
  readonly settings: object
  /** Fields of the Service's spec. Without them, there is no Service. */
  readonly service?: object
  readonly annotations?: object
  readonly image?: string
}

/** A controller in the namespace `name`, as a chart installs it. */
export function controller(
  name: string,
  { args, settings, service, annotations, image = `registry.example.org/${name}:1.15.1` }: Installation,
): readonly KubeObject[] {
  const labels = { 'app.kubernetes.io/name': name }
  const fullName = `${name}-controller`
  const container = {
    name: 'controller',
    image,
    args: ['/nginx-ingress-controller', `--configmap=${name}/${fullName}`, ...args],
    ports: [{ containerPort: 80 }, { containerPort: 443 }],
  }
  const template = { metadata: { labels }, spec: { containers: [container] } }
  const spec = { type: 'LoadBalancer', selector: labels, ports: [{ name: 'http', port: 80 }], ...service }
  return [
    configMap(name, fullName, settings),
    object('apps/v1 Deployment', name, fullName, { spec: { selector: { matchLabels: labels }, template } }),
    ...(service ? [object('v1 Service', name, fullName, { spec }, { annotations })] : []),
  ]
}

export const ingressClass = (name: string, controllerName = 'k8s.io/ingress-nginx'): KubeObject =>
  object('networking.k8s.io/v1 IngressClass', undefined, name, { spec: { controller: controllerName } })

/** The arguments of a second controller, which serves the Gateways. */
export const secondArgs = ['--ingress-class=next', '--controller-class=k8s.io/next', '--enable-gateway-api']

/** A release of a remote chart, which rule tests do not render. */
export function release(tool: 'Flux' | 'Argo CD', name: string, values: object, chart = 'ingress-nginx'): KubeObject {
  const repoURL = 'https://charts.example.org'
  const sourceRef = { kind: 'HelmRepository', name: 'charts' }
  const source = { repoURL, chart, targetRevision: '4.15.1', helm: { valuesObject: values } }
  return tool === 'Flux'
    ? object('helm.toolkit.fluxcd.io/v2 HelmRelease', name, name, {
        spec: { chart: { spec: { chart, sourceRef } }, values },
      })
    : object('argoproj.io/v1alpha1 Application', 'argocd', name, { spec: { source, destination: { namespace: name } } })
}

/** Loads the objects as a repository, so that its releases are read. */
export function loadRepository(objects: readonly KubeObject[], options: LoadOptions = {}): ClusterUnderTest {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-closed-'))
  try {
    writeFileSync(join(directory, 'all.yaml'), objects.map((one) => `---\n${JSON.stringify(one)}\n`).join(''))
    return loadCluster(directory, options)
  } finally {
    rmSync(directory, { recursive: true })
  }
}
