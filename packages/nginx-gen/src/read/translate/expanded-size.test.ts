import { snapshotOf } from '@kubewire/kube-model'
import { ingress, service } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { admitIngress } from '../../control/admission/admit-ingress.ts'
import { admitRoute } from '../../control/admission/admit-route.ts'
import { isGatewayService } from '../../control/gateway/service-identity.ts'
import { planGatewayServices } from '../../control/gateway/services.ts'
import { translateCluster } from '../../generate/translate-cluster.ts'
import { gatewayServiceName } from '../model/gateway-keys.ts'

const times = (count, make) => Array.from({ length: count }, (_, at) => make(at))
const apiVersion = 'gateway.networking.k8s.io/v1'
const gateway = (namespace, name, count) => ({
  apiVersion,
  kind: 'Gateway',
  metadata: { namespace, name, uid: `${namespace}-${name}` },
  spec: {
    gatewayClassName: 'c',
    listeners: times(count, (at) => ({ name: `l${at}`, protocol: 'HTTP', port: 80 + at })),
  },
})
const base = [
  { apiVersion, kind: 'GatewayClass', metadata: { name: 'c' }, spec: { controllerName: 'x' } },
  service('shop/web'),
]
const options = {
  watchWithoutClass: true,
  gateway: { controllerName: 'x', serviceType: 'ClusterIP', portsConfigMap: 'edge/ports' },
}

it.each([
  [3000, {}, true],
  [100, { 'allowlist-source-range': times(2000, (at) => `10.0.${at >> 8}.${at & 255}`).join() }, true],
  [1000, { 'allowlist-source-range': times(2000, (at) => `10.0.${at >> 8}.${at & 255}`).join() }, false],
  [1, { 'server-alias': '~^(.|.)*x$' }, false],
  [1, { 'mirror-target': 'http://UNIX:/run/a.sock:/' }, false],
])(
  'the webhook admits an Ingress of %d paths only if it is within the limits (case %#)',
  (count, annotations, isAllowed) => {
    const backend = { service: { name: 'web', port: { number: 80 } } }
    const paths = times(count, (at) => ({ path: `/p${at}`, pathType: 'Exact', backend }))
    const named = Object.entries(annotations).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value])
    const one = ingress('shop/a', { rules: [{ host: 'a.test', http: { paths } }] }, Object.fromEntries(named))
    const metadata = { ...one.metadata, uid: '00000000-0000-4000-8000-000000000001' }
    expect(admitIngress(snapshotOf(base), { ...one, metadata }, options).isAllowed).toBe(isAllowed)
  },
)

it.each([
  [2, true],
  [64, false],
])('the webhook admits a large route on %d listeners only if it is within the size limit', (count, isAllowed) => {
  const matches = times(64, (at) => ({ path: { type: 'Exact', value: `/${at}` } }))
  const rules = times(2, () => ({ matches, backendRefs: times(16, () => ({ name: 'web', port: 80 })) }))
  const spec = { parentRefs: [{ name: 'edge' }], hostnames: times(16, (at) => `h${at}.test`), rules }
  const route = { apiVersion, kind: 'HTTPRoute', metadata: { namespace: 'shop', name: 'r' }, spec }
  expect(admitRoute(snapshotOf([...base, gateway('shop', 'edge', count)]), route, options).isAllowed).toBe(isAllowed)
})

const recordedSockets = (...objects) => {
  const snapshot = snapshotOf([...base, ...objects, gateway('victim', 'edge', 1)])
  return Object.values(planGatewayServices(translateCluster(snapshot, options).value, snapshot)[0].object.data)
}

it.each(['forged', 'tenant-own'])('a Service with the owner %s reserves no ports beyond its listeners', (uid) => {
  const metadata = {
    namespace: 'tenant',
    name: gatewayServiceName('own'),
    annotations: { 'kubewire/gateway-controller': 'x' },
    ownerReferences: [{ kind: 'Gateway', name: 'own', uid }],
  }
  const ports = times(10_000, (at) => ({ port: at + 1, targetPort: 20_000 + at }))
  const forged = { apiVersion: 'v1', kind: 'Service', metadata, spec: { ports } }
  expect(recordedSockets(gateway('tenant', 'own', 1), forged)).toContain('victim/edge:80')
})

it("a Service belongs to a Gateway only if its owner reference has the Gateway's UID", () => {
  const isOwned = (uid) => {
    const metadata = {
      ...{ namespace: 'tenant', name: gatewayServiceName('own'), annotations: { 'kubewire/gateway-controller': 'x' } },
      ownerReferences: [{ kind: 'Gateway', name: 'own', uid }],
    }
    return isGatewayService({ metadata }, { controllerName: 'x' }, snapshotOf([gateway('tenant', 'own', 1)]))
  }
  expect(['tenant-own', 'forged'].map(isOwned)).toEqual([true, false])
})

it('one namespace gets at most 256 Gateway ports', () => {
  const sockets = recordedSockets(...times(160, (at) => gateway('tenant', `g${at}`, 64)))
  expect(sockets).toContain('victim/edge:80')
  expect(sockets.filter((socket) => socket.startsWith('tenant/'))).toHaveLength(256)
})
