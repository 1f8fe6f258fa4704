import { expect, it, vi } from 'vitest'
import { createHostOwnersWriter } from './owner-writer.ts'

it('writes the host ownership ConfigMap only as the leader, and retries after a failure', async () => {
  const object = { kind: 'ConfigMap', metadata: { namespace: 'edge', name: 'owners', resourceVersion: '7' } }
  const [request, warn] = [vi.fn().mockRejectedValueOnce(new Error('forbidden')), vi.fn()]
  const writer = createHostOwnersWriter(
    { request },
    { outputs: { hostOwnersWrite: { values: () => [{ verb: 'update', object }] } } },
    { warn },
  )
  writer.queueUpdate()
  await new Promise((resolve) => setImmediate(resolve))
  expect(request).not.toHaveBeenCalled()
  writer.onLeadershipChange(true)
  await vi.waitUntil(() => request.mock.calls.length === 2, 60_000)
  await writer.close()
  expect(request).toHaveBeenLastCalledWith({
    method: 'PUT',
    path: '/api/v1/namespaces/edge/configmaps/owners',
    body: object,
  })
  expect(warn).toHaveBeenCalledOnce()
})
