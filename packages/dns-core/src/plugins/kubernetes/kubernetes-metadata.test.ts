import { expect, it } from 'vitest'
import { createZoneIndex } from '../../kube/zone-index.ts'
import { queryOf } from '../../message/query.ts'
import { kubernetesMetadata } from './kubernetes-metadata.ts'

it.each([
  ['a Pod', '10.244.1.5', ['kubernetes/client-namespace', 'kubernetes/client-pod-name']],
  ['not a Pod', '192.0.2.9', []],
])('sets the client labels only if the client is a Pod: %s', (_name, address, names) => {
  const index = createZoneIndex()
  const object = {
    metadata: { name: 'tea', namespace: 'shop' },
    status: { podIP: '10.244.1.5', podIPs: [{ ip: '10.244.1.5' }] },
  }
  index.apply({ kind: 'Pod', namespace: 'shop', name: 'tea', object }, 0)
  const labels = new Map()
  const query = queryOf('a.test.', 1, { client: { address, port: 4000 } })
  kubernetesMetadata(index, { podMode: 'verified', zones: ['cluster.local.'] }, query, labels)
  expect([...labels.keys()]).toEqual(names)
})
