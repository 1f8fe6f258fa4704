import { expect, test } from 'vitest'
import { applyDirectly } from '../direct-access.ts'
import { createTestServer } from '../fixtures/in-process.ts'

const path = '/api/v1/namespaces/default/pods'
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p' },
  spec: { containers: [{ name: 'c', image: 'i' }] },
}
const [first, second, ipv6] = [{ ip: '192.0.2.1' }, { ip: '192.0.2.2' }, { ip: '2001:db8::1' }]

test.each([
  [{ podIP: first.ip }, [first]],
  [{ podIPs: [first, ipv6] }, [first, ipv6]],
  [{ podIP: first.ip, podIPs: [first, ipv6] }, [first, ipv6]],
  [{ podIP: first.ip, podIPs: [second, ipv6] }, [first]],
])('the status %j gives the podIPs %j, whose first is the podIP', async (status, podIPs) => {
  const { sendRequest } = createTestServer()
  await sendRequest(`POST ${path}`, pod)
  await sendRequest(`PATCH ${path}/p/status`, { status }, 'application/merge-patch+json')
  const { body } = await sendRequest(`GET ${path}?fieldSelector=status.podIP=${first.ip}`)
  expect(body['items']).toMatchObject([{ status: { podIP: first.ip, podIPs } }])
})

test.each([{ podIP: second.ip }, { podIPs: [second] }])(
  'a manifest with the status %j replaces the IP',
  async (status) => {
    const { state, sendRequest } = createTestServer()
    applyDirectly(state, { ...pod, status: { podIPs: [first] } })
    applyDirectly(state, { ...pod, status })
    expect((await sendRequest(`GET ${path}/p`)).body['status']).toMatchObject({ podIP: second.ip, podIPs: [second] })
  },
)

test('an update without priority and tolerations keeps those that the creation added', async () => {
  const { sendRequest } = createTestServer()
  const created = await sendRequest(`POST ${path}`, pod)
  const updated = await sendRequest(`PUT ${path}/p`, { ...pod, metadata: { name: 'p', labels: { app: 'tea' } } })
  expect(updated.status).toBe(200)
  expect(updated.body['spec']).toEqual(created.body['spec'])
})

test('an update with another priority is rejected', async () => {
  const { sendRequest } = createTestServer()
  await sendRequest(`POST ${path}`, pod)
  const { status, body } = await sendRequest(`PUT ${path}/p`, { ...pod, spec: { ...pod.spec, priority: 5 } })
  expect(status).toBe(422)
  expect(body['message']).toContain('pod updates may not change fields')
})
