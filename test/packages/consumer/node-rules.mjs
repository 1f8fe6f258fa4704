// A rule test under node:test.
import assert from 'node:assert'
import { describe, test } from 'node:test'
import { modelLua, renderConfig } from '@kubewire/nginx-gen'
import { describeRequests } from '@kubewire/nginx-gen/testing'
import { assertThat, loadCluster } from '@kubewire/testing'

const cluster = loadCluster('manifests')
test('the shop', async () => {
  assertThat(cluster).toDeliver('deploy/shop/web', 'svc/shop/api:80', 'deploy/shop/api:8080')
  await assertThat(cluster).toAnswer('api.shop.svc.cluster.local. A', 'svc/shop/api')
  assert.throws(() => assertThat(cluster).not.toServe('https://shop.example.org/api', 'shop/api'), /expected svc/)
})
const rows = [['shop.example.org/api', '308', 'HTTP redirects']]
describeRequests('requests', renderConfig(cluster.model), rows, {
  runner: { describe, test },
  lua: modelLua(cluster.model),
})
