// An API server and a backend for miniature-daemons.kernel.ts. The backend answers with the address that was called, and
// a POST makes that address the only endpoint. A PUT of /SEED replaces the protected objects, with a mistake unless 3 divides it.

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { KubeObject } from '@kubewire/kube-model'
import { endpointSlice, ingress, namespace, service } from '@kubewire/kube-model/testing'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { seeded } from '../differential/seeded.ts'
import { damage } from '../libraries/damage.ts'

const api = await createMiniApiServer({ isPlainHttp: true, runsEndpointSlices: false })
const backend = { service: { name: 'web', port: { number: 80 } } }
const rule = { host: 'shop.example.org', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }
api.apply<KubeObject>(
  namespace('shop'),
  service('shop/web', { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] }),
  service('shop/pods', { clusterIP: 'None', clusterIPs: ['None'] }),
  ingress('shop/web', { ingressClassName: 'nginx', rules: [rule] }),
)

const office = '198.51.100.0/24'
const adminRule = { ...rule, http: { paths: [{ path: '/admin', pathType: 'Prefix', backend }] } }
const addressed = { clusterIP: '10.96.4.5', clusterIPs: ['10.96.4.5'] }
const protecting = [
  ingress(
    'shop/admin',
    { ingressClassName: 'nginx', rules: [adminRule] },
    {
      'nginx.ingress.kubernetes.io/whitelist-source-range': office,
      'nginx.ingress.kubernetes.io/ssl-redirect': 'false',
    },
  ),
  {
    ...service('shop/admin', { ...addressed, type: 'LoadBalancer', loadBalancerSourceRanges: [office] }),
    status: { loadBalancer: { ingress: [{ ip: '10.100.0.5' }] } },
  },
]
api.put<KubeObject>(...protecting.map(stored))

/** As a server that does not validate would. It still needs the kind and the name of an object. */
function putProtected(seed: number): void {
  const random = seeded(seed)
  const [, damaged] = damage(random, { protecting, others: [], options: {} }).objects
  const isStorable = (one: KubeObject, at: number): boolean =>
    one.kind === protecting[at]?.kind && one.metadata?.name === 'admin' && one.metadata.namespace === 'shop'
  api.put<KubeObject>(...(seed % 3 !== 0 && damaged.every(isStorable) ? damaged : protecting).map(stored))
}

function stored(object: KubeObject): KubeObject {
  return {
    ...object,
    metadata: { ...object.metadata, uid: `${object.kind}-admin`, creationTimestamp: '2026-01-01T00:00:00Z' },
  }
}

const server = createServer(({ method, url = '', socket: { localAddress = '' } }, response) => {
  const ports = [{ name: 'http', port: 3000, protocol: 'TCP' }]
  if (method === 'POST')
    api.apply(...['shop/web', 'shop/pods', 'shop/admin'].map((key) => endpointSlice(key, [localAddress], { ports })))
  if (method === 'PUT') putProtected(Number(url.slice(1)))
  response.end(localAddress)
})
await once(server.listen(3000, '0.0.0.0'), 'listening')
writeFileSync(process.argv[2] ?? '', api.kubeconfig())
