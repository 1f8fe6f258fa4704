import { connectCluster } from '@kubewire/informer/connect'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, it, onTestFinished, vi } from 'vitest'
import { placePodsInNamespace, startMockPods } from './pods.ts'
import { startWorkloadController } from './workloads.ts'

const metadata = { name: 'tea', namespace: 'default' }
const objects = [
  { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [{ name: 'tea', image: 'tea' }] } },
  {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata,
    addressType: 'IPv4',
    ports: [{ port: 80 }],
    endpoints: [{ addresses: ['10.244.1.11'] }],
  },
]
const denyingWrites = (cluster) => ({
  source: (resource) => cluster.source(resource),
  request: () => Promise.reject(new Error('denied')),
})

it.each([
  ['pods', (cluster, ...rest) => startMockPods(placePodsInNamespace('kwtest-absent'), cluster, ...rest)],
  ['workloads', (cluster, ...rest) => startWorkloadController(denyingWrites(cluster), ...rest)],
])('a signal ends the wait for %s that never start', async (name, start) => {
  const server = await createMiniApiServer({ runsEndpointSlices: false })
  onTestFinished(() => server.close())
  server.apply(...objects)
  const cluster = await connectCluster({ text: server.kubeconfig() })
  onTestFinished(() => cluster.close())
  const stop = new AbortController()
  const note = vi.fn(() => stop.abort('SIGINT'))
  for (const _when of ['during the wait', 'before it']) await (await start(cluster, note, stop.signal)).close()
  expect(note).toHaveBeenCalledWith(expect.stringContaining(`${name}: `))
})
