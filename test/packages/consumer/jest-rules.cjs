// A rule test under jest, with its default configuration.
const { loadCluster, matchers } = require('@kubewire/testing')

expect.extend(matchers)
const cluster = loadCluster('manifests')
test('the shop', async () => {
  expect(cluster).toDeliver('deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:8080')
  await expect(cluster).toAnswer('api.shop.svc.cluster.local. A', 'svc/shop/api')
  expect(() => expect(cluster).not.toServe('https://shop.example.org/api', 'shop/api')).toThrow('expected svc')
})
