import { expect, test } from 'vitest'
import { createTestServer } from '../fixtures/in-process.ts'
import { runNamespaceController } from './namespaces.ts'

const path = '/api/v1/namespaces/shop'
const finalizers = ['example.org/held']

async function terminating(metadata: object = {}) {
  const server = createTestServer()
  runNamespaceController(server.state)
  await server.sendRequest('POST /api/v1/namespaces', { metadata: { name: 'shop', ...metadata } })
  await server.sendRequest(`DELETE ${path}`)
  return {
    ...server,
    exists: async () => (await server.sendRequest(`GET ${path}`)).status === 200,
    patch: (patch: object) => server.sendRequest(`PATCH ${path}`, { metadata: patch }, 'application/merge-patch+json'),
  }
}

test('an update leaves a terminating Namespace for the controller to remove', async () => {
  const { patch, exists, clock } = await terminating()
  await patch({ labels: { team: 'tea' } })
  expect(await exists()).toBe(true)
  clock.advance(1500)
  expect(await exists()).toBe(false)
})

test('an empty terminating Namespace stays until its metadata.finalizers are removed', async () => {
  const { patch, exists, clock } = await terminating({ finalizers })
  clock.advance(1500)
  expect(await exists()).toBe(true)
  await patch({ finalizers: null })
  expect(await exists()).toBe(false)
})

test.each([
  [finalizers, true],
  [[], false],
])('after a finalize request with the metadata.finalizers %j, the Namespace exists: %s', async (sent, expected) => {
  const { sendRequest, exists } = await terminating({ finalizers })
  await sendRequest(`PUT ${path}/finalize`, { metadata: { name: 'shop', finalizers: sent }, spec: {} })
  expect(await exists()).toBe(expected)
})

test('removes a terminating Namespace that a rollback restores', async () => {
  const { state, exists, clock } = await terminating()
  const version = state.storage.currentVersion()
  clock.advance(1500)
  state.storage.rollBack(version)
  expect(await exists()).toBe(true)
  clock.advance(1500)
  expect(await exists()).toBe(false)
})
