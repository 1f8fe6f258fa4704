import { connectKubeconfig } from '@kubewire/informer/kubeconfig'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { startTunnelProxy } from './tunnel-proxy.ts'

const noCa = { 'certificate-authority-data': undefined }

it.each([
  ["the cluster's CA", {}, 'NamespaceList'],
  ['no CA', noCa, 'INF_TLS'],
  ['insecure-skip-tls-verify', { ...noCa, 'insecure-skip-tls-verify': true }, 'NamespaceList'],
  ['a wrong tls-server-name', { 'tls-server-name': 'other.example' }, 'INF_TLS'],
])('applies %s inside the tunnel of a proxy', async (_, settings, expected) => {
  const server = await createMiniApiServer()
  const proxy = await startTunnelProxy(server.port)
  const config = parse(server.kubeconfig())
  Object.assign(config.clusters[0].cluster, settings, { 'proxy-url': proxy.url })
  const cluster = await connectKubeconfig({ text: JSON.stringify(config) })
  onTestFinished(async () => {
    await cluster.close()
    proxy.close()
    await server.close()
  })

  const result = await cluster.request({ method: 'GET', path: '/api/v1/namespaces' }).catch((error) => error)
  expect(result.kind ?? result.code).toBe(expected)
  expect(proxy.tunnels()).toBeGreaterThan(0)
})
