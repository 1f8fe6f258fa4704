// Services and EndpointSlices with the fields that Helm and the EndpointSlice controller write.

import { randomUUID } from 'node:crypto'
import type { RealApiServer } from '../../test/harness/api-server.ts'

const slices = '/apis/discovery.k8s.io/v1/namespaces/default/endpointslices'
let pods = 0

/** Creates a node, the Services and the proxy's service account. Returns the account's token. */
export async function fillCluster(server: RealApiServer, services: number): Promise<string> {
  const create = (path: string, body: object): Promise<unknown> => write(server, 'POST', path, body)
  const addresses = [{ type: 'InternalIP', address: '192.0.2.1' }]
  await create('/api/v1/nodes', { metadata: { name: 'edge-1' }, status: { addresses } })
  for (let at = 0; at < services; at++) {
    const name = `app-${at}`
    const spec = { selector: { app: name }, ports: [{ name: 'http', port: 80, targetPort: 8080 }] }
    await create('/api/v1/namespaces/default/services', { metadata: { name, labels: helmLabels(name) }, spec })
    await create(slices, slice(name))
  }
  const accounts = '/api/v1/namespaces/default/serviceaccounts'
  await create(accounts, { metadata: { name: 'proxy' } })
  await create('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'proxy' },
    roleRef: { kind: 'ClusterRole', name: 'system:node-proxier' },
    subjects: [{ kind: 'ServiceAccount', name: 'proxy', namespace: 'default' }],
  })
  return ((await create(`${accounts}/proxy/token`, { spec: {} })) as { status: { token: string } }).status.token
}

/** Replaces the Pods of a Service. */
export async function changeSlice(server: RealApiServer, at: number): Promise<void> {
  await write(server, 'PUT', `${slices}/app-${at}`, slice(`app-${at}`))
}

async function write(server: RealApiServer, method: string, path: string, body: object): Promise<unknown> {
  const answer = await server.request(method, path, { body })
  if (answer.status > 299) throw new Error(`${method} ${path}: ${JSON.stringify(answer.body)}`)
  return answer.body
}

function helmLabels(name: string): object {
  return { 'app.kubernetes.io/name': name, 'app.kubernetes.io/instance': name, 'app.kubernetes.io/managed-by': 'Helm' }
}

function slice(name: string): object {
  const owner = { apiVersion: 'v1', kind: 'Service', name, uid: randomUUID(), controller: true }
  const endpoints = Array.from({ length: 10 }, () => {
    const uid = randomUUID()
    pods++
    return {
      addresses: [`10.244.${(pods >> 8) & 255}.${pods & 255}`],
      nodeName: `worker-${(pods * 31) % 1000}`,
      zone: `zone-${pods % 3}`,
      conditions: { ready: true, serving: true, terminating: false },
      targetRef: { kind: 'Pod', namespace: 'default', name: `${name}-${owner.uid.slice(0, 8)}-${uid.slice(-5)}`, uid },
    }
  })
  const metadata = {
    name,
    labels: { ...helmLabels(name), 'kubernetes.io/service-name': name },
    ownerReferences: [owner],
  }
  return { metadata, addressType: 'IPv4', ports: [{ name: 'http', port: 8080 }], endpoints }
}
