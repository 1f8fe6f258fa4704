// An API server and a backend for miniature-daemons.kernel.ts. The backend answers with the address that was called, and
// a POST makes that address the only endpoint.

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { KubeObject } from '@kubewire/kube-model'
import { endpointSlice, ingress, namespace, service } from '@kubewire/kube-model/testing'
import { createMiniApiServer } from '@kubewire/mini-apiserver'

const api = await createMiniApiServer({ isPlainHttp: true, runsEndpointSlices: false })
const backend = { service: { name: 'web', port: { number: 80 } } }
const rule = { host: 'shop.example.org', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }
api.apply<KubeObject>(
  namespace('shop'),
  service('shop/web', { clusterIP: '10.96.4.4', clusterIPs: ['10.96.4.4'] }),
  service('shop/pods', { clusterIP: 'None', clusterIPs: ['None'] }),
  ingress('shop/web', { ingressClassName: 'nginx', rules: [rule] }),
)

const server = createServer(({ method, socket: { localAddress = '' } }, response) => {
  const ports = [{ name: 'http', port: 3000, protocol: 'TCP' }]
  if (method === 'POST')
    api.apply(...['shop/web', 'shop/pods'].map((key) => endpointSlice(key, [localAddress], { ports })))
  response.end(localAddress)
})
await once(server.listen(3000, '0.0.0.0'), 'listening')
writeFileSync(process.argv[2] ?? '', api.kubeconfig())
