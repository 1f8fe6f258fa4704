// Creates the objects that every new cluster has: four Namespaces and the `kubernetes` Service.

import type { JsonObject } from '@kubewire/kube-model/internal/api'
import type { ServerState } from './server-state.ts'
import { createObject } from './verbs/create.ts'

const namespaces = ['default', 'kube-system', 'kube-public', 'kube-node-lease']

/**
 * Creates the four Namespaces and the `kubernetes` Service. `clusterIp` is the first usable address of the primary
 * Service CIDR. If there is no valid CIDR, it is `undefined` and the Service is skipped.
 */
export function createBootstrapObjects(state: ServerState, clusterIp: string | undefined): void {
  const write = (plural: string, namespace: string, body: JsonObject) => {
    const kind = state.kinds.findByResource('', 'v1', plural)
    if (!kind) throw new Error(`no kind for ${plural}`)
    // `name` is the name in the request URL. As in a POST it is empty, and the object is named by its body.
    const request = { namespace, name: '', user: 'system:apiserver', fieldManager: 'kube-apiserver', isDryRun: false }
    createObject(state, kind, { kind: kind.kind, apiVersion: 'v1', ...body }, request)
  }
  for (const name of namespaces) write('namespaces', '', { metadata: { name } })
  if (clusterIp === undefined) return
  write('services', 'default', {
    metadata: { name: 'kubernetes', labels: { component: 'apiserver', provider: 'kubernetes' } },
    spec: {
      type: 'ClusterIP',
      clusterIP: clusterIp,
      sessionAffinity: 'None',
      ports: [{ name: 'https', protocol: 'TCP', port: 443, targetPort: 6443 }],
    },
  })
}
