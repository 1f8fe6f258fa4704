import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, onTestFinished, test } from 'vitest'
import { addBaseObjects } from './base-objects.ts'
import { demoNetwork } from './plan.ts'

/** The specs of the demo's Services, when the user's files have one with this spec. */
async function baseBeside(spec, metadata = { name: 'web', namespace: 'default' }) {
  const server = await createMiniApiServer({ isPlainHttp: true, serviceCidrs: demoNetwork.serviceNetworks })
  onTestFinished(() => server.close())
  server.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: { clusterIP: '10.96.7.7', ports: [{ port: 80 }], ...spec },
  })
  addBaseObjects(server)
  const { clusterIP, ports } = server.get('Service', 'ingress-nginx-controller', 'ingress-nginx').spec
  const dns = server.get('Service', 'kube-dns', 'kube-system').spec
  return { dns, clusterIP, nodePorts: ports.map(({ nodePort }) => nodePort) }
}

test('the ingress keeps its address and node ports while they are free', async () => {
  expect(await baseBeside({ type: 'NodePort', ports: [{ port: 80, nodePort: 30081 }] })).toMatchObject({
    clusterIP: '10.96.0.80',
    nodePorts: [30080, 30443],
  })
})

test.each([
  { type: 'NodePort', ports: [{ port: 80, nodePort: 30080 }] },
  {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    healthCheckNodePort: 30080,
    ports: [{ port: 80, nodePort: 30081 }],
  },
])("it leaves a node port to the user's Service of type $type", async (spec) => {
  const [http, https] = (await baseBeside(spec)).nodePorts
  expect(http).toBeGreaterThanOrEqual(30000)
  expect(http).not.toBe(30080)
  expect(https).toBe(30443)
})

test("it leaves an address to the user's Service", async () => {
  const { clusterIP } = await baseBeside({ clusterIP: '10.96.0.80' })
  expect(clusterIP).toMatch(/^10\./)
  expect(clusterIP).not.toBe('10.96.0.80')
})

test('a Service with the address of the DNS server is named', async () => {
  await expect(baseBeside({ clusterIP: '10.96.0.10' })).rejects.toThrow('give Service default/web another clusterIP')
})

test("the user's own kube-dns may have that address", async () => {
  const { dns } = await baseBeside({ clusterIP: '10.96.0.10' }, { name: 'kube-dns', namespace: 'kube-system' })
  expect(dns.ports.map(({ port }) => port)).toEqual([80])
})
