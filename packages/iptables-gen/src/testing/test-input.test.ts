import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { testInputOf } from './test-input.ts'

it('follows objects and a node that a test changes in place', async () => {
  const edit = fc.record({ port: fc.constantFrom(80, 81), node: fc.constantFrom('a', 'b') })
  await fc.assert(
    fc.property(fc.array(edit), (edits) => {
      const port = { port: 80 }
      const template = { metadata: { labels: { app: 'tea' } } }
      const objects = [
        { apiVersion: 'v1', kind: 'Service', metadata: { name: 'tea' }, spec: { ports: [port] } },
        { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name: 'tea' }, spec: { template } },
      ]
      const contentOf = ({ snapshot }) => [[...snapshot.services], [...snapshot.nodes]]
      for (const one of edits) {
        port.port = one.port
        const fresh = testInputOf({ objects: structuredClone(objects), node: one.node })
        expect(contentOf(testInputOf({ objects, node: one.node }))).toEqual(contentOf(fresh))
      }
    }),
  )
})

it('accepts an object with a BigInt', () => {
  const objects = [
    { apiVersion: 'example.org/v1', kind: 'Quota', metadata: { name: 'tea' }, spec: { bytes: 2n ** 60n } },
  ]
  expect(testInputOf({ objects }).objects).toHaveLength(1)
})
