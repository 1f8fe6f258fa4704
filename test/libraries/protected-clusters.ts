// Random clusters in which one client is refused somewhere, and served elsewhere.

import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { makeCertificates } from '../conformance/ingress/certificates.ts'
import type { Seeded } from '../differential/seeded.ts'
import type { Input, Loose } from './damage.ts'

/** The client that is refused. */
export const outsider = '192.0.2.1'
/** The one endpoint. It answers 401 under /check, as an auth service. */
export const pod = '10.244.0.7'

const [{ cert = '', key = '' } = {}] = (
  await makeCertificates([{ name: 'shop', dns: ['shop.example.org'], cn: 'shop' }])
).values()
const office = '198.51.100.0/24'
const guards: readonly { readonly annotations?: object; readonly data?: object; readonly path?: string }[] = [
  { annotations: { 'whitelist-source-range': office } },
  { annotations: { 'denylist-source-range': `${outsider}/32,${office}` } },
  { annotations: { 'auth-type': 'basic', 'auth-secret': 'keys' } },
  { annotations: { 'auth-url': `http://${pod}:8080/check` } },
  { annotations: { 'auth-tls-secret': 'shop/keys', 'auth-tls-verify-client': 'on' } },
  { annotations: { 'configuration-snippet': 'deny all;' } },
  { annotations: { 'server-snippet': 'location /metrics { deny all; }' }, path: '/metrics' },
  { data: { 'whitelist-source-range': office } },
  { data: { 'block-cidrs': `${outsider}/32,${office}` } },
  { data: { 'global-auth-url': `http://${pod}:8080/check` } },
]

/** `refused` and `served` are URLs. */
export function protectedSite(
  random: Seeded,
): Input & { readonly refused: readonly string[]; readonly served: readonly string[] } {
  const { annotations = {}, data, path = '/admin/users' } = random.pick(guards)
  // A regex location would win over the snippet's.
  const usesRegex = path !== '/metrics' && random.chance(0.2)
  const hasTls = 'auth-tls-secret' in annotations || random.chance(0.3)
  const own = { ...annotations, 'proxy-buffering': 'false', ...(usesRegex && { 'use-regex': 'true' }) }
  const admin = site('shop/admin', 'shop.example.org', usesRegex ? '/[a-z]dmin' : '/admin', own)
  if (hasTls) admin.spec.tls = [{ hosts: ['shop.example.org'], secretName: 'pair' }]
  const openHost = random.pick(['shop.example.org', 'shop.example.org', '*.example.org', undefined])
  const settings = { 'allow-snippet-annotations': 'true', 'annotations-risk-level': 'Critical', 'use-gzip': 'true' }
  const main = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'main', namespace: 'edge' },
    data: { ...settings, ...data },
  }
  const keys = secret('keys', { auth: 'ann:{PLAIN}x', 'ca.crt': cert })
  const pair = secret('pair', { 'tls.crt': cert, 'tls.key': key })
  return {
    protecting: [admin, main, keys, pair],
    others: [
      site(random.pick(['shop/a-open', 'shop/open']), openHost, '/', {}),
      site('blog/web', 'blog.example.com', '/', {}),
      ...['shop/web', 'blog/web'].flatMap((key) => [service(key), endpointSlice(key, [pod])]),
    ],
    options: { configMap: 'edge/main' },
    refused: ['http', 'https'].map((scheme) => `${scheme}://shop.example.org${path}`),
    served: data === undefined ? ['http://blog.example.com/'] : [],
  }
}

function secret(name: string, texts: { readonly [key: string]: string }): Loose {
  const data = Object.fromEntries(Object.entries(texts).map(([field, text]) => [field, btoa(text)]))
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace: 'shop' }, data }
}

function site(key: string, host: string | undefined, path: string, annotations: object): Loose {
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const pathType = path.includes('[') ? 'ImplementationSpecific' : 'Prefix'
  const prefixed = Object.entries(annotations).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value])
  const rule = { ...(host && { host }), http: { paths: [{ path, pathType, backend }] } }
  return ingress(key, { ingressClassName: 'nginx', rules: [rule] }, Object.fromEntries(prefixed))
}

/** `refused` and `served` are addresses, with port 80. */
export function protectedBalancer(random: Seeded): Input & { readonly refused: string; readonly served: string } {
  const balancer = (name: string, clusterIP: string, ip: string, more: object): Loose => ({
    ...service(`shop/${name}`, { type: 'LoadBalancer', clusterIP, clusterIPs: [clusterIP], ...more }),
    status: { loadBalancer: { ingress: [{ ip }] } },
  })
  const loadBalancerSourceRanges = random.pick([[office], [office, '10.1.0.0/16'], [office, 'fd00::/64']])
  const externalTrafficPolicy = random.pick(['Cluster', 'Local'])
  return {
    protecting: [balancer('admin', '10.96.4.5', '203.0.113.5', { loadBalancerSourceRanges, externalTrafficPolicy })],
    others: [
      balancer('web', '10.96.4.4', '203.0.113.4', {}),
      endpointSlice('shop/admin', [pod]),
      endpointSlice('shop/web', [pod]),
    ],
    options: { nodeName: 'node-a', mode: random.pick(['iptables', 'nftables']) },
    refused: '203.0.113.5',
    served: '203.0.113.4',
  }
}

/** `refused` and `served` are names. */
export function protectedZone(random: Seeded): Input & { readonly refused: string; readonly served: string } {
  const acl = `acl shop.svc.cluster.local {\n block net ${outsider}/32\n}`
  const line = random.pick([acl, 'import custom/*.override', 'import /etc/coredns/acl'])
  const corefile = `. {\n kubernetes cluster.local {\n labels exposed=yes\n }\n ${line}\n}`
  const labelled = (key: string, exposed: string): Loose => {
    const { metadata, ...rest } = service(key, { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] })
    return { ...rest, metadata: { ...metadata, labels: { exposed } } }
  }
  const isByLabel = random.chance(0.5)
  return {
    protecting: [isByLabel ? labelled('data/admin', 'no') : labelled('shop/admin', 'yes')],
    others: [labelled('blog/web', 'yes')],
    options: { corefile, files: { 'custom/a.override': acl, '/etc/coredns/acl': acl } },
    refused: `admin.${isByLabel ? 'data' : 'shop'}.svc.cluster.local`,
    served: 'web.blog.svc.cluster.local',
  }
}
