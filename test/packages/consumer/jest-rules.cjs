// A rule test under jest, with its default configuration.
const { loadCluster, matchers } = require('@kubewire/testing')

expect.extend(matchers)
const cluster = loadCluster('manifests')
test('the shop', async () => {
  expect(cluster).toDeliver('deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:8080')
  await expect(cluster).toAnswer('api.shop.svc.cluster.local. A', 'svc/shop/api')
  expect(() => expect(cluster).not.toServe('https://shop.example.org/api', 'shop/api')).toThrow('expected svc')
})

test('the generators', async () => {
  const { createResolver } = require('@kubewire/dns-core')
  const { generateRules } = require('@kubewire/iptables-gen')
  const { generateNginx } = require('@kubewire/nginx-gen')
  const options = { isPreview: true }
  expect(generateRules(cluster.objects, options).text).toContain('-j DNAT')
  expect(generateNginx(cluster.objects, options).files.at(-1).content).toContain('shop.example.org')
  const questions = [{ type: 'A', name: 'api.shop.svc.cluster.local' }]
  expect((await createResolver(cluster.objects, options).answer({ questions })).answers).toHaveLength(1)
})

test('the informer', async () => {
  const { createInformer } = require('@kubewire/informer')
  const { connectCluster } = require('@kubewire/informer/connect')
  const { Services } = require('@kubewire/informer/resources')
  const server = await require('@kubewire/mini-apiserver').createMiniApiServer({ isPlainHttp: true })
  server.apply({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'tea' }, spec: { ports: [{ port: 80 }] } })
  const connection = await connectCluster({ server: server.url, env: {} })
  const services = createInformer(connection.source(Services))
  await services.start().synced()
  const tea = services.store.get('tea', 'default')
  for (const part of [services, connection, server]) await part.close()
  expect(tea.spec.ports[0].port).toBe(80)
}, 60_000)
