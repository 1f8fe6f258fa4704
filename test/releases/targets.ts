// The Services, clients and URLs that some objects name. Both versions are asked about the same ones.

import { type Fields, namespaceOf, textAt, valuesAt } from './fields.ts'

export interface ServiceTarget {
  /** Such as `svc/shop/web`. */
  readonly name: string
  readonly dnsName: string
  readonly outsideAddresses: readonly string[]
  readonly ports: readonly { readonly port: number; readonly nodePort: number; readonly protocol: 'tcp' | 'udp' }[]
}

export interface Targets {
  readonly services: readonly ServiceTarget[]
  /** The first and the last workload, such as `deploy/shop/web`. */
  readonly clients: readonly string[]
  readonly urls: readonly URL[]
  /** The ingress controller's ConfigMap, as `namespace/name`. */
  readonly configMap: string | undefined
  readonly corefiles: readonly string[]
}

const workloadPrefixes: Fields = { Pod: 'pod', Deployment: 'deploy', StatefulSet: 'sts', DaemonSet: 'ds' }

export function targetsOf(objects: readonly Fields[]): Targets {
  const ofKind = (...kinds: string[]): Fields[] => objects.filter((one) => kinds.includes(textAt(one, 'kind')))
  const workloads = ofKind(...Object.keys(workloadPrefixes)).map(
    (one) => `${workloadPrefixes[textAt(one, 'kind')]}/${keyOf(one)}`,
  )
  const urls = [
    ...valuesAt(ofKind('Ingress'), 'spec.rules').flatMap((rule) => urlsOf(rule, 'host', 'http.paths.path')),
    ...ofKind('HTTPRoute').flatMap((route) => urlsOf(route, 'spec.hostnames', 'spec.rules.matches.path.value')),
  ]
  return {
    services: ofKind('Service')
      .filter((one) => one['apiVersion'] === 'v1')
      .map(serviceTarget),
    clients: workloads.filter((_, index) => index === 0 || index === workloads.length - 1),
    urls: [...new Set(urls)].filter((url) => URL.canParse(url)).map((url) => new URL(url)),
    configMap: ofKind('ConfigMap')
      .map(keyOf)
      .find((key) => key.endsWith('ingress-nginx-controller')),
    corefiles: valuesAt(ofKind('ConfigMap'), 'data.Corefile').map(String),
  }
}

function keyOf(object: Fields): string {
  return `${namespaceOf(object)}/${textAt(object, 'metadata.name')}`
}

function serviceTarget(service: Fields): ServiceTarget {
  return {
    name: `svc/${keyOf(service)}`,
    dnsName: `${textAt(service, 'metadata.name')}.${namespaceOf(service)}.svc.cluster.local`,
    outsideAddresses: ['spec.externalIPs', 'status.loadBalancer.ingress.ip']
      .flatMap((path) => valuesAt(service, path))
      .map(String),
    ports: valuesAt(service, 'spec.ports').map((port) => ({
      port: Number(textAt(port, 'port')),
      nodePort: Number(textAt(port, 'nodePort')),
      protocol: textAt(port, 'protocol') === 'UDP' ? 'udp' : 'tcp',
    })),
  }
}

function urlsOf(rule: unknown, hostField: string, pathField: string): readonly string[] {
  const host = textAt(rule, hostField).replace('*', 'any') || 'other.example.org'
  const paths = ['/', ...valuesAt(rule, pathField)].map((path) => /^\/[\w/-]*/.exec(String(path))?.[0] ?? '/')
  return paths.flatMap((path) => [
    `http://${host}${path}`,
    `http://${host}${path.replace(/\/$/, '')}/more`,
    `https://${host}${path}`,
  ])
}
