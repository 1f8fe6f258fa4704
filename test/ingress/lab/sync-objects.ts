// Objects for the tests of the sync, with few names, so that they affect each other in every way.

import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import fc from 'fast-check'
import { makePair } from '../../deploy/canaries.ts'

const { cert: certificate, key } = makePair('tea.example')
const pem = { certificate, key, otherKey: makePair('tea.example').key }
const ofKind = (kind, name, data) => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'shop', name: name.split('/')[1] },
  data,
})
const configMap = (name, data) => ofKind('ConfigMap', name, data)
const secret = (name, data) =>
  ofKind('Secret', name, Object.fromEntries(Object.entries(data).map(([field, text]) => [field, btoa(text)])))

const apiVersion = 'gateway.networking.k8s.io/v1'
const ports = [{ port: 80, targetPort: 8080, protocol: 'TCP' }]
const aged = (object, minute) => ({
  ...object,
  metadata: { ...object.metadata, creationTimestamp: `2026-01-01T00:0${minute}:00Z` },
})
const prefixed = (annotations) =>
  Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]))
const backend = (name) => ({ service: { name, port: { number: 80 } } })

export const settings = (data) => configMap('shop/settings', data)

export function site(name, annotations = {}) {
  const paths = [{ path: '/', pathType: 'Prefix', backend: backend('tea') }]
  return aged(
    ingress(`shop/${name}`, { rules: [{ host: `${name}.example.org`, http: { paths } }] }, prefixed(annotations)),
    0,
  )
}

export function httpRoute(name, spec = {}, namespace = 'shop') {
  const parentRefs = [{ namespace: 'shop', name: 'edge' }]
  const rules = [{ backendRefs: [{ name: 'tea', port: 80 }] }]
  const metadata = { namespace, name }
  return {
    apiVersion,
    kind: 'HTTPRoute',
    metadata,
    spec: { parentRefs, hostnames: [`${name}.routes.example`], rules, ...spec },
  }
}

function gateway(key, listeners) {
  const [namespace, name] = key.split('/')
  const common = { protocol: 'HTTP', port: 80, allowedRoutes: { namespaces: { from: 'All' } } }
  const spec = {
    gatewayClassName: 'kubewire',
    listeners: listeners.map((one, at) => ({ name: `l${at}`, ...common, ...one })),
  }
  return aged({ apiVersion, kind: 'Gateway', metadata: { namespace, name }, spec }, namespace === 'shop' ? 0 : 1)
}

/** What every cluster starts with. */
export const around = [
  { apiVersion, kind: 'GatewayClass', metadata: { name: 'kubewire' }, spec: { controllerName: 'kubewire/ingress-ts' } },
  gateway('shop/edge', [{}]),
  service('shop/tea', { clusterIP: '10.96.0.1', ports }),
  endpointSlice('shop/tea', ['10.20.3.4']),
]

const hosts = ['tea.example', 'www.tea.example', 'b.example.org', 'c.example.org', '*.tea.example']

const validAnnotations = [
  {},
  {},
  { 'proxy-read-timeout': '70' },
  { 'rewrite-target': '/$1' },
  { canary: 'true', 'canary-weight': '30' },
  { affinity: 'cookie' },
  { 'load-balance': 'ewma' },
  { 'server-alias': 'x.tea.example,b.example.org' },
  { 'from-to-www-redirect': 'true' },
  { 'ssl-passthrough': 'true' },
  { 'default-backend': 'milk' },
  { 'auth-type': 'basic', 'auth-secret': 'users' },
  { 'auth-tls-secret': 'shop/authority' },
  { 'auth-url': 'http://auth.example.org/' },
  { 'service-upstream': 'true' },
  { 'custom-headers': 'headers' },
  { 'proxy-read-timeout': 'never' },
  { 'limit-rps': '5' },
]

function anIngress(mayBeRejected) {
  const rejected = mayBeRejected ? [{ 'proxy-read-timeout': '13' }, { 'upstream-vhost': '$tier' }] : []
  return fc
    .record({
      key: fc.constantFrom('shop/one', 'shop/two', 'shop/three', 'shop/four', 'bar/one'),
      host: fc.constantFrom(...hosts, ''),
      path: fc.constantFrom('/', '/tea', '/tea/', '/a(b)', ...(mayBeRejected ? ['/REJECTED'] : [])),
      pathType: fc.constantFrom('Exact', 'Prefix', 'ImplementationSpecific'),
      to: fc.constantFrom('tea', 'milk', 'none').map(backend),
      secretName: fc.constantFrom(undefined, 'cert', 'missing'),
      fallback: fc.constantFrom(false, false, true, 'only'),
      minute: fc.integer({ min: 0, max: 3 }),
      annotations: fc.constantFrom(...validAnnotations, ...rejected, ...rejected),
    })
    .map(({ key, host, path, pathType, to, secretName, fallback, minute, annotations }) => {
      const spec = {
        rules:
          fallback === 'only' ? [] : [{ ...(host && { host }), http: { paths: [{ path, pathType, backend: to }] } }],
        ...(fallback && { defaultBackend: to }),
        ...(secretName && { tls: [{ secretName, hosts: [host] }] }),
      }
      return aged(ingress(key, spec, prefixed(annotations)), minute)
    })
}

function aRoute(mayBeRejected) {
  const regex = (value) => ({ path: { type: 'RegularExpression', value } })
  return fc
    .record({
      name: fc.constantFrom('one', 'two', 'three'),
      namespace: fc.constantFrom('shop', 'shop', 'bar'),
      parent: fc.constantFrom({ namespace: 'shop', name: 'edge' }, { namespace: 'bar', name: 'edge' }),
      hostnames: fc.subarray(hosts, { maxLength: 2 }),
      match: fc.constantFrom(
        { path: { type: 'PathPrefix', value: '/' } },
        { path: { type: 'Exact', value: '/tea' }, headers: [{ name: 'x-one', value: '1' }] },
        regex(mayBeRejected ? '/REJECTED' : '/t.a'),
      ),
      more: fc.constantFrom(
        {},
        { timeouts: { request: '5s' } },
        { filters: [{ type: 'RequestHeaderModifier', requestHeaderModifier: { set: [{ name: 'a', value: 'b' }] } }] },
      ),
      to: fc.constantFrom({ name: 'tea' }, { name: 'milk' }, { name: 'tea', namespace: 'shop' }),
      minute: fc.integer({ min: 0, max: 3 }),
    })
    .map(({ name, namespace, parent, hostnames, match, more, to, minute }) => {
      const rules = [{ matches: [match], backendRefs: [{ ...to, port: 80 }], ...more }]
      return aged(httpRoute(name, { parentRefs: [parent], hostnames, rules }, namespace), minute)
    })
}

const https = { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'cert' }] } }

const others = [
  ...around,
  gateway('shop/edge', [{ hostname: '*.tea.example' }, https]),
  gateway('bar/edge', [{ hostname: 'b.example.org' }]),
  gateway('bar/edge', [{}]),
  {
    apiVersion,
    kind: 'ReferenceGrant',
    metadata: { namespace: 'shop', name: 'bar' },
    spec: {
      from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'bar' }],
      to: [{ group: '', kind: 'Service' }],
    },
  },
  {
    apiVersion,
    kind: 'BackendTLSPolicy',
    metadata: { namespace: 'shop', name: 'tea' },
    spec: {
      targetRefs: [{ group: '', kind: 'Service', name: 'tea' }],
      validation: { hostname: 'tea.example', caCertificateRefs: [{ group: '', kind: 'ConfigMap', name: 'ca' }] },
    },
  },
  service('shop/tea', { clusterIP: 'None', ports: [{ port: 80, protocol: 'TCP' }] }),
  service('shop/milk', { clusterIP: '10.96.0.2', ports }),
  service('shop/milk', { type: 'ExternalName', externalName: 'milk.example', ports }),
  service('bar/tea', { clusterIP: '10.96.0.3', ports }),
  endpointSlice('shop/tea', []),
  endpointSlice('shop/milk', ['10.20.3.6']),
  secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.key }),
  secret('shop/cert', { 'tls.crt': pem.certificate, 'tls.key': pem.otherKey }),
  secret('shop/authority', { 'ca.crt': pem.certificate }),
  secret('shop/users', { auth: 'alice:hash' }),
  secret('shop/users', { auth: 'bob:hash' }),
  configMap('shop/ca', { 'ca.crt': pem.certificate }),
  configMap('shop/headers', { 'x-one': '1' }),
  configMap('shop/headers', { 'x-one': '2' }),
  settings({ 'proxy-read-timeout': '61' }),
  settings({ 'http-snippet': 'map $host $tier {}', hsts: 'false' }),
  settings({ 'global-auth-url': 'http://auth.example.org/', 'custom-http-errors': '404' }),
  settings({ 'global-allowed-response-headers': 'x-one' }),
]

/** An object of any kind. With `mayBeRejected`, some have what the simulated nginx rejects. */
export function anyObject(mayBeRejected: boolean) {
  const rejected = mayBeRejected ? [settings({ 'client-body-timeout': '666', 'keep-alive': '70' })] : []
  return fc.oneof(
    { weight: 3, arbitrary: anIngress(mayBeRejected) },
    { weight: 2, arbitrary: aRoute(mayBeRejected) },
    { weight: 3, arbitrary: fc.constantFrom(...others, ...rejected) },
  )
}
