// Faults that no object shows, and healthy paths, each with what `--probe` must say.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Verdict } from '@kubewire/analysis'
import type { KubeObject } from '@kubewire/kube-model'
import { toolboxImage } from '../../images/sources.ts'

/** The arguments of `explain --probe`, the verdict, and a pattern for its output. */
export type Case = readonly [line: string, verdict: Verdict, says: RegExp]

export const namespace = 'probe'
export const clientImages = ['curl', 'busybox', 'distroless'] as const
export const imageNamed = (name: string): string => `registry.test/${name}:1`
/** The port of the firewall rule. */
export const droppedPort = 8083

const server = readFileSync(join(import.meta.dirname, 'server-child.ts'), 'utf8')

const object = (type: string, name: string, rest: object, metadata: object = {}): KubeObject => {
  const [apiVersion = '', kind = ''] = type.split(' ')
  return { apiVersion, kind, metadata: { name, namespace, ...metadata }, ...rest }
}

function pod(name: string, nodeName: string, container: object, labels: object = {}, spec: object = {}): KubeObject {
  const containers = [{ name: 'main', image: toolboxImage, command: ['sleep', '3600'], ...container }]
  return object(
    'v1 Pod',
    name,
    { spec: { nodeName, terminationGracePeriodSeconds: 0, containers, ...spec } },
    { labels },
  )
}

function service(name: string, targetPort: number, selector: object = { first: 'yes' }): KubeObject {
  return object('v1 Service', name, { spec: { selector, ports: [{ port: 80, targetPort }] } })
}

function ingress(name: string, backend: string, annotations: object = {}): KubeObject {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: backend, port: { number: 80 } } } }]
  const spec = { ingressClassName: 'nginx', rules: [{ host: `${name}.test`, http: { paths } }] }
  return object('networking.k8s.io/v1 Ingress', name, { spec }, { annotations })
}

/** The clients are on one node, and the backends on the other. */
export function objectsOf([near = '', far = '']: readonly string[], key: string, cert: string): readonly KubeObject[] {
  const replica = (name: string, labels: object, env: object = {}): KubeObject => {
    const container = {
      command: ['node', '--no-warnings', '--input-type=module-typescript', '-e', server],
      env: Object.entries({ KEY: key, CERT: cert, ...env }).map(([name, value]) => ({ name, value })),
      readinessProbe: { tcpSocket: { port: 8443 }, periodSeconds: 2 },
    }
    return pod(name, far, container, { app: 'api', ...labels })
  }
  const bare = { image: imageNamed('distroless'), command: ['httpd', '-f', '-p', '127.0.0.1:8080'] }
  const ports = {
    api: 8080,
    port: 9090,
    loopback: 8081,
    six: 8082,
    dropped: droppedPort,
    host: 8084,
    grpc: 8085,
    udp: 8086,
    tls: 8443,
  }
  return [
    pod('bash', near, {}),
    ...clientImages.map((name) => pod(name, near, { image: imageNamed(name) })),
    pod('lost', near, {}, {}, { dnsPolicy: 'None', dnsConfig: { nameservers: ['10.96.0.10'] } }),
    replica('api-1', { first: 'yes' }),
    replica('api-2', {}),
    replica('api-3', {}, { BAD: '1' }),
    pod('bare', far, bare, { app: 'bare' }),
    ...Object.entries(ports).map(([name, port]) => service(name, port)),
    service('three', 8080, { app: 'api' }),
    service('bare', 8080, { app: 'bare' }),
    service('bare-port', 9090, { app: 'bare' }),
    ingress('api', 'api'),
    ingress('tls', 'tls'),
    ingress('loopback', 'loopback'),
    ingress('rewrite', 'api', { 'nginx.ingress.kubernetes.io/rewrite-target': '/v2' }),
    object('v1 ServiceAccount', 'viewer', {}),
    object('rbac.authorization.k8s.io/v1 RoleBinding', 'viewer', {
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
      subjects: [{ kind: 'ServiceAccount', name: 'viewer', namespace }],
    }),
  ]
}

/** Once these pass, a failure is not just a daemon that has yet to catch up. INGRESS is the controller's node port. */
export const healthy: readonly Case[] = [
  ['http://api/old --from pod/bash', 'reaches', /a request for http:\/\/api\/ gets 200/],
  ['api:80 --from pod/busybox', 'reaches', /a connection to api:80 connects/],
  ['https://tls:80 --from pod/bash --insecure', 'reaches', /gets 200/],
  ["INGRESS -H 'Host: api.test'", 'reaches', /observed +Pod probe\/api-1 answers 200/],
]

export const faults: readonly Case[] = [
  [
    'http://port --from pod/bash',
    'fails',
    /port 9090, only on 8080.*\ncause: Service probe\/port spec.ports\[0\].targetPort/,
  ],
  ['http://loopback --from pod/curl', 'fails', /^fails.* listens on 127.0.0.1:8081 only/],
  ['six:80 --from pod/busybox', 'fails', /^fails.* listens on \[::\]:8082 only, and refuses IPv4/],
  ['udp:80 --from pod/curl', 'fails', /^fails.* but on UDP port 8086/],
  ['http://tls --from pod/busybox', 'fails', /^fails.* speaks TLS on port 8443, but gets plain HTTP/],
  ['https://api:80 --from pod/curl', 'fails', /^fails.* does not speak TLS on port 8080/],
  ['https://tls:80 --from pod/curl', 'unknown', /^unknown.* self.signed/],
  ['http://grpc --from pod/curl', 'fails', /^fails.* speaks only HTTP\/2/],
  ['http://api/cups --from pod/busybox', 'fails', /^fails.* answers 404 for \/cups/],
  ['http://api/loop --from pod/curl', 'fails', /^fails.* the redirects never end/],
  ['http://host --from pod/bash', 'fails', /^fails.* but 200 with Host localhost/],
  ['http://three --from pod/bash', 'partly', /^partly.* for 1 of 3 endpoints, Pod probe\/api-3 answers 500/],
  ...['bash', 'curl', 'busybox'].map(
    (client): Case => [
      `http://dropped --from pod/${client}`,
      'fails',
      /^fails.* answers, but packets from .* are dropped; no object explains it/,
    ],
  ),
  ['http://api --from pod/lost', 'fails', /cause: Pod probe\/lost spec.dns/],
  ['http://bare --from pod/bash', 'fails', /^fails.* on loopback only/],
  ['http://bare-port --from pod/bash', 'fails', /^fails.* does not listen on TCP port 9090/],
  ["INGRESS -H 'Host: tls.test'", 'fails', /speaks TLS.*\ncause: Ingress probe\/tls/],
  ["INGRESS/cookie -H 'Host: api.test'", 'fails', /^fails.* at least 6\d{3} bytes of response headers.* holds 4096/],
  ["INGRESS -H 'Host: loopback.test'", 'fails', /^fails.* listens on 127.0.0.1:8081 only/],
  [
    "INGRESS/cups -H 'Host: rewrite.test'",
    'fails',
    /^fails.* 404 for \/v2, to which Ingress probe\/rewrite rewrites \/cups/,
  ],
  [
    'http://loopback --from pod/distroless',
    'fails',
    /8081 only.*not observed: Pod probe\/distroless has no shell; --probe-image/s,
  ],
  ['http://dropped --from pod/distroless', 'unknown', /^unknown.* predicted only/],
  [
    'http://loopback --from pod/bash --kubeconfig viewer.conf',
    'unknown',
    /predicted only.*permission to create pods\/exec in namespace probe/s,
  ],
]

/** The only case that changes a Pod. */
export const withEphemeralContainer: Case = [
  `http://dropped --from pod/distroless --probe-image ${imageNamed('busybox')}`,
  'fails',
  /^fails.* are dropped.*changed: the ephemeral container kubewire-probe-1 was added/s,
]

/** With a firewall rule on the client's node that drops packets to the cluster IP, as if kube-proxy had no rules. */
export const withoutServiceRules: Case = [
  'http://api --from pod/curl',
  'fails',
  /^fails.* does not forward the Service's address/,
]
