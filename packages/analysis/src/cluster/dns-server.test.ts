import { snapshotOf } from '@kubewire/kube-model'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { createClusterDns, forwardLookupZones } from './dns-server.ts'

const objects = ['shop', 'blog'].flatMap((name, i) => [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', namespace: name, labels: { team: name } },
    spec: { clusterIP: `10.96.0.${i + 2}`, ports: [{ port: 80 }] },
  },
])
const options = ['', 'namespaces shop', 'labels team=blog', 'labels team=shop', 'pods verified']

function zonesOf(snapshot, option) {
  const text = `.:53 {\nkubernetes cluster.local {\n${option}\n}\n}`
  const { server } = createClusterDns(snapshot, { name: 'Corefile', text })
  return JSON.stringify(forwardLookupZones(server))
}

it('servers that share a snapshot have the records of servers with their own', async () => {
  expect(zonesOf(snapshotOf(objects), 'labels team=blog')).not.toBe(zonesOf(snapshotOf(objects), 'labels team=shop'))
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...options), { maxLength: 4 }), (sequence) => {
      const shared = snapshotOf(objects)
      for (const option of sequence) expect(zonesOf(shared, option)).toBe(zonesOf(snapshotOf(objects), option))
    }),
  )
})
