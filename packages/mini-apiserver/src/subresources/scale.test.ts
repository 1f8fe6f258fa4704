import { expect, test } from 'vitest'
import { applyDirectly } from '../direct-access.ts'
import { createTestServer } from '../fixtures/in-process.ts'

test('reads and writes the Scale of a custom resource at the paths of its CRD', async () => {
  const { state, sendRequest } = createTestServer()
  const scale = { specReplicasPath: '.spec.pool.size', statusReplicasPath: '.status.n', labelSelectorPath: '.status.s' }
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  await sendRequest('POST /apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'pots.example.org' },
    spec: {
      group: 'example.org',
      scope: 'Cluster',
      names: { plural: 'pots', kind: 'Pot' },
      versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { scale } }],
    },
  })
  const body = { spec: { pool: { size: 3, zone: 'a' } }, status: { n: 2, s: 'app=tea' } }
  applyDirectly(state, { apiVersion: 'example.org/v1', kind: 'Pot', metadata: { name: 'tea' }, ...body })
  const path = '/apis/example.org/v1/pots/tea'
  expect((await sendRequest(`GET ${path}/scale`)).body).toMatchObject({
    spec: { replicas: 3 },
    status: { replicas: 2, selector: 'app=tea' },
  })
  await sendRequest(`PATCH ${path}/scale`, { spec: { replicas: 5 } }, 'application/merge-patch+json')
  expect((await sendRequest(`GET ${path}`)).body['spec']).toEqual({ pool: { size: 5, zone: 'a' } })
})
